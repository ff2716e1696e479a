// layer: nodes; starts the program
// Nodes come and go under load, as processes and by the commands that an operator has: a fourth one
// joins by a token, comes back without it, a plant moves to it away from the node that leads, a
// node is removed, and one is killed in the middle of a move. No request fails, and what was
// acknowledged is there once.
#define BOOST_TEST_MODULE cluster_members
#include <boost/test/unit_test.hpp>

#include <set>

#include "cluster/transport/curve_key.hpp"
#include "tests/support/cluster_joining.hpp"
#include "tests/support/cluster_stream.hpp"

using namespace millrace;
using namespace millrace::test;

namespace {

/// As an operator would: a token, and a configuration that says where the node listens.
void add_fourth(cluster& c) {
  const auto n = c.add();
  write_joining(n, invite(c, 1));
  c.start(4);
  c.wait_ready(4);
  c.kill(4);
  write_joining(n, {});  // it is a node of the cluster now
  c.start(4);
  c.wait_ready(4);
}

std::size_t leader(const cluster& c, std::size_t at) {
  std::size_t n = 0;
  c.eventually("hamburg has a leader", [&] {
    const auto text = c.plant(at, "hamburg").text("leader");
    n = text.empty() ? 0 : std::stoul(text);
    return n != 0;
  });
  return n;
}

std::string list(const std::set<std::string>& all) {
  std::string out;
  for (const auto& n : all) out += (out.empty() ? "" : ",") + n;
  return out;
}

std::set<std::string> all_but(std::size_t one) {
  std::set<std::string> out{"1", "2", "3", "4"};
  out.erase(std::to_string(one));
  return out;
}

}  // namespace

BOOST_AUTO_TEST_CASE(nodes_come_and_go_and_no_request_fails) {
  cluster c;
  c.must(2, "/v1/plants/hamburg/commission", "ops",
         R"({"region":"local","time_zone":"Europe/Berlin"})");
  c.must(1, "/v1/plants/hamburg/materials/HOUSING/define", "erp",
         R"({"revision":"A","base_unit":"EA"})");
  c.must(3, std::string(lot) + "/receive", "erp",
         R"({"material":"HOUSING","quantity":"1000","unit":"EA"})");
  std::size_t sum = 0;
  /// Clients send through nodes 1 to 3 while that happens.
  const auto under_load = [&](const std::string& name, bool planned, const auto& happens) {
    stream sending(c, 1'000'000, name + '-');
    happens();
    sending.end();
    for (const auto& w : sending.wrong()) BOOST_TEST(false, w);
    if (planned) BOOST_TEST(sending.repeats() == 0u, name << ": " << sending.first_repeat());
    BOOST_TEST_MESSAGE(name << ": " << sending.acknowledged()
                            << " commands, longest time without an acknowledgement "
                            << sending.longest_gap_ms() << " ms, repeated " << sending.repeats());
    sum += sending.acknowledged();
  };
  const auto move = [&](const std::set<std::string>& to) {
    millrace_says("plant move hamburg --to " + list(to) + " --reason disk --url " + c.url(4));
  };

  under_load("added", true, [&] { add_fourth(c); });
  const auto first = leader(c, 1);
  under_load("moved", true, [&] {
    move(all_but(first));
    c.eventually("the plant has left its leader",
                 [&] { return rests_on(c, 4, "hamburg", all_but(first)); });
  });
  BOOST_TEST(adjusted(c, 4).size() == sum);

  const auto second = leader(c, 4);
  under_load("killed", false, [&] {
    move(all_but(second));
    c.kill(second);
    c.start(second);
    c.eventually("the move went on",
                 [&] { return rests_on(c, first, "hamburg", all_but(second)); });
  });

  const auto leaves = leader(c, first);
  under_load("removed", true, [&] {
    millrace_says("cluster remove-node " + std::to_string(leaves) + " --reason lease --url " +
                  c.url(second));
    for (const auto* plant : {"hamburg", "_system"})
      c.eventually(std::string(plant) + " has left the node",
                   [&] { return rests_on(c, second, plant, all_but(leaves)); });
  });
  c.eventually("the node is struck off", [&] {
    const auto view = c.send(second, "GET", "/v1/cluster");
    const auto* all = view.body.find("nodes");
    return all != nullptr && all->items().size() == 3;
  });
  BOOST_TEST(c.stop(leaves) == 0, c.log(leaves));
  for (std::size_t n = 1; n <= 4; ++n) {
    if (n == leaves) continue;
    c.eventually("node " + std::to_string(n) + " has all",
                 [&] { return adjusted(c, n).size() == sum; });
    for (const auto& [document, times] : adjusted(c, n))
      BOOST_TEST(times == 1, "node " << n << ": " << document << " is there " << times << " times");
    BOOST_TEST(c.send(n, "GET", lot).at("/state/stock/0/quantity") == std::to_string(1000 + sum));
  }
}

