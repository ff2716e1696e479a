// The ledger of one endpoint's input. Each outcome is one event, so the counters add up after any
// crash: received = committed + duplicate + filtered + rejected.
#pragma once

#include <string>

#include "cluster/decision.hpp"
#include "schemas/platform/endpoint_input_kind.hpp"

namespace millrace::actors {

struct endpoint_input {
  using schema = millrace::endpoint_input::schema;
  static decision<schema> decide(const schema::state& state, const schema::command& command,
                                 context& ctx);
  static result<void> evolve(schema::state& state, const schema::event& event, evolution& evo);

  /// The row key of one part of a rejected record's bytes.
  static std::string content_key(const std::string& record, const std::string& digest,
                                 std::uint32_t part);
};

}  // namespace millrace::actors
