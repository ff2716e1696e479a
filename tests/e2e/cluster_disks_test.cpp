// layer: nodes; starts the program
// Data directories that are not what they should be, on running nodes: an older copy, a wiped one,
// one that two processes use copies of, another cluster's. Each is refused, `cluster doctor` says
// why and what to type, and what it says is done here, and helps.
#define BOOST_TEST_MODULE cluster_disks
#include <boost/test/unit_test.hpp>

#include "tests/support/cluster_joining.hpp"

using namespace millrace;
using namespace millrace::test;

namespace {

namespace fs = std::filesystem;

void eventually_no_fault(cluster& c) {
  c.eventually("the doctor exits with 0", [&] {
    return c.run({"cluster", "doctor", "--url", c.url(1)}).first == 0;
  });
}

std::string doctor(const cluster& c) {
  return c.run({"cluster", "doctor", "--url", c.url(1)}).second;
}

void eventually_says(const cluster& c, const std::string& what) {
  std::string last;
  const auto begun = steady::now(), end = begun + patience;
  while (last.find(what) == std::string::npos && steady::now() < end) last = doctor(c);
  BOOST_REQUIRE_MESSAGE(last.find(what) != std::string::npos, "the doctor does not say '"
                                                                  << what << "' but:\n"
                                                                  << last << c.log(1) << c.log(3));
  BOOST_TEST_MESSAGE("after " << std::chrono::duration<double>(steady::now() - begun).count()
                              << " s: " << what);
}

/// The command in that text which begins so, as it is to be typed at node 1.
std::string told(const cluster& c, const std::string& text, const std::string& begin) {
  const auto at = text.find("`millrace " + begin);
  BOOST_REQUIRE_MESSAGE(at != std::string::npos, text);
  const auto from = at + std::string("`millrace ").size();
  return text.substr(from, text.find('`', from) - from) + " --url " + c.url(1);
}

void change(const std::string& file, const std::string& from, const std::string& to) {
  std::ifstream in(file);
  std::string text{std::istreambuf_iterator<char>(in), {}};
  const auto at = text.find(from);
  BOOST_REQUIRE_MESSAGE(at != std::string::npos, file << " has no " << from);
  std::ofstream(file, std::ios::trunc) << text.replace(at, from.size(), to);
}

void copy(const std::string& from, const std::string& to) {
  fs::remove_all(to);
  fs::copy(from, to, fs::copy_options::recursive);
}

void begin(cluster& c) {
  c.must(2, "/v1/plants/hamburg/commission", "ops",
         R"({"region":"local","time_zone":"Europe/Berlin"})");
  c.must(1, "/v1/plants/hamburg/materials/HOUSING/define", "erp",
         R"({"revision":"A","base_unit":"EA"})");
  c.must(1, std::string(lot) + "/receive", "erp",
         R"({"material":"HOUSING","quantity":"1000","unit":"EA"})");
}

void adjust(cluster& c, const std::string& document) {
  c.must(1, std::string(lot) + "/adjust-stock", "erp", adjustment(document));
}

/// All of its replicas have everything.
bool level(const json_value& p) {
  const auto* replicas = p.find("replicas");
  return replicas != nullptr && replicas->items().size() == nodes &&
         std::ranges::all_of(replicas->items(),
                             [](const auto& r) { return r.find("lag")->integer() == 0; });
}
bool level(const cluster& c) { return level(c.plant(1, "hamburg")); }

/// Makes node `n` lead both groups, commits an entry in each, and waits until no replica lags.
void lead_once(cluster& c, std::size_t n) {
  const auto tell_others = [&](const std::string& what, const std::string& body) {
    for (std::size_t other = 1; other <= nodes; ++other)
      if (other != n)
        c.must(n, "/v1/cluster/nodes/" + std::to_string(other) + '/' + what, "ops", body);
  };
  tell_others("drain", R"({"reason":"a test"})");
  for (const std::string name : {"_system", "hamburg"})
    c.eventually("node " + std::to_string(n) + " leads " + name,
                 [&] { return c.plant(n, name).text("leader") == std::to_string(n); });
  adjust(c, "L-" + std::to_string(n));
  tell_others("resume", "{}");  // these are entries of the system group
  for (const std::string name : {"_system", "hamburg"})
    c.eventually("no replica of " + name + " lags", [&] { return level(c.plant(n, name)); });
}

}  // namespace

