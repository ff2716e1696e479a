// layer: cluster
// Where a new plant goes, and who is to lead it: its own region first, spread evenly, never a
// drained node. Who takes over when a node goes, and how plants spread over a new one.
#define BOOST_TEST_MODULE voters
#include <boost/test/unit_test.hpp>

#include <algorithm>
#include <map>
#include <set>

#include "cluster/api/placement.hpp"
#include "cluster/control/steady_nodes.hpp"

using namespace millrace;

namespace {

using numbers = std::vector<node_number>;

placed_node at(node_number n, std::string region = {}, bool up = true) {
  placed_node out;
  out.node = n;
  out.region = std::move(region);
  out.up = up;
  return out;
}

}  // namespace

BOOST_AUTO_TEST_CASE(three_nodes_vote_or_one) {
  BOOST_TEST(choose_voters({at(1), at(2), at(3)}, {}, "hamburg", "") == (numbers{1, 2, 3}),
             boost::test_tools::per_element());
  BOOST_TEST(choose_voters({at(4)}, {}, "hamburg", "eu") == (numbers{4}),
             boost::test_tools::per_element());
  BOOST_TEST(choose_voters({at(1), at(2)}, {}, "hamburg", "").size() == 1u);
  BOOST_TEST(choose_voters({}, {}, "hamburg", "").empty());
}

BOOST_AUTO_TEST_CASE(a_plant_goes_to_its_region_first_and_then_to_others) {
  const std::vector<placed_node> nodes{at(1, "eu"), at(2, "us"), at(3, "eu"), at(4, "us"),
                                       at(5, "us")};
  BOOST_TEST(choose_voters(nodes, {}, "hamburg", "us") == (numbers{2, 4, 5}),
             boost::test_tools::per_element());
  const auto two = choose_voters(nodes, {}, "hamburg", "eu");
  BOOST_TEST(two.size() == 3u);
  BOOST_TEST((std::ranges::count(two, 1u) == 1 && std::ranges::count(two, 3u) == 1));
  BOOST_TEST(choose_voters(nodes, {}, "hamburg", "asia").size() == 3u);
}

BOOST_AUTO_TEST_CASE(a_drained_node_takes_a_plant_only_when_it_is_the_third) {
  auto drained = at(2);
  drained.drained = true;
  BOOST_TEST(choose_voters({at(1), drained, at(3), at(4)}, {}, "hamburg", "") == (numbers{1, 3, 4}),
             boost::test_tools::per_element());
  BOOST_TEST(choose_voters({at(1), drained, at(3)}, {}, "hamburg", "") == (numbers{1, 2, 3}),
             boost::test_tools::per_element());
  BOOST_TEST(choose_voters({drained}, {}, "hamburg", "").empty());
  drained.leaving = true;
  BOOST_TEST(choose_voters({at(1), drained, at(3)}, {}, "hamburg", "").size() == 1u);
}

BOOST_AUTO_TEST_CASE(nodes_that_are_down_come_last) {
  const std::vector<placed_node> nodes{at(1), at(2, "", false), at(3), at(4)};
  BOOST_TEST(choose_voters(nodes, {}, "hamburg", "") == (numbers{1, 3, 4}),
             boost::test_tools::per_element());
}

BOOST_AUTO_TEST_CASE(plants_are_spread_evenly) {
  std::vector<placed_node> nodes;
  for (node_number n = 1; n <= 5; ++n) nodes.push_back(at(n));
  placed_plants plants;
  std::map<node_number, int> load;
  for (int i = 0; i < 50; ++i) {
    const auto name = "plant-" + std::to_string(i);
    const auto voters = choose_voters(nodes, plants, name, "");
    BOOST_REQUIRE(voters.size() == 3u);
    BOOST_TEST(std::is_sorted(voters.begin(), voters.end()));
    for (const auto v : voters) ++load[v];
    plants[name].voters = voters;
  }
  for (const auto& [n, count] : load) BOOST_TEST(count == 30, "node " << n << " has " << count);
}