BOOST_AUTO_TEST_CASE(a_token_lets_one_node_in_whoever_else_has_it) {
  cluster c;
  const auto token = invite(c, 1);
  for (int n = 0; n < 2; ++n) {
    const auto with = c.add();
    write_joining(with, token);
  }
  c.start(4);
  c.start(5);
  for (const std::size_t n : {4, 5}) {  // killed while they ask, they ask again
    const auto file = c.directory() + "/node-" + std::to_string(n) + "/data/joined.json";
    c.eventually("node " + std::to_string(n) + " has begun to join",
                 [&] { return std::filesystem::exists(file); });
    c.kill(n);
    c.start(n);
  }
  std::size_t in = 0;
  c.eventually("one of the two is taken in", [&] {
    for (const std::size_t n : {4, 5})
      if (c.send(n, "GET", "/readyz").status == 200) in = n;
    return in != 0;
  });
  const auto out = 9 - in;
  BOOST_TEST(c.wait_end(out) == 1, c.log(out));
  BOOST_TEST(c.log(out).find("has joined with the token") != std::string::npos, c.log(out));
  for (std::size_t n = 1; n <= 5; ++n)
    BOOST_TEST(c.log(n).find(token) == std::string::npos, "the token is in the log of node " << n);

  const auto ends = [&](const std::string& with, int code, const std::string& why) {
    const auto said = c.run({"node", "--dev", "--config", c.config(out), "--join", with});
    BOOST_TEST(said.first == code, said.second);
    BOOST_TEST(said.second.find(why) != std::string::npos, said.second);
  };
  ends(token.substr(0, token.size() - 9), 2, "it is incomplete; copy it again");
  const auto given = c.must(2, "/v1/cluster/invitations", "ops",
                            R"({"urls":[")" + c.url(2) + R"("],"valid_s":60})");
  millrace_says("cluster remove-node " + given.at("/node") + " --reason mistake --url " + c.url(3));
  ends(given.at("/token"), 1, "was removed");

  const auto asks = [&](const std::string& body) {
    const auto said = c.send(1, "POST", "/v1/cluster/join", "mes", body);
    return std::to_string(said.status) + ' ' + said.at("/code");
  };
  const auto address = R"("region":"local","consensus":"tcp://h:1","bulk":"tcp://h:2",)" +
                       ("\"public_key\":\"" + make_curve_key().public_key + '"');
  BOOST_TEST(asks("{}") == "409 node.token_unknown");
  BOOST_TEST(asks(R"({"cluster":"dev","node":6})") == "422 request.invalid");
  BOOST_TEST(asks(R"({"cluster":"dev","node":6,)" + address + '}') == "401 auth.invalid");
  BOOST_TEST(
      c.send(1, "POST", "/v1/cluster/invitations", "mes", R"({"urls":["http://h"]})").status ==
      403);
}
