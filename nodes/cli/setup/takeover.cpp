// Each step follows from what the node reports, so a step that failed is simply taken again.
#include "nodes/cli/setup/takeover.hpp"

#include <cstdio>

#include "nodes/health/cluster_json.hpp"
#include "nodes/joining/authority.hpp"

namespace millrace::cli {
namespace {

using health::items;

json_value takeover_reason() {
  return json_value::make_object({{"reason", "restored onto a new installation"}});
}

error still_waiting(const std::string& what) { return {"node.not_ready", what}; }

result<void> move_plants_here(std::uint64_t self, const json_value& cluster,
                              const first_start_call& call) {
  const json_value::array only_self{json_value(self)};
  result<void> outcome;
  for (const auto& plant : items(cluster, "plants")) {
    const auto name = plant.text("plant");
    if (items(plant, "voters") == only_self && items(plant, "standbys").empty()) {
      if (plant.has("move")) outcome = still_waiting("plant " + name + " is moving");
      continue;
    }
    const auto moved = call("/v1/cluster/plants/" + name + "/move",
                            takeover_reason().set("voters", only_self).set("grows", true));
    outcome = moved ? still_waiting("plant " + name + " is moving") : moved.error();
  }
  return outcome;
}

result<void> remove_lost_nodes(std::uint64_t self, const json_value& cluster,
                               const first_start_call& call) {
  result<void> outcome;
  for (const auto& node : items(cluster, "nodes")) {
    const auto number = node.text("node");
    if (number == std::to_string(self)) continue;
    outcome = still_waiting("node " + number + " is being removed");
    if (health::truth(node, "leaving")) continue;
    if (auto sent = call("/v1/cluster/nodes/" + number + "/remove", takeover_reason()); !sent)
      outcome = sent.error();
  }
  return outcome;
}

/// A rotated CA in the backup overrides ca.key, and its key may be lost. So it is rotated again.
result<void> settle_authority(const setup::first_start& start, const first_start_call& call) {
  const std::string route = "/v1/certificate-authority";
  const auto trusted = joining::read_key_file(start.ca_file);
  if (!trusted) return trusted.error();
  auto shown = call(route, {});
  if (shown && shown->text("certificates") == *trusted) return {};
  if (shown) shown = call(route + "/start-rotation", takeover_reason());
  if (shown) shown = call(route + "/finish-rotation", takeover_reason());
  if (!shown) return shown.error();
  std::fprintf(stderr, "Copy %s to a safe place. It has a new key, so do not overwrite it.\n",
               shown->text("key_file").c_str());
  return setup::write_public(start.ca_file, shown->text("certificates"));
}

}  // namespace

result<void> take_over(const setup::first_start& start, const first_start_call& call) {
  const auto self = std::to_string(start.restored->node);
  const auto cluster = call("/v1/cluster", {});
  if (!cluster) return cluster.error();
  const auto* own = health::item_with(items(*cluster, "nodes"), "node", self);
  if (own == nullptr || items(*cluster, "plants").empty())
    return still_waiting("the system group has not been read");
  if (health::truth(*own, "drained")) {
    const auto resumed = call("/v1/cluster/nodes/" + self + "/resume", json_value::make_object());
    return resumed ? still_waiting("node " + self + " is drained") : resumed.error();
  }
  auto step = move_plants_here(start.restored->node, *cluster, call);
  if (step) step = remove_lost_nodes(start.restored->node, *cluster, call);
  if (!step) return step;
  if (const auto ready = call("/readyz", {}); !ready) return ready.error();
  return settle_authority(start, call);
}

}  // namespace millrace::cli