BOOST_AUTO_TEST_CASE(leaders_are_spread_evenly_over_those_that_can) {
  placed_plants plants;
  for (int i = 0; i < 30; ++i) plants["plant-" + std::to_string(i)].voters = {1, 2, 3};
  const auto count = [&](const std::vector<placed_node>& nodes) {
    std::map<node_number, int> out;
    for (const auto& [plant, leader] : choose_leaders(nodes, plants)) ++out[leader];
    return out;
  };
  using counts = std::map<node_number, int>;
  BOOST_CHECK((count({at(1), at(2), at(3)}) == counts{{1, 10}, {2, 10}, {3, 10}}));
  BOOST_CHECK((count({at(1), at(2, "", false), at(3)}) == counts{{1, 15}, {3, 15}}));
  auto drained = at(3);
  drained.drained = true;
  BOOST_CHECK((count({at(1), at(2), drained}) == counts{{1, 15}, {2, 15}}));
  BOOST_CHECK(count({at(4)}).empty());
  BOOST_CHECK(count({at(1, "", false), drained}).empty());  // whoever leads now keeps it
}

BOOST_AUTO_TEST_CASE(a_plant_is_led_in_its_region_while_that_can) {
  placed_plants plants;
  for (int i = 0; i < 6; ++i) plants["plant-" + std::to_string(i)] = {"us", {1, 2, 3}, true};
  for (const auto& [plant, leader] :
       choose_leaders({at(1, "eu"), at(2, "us"), at(3, "eu")}, plants))
    BOOST_TEST(leader == 2u);
  for (const auto& [plant, leader] :
       choose_leaders({at(1, "eu"), at(2, "us", false), at(3, "eu")}, plants))
    BOOST_TEST(leader != 2u);
}

namespace {

placed_plant on(numbers voters, std::string region = {}) {
  placed_plant out;
  out.voters = std::move(voters);
  out.region = std::move(region);
  return out;
}

}  // namespace

BOOST_AUTO_TEST_CASE(another_node_takes_the_place_of_one_that_goes) {
  const std::vector<placed_node> nodes{at(1, "eu"), at(2, "eu"), at(3, "eu"), at(4, "us"),
                                       at(5, "eu")};
  placed_plants plants{{"hamburg", on({1, 2, 3}, "eu")}, {"lyon", on({3, 4, 5}, "eu")}};
  const auto next = without_node(nodes, plants, "hamburg", 2);
  BOOST_REQUIRE(next);
  BOOST_TEST(next->voters == (numbers{1, 3, 5}), boost::test_tools::per_element());
  plants["hamburg"].standbys = {4};
  const auto standby = without_node(nodes, plants, "hamburg", 4);
  BOOST_REQUIRE(standby);
  BOOST_TEST(standby->standbys == (numbers{5}), boost::test_tools::per_element());
}

BOOST_AUTO_TEST_CASE(replacing_a_node_or_rebalancing_keeps_the_preparation_for_a_failover) {
  std::vector<placed_node> nodes{at(1, "eu"), at(2, "eu"),   at(3, "eu"), at(4, "eu"),
                                 at(5, "us"), at(6, "asia"), at(7, "us")};
  placed_plants plants{{"_system", on({1, 5, 6})}, {"hamburg", on({1, 2, 3}, "eu")}};
  plants["hamburg"].standbys = {5};
  BOOST_TEST(without_node(nodes, plants, "hamburg", 5)->standbys == (numbers{7}),
             boost::test_tools::per_element());
  BOOST_TEST(without_node(nodes, plants, "_system", 5)->voters == (numbers{1, 6, 7}),
             boost::test_tools::per_element());

  nodes.pop_back();
  plants["edge"] = plants["depot"] = on({5});  // the fullest node, while node 4 is empty
  BOOST_TEST(!spread(nodes, plants).contains("_system"));
}

BOOST_AUTO_TEST_CASE(a_plant_of_an_even_number_of_voters_grows_when_one_goes) {
  const auto next =
      without_node({at(1), at(2), at(3), at(4)}, {{"hamburg", on({1, 2})}}, "hamburg", 2);
  BOOST_REQUIRE(next);
  BOOST_TEST(next->voters == (numbers{1, 3, 4}), boost::test_tools::per_element());
}

