// layer: nodes
// Who takes a plant over when the nodes of a region are lost: whoever has most of its log, and only
// where no majority is left.
#define BOOST_TEST_MODULE failover_plan
#include "nodes/cli/failover_plan.hpp"

#include <boost/test/unit_test.hpp>

using namespace millrace;
using namespace millrace::cli;

namespace {

surviving_log log_of(std::uint64_t node, std::string plant, std::uint64_t term, std::uint64_t last,
                     std::set<std::uint64_t> voters = {1, 2, 3}) {
  surviving_log l;
  l.url = "http://node-" + std::to_string(node);
  l.node = node;
  l.plant = std::move(plant);
  l.term = term;
  l.last = last;
  l.voters = std::move(voters);
  return l;
}

}  // namespace

BOOST_AUTO_TEST_CASE(the_log_that_reaches_furthest_takes_over_the_system_group_first) {
  const auto plan = plan_failover({log_of(3, "hamburg", 4, 90), log_of(4, "hamburg", 5, 80),
                                   log_of(3, "_system", 2, 7), log_of(4, "_system", 2, 9)},
                                  {1, 2});
  BOOST_REQUIRE(plan.size() == 2u);
  BOOST_TEST(plan[0].by.plant == "_system");
  BOOST_TEST(plan[0].by.node == 4u);
  BOOST_TEST(plan[1].by.node == 4u);  // of a later term
  BOOST_TEST(plan[1].generation == 2u);
  BOOST_REQUIRE(plan[1].others.size() == 1u);
  const auto text = describe(plan[1]);
  BOOST_TEST(text.find("node 4 up to entry 80 takes over in generation 2") != std::string::npos);
  BOOST_TEST(text.find("also node 3 up to entry 90") != std::string::npos);
  BOOST_TEST(text.find("not replicated") != std::string::npos);
}

BOOST_AUTO_TEST_CASE(what_has_a_majority_is_left_alone) {
  BOOST_TEST(plan_failover({log_of(2, "hamburg", 4, 90)}, {1}).empty());
  BOOST_TEST(plan_failover({log_of(3, "lyon", 4, 90, {3, 4, 5})}, {1, 2}).empty());
  auto one = log_of(3, "hamburg", 4, 90);
  BOOST_TEST(!led(plan_failover({one}, {1, 2}).at(0)));
  one.led = true;
  BOOST_TEST(led(plan_failover({one}, {1, 2}).at(0)));
  BOOST_TEST(plan_failover({log_of(1, "hamburg", 4, 90)}, {1, 2}).empty());          // lost itself
  BOOST_TEST(plan_failover({log_of(5, "hamburg", 4, 90)}, {1, 2, 3}).size() == 1u);  // a standby
  BOOST_TEST(
      plan_failover({log_of(5, "hamburg", 0, 0)}, {1, 2, 3}).empty());  // that has nothing yet
}

BOOST_AUTO_TEST_CASE(who_is_led_without_leases_takes_a_statement) {
  const auto cluster = json_value::parse(
      R"({"plants":[{"plant":"hamburg","mode":"fenced"},{"plant":"brest","mode":"autonomous"}]})");
  BOOST_REQUIRE(cluster);
  std::vector<surviving_log> logs{log_of(3, "hamburg", 4, 90), log_of(3, "brest", 4, 90)};
  using names = std::vector<std::string>;
  BOOST_TEST((without_leases(plan_failover(logs, {1, 2}), *cluster) == names{"brest"}));
  logs.push_back(log_of(3, "_system", 4, 90));  // nobody says any more who has a lease
  BOOST_TEST((without_leases(plan_failover(logs, {1, 2}), *cluster) ==
              names{"_system", "brest", "hamburg"}));
}

BOOST_AUTO_TEST_CASE(a_takeover_that_was_declared_before_is_gone_on_with) {
  const auto events =
      json_value::parse(R"({"items":[{"subject":"failover/lyon","data":{"generation":7,"node":4}},)"
                        R"({"subject":"failover/hamburg","data":{"generation":2,"node":3}}]})");
  BOOST_REQUIRE(events);
  takeover t{log_of(4, "hamburg", 4, 90), {log_of(3, "hamburg", 4, 80)}, 2};
  BOOST_TEST(follow(t, *events, {1, 2}));
  BOOST_TEST(t.by.node == 3u);
  BOOST_TEST(t.others.at(0).node == 4u);
  takeover lost_too{log_of(4, "hamburg", 4, 90), {}, 2};
  BOOST_TEST(!follow(lost_too, *events, {1, 2}));  // nobody has asked that node
  BOOST_TEST(follow(lost_too, *events, {1, 2, 3}));
  BOOST_TEST(lost_too.generation == 3u);
  BOOST_TEST(!follow(lost_too, *events, {1, 2, 3}));
}

BOOST_AUTO_TEST_CASE(logs_are_read_from_a_nodes_answer) {
  const auto answer = json_value::parse(
      R"({"node":3,"plants":[{"plant":"hamburg","generation":2,"term":5,"last":80,"committed":79,"time":"2026-12-18T15:00:00Z","led":true,"voters":[1,2,3]}]})");
  BOOST_REQUIRE(answer);
  const auto logs = logs_of("http://three", *answer);
  BOOST_REQUIRE(logs.size() == 1u);
  BOOST_TEST(logs[0].node == 3u);
  BOOST_TEST(logs[0].generation == 2u);
  BOOST_TEST(logs[0].committed == 79u);
  BOOST_TEST(logs[0].led);
  BOOST_TEST(logs[0].voters.size() == 3u);
}
