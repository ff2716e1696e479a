// Any node can become the plant's leader, and must then be able to open each of its endpoints.
#include "nodes/gateway/endpoints/level_7_settings.hpp"

#include <algorithm>

#include "cluster/api/custom_kinds.hpp"
#include "nodes/adapters/mapping/mapping_rules.hpp"
#include "nodes/adapters/mapping/request_members.hpp"
#include "nodes/adapters/subscriptions/subscription.hpp"
#include "nodes/adapters/transport/transport_table.hpp"
#include "nodes/gateway/endpoints/endpoint_handlers.hpp"

namespace millrace::gateway {
namespace {

error needs_upgrade(const std::string& field, const std::string& what) {
  return invalid_field(
      field, "older nodes cannot use " + what + "; run `millrace cluster upgrade --finish` first");
}

bool is_made_of_transport(const std::string& name) {
  return std::ranges::count(custom_connector_names(), name) == 0 &&
         std::ranges::any_of(transports::all_transports(), [&](const auto& one) {
           return one.connector == name || one.feed == name;
         });
}

}  // namespace

result<void> check_known_at_level_6(const endpoints::definition& endpoint) {
  if (is_made_of_transport(endpoint.connector)) return needs_upgrade("connector", "this connector");
  const auto given = endpoints::values_of(endpoint);
  if (const auto* protocol = connectors::find_connector(endpoint.connector))
    for (const auto& one : protocol->settings)
      if (one.level > 6 && given.has(one.name))
        return needs_upgrade("settings/" + one.name, "this setting");
  if (connectors::subscriptions::mapping_needs_level_7(given))
    return needs_upgrade("settings/mapping", "`resets`");
  const auto map = mapping::load(given.text("mapping"));
  if (!map) return {};
  if (const auto at = member_of_level_7((*map)->file()); !at.empty())
    return needs_upgrade("settings/mapping", at);
  if (endpoint.connector == "sql" && has_request_lists((*map)->file()))
    return needs_upgrade("settings/mapping", "`requests` with this connector");
  return {};
}

}  // namespace millrace::gateway
