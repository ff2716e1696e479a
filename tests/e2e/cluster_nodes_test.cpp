// layer: nodes; starts the program
// Three nodes as processes: a plant is created through one that does not lead it, commands go
// through all of them, and the leader is killed in the middle of a stream of keyed commands. What
// was acknowledged is there afterwards, once; what was not is resolved by repeating its key; the
// killed node catches up. In the end all are drained, and work goes on.
#define BOOST_TEST_MODULE cluster_nodes
#include <boost/test/unit_test.hpp>

#include <algorithm>

#include "tests/support/cluster_stream.hpp"

using namespace millrace;
using namespace millrace::test;

BOOST_AUTO_TEST_CASE(a_killed_leader_loses_nothing_that_was_acknowledged) {
  cluster c;
  constexpr std::size_t each = 150;
  c.must(2, "/v1/plants/hamburg/commission", "ops",
         R"({"region":"eu","time_zone":"Europe/Berlin"})");
  for (std::size_t n = 1; n <= nodes; ++n)
    c.eventually("node " + std::to_string(n) + " shows the plant",
                 [&] { return c.send(n, "GET", "/v1/plants/hamburg").status == 200; });
  c.must(1, "/v1/plants/hamburg/materials/HOUSING/define", "erp",
         R"({"revision":"A","base_unit":"EA"})");
  c.must(3, std::string(lot) + "/receive", "erp",
         R"({"material":"HOUSING","quantity":"1000","unit":"EA"})");
  const auto placed = c.plant(1, "hamburg");
  BOOST_TEST(placed.find("voters")->items().size() == 3u);
  const auto leader = static_cast<std::size_t>(std::stoul(placed.text("leader")));
  const auto witness = leader % nodes + 1;

  stream sending(c, each);
  c.eventually("a third is acknowledged", [&] { return sending.acknowledged() > each; });
  c.kill(leader);
  sending.join();
  for (const auto& w : sending.wrong()) BOOST_TEST(false, w);
  BOOST_TEST(sending.acknowledged() == each * nodes);
  BOOST_TEST_MESSAGE("longest time without an acknowledgement: " << sending.longest_gap_ms()
                                                                 << " ms, repeated requests: "
                                                                 << sending.repeats());
  const auto now = c.plant(witness, "hamburg");
  BOOST_TEST(now.text("leader") != std::to_string(leader));

  const auto check_all = [&](std::size_t n) {
    const auto found = adjusted(c, n);
    BOOST_TEST(found.size() == each * nodes, "node " << n);
    for (const auto& [document, times] : found)
      BOOST_TEST(times == 1, "node " << n << ": " << document << " is there " << times << " times");
    const auto state = c.send(n, "GET", lot);
    BOOST_TEST(state.at("/state/stock/0/quantity") == std::to_string(1000 + each * nodes));
  };
  check_all(witness);

  c.start(leader);
  c.wait_ready(leader);
  c.eventually("the restarted node has caught up", [&] {
    const auto p = c.plant(leader, "hamburg");
    const auto* replicas = p.find("replicas");
    return replicas != nullptr && replicas->items().size() == nodes &&
           std::all_of(replicas->items().begin(), replicas->items().end(), [](const auto& r) {
             return r.find("lag")->integer() == 0 && r.text("applied") != "0";
           });
  });
  c.eventually("its journal has all of it",
               [&] { return adjusted(c, leader).size() == each * nodes; });
  check_all(leader);

  // Who is drained gives the plant to none that is drained as well: it would come back at once.
  for (const char* n : {"1", "2", "3"})
    c.must(witness, std::string("/v1/cluster/nodes/") + n + "/drain", "ops",
           R"({"reason":"all at once"})");
  std::size_t counted = 0;
  c.eventually("the plant stays where it is though all nodes are drained", [&] {
    const auto term = c.plant(witness, "hamburg").text("term");
    for (std::size_t i = 0; i < each; ++i)
      c.must(witness, std::string(lot) + "/adjust-stock", "erp",
             adjustment("drained-" + std::to_string(counted++)));
    return c.plant(witness, "hamburg").text("term") == term;
  });

  for (std::size_t n = 1; n <= nodes; ++n)
    BOOST_TEST(c.stop(n) == 0, "node " << n << '\n' << c.log(n));
}
