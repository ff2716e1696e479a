// Whose history a backup holds. A name is not enough: a cluster that is founded again after the
// loss of a disk has the old name and none of the old data.
#pragma once

#include <cstdint>
#include <filesystem>
#include <string>

#include "nodes/common/json_value.hpp"

namespace millrace::backup {

/// All of it is empty in a backup that release 0.3 or an earlier one wrote.
struct backup_owner {
  std::string cluster;  // empty for a node without [cluster]
  /// From feature level 5 on, one of these times is the cluster's identity, which a restore keeps:
  /// its first start, or when it reached that level.
  std::string founded, upgraded;
  std::uint32_t generation = 0;  // of the system group

  /// From the head of a backup, or from the response to GET /v1/cluster.
  [[nodiscard]] static backup_owner read_from(const json_value& object);
  void write_to(json_value& object) const;
  [[nodiscard]] bool has_identity() const { return !founded.empty() || !upgraded.empty(); }
  /// For messages: "cluster works, founded TIME, generation 1".
  [[nodiscard]] std::string to_string() const;

  /// Whether the cluster can have written the earlier backup. Enough to select, never to remove.
  [[nodiscard]] bool may_continue(const backup_owner& earlier) const;
  bool operator==(const backup_owner&) const = default;
};

/// A node without [cluster] has no system group, so a file in its data directory holds its
/// identity. Empty if there is none.
[[nodiscard]] backup_owner read_identity(const std::filesystem::path& data);
/// Errors: directory.refused, disk.failed.
[[nodiscard]] result<void> write_identity(const std::filesystem::path& data,
                                          const backup_owner& owner);

}  // namespace millrace::backup
