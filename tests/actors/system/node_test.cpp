// layer: actors
// A node of the cluster as an actor: it joins, tells changes, is drained and resumed, leaves and is
// struck off for ever; the same again changes nothing.
#define BOOST_TEST_MODULE node
#include "actors/system/node.hpp"

#include "tests/kind_harness.hpp"

using namespace millrace;
using namespace millrace::testing;
using namespace millrace::node;
using subject = actors::node;

namespace {

JoinT join(const char* region = "eu", std::uint64_t number = 7) {
  JoinT c;
  c.number = number;
  c.region = region;
  c.consensus = "tcp://10.0.0.7:8490";
  c.bulk = "tcp://10.0.0.7:8491";
  c.public_key = std::string(40, 'k');
  return c;
}
InviteT invite(const char* key = "a1") {
  InviteT c;
  c.invitation = key;
  c.valid_s = 3600;
  return c;
}
AdmitT admit(const char* invitation = "a1", char key = 'k') {
  AdmitT c;
  c.invitation = invitation;
  c.region = "eu";
  c.consensus = "tcp://10.0.0.7:8490";
  c.bulk = "tcp://10.0.0.7:8491";
  c.public_key = std::string(40, key);
  return c;
}
given<subject> invited() {
  given<subject> g;
  g.plant("_system").id("7").when(invite(), System::ops);
  return g;
}
given<subject> joined() {
  given<subject> g;
  g.plant("_system").id("7").when(join(), System::ops);
  return g;
}

}  // namespace

BOOST_AUTO_TEST_CASE(a_node_joins_once_and_tells_what_has_changed) {
  auto g = joined();
  g.then_event_names({"Joined"}).then_state([](const StateT& s) {
    BOOST_CHECK(s.life == Life::active);
    BOOST_CHECK_EQUAL(s.number, 7u);
    BOOST_CHECK_EQUAL(s.bulk, "tcp://10.0.0.7:8491");
  });
  g.when(join(), System::ops).then_nothing();
  g.when(join("us"), System::ops).then_event_names({"Joined"}).then_state([](const StateT& s) {
    BOOST_CHECK_EQUAL(s.region, "us");
  });
}

BOOST_AUTO_TEST_CASE(a_node_has_the_number_that_its_id_says) {
  given<subject>()
      .plant("_system")
      .id("7")
      .when(join("eu", 8), System::ops)
      .then_refused("node.number_differs");
}

BOOST_AUTO_TEST_CASE(nodes_are_known_to_the_system_group_only) {
  given<subject>()
      .plant("hamburg")
      .id("7")
      .when(join(), System::ops)
      .then_refused("node.not_system");
}

BOOST_AUTO_TEST_CASE(a_drained_node_stays_drained_until_it_is_resumed) {
  auto g = joined();
  DrainT drain;
  drain.reason = "new disk";
  g.when(drain, System::ops).then_event_names({"Drained"});
  g.when(drain, System::ops).then_nothing();
  g.when(join("us"), System::ops).then_state([](const StateT& s) {
    BOOST_CHECK(s.life == Life::drained);
    BOOST_CHECK_EQUAL(s.reason, "new disk");
  });
  g.when(ResumeT(), System::ops).then_event_names({"Resumed"}).then_state([](const StateT& s) {
    BOOST_CHECK(s.life == Life::active);
    BOOST_CHECK(s.reason.empty());
  });
  g.when(ResumeT(), System::ops).then_nothing();
}

BOOST_AUTO_TEST_CASE(a_node_that_leaves_is_struck_off_and_its_number_with_it) {
  auto g = joined();
  g.when(StrikeOffT(), System::ops).then_nothing();  // nobody asked it to leave
  LeaveT leave;
  leave.reason = "end of lease";
  g.when(leave, System::ops).then_event_names({"Leaving"}).then_state([](const StateT& s) {
    BOOST_CHECK(s.life == Life::leaving);
    BOOST_CHECK_EQUAL(s.reason, "end of lease");
  });
  g.when(ResumeT(), System::ops).then_event_names({"Resumed"});
  g.when(leave, System::ops);
  g.when(StrikeOffT(), System::ops).then_event_names({"Removed"});
  g.when(join("us"), System::ops).then_refused("node.removed");
  g.when(ResumeT(), System::ops).then_nothing();
}

BOOST_AUTO_TEST_CASE(who_comes_with_the_token_gets_the_number_that_is_kept) {
  auto g = invited();
  g.then_event_names({"Invited"}).then_state([](const StateT& s) {
    BOOST_CHECK(s.life == Life::invited);
    BOOST_CHECK(s.public_key.empty());
  });
  g.when(invite("b2"), System::ops).then_refused("node.number_taken");
  g.when(admit("b2"), System::ops).then_refused("node.token_unknown");
  g.when(ResumeT(), System::ops).then_nothing();
  g.when(admit(), System::ops).then_event_names({"Joined"}).then_state([](const StateT& s) {
    BOOST_CHECK(s.life == Life::active);
    BOOST_CHECK_EQUAL(s.number, 7u);
    BOOST_CHECK_EQUAL(s.public_key, std::string(40, 'k'));
  });
  g.when(admit(), System::ops).then_nothing();  // the answer was lost
  g.when(admit("a1", 'x'), System::ops).then_refused("node.token_used");
  g.when(invite(), System::ops).then_refused("node.number_taken");
}

BOOST_AUTO_TEST_CASE(a_token_ends_by_time_or_by_word) {
  auto late = invited();
  late.after_ms(3'600'000).when(admit(), System::ops).then_refused("node.token_expired");
  late.when(invite("b2"), System::ops).then_event_names({"Invited"});
  late.when(admit(), System::ops).then_refused("node.token_unknown");
  late.when(admit("b2"), System::ops).then_event_names({"Joined"});
  auto g = invited();
  LeaveT back;
  back.reason = "sent to the wrong place";
  g.when(back, System::ops).then_event_names({"Removed"});
  g.when(admit(), System::ops).then_refused("node.removed");
  g.when(invite(), System::ops).then_refused("node.number_taken");
}

BOOST_AUTO_TEST_CASE(nobody_is_invited_while_a_node_would_misread_it) {
  given<subject>()
      .plant("_system")
      .id("7")
      .rule("feature_level", "1")
      .when(invite(), System::ops)
      .then_refused("node.upgrade_under_way");
}

BOOST_AUTO_TEST_CASE(a_number_is_kept_by_the_system_group_only) {
  given<subject>()
      .plant("hamburg")
      .id("7")
      .when(invite(), System::ops)
      .then_refused("node.not_system");
  given<subject>()
      .plant("_system")
      .id("x")
      .when(invite(), System::ops)
      .then_refused("node.number_differs");
}
