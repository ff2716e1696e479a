// A standby outside the region of a plant's majority promises a failover of that region.
// The promise also needs a copy of the system group and of `enterprise` outside the region.
#include "nodes/health/standby_checks.hpp"

#include <algorithm>
#include <map>
#include <set>

#include "actors/policy/rules.hpp"
#include "cluster/api/placement.hpp"
#include "nodes/health/cluster_json.hpp"

namespace millrace::health {
namespace {

constexpr std::size_t standbys_of_plant_max = 4;

class region_map {
 public:
  explicit region_map(const json_value& cluster) : cluster_(cluster) {
    for (const auto& node : items(cluster, "nodes"))
      region_[node.text("node")] = node.text("region");
    for (const auto& plant : items(cluster, "plants")) {
      const auto region = home(plant);
      if (region.empty() || is_shared(plant)) continue;
      for (const auto& standby : items(plant, "standbys"))
        if (region_of(standby) != region) {
          promised_.insert(region);
          recovery_nodes_.insert(standby.text());
        }
    }
  }

  [[nodiscard]] static bool is_shared(const json_value& plant) {
    return plant.text("plant") == system_plant || plant.text("plant") == actors::enterprise_plant;
  }
  [[nodiscard]] const std::set<std::string>& promised() const { return promised_; }

  /// Whether some plant has its voters in so many regions that it fails over by itself.
  [[nodiscard]] bool has_spread_plant() const {
    return std::ranges::any_of(items(cluster_, "plants"), [this](const auto& plant) {
      return !is_shared(plant) && items(plant, "voters").size() > 2 && home(plant).empty();
    });
  }

  /// The region whose loss takes the plant's majority; empty if there is none.
  [[nodiscard]] std::string home(const json_value& plant) const {
    std::map<std::string, std::size_t> voters;
    for (const auto& voter : items(plant, "voters"))
      if (++voters[region_of(voter)] * 2 >= items(plant, "voters").size()) return region_of(voter);
    return {};
  }
  [[nodiscard]] bool any_outside(const json_value::array& nodes, const std::string& region) const {
    return std::ranges::any_of(nodes, [&](const auto& n) { return region_of(n) != region; });
  }
  [[nodiscard]] bool survives(const json_value& plant, const std::string& region) const {
    return any_outside(items(plant, "voters"), region) ||
           any_outside(items(plant, "standbys"), region);
  }
  [[nodiscard]] bool has_node_outside(const std::string& region) const {
    return std::ranges::any_of(region_, [&](const auto& one) { return one.second != region; });
  }

  /// A working node without a replica of the plant, or null. Nodes outside `region` come first,
  /// and among them those that are standbys of other plants.
  [[nodiscard]] json_value free_node(const json_value& plant, const std::string& region) const {
    json_value best;
    int best_rank = -1;
    if (items(plant, "standbys").size() >= standbys_of_plant_max) return best;
    for (const auto& node : items(cluster_, "nodes")) {
      const auto number = node.text("node");
      if (!takes_plants(node) || has_node(items(plant, "voters"), number) ||
          has_node(items(plant, "standbys"), number))
        continue;
      const int rank =
          (node.text("region") != region ? 2 : 0) + (recovery_nodes_.contains(number) ? 1 : 0);
      if (rank <= best_rank) continue;
      best_rank = rank;
      best = integer(node, "node");
    }
    return best;
  }

  /// Working nodes of three regions, keeping voters where possible; empty with fewer regions.
  [[nodiscard]] json_value::array spread_voters(const json_value& plant) const {
    json_value::array out;
    std::set<std::string> taken;
    for (const bool voters : {true, false})
      for (const auto& node : items(cluster_, "nodes"))
        if (out.size() < voters_wanted && takes_plants(node) &&
            has_node(items(plant, "voters"), node.text("node")) == voters &&
            taken.insert(node.text("region")).second)
          out.emplace_back(integer(node, "node"));
    if (out.size() < voters_wanted) out.clear();
    return out;
  }

 private:
  [[nodiscard]] static bool takes_plants(const json_value& node) {
    return truth(node, "up") && !truth(node, "drained") && !truth(node, "leaving") &&
           !node.has("refused");
  }
  [[nodiscard]] std::string region_of(const json_value& node) const {
    const auto found = region_.find(node.text());
    return found == region_.end() ? std::string() : found->second;
  }

  const json_value& cluster_;
  std::map<std::string, std::string> region_;  // by node
  std::set<std::string> promised_;
  std::set<std::string> recovery_nodes_;
};

/// Empty if no node outside the region can take a copy.
std::string protecting_move(const region_map& map, const json_value& plant,
                            const std::string& region) {
  const auto start = "millrace plant move " + plant.text("plant") + " --to ";
  const std::string reason = " --reason 'disaster recovery'";
  if (const auto spread = map.spread_voters(plant);
      (plant.text("plant") == system_plant ||
       (region_map::is_shared(plant) && map.has_spread_plant())) &&
      !spread.empty())
    return start + joined(spread) + reason;
  const auto node = map.free_node(plant, region);
  if (node.is_null() || !map.any_outside({node}, region)) return {};
  auto standbys = items(plant, "standbys");
  standbys.push_back(node);
  return start + joined(items(plant, "voters")) + " --standby " + joined(standbys) + reason;
}

}  // namespace

std::vector<diagnosis> check_standbys(const json_value& cluster) {
  const region_map map(cluster);
  std::vector<diagnosis> out;
  for (const auto& plant : items(cluster, "plants")) {
    const auto name = plant.text("plant"), region = map.home(plant);
    if (region.empty() || !map.has_node_outside(region)) continue;
    if (map.survives(plant, region)) {
      if (const auto spread = map.spread_voters(plant);
          region_map::is_shared(plant) && map.has_spread_plant() && !spread.empty())
        out.push_back(diagnose("standby_missing", name,
                               name + " has most of its voters in region " + region +
                                   ", so it does not fail over by itself, as other plants do",
                               "millrace plant move " + name + " --to " + joined(spread) +
                                   " --reason 'automatic failover'"));
      continue;
    }
    const auto move = protecting_move(map, plant, region);
    const auto lacks = name + " has no standby outside region " + region;
    const std::string remedy = move.empty() ? ". Start or resume a node in another region" : "";
    if (region_map::is_shared(plant) && map.promised().contains(region))
      out.push_back(diagnose(
          "failover_incomplete", name,
          lacks + ", but the plants that have one need it after a failover" + remedy, move));
    else
      out.push_back(diagnose("standby_missing", name,
                             lacks + ", so it cannot fail over if that region is lost" + remedy,
                             move));
  }
  return out;
}

std::int64_t next_enterprise_standby(const json_value& cluster) {
  const region_map map(cluster);
  const auto* plant = item_with(items(cluster, "plants"), "plant", actors::enterprise_plant);
  if (plant == nullptr || map.promised().empty() || !plant->has("leader") || plant->has("move") ||
      plant->has("carried_by"))
    return 0;
  const auto region = map.home(*plant);
  const auto node = map.free_node(*plant, region);
  if (region.empty() || node.is_null()) return 0;
  // With a voter outside the region, a standby still gives it the lease that a failover without
  // --site-stopped relies on.
  const bool helps = map.survives(*plant, region) ? items(*plant, "standbys").empty()
                                                  : map.any_outside({node}, region);
  return helps ? node.integer() : 0;
}

}  // namespace millrace::health
