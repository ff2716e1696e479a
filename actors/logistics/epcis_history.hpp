// Keeps the statements of EPCIS events by object. The connector draws the conclusions, because
// events arrive in any order.
#pragma once

#include "cluster/decision.hpp"
#include "schemas/logistics/epcis_history_kind.hpp"

namespace millrace::actors {

struct epcis_history {
  using schema = millrace::epcis_history::schema;
  static decision<schema> decide(const schema::state& state, const schema::command& command,
                                 context& ctx);
  static result<void> evolve(schema::state& state, const schema::event& event, evolution& evo);
};

}  // namespace millrace::actors
