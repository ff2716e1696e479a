// Who takes over from whom: one voter of a plant at a time, the rest stays where it is.
#include <algorithm>
#include <optional>
#include <set>
#include <tuple>

#include "cluster/api/placement.hpp"

namespace millrace {

namespace {

using loads = std::map<node_number, std::size_t>;

loads loads_of(const placed_plants& plants) {
  loads out;
  for (const auto& [name, p] : plants)
    for (const auto n : p.voters) ++out[n];
  return out;
}

bool carries(const placed_plant& p, node_number node) {
  return std::ranges::count(p.voters, node) + std::ranges::count(p.standbys, node) > 0;
}

void replace(std::vector<node_number>& in, node_number one, node_number other) {
  std::ranges::replace(in, one, other);
  std::ranges::sort(in);
}

/// A node that takes plants and does not carry this one.
std::optional<node_number> heir(const std::vector<placed_node>& nodes, const placed_plant& p,
                                const loads& load) {
  using rank = std::tuple<bool, bool, std::size_t, node_number>;
  std::optional<rank> best;
  for (const auto& n : nodes) {
    if (n.drained || carries(p, n.node)) continue;
    const auto has = load.find(n.node);
    const rank mine{!p.region.empty() && n.region != p.region, !n.up,
                    has == load.end() ? 0 : has->second, n.node};
    if (!best || mine < *best) best = mine;
  }
  return best ? std::optional(std::get<3>(*best)) : std::nullopt;
}

std::string region_of_node(const std::vector<placed_node>& nodes, node_number node) {
  const auto found = std::ranges::find(nodes, node, &placed_node::node);
  return found == nodes.end() ? std::string() : found->region;
}

/// Whether a majority of the voters is left after the loss of any one region.
bool survives_any_region(const std::vector<placed_node>& nodes,
                         const std::vector<node_number>& voters) {
  std::map<std::string, std::size_t> count;
  return std::ranges::none_of(voters, [&](node_number voter) {
    return 2 * ++count[region_of_node(nodes, voter)] >= voters.size();
  });
}

/// Whether the plant fails over by itself now, but not with `next` in the place of `voter`.
bool ends_automatic_failover(const std::vector<placed_node>& nodes, const placed_plant& p,
                             node_number voter, node_number next) {
  auto after = p.voters;
  replace(after, voter, next);
  return survives_any_region(nodes, p.voters) && !survives_any_region(nodes, after);
}

/// A standby, or a voter of a group without a region, may be where it is for a failover. So a node
/// of the same region takes its place if one is up.
std::optional<node_number> heir_of(node_number leaves, const std::vector<placed_node>& nodes,
                                   const placed_plant& p, const loads& load) {
  if (p.region.empty() || std::ranges::count(p.standbys, leaves) > 0) {
    auto nearby = nodes;
    const auto region = region_of_node(nodes, leaves);
    std::erase_if(nearby, [&](const auto& n) { return !n.up || n.region != region; });
    if (const auto next = heir(nearby, p, load)) return next;
  }
  auto safe = nodes;
  std::erase_if(safe,
                [&](const auto& n) { return ends_automatic_failover(nodes, p, leaves, n.node); });
  const auto next = heir(safe, p, load);
  return next ? next : heir(nodes, p, load);
}

/// Whether the voters would be in fewer regions with `next` in the place of `voter`.
bool loses_a_region(const std::vector<placed_node>& nodes, const placed_plant& p, node_number voter,
                    node_number next) {
  std::set<std::string> before, after;
  for (const auto n : p.voters) {
    before.insert(region_of_node(nodes, n));
    after.insert(region_of_node(nodes, n == voter ? next : n));
  }
  return after.size() < before.size();
}

}  // namespace

result<wanted_members> without_node(const std::vector<placed_node>& nodes,
                                    const placed_plants& plants, std::string_view plant,
                                    node_number leaves) {
  const auto found = plants.find(plant);
  if (found == plants.end() || !carries(found->second, leaves))
    return error{"plant.unknown", "The node hosts no replica of that plant"};
  const auto& p = found->second;
  const std::string named = "Plant " + std::string(plant) + " ";
  const std::string node = "node " + std::to_string(leaves);
  auto out = p.members();
  if (p.voters.size() == 1 && p.voters.front() == leaves)
    return error{"node.needed",
                 named + "has " + node +
                     " as its only voter: add other voters first with `millrace plant move`"};
  const auto next = heir_of(leaves, nodes, p, loads_of(plants));
  if (std::erase(out.standbys, leaves) > 0) {
    if (next) out.standbys.push_back(*next);
    std::ranges::sort(out.standbys);
    return out;
  }
  if (!next)
    return error{"node.needed", named + "needs " + std::to_string(p.voters.size()) +
                                    " voters, and no other node takes the place of " + node +
                                    ": add or resume one first"};
  replace(out.voters, leaves, *next);
  if (out.voters.size() % 2 == 0) {  // founded when there were fewer nodes
    auto grown = p;
    grown.voters = out.voters;
    const auto one_more = heir(nodes, grown, loads_of(plants));
    if (!one_more)
      return error{"node.needed", named + "would be left with " +
                                      std::to_string(out.voters.size()) +
                                      " voters: add or resume a node first"};
    out.voters.push_back(*one_more);
    std::ranges::sort(out.voters);
  }
  return out;
}

result<void> may_leave(std::vector<placed_node> nodes, placed_plants plants, node_number leaves) {
  for (auto& n : nodes)
    if (n.node == leaves) n.drained = true;
  for (auto& [name, p] : plants) {
    if (!carries(p, leaves)) continue;
    auto next = without_node(nodes, plants, name, leaves);
    if (!next) return next.error();
    p.voters = std::move(next->voters);
    p.standbys = std::move(next->standbys);
  }
  return {};
}

std::map<std::string, wanted_members, std::less<>> spread(const std::vector<placed_node>& nodes,
                                                          placed_plants plants) {
  auto load = loads_of(plants);
  std::map<node_number, const placed_node*> able;
  for (const auto& n : nodes)
    if (!n.drained && n.up) able[n.node] = &n;
  std::map<std::string, wanted_members, std::less<>> out;
  for (auto& [name, p] : plants) {  // founded when there were fewer nodes
    if (p.moving || p.voters.size() % 2 != 0) continue;
    const auto next = heir(nodes, p, load);
    if (!next || !able.contains(*next)) continue;
    ++load[*next];
    p.voters.push_back(*next);
    std::ranges::sort(p.voters);
    out[name] = p.members();
  }
  // From the fullest voter of a plant to the emptiest heir.
  const auto improve = [&] {
    for (auto& placed : plants) {
      auto& p = placed.second;
      if (p.moving || p.voters.size() == 1 || p.voters.size() % 2 == 0) continue;
      const auto next = heir(nodes, p, load);
      if (!next || !able.contains(*next)) continue;
      const auto abroad = [&](node_number n) {
        return !p.region.empty() && (!able.contains(n) || able.at(n)->region != p.region);
      };
      const auto most = *std::ranges::max_element(
          p.voters, {}, [&](node_number n) { return std::pair(abroad(n), load[n]); });
      const bool home = abroad(most) && !abroad(*next);
      if (!home && (abroad(*next) != abroad(most) || load[most] < load[*next] + 2)) continue;
      if (p.region.empty() && loses_a_region(nodes, p, most, *next)) continue;
      if (ends_automatic_failover(nodes, p, most, *next)) continue;
      --load[most];
      ++load[*next];
      replace(p.voters, most, *next);
      out[placed.first] = p.members();
      return true;
    }
    return false;
  };
  while (improve()) continue;
  return out;
}

}  // namespace millrace
