// A pallet, case or container. It asks the lots of its contents, which decide on their stock and
// tell it what they have in it.
#pragma once

#include "cluster/decision.hpp"
#include "schemas/logistics/handling_unit_kind.hpp"

namespace millrace::actors {

struct handling_unit {
  using schema = millrace::handling_unit::schema;
  static decision<schema> decide(const schema::state& state, const schema::command& command,
                                 context& ctx);
  static result<void> evolve(schema::state& state, const schema::event& event, evolution& evo);
  static decision<schema> on_answer(const schema::state& state, const answer& a, context& ctx);
};

}  // namespace millrace::actors
