// layer: nodes; starts the program
// Regions whose line to all others is cut. An edge of one node works on alone, and what it has for
// other plants arrives once the line is back. A plant with leases is silent before others take it
// over. In both cases what only the site had taken is shown afterwards, and nothing is lost unseen.
#define BOOST_TEST_MODULE cluster_edge
#include <boost/test/unit_test.hpp>

#include <algorithm>
#include <atomic>
#include <set>
#include <thread>

#include "tests/support/cluster_processes.hpp"
#include "tests/support/cluster_stream.hpp"
#include "tests/support/wan_relay.hpp"

using namespace millrace;
using namespace millrace::test;

namespace {

constexpr std::size_t edge = 1, west = 2, standby = 3;
const std::string brest = "/v1/plants/brest", there = brest + "/batches/HSG-0001";

/// The first `near` nodes and the others reach each other by the relay only.
void lay(wan_relay& wan, const std::vector<dev_node>& all, std::size_t near) {
  const auto lead = [&](const dev_node& from, const dev_node& to) {
    std::ifstream in(from.config);
    std::string text{std::istreambuf_iterator<char>(in), {}};
    in.close();
    for (const auto port : {to.ports.consensus, to.ports.bulk}) {
      const auto own = ':' + std::to_string(port) + '"';
      const auto at = text.find(own);
      BOOST_REQUIRE(at != std::string::npos);
      text.replace(at, own.size(), ':' + std::to_string(wan.to(port)) + '"');
    }
    std::ofstream(from.config, std::ios::trunc) << text;
  };
  for (const auto& one : all)
    for (const auto& other : all)
      if ((one.node <= near) != (other.node <= near)) lead(one, other);
}

void found_plant(cluster& c, const std::string& plant, const std::string& region) {
  c.must(west, plant + "/commission", "ops",
         R"({"region":")" + region + R"(","time_zone":"Europe/Paris"})");
  c.must(west, plant + "/materials/HOUSING/define", "erp", R"({"revision":"A","base_unit":"EA"})");
  c.eventually("node 1 has heard of " + plant,
               [&] { return c.send(1, "GET", plant + "/materials/HOUSING").status == 200; });
}

std::string quantity(const cluster& c, std::size_t n, const std::string& of = there) {
  return c.send(n, "GET", of).at("/state/stock/0/quantity");
}

/// Counts that were acknowledged at the edge.
void count(const cluster& c, const std::set<std::string>& documents) {
  for (const auto& d : documents) {
    const auto got =
        c.send(edge, "POST", there + "/adjust-stock", "erp", adjustment(d), "key-" + d);
    BOOST_TEST(got.status == 200, d << ": " << got.text);
  }
}

/// All replicas of the plant are there, and the same.
bool together(const cluster& c, const std::string& plant, std::size_t members) {
  const auto p = c.plant(west, plant);
  const auto* replicas = p.find("replicas");
  if (replicas == nullptr || replicas->items().size() != members || p.has("move")) return false;
  return std::ranges::all_of(replicas->items(), [&](const json_value& r) {
    return r.text("chain_head") == replicas->items()[0].text("chain_head");
  });
}

/// Documents of the counts that the plant does not know.
std::set<std::string> conflicts(const cluster& c, std::size_t n, const std::string& plant) {
  const auto got = c.send(n, "GET", plant + "/conflicts?limit=1000");
  std::set<std::string> out;
  if (const auto* items = got.body.find("items"))
    for (const auto& one : items->items()) out.insert(one.at("/body/document")->text());
  return out;
}

/// A client that counts through one node all the time, and repeats the last count in the end.
class counting {
 public:
  counting(const cluster& c, std::size_t n) : thread_([this, &c, n] { run(c, n); }) {}
  ~counting() { end(); }
  void end() {
    enough_ = true;
    if (thread_.joinable()) thread_.join();
  }
  [[nodiscard]] std::size_t asked() const { return asked_; }
  /// After the end.
  [[nodiscard]] const std::set<std::string>& taken() const { return taken_; }
  [[nodiscard]] steady::time_point last() const { return last_; }
  static constexpr std::size_t documents_max = 100;

