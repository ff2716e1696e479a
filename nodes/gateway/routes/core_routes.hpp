// Handlers of the operations that schemas/api declares,
// and the node facts that those handlers need.
#pragma once

#include "nodes/gateway/routes/route_table.hpp"

namespace millrace::gateway {

/// A service that the gateway always registers.
struct gateway_context {
  route_table routes;
  std::string cluster_name = {};
  std::function<result<void>()> readiness = {};  // for /readyz
  std::string founded = {}, upgraded = {};       // of a node without [cluster]; see backup_owner
};

/// Lists, states, rows and commands of the kinds, and the reads that start at one actor.
void bind_actor_routes(route_table& routes);
void bind_platform_routes(route_table& routes);
/// The most specific error for a path that matches no route.
[[nodiscard]] error explain_unknown_path(const core& g, const call& c);
/// Checks that {plant} is valid and exists, unless the operation creates it.
[[nodiscard]] result<void> check_path_plant(const core& g, const call& c, const std::string& name);

}  // namespace millrace::gateway
