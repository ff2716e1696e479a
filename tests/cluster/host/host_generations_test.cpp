// layer: cluster
// A plant whose group was founded anew, and plants that hear from one: what was filed keeps its
// name, streams go on from what both have, and a cut takes nothing that was not said.
#define BOOST_TEST_MODULE host_generations
#include <boost/test/unit_test.hpp>

#include <algorithm>

#include "cluster/journal/founding.hpp"
#include "tests/support/host_harness.hpp"

using namespace millrace;
using namespace millrace::testing;
using command = counter_command;

namespace {

constexpr std::int64_t second = 1'000'000;

/// Puts the beginning of a generation behind the log, as a restore does, and starts again.
void found_anew(host_harness& w, std::uint32_t generation) {
  founding how;
  how.generation = generation;
  how.members = membership::of_voters(std::vector<node_number>{1});
  how.statement = "a test";
  for (auto& e : founding_entries(how, {w.log.size(), 1, {}}, w.now)) w.log.push_back(std::move(e));
  w.committed_to = w.log.size();
  w.start();
}

/// Messages of Lyon that each add 1 to counter/1.
message_frame from_lyon(std::uint32_t generation, std::uint64_t first, std::size_t count,
                        std::vector<stream_founding> foundings = {}) {
  message_frame frame{"hamburg", "lyon", generation, Lane::rest, first, {}, std::move(foundings)};
  for (std::size_t i = 0; i < count; ++i) {
    auto m = std::make_shared<engine::MessageT>();
    m->to = "counter/1";
    m->from = "counter/9";
    m->command = static_cast<std::uint8_t>(command::add);
    m->body = counter_body(1);
    frame.messages.push_back(m);
  }
  return frame;
}

void say(host_harness& w, const message_frame& frame) {
  w.host->on_messages(frame, w.now);
  w.run();
}

bool alarmed(const host_harness& w, std::string_view code) {
  return std::ranges::any_of(w.alarms, [&](const auto& a) { return a.starts_with(code); });
}

}  // namespace

BOOST_AUTO_TEST_CASE(a_delivery_keeps_its_name_and_new_ones_have_another_generation) {
  auto w = host_harness::make();
  w->send("1", command::add, 1);
  w->send("1", command::send, 5, "k");
  BOOST_REQUIRE(w->attempts.size() == 1u);
  const auto name = w->attempts.front().id;
  BOOST_TEST(name == "msg_hamburg_1_1");
  w->attempts.clear();
  found_anew(*w, 4);
  BOOST_TEST(w->host->founded().last().generation == 4u);
  w->send("1", command::send, 6, "other");
  BOOST_REQUIRE(w->attempts.size() == 2u);
  BOOST_TEST(w->attempts[0].id == name);
  BOOST_TEST(w->attempts[1].id == "msg_hamburg_4_2");
  w->host->checkpoint(w->now);
  w->run();
  w->attempts.clear();
  w->restart();  // from the checkpoint
  BOOST_TEST(w->host->founded().last().generation == 4u);
  BOOST_REQUIRE(w->attempts.size() == 2u);
  BOOST_TEST(w->attempts[1].id == "msg_hamburg_4_2");
}

BOOST_AUTO_TEST_CASE(messages_within_the_plant_and_keys_go_through_a_founding) {
  auto w = host_harness::make();
  w->send("1", command::add, 5);
  w->send("2", command::add, 5);
  const auto first = w->send("2", command::add, 1, {}, "key");
  w->send("1", command::disown, 3, "2");  // counter/2 is told
  const auto value = w->value("2");
  found_anew(*w, 2);
  BOOST_TEST(w->value("2") == value);
  const auto again = w->send("2", command::add, 1, {}, "key");
  BOOST_TEST(again.replayed);
  BOOST_TEST(again.sequence == first.sequence);
  w->send("1", command::disown, 3, "2");
  BOOST_TEST(w->value("2") == value + 3);
}

BOOST_AUTO_TEST_CASE(a_sender_founded_anew_is_taken_from_what_both_have) {
  auto w = host_harness::make();
  w->send("1", command::add, 0);
  say(*w, from_lyon(1, 1, 5));
  BOOST_TEST(w->value("1") == 5);
  const auto next = from_lyon(2, 1, 7, {{2, 6}});  // it has 6 of the old ones, 7 is new
  say(*w, next);
  BOOST_TEST(w->watermarks.back().generation == 2u);
  BOOST_TEST(w->watermarks.back().watermark == 5u);
  say(*w, from_lyon(2, 6, 2, {{2, 6}}));
  BOOST_TEST(w->value("1") == 7);
  BOOST_TEST(!alarmed(*w, "stream.branched"));
  say(*w, from_lyon(1, 6, 1));  // a node of the old generation has come back
  BOOST_TEST(w->value("1") == 7);
  BOOST_TEST(alarmed(*w, "stream.superseded"));
}

BOOST_AUTO_TEST_CASE(what_was_taken_of_a_lost_branch_is_told) {
  auto w = host_harness::make();
  w->send("1", command::add, 0);
  say(*w, from_lyon(1, 1, 5));
  say(*w, from_lyon(2, 3, 1, {{2, 2}}));
  BOOST_TEST(alarmed(*w, "stream.branched: 3 messages of lyon"));
  BOOST_TEST(w->watermarks.back().watermark == 2u);
  say(*w, from_lyon(2, 3, 1, {{2, 2}}));
  BOOST_TEST(w->value("1") == 6);
  w->restart();
  say(*w, from_lyon(2, 3, 1, {{2, 2}}));
  BOOST_TEST(w->value("1") == 6);
}

BOOST_AUTO_TEST_CASE(a_plant_that_holds_its_streams_takes_commands_and_hears_the_rest_afterwards) {
  auto w = host_harness::make();
  w->send("1", command::add, 0);
  BOOST_TEST(w->host->cut_here(7, w->now) == 0u);  // nobody told it to hold
  BOOST_REQUIRE(w->host->hold_streams(7, 5 * second, w->now));
  say(*w, from_lyon(1, 1, 2));
  w->send("1", command::add, 10);
  BOOST_TEST(w->value("1") == 10);
  const auto applied = w->host->applied();
  BOOST_TEST(w->host->cut_here(8, w->now) == 0u);
  BOOST_TEST(w->host->cut_here(7, w->now) == applied);
  w->run();
  BOOST_TEST(w->value("1") == 12);
  BOOST_TEST(w->host->cut_here(7, w->now) == 0u);

  BOOST_REQUIRE(w->host->hold_streams(9, 5 * second, w->now));
  say(*w, from_lyon(1, 3, 1));
  w->pass(6 * second);
  BOOST_TEST(w->host->cut_here(9, w->now) == 0u);  // too late: it may listen any moment
  say(*w, from_lyon(1, 3, 1));
  BOOST_TEST(w->value("1") == 13);
}
