// layer: nodes; starts the program
// Three nodes as processes, with an ERP: load, a backup under load, more load, all directories
// gone, restored. What was acknowledged before the backup is there, keys repeated get their first
// answer, the ERP has nothing twice, and the plant works on.
#define BOOST_TEST_MODULE cluster_backup
#include <boost/test/unit_test.hpp>

#include <atomic>
#include <map>
#include <mutex>
#include <set>

#include "nodes/http/server.hpp"
#include "tests/support/cluster_processes.hpp"

using namespace millrace;
using namespace millrace::test;

namespace {

/// The ERP: honours a message's id as its key, and remembers each posting's.
class ledger final : public http::handler {
 public:
  void handle(std::shared_ptr<http::exchange> e) override {
    const auto body = json_value::parse(e->request().body, 64);
    const auto* posting = body ? body->at("/data/reference") : nullptr;
    const std::scoped_lock lock(mutex_);
    if (posting != nullptr)
      ids_[posting->text()].insert(std::string(e->request().get("webhook-id")));
    e->answer({200, {}, R"({"document":"D"})"});
  }
  /// Messages with different ids that posted it.
  std::size_t effects(const std::string& posting) {
    const std::scoped_lock lock(mutex_);
    return ids_["posting/" + posting].size();
  }

 private:
  std::mutex mutex_;
  std::map<std::string, std::set<std::string>> ids_;
};

std::string scrap(const std::string& posting) {
  return R"({"posting":")" + posting + R"(","movement":"551","quantity":"1","unit":"EA"})";
}

answer post(const cluster& c, std::size_t n, const std::string& posting) {
  http_client client;
  return c.send(client, n, "POST", std::string(lot) + "/post-movement", "wms", scrap(posting),
                "key-" + posting);
}

/// Posts until it is told to end; what was acknowledged, in order.
class load {
 public:
  load(const cluster& on, std::string name) : cluster_(on), name_(std::move(name)) {
    thread_ = std::thread([this] {
      for (std::size_t i = 0; !ends_; ++i)
        if (const auto one = name_ + std::to_string(i);
            post(cluster_, i % nodes + 1, one).status == 200)
          acknowledged_.push_back(one), ++count_;
    });
  }
  ~load() { (void)end(); }
  [[nodiscard]] std::size_t count() const { return count_; }
  std::vector<std::string> end() {
    ends_ = true;
    if (thread_.joinable()) thread_.join();
    return acknowledged_;
  }

 private:
  const cluster& cluster_;
  std::string name_;
  std::atomic<bool> ends_{false};
  std::atomic<std::size_t> count_{0};
  std::vector<std::string> acknowledged_;
  std::thread thread_;
};

}  // namespace

