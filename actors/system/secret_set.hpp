// The cluster's secrets and its rotated certificate authority, both encrypted.
#pragma once

#include "cluster/decision.hpp"
#include "cluster/feature_level.hpp"
#include "schemas/system/secret_set_kind.hpp"

namespace millrace::actors {

struct secret_set {
  using schema = millrace::secret_set::schema;
  static constexpr std::string_view its_id = "all";
  /// Of all encrypted values. Every node reads the whole set twice a second.
  static constexpr std::size_t total_bytes_max = 256 * 1024;
  static constexpr const char* key_change_needs =
      "Changing the key needs feature level 5. Run `millrace cluster upgrade --finish` first.";
  static decision<schema> decide(const schema::state& state, const schema::command& command,
                                 context& ctx);
  static result<void> evolve(schema::state& state, const schema::event& event, evolution& evo);
};

}  // namespace millrace::actors
