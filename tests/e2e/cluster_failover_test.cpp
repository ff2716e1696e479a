// layer: nodes; starts the program
// Nodes as processes, some of them in a region that is lost. Others take the plants over with what
// they have, say what that is, and go on. A plant with leases is silent before that can happen;
// without, somebody says that the site is stopped, and what it had taken alone is sealed when it
// comes back, shown as conflicts, and sent again only by an operator.
#define BOOST_TEST_MODULE cluster_failover
#include <boost/test/unit_test.hpp>

#include <algorithm>
#include <csignal>
#include <map>

#include "tests/support/cluster_processes.hpp"

using namespace millrace;
using namespace millrace::test;

namespace {

constexpr std::size_t survivor = 3;

answer adjust(const cluster& c, std::size_t n, const std::string& document,
              long timeout_ms = 20'000, const std::string& of = lot) {
  http_client client;
  return c.send(client, n, "POST", of + "/adjust-stock", "erp", adjustment(document),
                "key-" + document, timeout_ms);
}

void stock(cluster& c, std::size_t n, const std::string& of) {
  c.must(n, of + "/receive", "erp", R"({"material":"HOUSING","quantity":"1000","unit":"EA"})");
}

void found_plant(cluster& c, const std::string& region) {
  c.must(1, "/v1/plants/hamburg/commission", "ops",
         R"({"region":")" + region + R"(","time_zone":"Europe/Berlin"})");
  c.must(1, "/v1/plants/hamburg/materials/HOUSING/define", "erp",
         R"({"revision":"A","base_unit":"EA"})");
  stock(c, 1, lot);
}

void all_have_it(const cluster& c, std::size_t n) {
  c.eventually("all have it", [&] {
    const auto p = c.plant(n, "hamburg");
    const auto* replicas = p.find("replicas");
    return replicas != nullptr && !p.has("move") &&
           std::ranges::all_of(replicas->items(),
                               [](const auto& r) { return r.find("lag")->integer() == 0; });
  });
}

/// As the program asks it of the node that is to take the plant over.
answer found(const cluster& c, std::size_t n) {
  return c.send(n, "POST", "/v1/cluster/found", "ops",
                R"({"plant":"hamburg","generation":2,"reason":"a test"})");
}

std::string quantity(const cluster& c, std::size_t n, const std::string& of = lot) {
  return c.send(n, "GET", of).at("/state/stock/0/quantity");
}

}  // namespace

