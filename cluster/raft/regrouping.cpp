// The choice of the next step, in the order of urgency.
#include "cluster/raft/regrouping.hpp"

#include <algorithm>

namespace millrace {

namespace {

std::string name_of(node_number node) { return "node " + std::to_string(node); }

bool has(const std::vector<node_number>& all, node_number node) {
  return std::find(all.begin(), all.end(), node) != all.end();
}

class chooser {
 public:
  chooser(const group_view& group, const wanted_members& wanted) : group_(group), wanted_(wanted) {}

  [[nodiscard]] regroup_step choose() {
    if (group_.members == wanted_.as_membership()) return {};
    if (group_.busy) return {regroup_do::wait, 0, "the last step is under way"};
    if (auto step = lose_dead()) return *step;
    if (group_.members.voters() > voters_to_keep())
      if (auto step = lose_voter()) return *step;
    if (auto step = gain_voter()) return *step;
    if (auto step = settle_standbys()) return *step;
    return {regroup_do::wait, 0, why_.empty() ? "nothing can be done yet" : why_};
  }

 private:
  [[nodiscard]] bool up(node_number node) const {
    return node == group_.self || group_.up.contains(node);
  }
  /// Until every wanted node votes, the group does not shrink below three running voters, so that
  /// one of them may fail.
  [[nodiscard]] std::size_t voters_to_keep() const {
    const auto votes = [this](node_number node) { return group_.members.is_voter(node); };
    const std::size_t least = std::ranges::all_of(wanted_.voters, votes) ? 1 : 3;
    return std::max(least, wanted_.voters.size());
  }
  /// Those that are up can commit with these members, also the change itself.
  [[nodiscard]] bool viable(const membership& next) const {
    const auto voters = next.voters();
    if (voters == 1 && wanted_.voters.size() > 1) return false;
    const auto alive =
        std::count_if(next.members().begin(), next.members().end(),
                      [&](const member& m) { return m.role == member_role::voter && up(m.node); });
    return static_cast<std::size_t>(alive) > voters / 2;
  }
  void waits_for(node_number node) {
    if (why_.empty()) why_ = name_of(node) + " is down";
  }

  /// A standby comes back at the end: meanwhile it would stand in the way.
  std::optional<regroup_step> lose_dead() const {
    for (const auto& m : group_.members.members()) {
      if (up(m.node) || has(wanted_.voters, m.node)) continue;
      const auto next = group_.members.with(m.node, std::nullopt);
      // A standby that seems down may be in another region, and about to take over.
      const bool unfences = stays_fenced(group_.members, wanted_) && !stays_fenced(next, wanted_);
      if (viable(next) && !unfences) return regroup_step{regroup_do::remove, m.node};
    }
    return std::nullopt;
  }

  /// Who votes and is not to: others before the one that leads.
  std::optional<regroup_step> lose_voter() {
    for (const auto& m : group_.members.members()) {
      if (m.role != member_role::voter || has(wanted_.voters, m.node) || m.node == group_.self)
        continue;
      const bool stays = has(wanted_.standbys, m.node);
      const auto role = stays ? std::optional(member_role::standby) : std::nullopt;
      if (viable(group_.members.with(m.node, role)))
        return regroup_step{stays ? regroup_do::demote : regroup_do::remove, m.node};
      if (why_.empty()) why_ = "without " + name_of(m.node) + " too few voters would be up";
    }
    if (has(wanted_.voters, group_.self)) return std::nullopt;
    for (const auto node : wanted_.voters)
      if (group_.members.is_voter(node) && up(node))
        return regroup_step{regroup_do::hand_over, node};
    return std::nullopt;
  }

  /// The group of a sole voter is founded anew with it and all that are wanted: they have to be
  /// there first.
  std::optional<regroup_step> gain_company() {
    std::optional<regroup_step> last;
    for (const auto node : wanted_.voters) {
      if (node == group_.self) continue;
      if (!up(node)) return waits_for(node), std::nullopt;
      if (!group_.members.role_of(node)) return regroup_step{regroup_do::add, node};
      last = regroup_step{regroup_do::promote, node};
    }
    return last;
  }

  std::optional<regroup_step> gain_voter() {
    if (group_.members.voters() == 1) return gain_company();
    for (const auto node : wanted_.voters)  // who is on the way already comes first
      if (up(node) && group_.members.role_of(node) == member_role::standby)
        return regroup_step{regroup_do::promote, node};
    for (const auto node : wanted_.voters) {
      if (group_.members.is_voter(node)) continue;
      if (up(node) && !group_.members.role_of(node)) return regroup_step{regroup_do::add, node};
      waits_for(node);
    }
    return std::nullopt;
  }

  std::optional<regroup_step> settle_standbys() {
    for (const auto& m : group_.members.members())
      if (m.role != member_role::voter && !wanted_.role_of(m.node))
        return regroup_step{regroup_do::remove, m.node};
    for (const auto node : wanted_.standbys) {
      if (group_.members.role_of(node)) continue;
      if (up(node)) return regroup_step{regroup_do::add, node};
      waits_for(node);
    }
    return std::nullopt;
  }

  const group_view& group_;
  const wanted_members& wanted_;
  std::string why_;
};

}  // namespace

std::optional<member_role> wanted_members::role_of(node_number node) const {
  if (has(voters, node)) return member_role::voter;
  if (has(standbys, node)) return member_role::standby;
  return std::nullopt;
}

membership wanted_members::as_membership() const {
  auto out = membership::of_voters(voters);
  for (const auto node : standbys) out = out.with(node, member_role::standby);
  return out;
}

std::string describe(const regroup_step& step) {
  const auto node = name_of(step.node);
  switch (step.what) {
    case regroup_do::nothing:
      return "all are there";
    case regroup_do::wait:
      return "waits: " + step.why;
    case regroup_do::add:
      return node + " joins as a standby";
    case regroup_do::promote:
      return node + " catches up to become a voter";
    case regroup_do::demote:
      return node + " becomes a standby";
    case regroup_do::remove:
      return node + " leaves";
    case regroup_do::hand_over:
      return node + " takes the lead from one that leaves";
  }
  return {};
}

bool stays_fenced(const membership& members, const wanted_members& wanted) {
  const auto votes = [&](node_number n) { return members.is_voter(n); };
  const auto follows = [&](node_number n) { return members.role_of(n) == member_role::standby; };
  return members.voters() > 1 && members.voters() == wanted.voters.size() &&
         std::ranges::all_of(wanted.voters, votes) && std::ranges::any_of(wanted.standbys, follows);
}

regroup_step next_step(const group_view& group, const wanted_members& wanted) {
  return chooser(group, wanted).choose();
}

}  // namespace millrace