 private:
  void run(const cluster& c, std::size_t n) {
    http_client client;
    for (std::size_t i = 0; !enough_; ++asked_) {
      const auto document = "count-" + std::to_string(i);
      const auto got = c.send(client, n, "POST", std::string(lot) + "/adjust-stock", "erp",
                              adjustment(document), "key-" + document, 2'000);
      if (got.status != 200) continue;
      last_ = steady::now();
      taken_.insert(document);
      if (i + 1 < documents_max) ++i;
    }
  }
  std::atomic<std::size_t> asked_{0};
  std::atomic<bool> enough_{false};
  std::set<std::string> taken_;
  steady::time_point last_;
  std::thread thread_;
};

}  // namespace

BOOST_AUTO_TEST_CASE(an_edge_works_on_alone_and_catches_up) {
  wan_relay wan;
  cluster c({}, {"edge", "west", "west"}, MILLRACE_PROGRAM,
            [&](const std::vector<dev_node>& all) { lay(wan, all, 1); });
  found_plant(c, brest, "edge");
  found_plant(c, "/v1/plants/hamburg", "west");
  c.must(edge, there + "/receive", "erp", R"({"material":"HOUSING","quantity":"100","unit":"EA"})");
  c.move(west, "brest", std::to_string(edge), std::to_string(standby));

  wan.cut();
  count(c, {"alone-1", "alone-2"});
  const auto sent =
      c.send(edge, "POST", there + "/transfer-plant", "erp",
             R"({"posting":"T-1","plant":"hamburg","quantity":"10","unit":"EA"})", "key-T-1");
  BOOST_TEST(sent.status / 100 == 2, sent.text);
  BOOST_TEST(quantity(c, edge) == "92");
  c.eventually("the others miss it", [&] {
    const auto view = c.send(west, "GET", "/v1/cluster");
    return view.at("/nodes/0/up") == "false";
  });
  BOOST_TEST(c.send(west, "GET", lot).status == 404);

  wan.heal();
  c.eventually("what it has sent arrives", [&] { return quantity(c, west, lot) == "10"; });
  c.eventually("the standby has caught up", [&] { return together(c, "brest", 2); });
  BOOST_TEST(quantity(c, west) == "92");

  wan.cut();
  const std::set<std::string> only_there{"surplus-1", "surplus-2", "surplus-3"};
  count(c, only_there);
  std::vector<std::string> order{"region",        "failover", "edge",         "--url",
                                 c.url(west),     "--url",    c.url(standby), "--reason",
                                 "no word of it", "--dry-run"};
  std::pair<int, std::string> said;
  c.eventually("it is given up", [&] { return (said = c.run(order)).first == 0; });
  BOOST_TEST(said.second.find("brest: node 3 up to entry") != std::string::npos, said.second);
  BOOST_TEST(said.second.find("not replicated") != std::string::npos, said.second);
  BOOST_TEST(said.second.find("led without leases: brest") != std::string::npos, said.second);
  order.back() = "--site-stopped";
  order.push_back("nobody, as it turns out");
  said = c.run(order);
  BOOST_REQUIRE_MESSAGE(said.first == 0, said.second);
  const auto record = c.events(west, "_system", "after=0&limit=1000");
  BOOST_TEST(record.text.find("nobody, as it turns out") != std::string::npos, record.text);
  c.eventually("it goes on elsewhere", [&] { return quantity(c, west) == "92"; });
  count(c, {"surplus-4"});  // it does not know yet

  wan.heal();
  auto all = only_there;
  all.insert("surplus-4");
  c.eventually("what only the site had is shown", [&] { return conflicts(c, west, brest) == all; });
  BOOST_TEST(quantity(c, west) == "92");
  c.eventually("the plant is at home again", [&] {
    return c.plant(west, "brest").text("leader") == std::to_string(edge) && together(c, "brest", 2);
  });
  BOOST_TEST(quantity(c, edge) == "92");
}

BOOST_AUTO_TEST_CASE(a_region_that_is_cut_off_is_silent_before_others_take_over) {
  constexpr std::size_t survivor = 3, other = 4;
  wan_relay wan;
  cluster c({}, {"east", "east", "west", "north"}, MILLRACE_PROGRAM,
            [&](const std::vector<dev_node>& all) { lay(wan, all, 2); });
  c.move(west, "_system", "2,3,4");
  found_plant(c, "/v1/plants/hamburg", "");
  c.must(1, std::string(lot) + "/receive", "erp",
         R"({"material":"HOUSING","quantity":"1000","unit":"EA"})");
  c.move(west, "hamburg", "1,2,3", "4");

  wan.cut();  // the plant has its majority there, the system group has none
  counting there_too(c, 1);
  const std::vector<std::string> order{"region",     "failover",      "east",
                                       "--url",      c.url(survivor), "--url",
                                       c.url(other), "--reason",      "no word of them"};
  std::pair<int, std::string> said;
  c.eventually("others take it over", [&] { return (said = c.run(order)).first == 0; });
  c.eventually("it goes on", [&] {
    return c.send(survivor, "POST", std::string(lot) + "/adjust-stock", "erp", adjustment("west"),
                  "key-west")
               .status == 200;
  });
  const auto others_lead = steady::now();
  const auto asked = there_too.asked();
  c.eventually("it is asked there as well", [&] { return there_too.asked() > asked + 20; });
  there_too.end();
  BOOST_TEST(!there_too.taken().empty());
  BOOST_TEST((there_too.last() < others_lead));

  wan.heal();
  c.eventually("all that was acknowledged there is shown", [&] {
    return std::ranges::includes(conflicts(c, survivor, "/v1/plants/hamburg"), there_too.taken());
  });
  // What nobody answered may have been on its way, and come late: once, as any command. That may be
  // a repetition of the last count, which the plant does not know any more.
  const auto repeated = "count-" + std::to_string(counting::documents_max - 1);
  const auto counts = adjusted(c, survivor);
  BOOST_TEST(counts.count("west") == 1u);
  for (const auto& [document, times] : counts) {
    BOOST_TEST(times == 1, document);
    BOOST_TEST((document == repeated || !there_too.taken().contains(document)), document);
  }
  BOOST_TEST(quantity(c, survivor, lot) == std::to_string(1000 + counts.size()));
}