BOOST_AUTO_TEST_CASE(an_older_copy_is_refused_until_the_newest_is_back) {
  cluster c;
  begin(c);
  const auto data = c.directory() + "/node-3/data";
  const auto older = c.directory() + "/older", newest = c.directory() + "/newest";
  BOOST_TEST(c.stop(3) == 0);
  copy(data, older);
  c.start(3);
  c.wait_ready(3);
  for (const auto* document : {"A-1", "A-2", "A-3"}) adjust(c, document);
  // Only a leader learns what node 3 has acknowledged, and either node can lead when it returns.
  lead_once(c, 2);
  lead_once(c, 1);
  BOOST_TEST(c.stop(3) == 0);
  copy(data, newest);
  copy(older, data);
  c.start(3);
  eventually_says(c, "node 3 is refused: Its data directory is an older copy");
  adjust(c, "A-4");
  c.stop(3);
  copy(newest, data);
  c.start(3);
  eventually_no_fault(c);
  c.eventually("node 3 has all", [&] { return level(c); });

  // Another cluster's directory, and a copy that is used while its node runs.
  auto other = c.directory() + "/node-3/other.toml";
  copy(c.config(3), other);
  change(other, "name = \"dev\"", "name = \"works\"");
  const auto foreign = c.run({"node", "--dev", "--config", other, "--data", older});
  BOOST_TEST(foreign.first == 3);
  BOOST_TEST(foreign.second.find("belongs to cluster dev, not works") != std::string::npos,
             foreign.second);
  const auto ports = free_dev_ports(1);
  BOOST_REQUIRE(ports);
  const auto tcp = [](std::uint16_t port) { return "tcp://127.0.0.1:" + std::to_string(port); };
  change(other, "name = \"works\"", "name = \"dev\"");
  const auto move_port = [&](const std::string& key, std::uint16_t port) {
    std::ifstream in(other);
    const std::string text{std::istreambuf_iterator<char>(in), {}};
    const auto at = text.find(key + " = \"");
    change(other, text.substr(at, text.find('\n', at) - at), key + " = \"" + tcp(port) + '"');
  };
  move_port("consensus", ports->front().consensus);
  move_port("bulk", ports->front().bulk);
  auto second = process::start(
      MILLRACE_PROGRAM,
      {"node", "--dev", "--config", other, "--data", older, "--http",
       "127.0.0.1:" + std::to_string(ports->front().http), "--client", tcp(ports->front().client)},
      c.directory() + "/second.log");
  BOOST_REQUIRE(second);
  eventually_says(c, "node 3 is refused: Two processes run as node 3");
  second->kill();
  eventually_no_fault(c);
}

BOOST_AUTO_TEST_CASE(a_wiped_node_comes_back_as_the_doctor_says) {
  cluster c;
  begin(c);
  adjust(c, "A-1");
  c.kill(3);
  fs::remove(c.directory() + "/node-3/data/journal/commits-0");
  const auto less = c.run({"node", "--dev", "--config", c.config(3)});
  BOOST_TEST(less.first == 3);
  BOOST_TEST(less.second.find("commits-0 is missing") != std::string::npos, less.second);
  BOOST_TEST(less.second.find("`millrace cluster invite`") != std::string::npos, less.second);
  eventually_says(c, "node 3 is down: start it again");
  c.wipe(3);
  c.start(3);
  eventually_says(c, "node 3 is refused: Its data directory is not the one");
  c.eventually("it says so itself", [&] {
    const auto ready = c.send(3, "GET", "/readyz");
    return ready.status == 503 && ready.text.find("take nothing of this one") != std::string::npos;
  });
  const auto advice = doctor(c);
  auto token = millrace_says(told(c, advice, "cluster invite") + " --address " + c.url(1) +
                             " --address " + c.url(2));
  token.pop_back();
  c.stop(3);
  c.wipe(3);
  change(c.config(3), "[cluster]\n", "[cluster]\njoin = '" + token + "'\n");
  c.start(3);
  c.wait_ready(3);
  millrace_says(told(c, advice, "cluster remove-node 3"));
  for (const auto* plant : {"hamburg", "_system"})
    c.eventually(std::string(plant) + " is carried by the new node", [&] {
      return rests_on(c, 1, plant, {"1", "2", "4"});
    });
  eventually_no_fault(c);
  adjust(c, "A-2");
  c.kill(1);
  c.eventually("the plant goes on with the new node", [&] {
    return c.send(2, "POST", std::string(lot) + "/adjust-stock", "erp", adjustment("A-3"), "key-3")
               .status == 200;
  });
  BOOST_TEST(c.send(3, "GET", lot).at("/state/stock/0/quantity") == "1003");

  const auto late = c.run({"node", "--dev", "--config", c.config(1), "--data",
                           c.directory() + "/new", "--join", token});
  BOOST_TEST(late.second.find("has joined with the token") != std::string::npos, late.second);
  BOOST_TEST(late.first == 1);
}
