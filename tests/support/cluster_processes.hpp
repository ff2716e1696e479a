// A cluster of three nodes as processes on this machine, driven over HTTP. Shared by the tests that
// stop, kill and wipe nodes.
#pragma once

#include <boost/test/unit_test.hpp>

#include <algorithm>
#include <chrono>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <functional>
#include <iterator>
#include <set>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include "nodes/common/json_value.hpp"
#include "nodes/common/position_text.hpp"
#include "nodes/demo/dev_cluster.hpp"
#include "nodes/demo/process.hpp"
#include "nodes/http/http_client.hpp"
#include "tests/support/node_launcher.hpp"

namespace millrace::test {

using steady = std::chrono::steady_clock;
using launcher::patience;
inline constexpr std::size_t nodes = 3;

struct answer {
  long status = 0;
  json_value body;
  std::string text;
  [[nodiscard]] std::string at(std::string_view pointer) const {
    const auto* found = body.at(pointer);
    return found != nullptr ? found->text() : "(nothing)";
  }
};

class cluster {
 public:
  /// `settings` is put behind each node's configuration; `regions` are those of the nodes, one for
  /// each (none: three nodes);
  /// `program` is what they run; `prepare` may change their files before they start.
  explicit cluster(const std::string& settings = {}, const std::vector<std::string>& regions = {},
                   std::string program = MILLRACE_PROGRAM,
                   const std::function<void(const std::vector<dev_node>&)>& prepare = {})
      : program_(std::move(program)) {
    std::string pattern =
        (std::filesystem::temp_directory_path() / "millrace-cluster-XXXXXX").string();
    BOOST_REQUIRE(::mkdtemp(pattern.data()) != nullptr);
    directory_ = pattern;
    const auto count = regions.empty() ? nodes : regions.size();
    const auto ports = free_dev_ports(count);
    BOOST_REQUIRE(ports);
    auto made = write_dev_cluster(directory_, *ports);
    BOOST_REQUIRE_MESSAGE(made, (made ? "" : made.error().detail));
    members_ = std::move(*made);
    members_.reserve(count + 1);  // clients read it while one is added
    for (const auto& m : members_) {
      if (!regions.empty()) place(m.config, regions);
      std::ofstream(m.config, std::ios::app) << settings;
    }
    if (prepare) prepare(members_);
    running_.reserve(count + 1);
    running_.resize(count);
    for (std::size_t n = 1; n <= count; ++n) start(n);
    for (std::size_t n = 1; n <= count; ++n) wait_ready(n);
  }
  ~cluster() {
    for (auto& p : running_) p.kill();
    std::error_code ignored;
    std::filesystem::remove_all(directory_, ignored);
  }
  void start(std::size_t n) {
    running_[n - 1] = launcher::start_node(program_, {"--config", at(n).config}, log_of(n));
  }
  void wait_ready(std::size_t n) { launcher::wait_ready(running_[n - 1], url(n), log_of(n)); }
  /// One more node; its configuration is the caller's to write before it is started.
  const dev_node& add() {
    const auto ports = free_dev_ports(1);
    BOOST_REQUIRE(ports);
    dev_node n;
    n.node = members_.size() + 1;
    n.directory = directory_ + "/node-" + std::to_string(n.node);
    n.config = n.directory + "/node.toml";
    n.ports = ports->front();
    std::filesystem::create_directories(n.directory);
    members_.push_back(std::move(n));
    running_.emplace_back();
    return members_.back();
  }
  /// What starts from now on runs this program.
  void install(std::string program) { program_ = std::move(program); }
  /// The exit code of a node that ends by itself.
  int wait_end(std::size_t n) { return running_[n - 1].wait(patience).value_or(-1); }
  /// All that the stopped node has stored is gone.
  void wipe(std::size_t n) { std::filesystem::remove_all(at(n).directory + "/data"); }
  void kill(std::size_t n) { running_[n - 1].kill(); }
  /// SIGSTOP: the node stands still, until it is sent SIGCONT.
  void signal(std::size_t n, int number) { running_[n - 1].signal(number); }
  int stop(std::size_t n) { return running_[n - 1].stop(std::chrono::seconds(20)); }

