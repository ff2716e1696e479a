// layer: nodes; starts the program
// A plant that one node carries alone moves to another one, and is then given two more, under load,
// by the command that an operator has: its group is founded anew, requests wait meanwhile and none
// fails, and the node that had it alone may go.
#define BOOST_TEST_MODULE cluster_growth
#include <boost/test/unit_test.hpp>

#include "tests/support/cluster_joining.hpp"
#include "tests/support/cluster_stream.hpp"

using namespace millrace;
using namespace millrace::test;

namespace {

/// How many nodes carry the plant and have all of it; 0 while it moves.
std::size_t carriers(const cluster& c, std::size_t at) {
  const auto p = c.plant(at, "hamburg");
  if (p.text("state") != "serving" || p.has("move")) return 0;
  const auto& replicas = p.find("replicas")->items();
  const bool level = std::ranges::all_of(
      replicas, [](const auto& r) { return r.has("lag") && r.find("lag")->integer() == 0; });
  return level && p.find("voters")->items().size() == replicas.size() ? replicas.size() : 0;
}

/// The version of the material as that answer has it.
std::string version(const cluster& c, const std::string& method, const std::string& step,
                    const std::string& body) {
  http_client client;
  const auto got =
      client.send({method,
                   c.url(2) + "/v1/plants/hamburg/materials/HOUSING" + step,
                   {{"Authorization", "Bearer dev-erp"}, {"Content-Type", "application/json"}},
                   body,
                   20'000});
  BOOST_REQUIRE(got);
  BOOST_TEST(got->status == 200, got->body);
  return got->header("etag");
}

}  // namespace

BOOST_AUTO_TEST_CASE(a_plant_grows_from_one_node_to_three_and_no_request_fails) {
  cluster c({}, {"east", "west", "west"});
  c.must(2, "/v1/plants/hamburg/commission", "ops",
         R"({"region":"east","time_zone":"Europe/Berlin"})");
  c.must(1, "/v1/plants/hamburg/materials/HOUSING/define", "erp",
         R"({"revision":"A","base_unit":"EA"})");
  c.must(3, std::string(lot) + "/receive", "erp",
         R"({"material":"HOUSING","quantity":"1000","unit":"EA"})");
  c.move(1, "hamburg", "1");
  c.eventually("one node carries the plant", [&] { return carriers(c, 2) == 1; });

  stream sending(c, 1'000'000);
  c.eventually("clients are under way", [&] { return sending.acknowledged() > 50; });
  const auto alone = c.run({"plant", "move", "hamburg", "--to", "3", "--reason",
                            "the first hall closes", "--url", c.url(2)});
  BOOST_TEST(alone.first == 0, alone.second);
  c.eventually("another node carries it alone", [&] { return rests_on(c, 2, "hamburg", {"3"}); });
  const auto ordered = c.run({"plant", "move", "hamburg", "--to", "1,2,3", "--reason",
                              "a second and a third hall", "--url", c.url(2)});
  BOOST_TEST(ordered.first == 0, ordered.second);
  c.eventually("three nodes carry it", [&] { return rests_on(c, 2, "hamburg", {"1", "2", "3"}); });
  const auto until = sending.acknowledged() + 50;
  c.eventually("clients go on", [&] { return sending.acknowledged() > until; });
  sending.end();
  c.eventually("no replica lags", [&] { return carriers(c, 2) == 3; });
  for (const auto& w : sending.wrong()) BOOST_TEST(false, w);
  BOOST_TEST(sending.repeats() == 0u, sending.first_repeat());
  BOOST_TEST_MESSAGE(sending.acknowledged() << " commands, longest time without an acknowledgement "
                                            << sending.longest_gap_ms() << " ms");

  c.kill(3);  // which carried it alone
  const auto sum = sending.acknowledged();
  for (std::size_t n = 1; n < nodes; ++n) {
    c.eventually("node " + std::to_string(n) + " has all",
                 [&] { return adjusted(c, n).size() == sum; });
    for (const auto& [document, times] : adjusted(c, n))
      BOOST_TEST(times == 1, "node " << n << ": " << document << " is there " << times << " times");
  }
  c.eventually("the plant goes on without its first node", [&] {
    return c.send(2, "POST", std::string(lot) + "/adjust-stock", "erp", adjustment("later"),
                  "key-later")
               .status == 200;
  });
  BOOST_TEST(c.send(1, "GET", lot).at("/state/stock/0/quantity") == std::to_string(1001 + sum));
  // The plant is in another generation than when these nodes began: all say so.
  const auto changed =
      version(c, "POST", "/define", R"({"revision":"B","base_unit":"EA","description":"later"})");
  BOOST_TEST(changed == version(c, "GET", "", {}));
}

BOOST_AUTO_TEST_CASE(a_node_that_worked_alone_becomes_a_cluster_and_gives_its_plant_away) {
  cluster c({}, {"local"});
  BOOST_TEST(c.stop(1) == 0);
  c.wipe(1);
  std::ifstream in(c.config(1));
  std::string settings{std::istreambuf_iterator<char>(in), {}};
  std::ofstream(c.config(1), std::ios::trunc) << settings.substr(0, settings.find("[cluster]"));
  c.start(1);
  c.wait_ready(1);
  c.must(1, "/v1/plants/hamburg/commission", "ops",
         R"({"region":"local","time_zone":"Europe/Berlin"})");
  c.must(1, "/v1/plants/hamburg/materials/HOUSING/define", "erp",
         R"({"revision":"A","base_unit":"EA"})");
  c.must(1, std::string(lot) + "/receive", "erp",
         R"({"material":"HOUSING","quantity":"1000","unit":"EA"})");
  const auto early = c.run({"cluster", "invite", "--url", c.url(1)});
  BOOST_TEST(early.first != 0);
  BOOST_TEST(early.second.find("this node is alone") != std::string::npos, early.second);
  BOOST_TEST(c.stop(1) == 0);

  const std::string dev = "\"dev\"";
  std::ofstream(c.config(1), std::ios::trunc)
      << settings.replace(settings.find(dev), dev.size(), "\"millrace\"");
  c.start(1);
  c.wait_ready(1);
  write_joining(c.add(), invite(c, 1));
  c.start(2);
  c.wait_ready(2);
  c.eventually("the plant can be moved", [&] {
    return c.run({"plant", "move", "hamburg", "--to", "2", "--reason", "a new machine", "--url",
                  c.url(2)})
               .first == 0;
  });
  c.eventually("the new node carries the plant alone",
               [&] { return rests_on(c, 2, "hamburg", {"2"}); });
  c.must(1, std::string(lot) + "/adjust-stock", "erp", adjustment("later"));
  BOOST_TEST(c.send(2, "GET", lot).at("/state/stock/0/quantity") == "1001");

  // The system group as well, which the first node has alone: then that one may go.
  write_joining(c.add(), invite(c, 2));
  c.start(3);
  c.wait_ready(3);
  millrace_says("plant move _system --to 1,2,3 --reason 'a third machine' --url " + c.url(3));
  c.eventually("three nodes know the cluster", [&] {
    return rests_on(c, 3, "_system", {"1", "2", "3"});
  });
  c.kill(1);
  c.eventually("a plant is placed without the first node", [&] {
    return c.send(3, "POST", "/v1/plants/lyon/commission", "ops",
                  R"({"region":"local","time_zone":"Europe/Paris"})", "lyon-1")
               .status == 200;
  });
}
