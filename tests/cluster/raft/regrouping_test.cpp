// layer: cluster
// From any members to any others, one step at a time: by example, and at random with nodes that
// die, come back and lead in turns. No step leaves a group that cannot commit or cannot grow again.
#define BOOST_TEST_MODULE regrouping
#include <boost/test/unit_test.hpp>

#include <algorithm>
#include <random>

#include "cluster/raft/regrouping.hpp"

using namespace millrace;
using go = regroup_do;

namespace {

membership voters(std::vector<node_number> nodes) { return membership::of_voters(nodes); }

/// What a group makes of a step, as Raft would once it is committed.
void carry_out(group_view& g, const regroup_step& s) {
  switch (s.what) {
    case go::add:
    case go::demote:
      g.members = g.members.with(s.node, member_role::standby);
      break;
    case go::promote:
      g.members = g.members.with(s.node, member_role::voter);
      break;
    case go::remove:
      g.members = g.members.with(s.node, std::nullopt);
      break;
    case go::hand_over:
      g.up.insert(g.self);
      g.self = s.node;
      break;
    case go::nothing:
    case go::wait:
      break;
  }
}

std::string path(group_view g, const wanted_members& to) {
  std::string out;
  for (int i = 0; i < 40; ++i) {
    const auto s = next_step(g, to);
    if (s.what == go::nothing) return out;
    if (s.what == go::wait) return out + "wait: " + s.why;
    static const char* const names[] = {"", "", "add", "promote", "demote", "remove", "hand to"};
    out += std::string(names[static_cast<int>(s.what)]) + ' ' + std::to_string(s.node) + ", ";
    carry_out(g, s);
  }
  return out + "no end";
}

std::size_t alive(const group_view& g) {
  return static_cast<std::size_t>(std::ranges::count_if(g.members.members(), [&](const member& m) {
    return m.role == member_role::voter && (m.node == g.self || g.up.contains(m.node));
  }));
}

}  // namespace

BOOST_AUTO_TEST_CASE(one_comes_before_one_goes) {
  BOOST_TEST(path({1, voters({1, 2, 3}), {2, 3, 4}}, {{1, 2, 4}, {}}) ==
             "add 4, promote 4, remove 3, ");
}

BOOST_AUTO_TEST_CASE(who_leads_leaves_last_and_hands_over_first) {
  BOOST_TEST(path({1, voters({1, 2, 3}), {2, 3, 4, 5, 6}}, {{4, 5, 6}, {}}) ==
             "add 4, promote 4, remove 2, add 5, promote 5, remove 3, add 6, promote 6, hand to 4, "
             "remove 1, ");
}

BOOST_AUTO_TEST_CASE(the_dead_go_first) {
  BOOST_TEST(path({1, voters({1, 2, 3}), {2, 4}}, {{1, 2, 4}, {}}) ==
             "remove 3, add 4, promote 4, ");
}

BOOST_AUTO_TEST_CASE(nobody_goes_while_the_one_that_is_to_come_is_down) {
  BOOST_TEST(path({1, voters({1, 2, 3}), {2, 3}}, {{1, 2, 4}, {}}) == "wait: node 4 is down");
}

BOOST_AUTO_TEST_CASE(standbys_follow_at_the_end_and_a_dead_one_is_in_nobodys_way) {
  const auto group = voters({1, 2, 3}).with(5, member_role::standby);
  BOOST_TEST(path({1, group, {2, 3, 4}}, {{1, 2, 4}, {5}}) ==
             "remove 5, add 4, promote 4, remove 3, wait: node 5 is down");
  BOOST_TEST(path({1, voters({1, 2, 3}), {2, 3, 4}}, {{1, 2, 4}, {3}}) ==
             "add 4, promote 4, demote 3, ");
}

BOOST_AUTO_TEST_CASE(a_partition_does_not_remove_the_standby_that_fences_the_leader) {
  const auto group = voters({1, 2, 3}).with(4, member_role::standby);
  BOOST_TEST(path({1, group, {2, 3}}, {{1, 2, 3}, {4, 5}}) == "wait: node 5 is down");
  BOOST_TEST(path({1, group, {2, 3, 5}}, {{1, 2, 3}, {5}}) == "remove 4, add 5, ");
}

BOOST_AUTO_TEST_CASE(a_standby_that_will_be_promoted_does_not_fence_for_good) {
  const auto group = voters({1, 2}).with(3, member_role::standby);
  BOOST_TEST(!stays_fenced(group, {{1, 2, 3}, {4}}));
  BOOST_TEST(stays_fenced(group, {{1, 2}, {3, 4}}));
}

BOOST_AUTO_TEST_CASE(a_group_shrinks_and_grows) {
  BOOST_TEST(path({2, voters({1, 2, 3}), {1, 3}}, {{1}, {}}) == "remove 3, hand to 1, remove 2, ");
  BOOST_TEST(path({1, voters({1, 2, 3}), {2, 3, 4, 5}}, {{1, 2, 3, 4, 5}, {}}) ==
             "add 4, promote 4, add 5, promote 5, ");
}