  [[nodiscard]] answer send(std::size_t n, const std::string& method, const std::string& path,
                            const std::string& system = "ops", const std::string& body = {},
                            const std::string& key = {}) const {
    http_client client;
    return send(client, n, method, path, system, body, key);
  }
  [[nodiscard]] answer send(http_client& client, std::size_t n, const std::string& method,
                            const std::string& path, const std::string& system,
                            const std::string& body, const std::string& key,
                            long timeout_ms = 20'000) const {
    http_request request{method,
                         "http://127.0.0.1:" + std::to_string(at(n).ports.http) + path,
                         {{"Authorization", "Bearer dev-" + system}},
                         body,
                         timeout_ms};
    if (!body.empty()) request.headers.emplace_back("Content-Type", "application/json");
    if (!key.empty()) request.headers.emplace_back("Idempotency-Key", key);
    const auto got = client.send(request);
    if (!got) return {0, {}, got.error().detail};
    auto parsed = json_value::parse(got->body, 64);
    return {got->status, parsed ? *parsed : json_value(), got->body};
  }
  /// Repeats the request while node `n` does not yet know a plant that another has acknowledged.
  answer must(std::size_t n, const std::string& path, const std::string& system,
              const std::string& body) {
    answer out;
    eventually("node " + std::to_string(n) + " knows the plant of " + path, [&] {
      out = send(n, "POST", path, system, body);
      return out.at("/code") != "plant.unknown";
    });
    BOOST_REQUIRE_MESSAGE(out.status == 200, "node " << n << ' ' << path << " -> " << out.status
                                                     << ' ' << out.text << '\n'
                                                     << log(n));
    return out;
  }
  /// Runs the program to its end: exit code and everything that it printed.
  [[nodiscard]] std::pair<int, std::string> run(const std::vector<std::string>& arguments) const {
    const auto out = directory_ + "/run.log";
    std::filesystem::remove(out);
    auto started = process::start(MILLRACE_PROGRAM, arguments, out);
    BOOST_REQUIRE(started);
    const auto code = started->wait(patience);
    std::ifstream in(out);
    return {code.value_or(-1), {std::istreambuf_iterator<char>(in), {}}};
  }
  [[nodiscard]] const std::string& directory() const { return directory_; }
  [[nodiscard]] const std::string& config(std::size_t n) const { return at(n).config; }
  [[nodiscard]] const dev_node_ports& ports(std::size_t n) const { return at(n).ports; }
  [[nodiscard]] std::string url(std::size_t n) const {
    return "http://127.0.0.1:" + std::to_string(at(n).ports.http);
  }
  /// What node `n` says of a plant, null when it does not name it.
  [[nodiscard]] json_value plant(std::size_t n, const std::string& name) const {
    return among_plants(send(n, "GET", "/v1/cluster"), name);
  }
  /// What node `n` says of its own log of a plant, null when it has none.
  [[nodiscard]] json_value plant_log(std::size_t n, const std::string& name) const {
    return among_plants(send(n, "GET", "/v1/cluster/logs"), name);
  }
  /// A page of the plant's events from node `n`. Its replica can lag, so this waits until the page
  /// reaches what any node has applied by now, or until further pages follow.
  [[nodiscard]] answer events(std::size_t n, const std::string& name,
                              const std::string& query) const {
    const auto path = "/v1/events?plant=" + name + '&';
    gateway::position newest;
    for (std::size_t other = 1; other <= members_.size(); ++other)
      newest = std::max(newest, end_of(send(other, "GET", path + "after=now")));
    answer page;
    eventually("node " + std::to_string(n) + " has the events of " + name, [&] {
      page = send(n, "GET", path + query);
      return page.status == 200 && (page.at("/at_head") == "false" || end_of(page) >= newest);
    });
    return page;
  }
  /// Moves a plant to other nodes, named as in "1,2,3", and waits until that is on record and all
  /// of them say so and have the same. Neither alone is enough: what /v1/cluster says can be of
  /// before.
  void move(std::size_t n, const std::string& name, const std::string& voters,
            const std::string& standby = {}) const {
    std::vector<std::string> order{"plant", "move", name,       "--to",  voters,
                                   "--url", url(n), "--reason", "a test"};
    if (!standby.empty()) order.insert(order.end(), {"--standby", standby});
    std::pair<int, std::string> said;
    // A new cluster can be ready just before it has recorded the system group's placement.
    eventually(name + " has a placement", [&] {
      said = run(order);
      return name != "_system" || said.second.find("actor.unknown") == std::string::npos;
    });
    BOOST_REQUIRE_MESSAGE(said.first == 0, said.second);
    eventually(name + " has moved", [&] {
      const auto placed = plant(n, name);
      std::set<std::string> ends;
      for (const char digit : voters + standby) {
        if (digit == ',') continue;
        const auto log = plant_log(static_cast<std::size_t>(digit - '0'), name);
        if (numbers(log, "voters") != voters) return false;
        ends.insert({log.text("last"), log.text("committed")});
      }
      return ends.size() == 1 && !placed.has("move") && numbers(placed, "voters") == voters &&
             numbers(placed, "standbys") == standby;
    });
  }
  void eventually(const std::string& what, const std::function<bool()>& holds) const {
    const bool held = launcher::poll_until(holds);
    if (held) return;
    std::string logs;
    for (std::size_t n = 1; n <= members_.size(); ++n)
      logs += "--- node " + std::to_string(n) + '\n' + log(n);
    BOOST_REQUIRE_MESSAGE(held, what << '\n' << logs);
  }
  [[nodiscard]] std::string log(std::size_t n) const { return launcher::read_log(log_of(n)); }

