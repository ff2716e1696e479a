// layer: cluster
// Restarts of an entity at chosen points between its messages.
#define BOOST_TEST_MODULE entity_supervisor
#include <boost/test/unit_test.hpp>

#include "tests/cluster/runtime/replica_rig.hpp"

using namespace millrace;
using namespace millrace::testing;

BOOST_FIXTURE_TEST_CASE(a_proposal_outlives_its_entity, replica_rig) {
  submit("a");
  run();
  entities().on_down(0, running->epoch(), "counter/1", "bug");
  submit("b");
  commit();
  BOOST_TEST(replies.at("a").sequence == 1u);
  BOOST_TEST(replies.at("b").sequence == 2u);
}

BOOST_FIXTURE_TEST_CASE(late_messages_of_a_replaced_entity_are_ignored, replica_rig) {
  submit("a");
  commit();
  const auto old = running->epoch();
  submit("b");
  entities().on_down(0, old, "counter/1", "bug");
  commit();  // the old entity proposes b
  entities().on_down(0, old, "counter/1", "bug");
  submit("c");
  commit();
  BOOST_TEST(replies.at("b").code == "kind.fault");
  BOOST_TEST(replies.at("c").sequence == 2u);
  BOOST_TEST(restarts.size() == 1u);
}

BOOST_FIXTURE_TEST_CASE(replacing_an_invalid_state_counts_as_a_restart, replica_rig) {
  submit("a");
  commit();
  submit("b", counter_command::spoil);
  submit("c");
  commit();
  BOOST_TEST(replies.at("c").sequence == 2u);
  BOOST_TEST(restarts == std::vector<std::string>{"counter/1"});
}

BOOST_FIXTURE_TEST_CASE(a_reader_waits_for_the_commit, replica_rig) {
  submit("a");
  run();
  std::uint64_t seen = 0;
  entities().visit(0, [&](cell& c) { seen = c.sequence(); });
  run();
  BOOST_TEST(seen == 0u);
  commit();
  BOOST_TEST(seen == 1u);
}

BOOST_FIXTURE_TEST_CASE(a_commit_that_nothing_waits_for_goes_with_the_next_message, replica_rig) {
  submit("a");
  commit();
  submit("b");
  run();
  const auto before = messages;
  commit();
  BOOST_TEST(replies.at("b").sequence == 2u);
  BOOST_TEST(messages == before);
  journal_index seen = 0;
  entities().visit(0, [&](cell& c) { seen = c.last_index(); });
  run();
  BOOST_TEST(seen == log.size());
}

BOOST_FIXTURE_TEST_CASE(an_input_still_in_the_mailbox_does_not_miss_the_commit, replica_rig) {
  submit("a");
  run();
  submit("b");  // sent, but not taken yet
  const auto entry = log[delivered++];
  replica.on_committed({{entry}, status()});
  BOOST_REQUIRE(replica.feed(now()));
  commit();
  BOOST_TEST(replies.at("b").sequence == 2u);
}
