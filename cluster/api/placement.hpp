// Where plants go: which nodes vote in a new one's group, who leads, and who carries which plant
// when a node goes or the load is spread anew. Pure: from what is known of nodes and of the
// placements that there are.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "cluster/raft/group.hpp"
#include "cluster/raft/regrouping.hpp"
#include "schemas/native.hpp"

namespace millrace {

/// The group that holds nodes and placements; every founder follows it.
inline constexpr std::string_view system_plant = "_system";
inline constexpr std::size_t voters_wanted = 3;

struct placed_node {
  node_number node = 0;
  std::string region;
  std::string consensus, bulk, public_key;
  std::string reason;    // why it is drained or leaves
  bool drained = false;  // takes no plants
  bool leaving = false;  // and those that it has go to others
  bool up = false;
};

struct placed_plant {
  std::string region;
  std::vector<node_number> voters;  // in order
  bool serving = false;             // it has had a leader
  std::vector<node_number> standbys = {};
  std::vector<node_number> leaving = {};   // carried it before moves that have not ended
  std::vector<node_number> founders = {};  // of its group; empty: the voters
  std::uint64_t moves = 0;                 // how often it was moved
  bool moving = false;                     // the last move has not ended
  std::string reason = {};                 // of the last move
  log_position settled =
      {};              // when it ended; who is no member and knows nothing later may forget it
  bool grows = false;  // a single voter gets two more once three nodes run
  [[nodiscard]] wanted_members members() const { return {voters, standbys}; }
};

/// What a node says of its program (cluster/feature_level.hpp).
struct node_program {
  std::string version;
  std::uint32_t lowest = 1, highest = 1;  // feature levels
  timestamp started_at;                   // 0 = not on record
};
struct cluster_programs {
  std::uint32_t level = 0;  // in force; 0 = not known yet
  std::map<node_number, node_program> nodes;
  timestamp founded = {}, upgraded = {};  // as in upgrade.fbs
};

using placed_plants = std::map<std::string, placed_plant, std::less<>>;

/// Voters for a new plant, in order of their numbers: nodes of its region, then others; of those
/// the ones that are up, then those with the fewest plants. Three, a drained one among them when
/// there are no others, else one; empty when no node takes plants.
[[nodiscard]] std::vector<node_number> choose_voters(const std::vector<placed_node>& nodes,
                                                     const placed_plants& plants,
                                                     std::string_view plant,
                                                     std::string_view region);

/// Who is to lead each plant: one of its voters that are up and not drained, those of its region
/// where there are some, so that nodes lead about as many. Who sees the same comes to the same.
/// Plants that nobody can lead are left out. With `unfit`, only the voters with the lowest value
/// are considered.
[[nodiscard]] std::map<std::string, node_number, std::less<>> choose_leaders(
    const std::vector<placed_node>& nodes, const placed_plants& plants,
    const std::function<std::uint32_t(std::string_view plant, node_number node)>& unfit = {});

/// Who is to carry the plant without that node: another one takes its place (of the plant's region
/// where there is one, the least loaded that is up). Error: node.needed, which says why not.
[[nodiscard]] result<wanted_members> without_node(const std::vector<placed_node>& nodes,
                                                  const placed_plants& plants,
                                                  std::string_view plant, node_number leaves);

/// Whether all plants of the node find other nodes. Error: node.needed.
[[nodiscard]] result<void> may_leave(std::vector<placed_node> nodes, placed_plants plants,
                                     node_number leaves);

/// Plants with the members that spread voters evenly over the nodes that take plants, two becoming
/// three; those that are best as they are, have one voter or are on the move are left out.
[[nodiscard]] std::map<std::string, wanted_members, std::less<>> spread(
    const std::vector<placed_node>& nodes, placed_plants plants);

}  // namespace millrace