 private:
  /// The entry at which a page of events ends; the journal's start for any other response. The
  /// ordinal is dropped because `after=now` returns the highest possible one.
  static gateway::position end_of(const answer& page) {
    const auto end = gateway::read_position(page.body.text("next")).value_or(gateway::position());
    return {end.generation, end.index};
  }
  static json_value among_plants(const answer& said, const std::string& name) {
    if (const auto* plants = said.body.find("plants"))
      for (const auto& p : plants->items())
        if (p.text("plant") == name) return p;
    return {};
  }
  /// A list as text, "1,2,3".
  static std::string numbers(const json_value& of, std::string_view key) {
    std::string out;
    if (const auto* all = of.find(key))
      for (const auto& one : all->items()) out += (out.empty() ? "" : ",") + one.text();
    return out;
  }
  /// Each node's region stands behind its number.
  static void place(const std::string& config, const std::vector<std::string>& regions) {
    std::ifstream in(config);
    std::string out, line;
    std::size_t node = 0;
    while (std::getline(in, line)) {
      if (line.starts_with("node = ")) node = std::stoul(line.substr(7));
      if (line.starts_with("region = ")) line = "region = \"" + regions.at(node - 1) + '"';
      out += line + '\n';
    }
    in.close();
    std::ofstream(config, std::ios::trunc) << out;
  }
  [[nodiscard]] const dev_node& at(std::size_t n) const { return members_[n - 1]; }
  [[nodiscard]] std::string log_of(std::size_t n) const { return at(n).directory + "/node.log"; }
  std::string program_;
  std::string directory_;
  std::vector<dev_node> members_;
  std::vector<process> running_;
};

inline constexpr const char* lot = "/v1/plants/hamburg/batches/HSG-0001";

inline std::string adjustment(const std::string& document) {
  return R"({"quantity":"1","unit":"EA","reason":"count","document":")" + document + "\"}";
}

}  // namespace millrace::test
