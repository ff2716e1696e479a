// The branch actor: commands that a plant had acknowledged in an earlier generation and does not
// know, with what an operator made of each.
#pragma once

#include "cluster/decision.hpp"
#include "schemas/platform/branch_kind.hpp"

namespace millrace::actors {

struct branch {
  using schema = millrace::branch::schema;
  static decision<schema> decide(const schema::state& state, const schema::command& command,
                                 context& ctx);
  static result<void> evolve(schema::state& state, const schema::event& event, evolution& evo);
};

}  // namespace millrace::actors
