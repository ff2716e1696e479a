// The upgrade actor of the system group: which program each node runs, and the feature level that
// the cluster works at. Nodes report when they start; an operator finishes an upgrade.
#pragma once

#include "cluster/decision.hpp"
#include "schemas/system/upgrade_kind.hpp"

namespace millrace::actors {

struct upgrade {
  using schema = millrace::upgrade::schema;
  static decision<schema> decide(const schema::state& state, const schema::command& command,
                                 context& ctx);
  static result<void> evolve(schema::state& state, const schema::event& event, evolution& evo);
};

}  // namespace millrace::actors
