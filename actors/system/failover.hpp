// The failover actor of the system group: in which generation a plant goes on since its majority
// was lost. Who leads it in an earlier one asks here for its lease, and gets none.
#pragma once

#include "cluster/decision.hpp"
#include "schemas/system/failover_kind.hpp"

namespace millrace::actors {

struct failover {
  using schema = millrace::failover::schema;
  static decision<schema> decide(const schema::state& state, const schema::command& command,
                                 context& ctx);
  static result<void> evolve(schema::state& state, const schema::event& event, evolution& evo);
};

}  // namespace millrace::actors
