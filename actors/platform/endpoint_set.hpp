// The endpoints of a plant. The node validates connector settings before it sends a command; this
// actor keeps names unique, versions in order and one output per system.
#pragma once

#include "cluster/decision.hpp"
#include "schemas/platform/endpoint_set_kind.hpp"

namespace millrace::actors {

struct endpoint_set {
  using schema = millrace::endpoint_set::schema;
  static decision<schema> decide(const schema::state& state, const schema::command& command,
                                 context& ctx);
  static result<void> evolve(schema::state& state, const schema::event& event, evolution& evo);
};

}  // namespace millrace::actors