BOOST_AUTO_TEST_CASE(a_cluster_that_lost_everything_is_back_as_of_its_backup) {
  const auto erp = std::make_shared<ledger>();
  const auto server = http::server::start({}, erp);
  BOOST_REQUIRE(server);
  cluster c(
      "\n[[endpoints]]\nplant = \"*\"\nsystem = \"erp\"\nadapter = \"rest\"\nurl = "
      "\"http://127.0.0.1:" +
      std::to_string((*server)->port()) + "\"\n");
  c.must(1, "/v1/plants/hamburg/commission", "ops",
         R"({"region":"eu","time_zone":"Europe/Berlin"})");
  c.must(1, "/v1/plants/hamburg/materials/HOUSING/define", "erp",
         R"({"revision":"A","base_unit":"EA"})");
  c.must(1, std::string(lot) + "/receive", "erp",
         R"({"material":"HOUSING","quantity":"100000","unit":"EA"})");
  std::vector<std::string> before;
  std::map<std::string, std::string> first_answers;
  for (int i = 0; i < 20; ++i) {
    before.push_back("B-" + std::to_string(i));
    const auto got = post(c, 1, before.back());
    BOOST_REQUIRE_MESSAGE(got.status == 200, got.text);
    first_answers[before.back()] = got.at("/sequence");
  }
  const auto etag = c.send(1, "GET", lot).at("/sequence");
  const auto cursor = c.events(1, "hamburg", "limit=1000").body.text("next");

  load during(c, "D-");
  c.eventually("there is load", [&] { return during.count() > 20; });
  const auto key = c.directory() + "/backup.key", file = c.directory() + "/works.backup";
  std::ofstream(key) << std::string(64, '7') << '\n';
  std::filesystem::permissions(key, std::filesystem::perms::owner_read);
  const auto taken = c.run({"cluster", "backup", file, "--url", c.url(2), "--key", key});
  BOOST_REQUIRE_MESSAGE(taken.first == 0, taken.second << c.log(2));
  BOOST_TEST(taken.second.find("hamburg") != std::string::npos, taken.second);
  BOOST_TEST(taken.second.find("_system") != std::string::npos, taken.second);
  const auto at_backup = during.count();
  c.eventually("load goes on", [&] { return during.count() > at_backup + 20; });
  const auto all = during.end();
  c.eventually("the ERP has it", [&] { return erp->effects(all.back()) == 1; });
  const auto late = c.events(1, "hamburg", "limit=1000&after=" + cursor);
  const auto late_cursor = late.body.text("next");

  for (std::size_t n = 1; n <= nodes; ++n) c.kill(n);
  for (std::size_t n = 1; n <= nodes; ++n) {
    c.wipe(n);
    if (n == 1) {  // what a start leaves that was refused
      std::filesystem::create_directories(c.directory() + "/node-1/data");
      std::ofstream(c.directory() + "/node-1/data/lock");
    }
    const auto back = c.run(
        {"cluster", "restore", file, "--config", c.config(n), "--generation", "7", "--key", key});
    BOOST_REQUIRE_MESSAGE(back.first == 0, back.second);
    BOOST_TEST(back.second.find("generation 7, voters 1 2 3") != std::string::npos, back.second);
  }
  for (std::size_t n = 1; n <= nodes; ++n) c.start(n);
  for (std::size_t n = 1; n <= nodes; ++n) c.wait_ready(n);

  for (const auto& posting : before) {  // the keys' first answers, and nothing happens twice
    answer again;
    c.eventually(posting + " is answered", [&] {
      again = post(c, 2, posting);
      return again.status == 200;
    });
    BOOST_TEST(again.at("/sequence") == first_answers[posting]);
  }
  const auto stock = [&] {
    return std::stoul(c.send(3, "GET", lot).at("/state/stock/0/quantity"));
  };
  const auto restored = 100'000 - stock();
  BOOST_TEST(restored >=
             before.size() + 20);  // what was acknowledged when the backup began, at least
  BOOST_TEST(restored <= before.size() + all.size() + 1);
  std::size_t kept = 0;  // a prefix of the load is there: what came after the cut is not
  for (const auto& posting : all) {
    const auto sum = 100'000 - stock();
    BOOST_REQUIRE(post(c, 1, posting).status == 200);
    if (100'000 - stock() == sum) {
      BOOST_TEST(kept <= all.size());
      ++kept;
    }
  }
  BOOST_TEST(before.size() + kept >= restored - 1);
  BOOST_TEST(100'000 - stock() >= before.size() + all.size());
  for (const auto& posting : before) BOOST_TEST(erp->effects(posting) == 1u, posting);

  const auto old = c.send(1, "GET", "/v1/events?plant=hamburg&after=" + cursor);
  BOOST_TEST(old.status == 200, old.text);  // both generations have that
  const auto superseded = c.send(1, "GET", "/v1/events?plant=hamburg&after=" + late_cursor);
  BOOST_TEST(superseded.at("/code") == "cursor.superseded", superseded.text);
  http_client client;
  http_request match{"POST",
                     c.url(1) + lot + "/post-movement",
                     {{"Authorization", "Bearer dev-wms"},
                      {"Content-Type", "application/json"},
                      {"If-Match", "\"1." + etag + '"'}},
                     scrap("late"),
                     20'000};
  BOOST_TEST(client.send(match)->status == 412);
  for (std::size_t n = 1; n <= nodes; ++n) BOOST_TEST(c.stop(n) == 0, c.log(n));
}
