// From the members that a plant's group has to those that it is to have, one step at a time. Pure,
// and without memory: whoever leads the group asks again after each step, so a crash or another
// leader in between changes nothing.
#pragma once

#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "cluster/raft/membership.hpp"

namespace millrace {

/// Who is to carry a plant: voters, and standbys that follow without a vote.
struct wanted_members {
  std::vector<node_number> voters, standbys;
  [[nodiscard]] std::optional<member_role> role_of(node_number node) const;
  [[nodiscard]] membership as_membership() const;
};

/// A group as its leader sees it.
struct group_view {
  node_number self = 0;  // who leads
  membership members;    // of the last configuration
  std::set<node_number> up;
  bool busy = false;  // a member is being promoted, a change or a transfer is under way
};

enum class regroup_do : std::uint8_t {
  nothing,   // the members are those that are wanted
  wait,      // `why` says what for
  add,       // `node` as a standby
  promote,   // `node`, once it has caught up
  demote,    // `node` to a standby
  remove,    // `node`
  hand_over  // leadership to `node`: who leads is to leave
};

struct regroup_step {
  regroup_do what = regroup_do::nothing;
  node_number node = 0;
  std::string why = {};
  bool operator==(const regroup_step&) const = default;
};

/// For people: "node 4 becomes a voter".
[[nodiscard]] std::string describe(const regroup_step& step);

/// True if the group has several voters and a standby after every further step towards `wanted`.
/// Its leaders then always need a lease, which a failover relies on.
[[nodiscard]] bool stays_fenced(const membership& members, const wanted_members& wanted);

/// Members that are down and not wanted go first: Raft makes no change before all that stay have
/// the last one. Then a member more before one less, so that as many may fail as before; never a
/// change that leaves no majority of those that are up, nor one that leaves a sole voter that is to
/// get company (its group could not grow again).
[[nodiscard]] regroup_step next_step(const group_view& group, const wanted_members& wanted);

}  // namespace millrace