BOOST_AUTO_TEST_CASE(a_node_stays_while_a_plant_needs_it) {
  const placed_plants plants{{"hamburg", on({1, 2, 3})}};
  const auto three = may_leave({at(1), at(2), at(3)}, plants, 2);
  BOOST_REQUIRE(!three);
  BOOST_TEST(three.error().code == "node.needed");
  BOOST_TEST(may_leave({at(1), at(2), at(3), at(4)}, plants, 2).has_value());
  auto drained = at(4);
  drained.drained = true;
  BOOST_TEST(!may_leave({at(1), at(2), at(3), drained}, plants, 2).has_value());
  BOOST_TEST(may_leave({at(1), at(2), at(3), at(4)}, plants, 4).has_value());
  BOOST_TEST(!may_leave({at(1), at(2)}, {{"edge", on({1})}}, 1).has_value());
}

BOOST_AUTO_TEST_CASE(plants_spread_over_a_new_node_and_then_stay) {
  std::vector<placed_node> nodes{at(1), at(2), at(3)};
  placed_plants plants;
  for (int i = 0; i < 20; ++i) plants["plant-" + std::to_string(i)] = on({1, 2, 3});
  plants["edge"] = on({1});
  BOOST_TEST(spread(nodes, plants).empty());
  nodes.push_back(at(4));
  const auto moves = spread(nodes, plants);
  BOOST_TEST(moves.size() == 15u);
  std::map<node_number, int> load;
  for (const auto& [name, to] : moves) {
    plants[name].voters = to.voters;
    BOOST_TEST(std::set<node_number>(to.voters.begin(), to.voters.end()).size() == 3u);
  }
  for (const auto& [name, p] : plants)
    for (const auto v : p.voters) ++load[v];
  for (const auto& n : nodes) BOOST_TEST((load[n.node] == 15 || load[n.node] == 16));
  BOOST_TEST(!moves.contains("edge"));
  BOOST_TEST(spread(nodes, plants).empty());
}

BOOST_AUTO_TEST_CASE(two_voters_become_three_when_plants_spread) {
  const placed_plants plants{{"hamburg", on({1, 2})}};
  const auto moves = spread({at(1), at(2), at(3)}, plants);
  BOOST_REQUIRE(moves.contains("hamburg"));
  BOOST_TEST(moves.at("hamburg").voters == (numbers{1, 2, 3}), boost::test_tools::per_element());
  BOOST_TEST(spread({at(1), at(2)}, plants).empty());
}

BOOST_AUTO_TEST_CASE(who_has_just_come_back_does_not_lead_yet) {
  steady_nodes nodes;
  const steady_nodes::time_point begin{};
  const auto at = [&](int s) { return begin + std::chrono::seconds(s); };
  for (int s = 0; s <= 10; ++s) nodes.see({2, 3}, at(s));
  BOOST_TEST(nodes.has(2, at(10)));
  BOOST_TEST(!nodes.has(2, at(9)));
  BOOST_TEST(!nodes.has(4, at(10)));
  nodes.see({2}, at(11));
  nodes.see({2, 3}, at(12));
  BOOST_TEST(nodes.has(2, at(12)));
  BOOST_TEST(!nodes.has(3, at(21)));
  BOOST_TEST(nodes.has(3, at(22)));
}

BOOST_AUTO_TEST_CASE(no_automatic_move_ends_a_placement_in_three_regions) {
  const std::vector<placed_node> nodes{at(1, "eu"), at(2, "us"), at(3, "asia"), at(4, "eu"),
                                       at(5, "us")};
  const placed_plants plants{{"hamburg", {"eu", {1, 2, 3}, true}}};
  BOOST_TEST(spread(nodes, plants).empty());
  BOOST_TEST(without_node(nodes, plants, "hamburg", 2)->voters == (numbers{1, 3, 5}),
             boost::test_tools::per_element());
  BOOST_TEST(without_node(nodes, plants, "hamburg", 1)->voters == (numbers{2, 3, 4}),
             boost::test_tools::per_element());
}
