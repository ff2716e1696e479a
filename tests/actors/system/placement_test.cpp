// layer: actors
// A plant's placement: the first proposal stands, whoever else asks is told so; voters are one to
// seven different nodes. Then it is moved to nodes that take plants, and it has ended when the
// group says so of the last move.
#define BOOST_TEST_MODULE placement
#include "actors/system/placement.hpp"

#include "actors/system/node.hpp"
#include "tests/kind_harness.hpp"

using namespace millrace;
using namespace millrace::testing;
using namespace millrace::placement;
using subject = actors::placement;

namespace {

PlaceT place(std::vector<std::uint64_t> voters) {
  PlaceT c;
  c.region = "eu";
  c.voters = std::move(voters);
  return c;
}

using numbers = std::vector<std::uint64_t>;

MoveT move(numbers voters, numbers standbys = {}) {
  MoveT c;
  c.voters = std::move(voters);
  c.standbys = std::move(standbys);
  c.reason = "new machines";
  return c;
}

SettleT settle(std::uint64_t moves) {
  SettleT c;
  c.moves = moves;
  c.term = 3;
  c.index = 70;
  return c;
}

/// A plant on nodes 1, 2 and 3; 4 and 5 take plants, 6 is drained.
given<subject> placed(numbers voters = {1, 2, 3}) {
  given<subject> g;
  g.plant("_system");
  for (std::uint64_t n = 1; n <= 6; ++n) {
    millrace::node::StateT there;
    there.number = n;
    if (n == 6) there.life = millrace::node::Life::drained;
    g.reference<actors::node>(std::to_string(n), std::move(there));
  }
  g.when(place(std::move(voters)), System::ops);
  g.when(ConfirmT(), System::ops);
  return g;
}

}  // namespace

BOOST_AUTO_TEST_CASE(the_first_placement_stands) {
  given<subject> g;
  g.plant("_system");
  g.when(place({3, 1, 2}), System::ops).then_state([](const StateT& s) {
    BOOST_CHECK(s.life == Life::founding);
    BOOST_CHECK((s.voters == std::vector<std::uint64_t>{1, 2, 3}));
  });
  g.when(place({4, 5, 6}), System::ops)
      .then_refused("placement.exists")
      .then_state([](const StateT& s) {
        BOOST_CHECK((s.voters == std::vector<std::uint64_t>{1, 2, 3}));
      });
}

BOOST_AUTO_TEST_CASE(voters_are_one_to_seven_different_nodes) {
  given<subject>()
      .plant("_system")
      .when(place({}), System::ops)
      .then_refused("placement.voters_invalid");
  given<subject>()
      .plant("_system")
      .when(place({1, 2, 1}), System::ops)
      .then_refused("placement.voters_invalid");
  given<subject>()
      .plant("_system")
      .when(place({0}), System::ops)
      .then_refused("placement.voters_invalid");
  given<subject>()
      .plant("_system")
      .when(place({1, 2, 3, 4, 5, 6, 7, 8}), System::ops)
      .then_refused("placement.voters_invalid");
}

BOOST_AUTO_TEST_CASE(only_the_system_group_places) {
  given<subject>()
      .plant("hamburg")
      .when(place({1}), System::ops)
      .then_refused("placement.not_system");
}

BOOST_AUTO_TEST_CASE(a_placement_is_confirmed_once) {
  given<subject> g;
  g.plant("_system");
  g.when(place({1}), System::ops);
  g.when(ConfirmT(), System::ops).then_event_names({"Confirmed"}).then_state([](const StateT& s) {
    BOOST_CHECK(s.life == Life::serving);
  });
  g.when(ConfirmT(), System::ops).then_nothing();
}

BOOST_AUTO_TEST_CASE(a_move_names_who_is_to_carry_the_plant_and_who_leaves) {
  auto g = placed();
  g.when(move({4, 1, 2}, {5}), System::ops)
      .then_event_names({"Moved"})
      .then_state([](const StateT& s) {
        BOOST_CHECK(s.life == Life::moving);
        BOOST_CHECK((s.voters == numbers{1, 2, 4}));
        BOOST_CHECK((s.standbys == numbers{5}));
        BOOST_CHECK((s.leaving == numbers{3}));
        BOOST_CHECK((s.founders == numbers{1, 2, 3}));
        BOOST_TEST(s.reason == "new machines");
      });
  g.when(move({1, 2, 4}, {5}), System::ops).then_nothing();
  // Changed while it is under way: who may have been taken in meanwhile leaves as well.
  g.when(move({1, 3, 5}), System::ops).then_state([](const StateT& s) {
    BOOST_CHECK((s.leaving == numbers{2, 4}));
    BOOST_CHECK((s.founders == numbers{1, 2, 3}));
  });
  g.when(settle(1), System::ops).then_nothing();
  g.when(settle(2), System::ops).then_event_names({"Settled"}).then_state([](const StateT& s) {
    BOOST_CHECK(s.life == Life::serving);
    BOOST_CHECK(s.leaving.empty());
    BOOST_TEST(s.settled_index == 70u);
  });
  g.when(settle(2), System::ops).then_nothing();
}

BOOST_AUTO_TEST_CASE(a_move_names_one_three_or_five_voters_that_take_plants) {
  auto g = placed();
  for (const auto& wrong : {move({1, 2}), move({1, 2, 2}), move({1, 2, 3}, {3}), move({0}),
                            move({1, 2, 3}, {4, 5, 7, 8, 9})})
    g.when(wrong, System::ops).then_refused("placement.members_invalid");
  g.when(move({1, 2, 6}), System::ops).then_refused("placement.node_unavailable");
  g.when(move({1, 2, 3}, {7}), System::ops).then_refused("placement.node_unavailable");
}

BOOST_AUTO_TEST_CASE(a_sole_voter_gets_company_or_goes) {
  auto g = placed({1});
  g.when(move({2}), System::ops).then_event_names({"Moved"});
  g.when(move({1}, {2}), System::ops).then_event_names({"Moved"});
  g.when(move({1, 2, 3}), System::ops).then_event_names({"Moved"});
}
