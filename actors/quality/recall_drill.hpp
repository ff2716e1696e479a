// Keeps the report of a recall drill. It never changes once it is complete.
#pragma once

#include "cluster/decision.hpp"
#include "schemas/quality/recall_drill_kind.hpp"

namespace millrace::actors {

struct recall_drill {
  using schema = millrace::recall_drill::schema;
  static decision<schema> decide(const schema::state& state, const schema::command& command,
                                 context& ctx);
  static result<void> evolve(schema::state& state, const schema::event& event, evolution& evo);
};

}  // namespace millrace::actors