BOOST_AUTO_TEST_CASE(the_plants_of_a_lost_region_go_on_with_what_the_survivor_has) {
  cluster c({}, {"east", "east", "west"});
  found_plant(c, "local");
  for (int i = 0; i < 10; ++i)
    BOOST_REQUIRE(adjust(c, 1, "before-" + std::to_string(i)).status == 200);
  all_have_it(c, 1);
  std::vector<std::string> order{"region",   "failover",           "east", "--url", c.url(survivor),
                                 "--reason", "the hall burnt down"};
  const auto early = c.run(order);
  BOOST_TEST(early.first == 1, early.second);
  BOOST_TEST(early.second.find("is up") != std::string::npos, early.second);

  c.kill(survivor);
  BOOST_REQUIRE(adjust(c, 1, "only-there").status == 200);
  c.kill(1);
  c.kill(2);
  c.start(survivor);
  std::pair<int, std::string> said;
  c.eventually("a statement is needed: the system group is lost as well", [&] {
    return (said = c.run(order)).second.find("--site-stopped") != std::string::npos;
  });
  BOOST_TEST(said.first == 1, said.second);
  order.insert(order.end(), {"--site-stopped", "ann, by telephone"});
  said = c.run(order);
  BOOST_REQUIRE_MESSAGE(said.first == 0, said.second);
  const auto logs = c.send(survivor, "GET", "/v1/cluster/logs");
  BOOST_TEST(logs.text.find(R"("generation":2)") != std::string::npos, logs.text);
  answer got;
  c.eventually("it goes on", [&] { return (got = adjust(c, survivor, "after")).status == 200; });
  BOOST_TEST(quantity(c, survivor) == "1011");
  BOOST_TEST(adjust(c, survivor, "before-3").at("/sequence") != got.at("/sequence"));
  BOOST_TEST(quantity(c, survivor) == "1011");
  const auto audit = c.send(survivor, "GET", "/v1/audit?plant=hamburg&limit=1000");
  BOOST_TEST(audit.text.find("the hall burnt down") != std::string::npos);
  BOOST_TEST(audit.text.find("ann, by telephone") != std::string::npos);

  c.start(1);
  c.eventually("who comes back asks the one that leads",
               [&] { return adjust(c, 1, "through-the-old-one", 5'000).status == 200; });
  BOOST_TEST(quantity(c, survivor) == "1012");

  const std::string conflicts = "/v1/plants/hamburg/conflicts";
  answer open;
  c.eventually("it says what it had taken there", [&] {
    open = c.send(survivor, "GET", conflicts);
    return open.at("/items/0/command") == "adjust-stock";
  });
  const auto resolve = [&](const char* how) {
    return c.send(survivor, "POST", conflicts + '/' + open.at("/items/0/id") + how, "ops",
                  R"({"reason":"a test"})");
  };
  // The plant had no standbys: its journal has what happened, not what was asked.
  BOOST_TEST(resolve("/resend").at("/code") == "branch.body_unknown");
  BOOST_TEST(resolve("/discard").status == 200);
  BOOST_TEST(quantity(c, survivor) == "1012");
}

BOOST_AUTO_TEST_CASE(what_a_lost_site_had_taken_alone_is_sealed_and_never_replayed_by_itself) {
  cluster c({}, {"edge", "west", "west"});
  found_plant(c, "edge");
  const std::string second = "/v1/plants/hamburg/batches/HSG-0002";
  stock(c, 1, second);
  c.move(1, "hamburg", "1", "3");
  BOOST_REQUIRE(adjust(c, 1, "both-have-it").status == 200);
  all_have_it(c, 1);
  c.kill(3);
  BOOST_REQUIRE(adjust(c, 1, "given-up").status == 200);
  BOOST_REQUIRE(adjust(c, 1, "sent-again").status == 200);
  BOOST_REQUIRE(adjust(c, 1, "wanted", 20'000, second).status == 200);
  for (int starts = 0; starts < 3; ++starts) {  // each in a later term, which the others hear of
    c.kill(1);
    c.start(1);
    c.eventually("node 2 finds it", [&] { return quantity(c, 2) == "1003"; });
  }
  c.kill(1);
  c.start(3);
  const std::vector<std::string> order{"region",  "failover",       "edge",   "--url",
                                       c.url(2),  "--url",          c.url(3), "--reason",
                                       "flooded", "--site-stopped", "ann"};
  c.eventually("it cannot be known that the site is stopped",
               [&] { return found(c, 3).at("/code") == "failover.site_not_stopped"; });
  std::pair<int, std::string> said;
  c.eventually("the standby takes over", [&] { return (said = c.run(order)).first == 0; });
  BOOST_TEST(said.second.find("not replicated") != std::string::npos, said.second);
  c.eventually("it goes on", [&] { return adjust(c, 2, "after", 5'000).status == 200; });
  BOOST_TEST(adjust(c, 2, "sent-again").status == 200);  // by its client, under the same key
  BOOST_TEST(quantity(c, 2) == "1003");

  c.start(1);
  answer conflicts;
  c.eventually("the site came back and said what it has", [&] {
    conflicts = c.send(2, "GET", "/v1/plants/hamburg/conflicts");
    const auto* items = conflicts.body.find("items");
    return items != nullptr && items->items().size() == 3;
  });
  std::map<std::string, json_value> by_document;
  for (const auto& one : conflicts.body.find("items")->items())
    by_document[one.at("/body/document")->text()] = one;
  BOOST_TEST(by_document["given-up"].text("type") == "diverged", conflicts.text);
  BOOST_TEST(by_document["sent-again"].text("type") == "duplicate", conflicts.text);
  BOOST_TEST(by_document["wanted"].text("type") == "missing", conflicts.text);
  BOOST_TEST(quantity(c, 2, second) == "1000");  // nothing was replayed

  const auto resolve = [&](const char* how, const std::string& document) {
    const auto done = c.run({"plant", "conflicts", "hamburg", "--url", c.url(2), how,
                             by_document[document].text("id"), "--reason", "counted"});
    BOOST_TEST(done.first == 0, done.second);
  };
  resolve("--resend", "wanted");
  resolve("--resend", "sent-again");  // the first answer again
  resolve("--discard", "given-up");
  BOOST_TEST(quantity(c, 2, second) == "1001");
  BOOST_TEST(quantity(c, 2) == "1003");
  const auto left = c.send(2, "GET", "/v1/plants/hamburg/conflicts");
  BOOST_TEST(left.body.find("items")->items().empty(), left.text);
  const auto events = c.events(2, "hamburg", "limit=1000");
  BOOST_TEST(events.text.find("platform.branch.conflict_resolved.v1") != std::string::npos);

  c.eventually("both have the same", [&] {
    const auto p = c.plant(2, "hamburg");
    const auto& replicas = p.find("replicas")->items();
    return replicas.size() == 2 &&
           replicas[0].text("chain_head") == replicas[1].text("chain_head") &&
           !replicas[0].has("differs") && !replicas[1].has("differs") &&
           replicas[0].find("branches") != nullptr;
  });
}

BOOST_AUTO_TEST_CASE(a_takeover_that_was_begun_is_ended_though_the_region_is_back) {
  cluster c({}, {"east", "east", "west", "north"});
  c.move(1, "_system", "2,3,4");
  found_plant(c, "");
  c.move(1, "hamburg", "1,2,3", "4");
  std::map<std::string, std::string> taken;  // document -> sequence of its answer
  int sent = 0;
  const auto count = [&](std::size_t n) {
    const auto document = "count-" + std::to_string(sent++);
    const auto got = adjust(c, n, document, 5'000);
    if (got.status == 200) taken[document] = got.at("/sequence");
    return got;
  };
  c.eventually("it has a lease", [&] { return count(1).status == 200; });

  c.signal(3, SIGSTOP);  // the plant has its majority, the system group has none
  c.signal(4, SIGSTOP);
  answer silent;
  c.eventually("it answers no more",
               [&] { return (silent = count(1)).at("/code") == "plant.fenced"; });
  BOOST_TEST(silent.status == 503);
  c.signal(3, SIGCONT);
  c.signal(4, SIGCONT);
  c.eventually("it is heard again", [&] { return count(1).status == 200; });
  all_have_it(c, 1);

  c.signal(1, SIGSTOP);
  c.signal(2, SIGSTOP);
  c.eventually("a takeover begins", [&] { return found(c, 3).at("/code") == "plant.leased"; });
  c.signal(1, SIGCONT);  // the region is back before it has ended, and nobody asks for it again
  c.signal(2, SIGCONT);
  c.eventually("it is ended all the same", [&] {
    count(1);
    const auto log = c.plant_log(3, "hamburg");
    return log.has("generation") && log.text("generation") != "1";
  });
  for (const std::size_t n : {1, 2, 3})
    c.eventually("it goes on", [&] { return count(n).status == 200; });
  for (const auto& [document, sequence] : taken) {  // what was acknowledged by anybody is known
    answer again;
    c.eventually("an answer", [&] { return (again = adjust(c, 3, document)).status == 200; });
    BOOST_TEST(again.at("/sequence") == sequence, document);
  }
}
