// Lists the orders that have a hold, so that the hold can be found by its id.
#pragma once

#include "cluster/decision.hpp"
#include "schemas/quality/held_orders_kind.hpp"

namespace millrace::actors {

struct held_orders {
  using schema = millrace::held_orders::schema;
  static decision<schema> decide(const schema::state& state, const schema::command& command,
                                 context& ctx);
  static result<void> evolve(schema::state& state, const schema::event& event, evolution& evo);
};

}  // namespace millrace::actors