BOOST_AUTO_TEST_CASE(a_group_shrinks_to_one_voter_only_after_that_node_has_the_log) {
  BOOST_TEST(path({2, voters({2, 3, 4}), {1, 3, 4}}, {{1}, {}}) ==
             "add 1, promote 1, remove 3, remove 4, hand to 1, remove 2, ");
  BOOST_TEST(path({2, voters({2, 3, 4}), {3, 4}}, {{1}, {}}) == "wait: node 1 is down");
  BOOST_TEST(path({2, voters({2, 3, 4, 5, 6}), {3, 4, 5, 6}}, {{1}, {}}) ==
             "remove 3, remove 4, wait: node 1 is down");
}

BOOST_AUTO_TEST_CASE(a_sole_voter_gets_all_of_its_company_at_once) {
  group_view g{1, voters({1}), {1, 2, 3}, false};
  BOOST_TEST(path(g, {{1, 2, 3}, {}}) == "add 2, add 3, promote 3, promote 2, ");
  g.up = {1, 3};
  BOOST_TEST(next_step(g, {{1, 2, 3}, {}}).why == "node 2 is down");
  g.up = {1, 2, 3, 4};
  BOOST_TEST(path(g, {{2, 3, 4}, {}}) ==
             "add 2, add 3, add 4, promote 4, promote 2, promote 3, hand to 2, remove 1, ");
  BOOST_TEST(path(g, {{2}, {}}) == "add 2, promote 2, hand to 2, remove 1, ");
}

BOOST_AUTO_TEST_CASE(a_group_never_comes_down_to_one_that_is_to_get_company) {
  BOOST_TEST(path({1, voters({1, 2}), {3, 4}}, {{1, 3, 4}, {}}) ==
             "add 3, promote 3, remove 2, "
             "add 4, promote 4, ");
}

BOOST_AUTO_TEST_CASE(one_step_at_a_time) {
  BOOST_CHECK(next_step({1, voters({1, 2, 3}), {2, 3, 4}, true}, {{1, 2, 4}, {}}).what == go::wait);
  BOOST_CHECK(next_step({1, voters({1, 2, 3}), {2, 3}, true}, {{3, 2, 1}, {}}).what == go::nothing);
}

BOOST_AUTO_TEST_CASE(whatever_dies_and_whoever_leads_it_gets_there) {
  std::mt19937 random(7);
  const auto below = [&](std::size_t n) { return random() % n; };
  for (int round = 0; round < 5'000; ++round) {
    std::vector<node_number> nodes{1, 2, 3, 4, 5, 6, 7};
    const auto draw = [&](std::size_t n) {
      std::ranges::shuffle(nodes, random);
      return std::vector<node_number>(nodes.begin(), nodes.begin() + static_cast<long>(n));
    };
    const std::size_t sizes[] = {3, 5};
    group_view g;
    g.members = voters(draw(sizes[below(2)]));
    g.self = g.members.members().front().node;
    const auto all = draw(sizes[below(2)] + below(3));
    wanted_members to;
    to.voters.assign(all.begin(), all.begin() + (all.size() >= 5 && below(2) == 0 ? 5 : 3));
    to.standbys.assign(all.begin() + static_cast<long>(to.voters.size()), all.end());
    int steps = 0;
    for (bool faults = true; steps < 100; ++steps) {
      faults = faults && steps < 30;
      const auto before = g.up;
      if (faults && below(3) == 0) {  // some die or come back, as long as a majority is left
        for (const auto n : nodes)
          if (below(3) == 0 && g.up.erase(n) == 0) g.up.insert(n);
        if (alive(g) <= g.members.voters() / 2) g.up = before;
      }
      if (!faults) g.up.insert(nodes.begin(), nodes.end());
      if (alive(g) <= g.members.voters() / 2) continue;  // at the beginning all are down
      if (faults && below(4) == 0)
        for (const auto& m : g.members.members())
          if (m.role == member_role::voter && g.up.contains(m.node)) {
            g.up.insert(g.self);
            g.self = m.node;
            break;
          }
      const auto step = next_step(g, to);
      if (step.what == go::nothing && !faults) break;
      const bool fenced = stays_fenced(g.members, to);
      carry_out(g, step);
      BOOST_REQUIRE(!fenced || stays_fenced(g.members, to));
      BOOST_REQUIRE(g.members.is_voter(g.self));
      BOOST_REQUIRE(alive(g) > g.members.voters() / 2);
      BOOST_REQUIRE(g.members.voters() >= 2);
    }
    BOOST_REQUIRE_MESSAGE(g.members == to.as_membership(), "round " << round);
    BOOST_REQUIRE(steps < 70);
  }
}
