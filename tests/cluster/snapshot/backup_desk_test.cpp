// layer: cluster
// The desk of a node: one backup at a time, a cut that reaches up to what was written, files that
// go when they were fetched or nobody asks for them.
#define BOOST_TEST_MODULE backup_desk
#include "cluster/snapshot/backup_desk.hpp"

#include <boost/test/unit_test.hpp>

#include "tests/support/snapshot_harness.hpp"

using namespace millrace;
using namespace millrace::test;

namespace {

using phase = backup_progress::phase;

struct node {
  explicit node(backup_limits limits = {}) : from(20) {
    backup_desk::seams around;
    around.open = [this](const std::string& plant) -> result<backup_desk::opened> {
      if (plant != "hamburg") return error{"plant.unknown", plant};
      return backup_desk::opened{from.group, 1, 10};
    };
    around.close = [this](const std::string&) { ++closed; };
    around.applied = [this](const std::string&) { return applied; };
    desk = std::make_unique<backup_desk>(from.state, from.log.store, open_memory_files(platter),
                                         around, limits);
  }
  backup_progress until(const std::string& id, phase at) {
    while (true) {
      const auto now = desk->look(id);
      BOOST_REQUIRE(now);
      if (now->at == at) return *now;
      BOOST_REQUIRE_MESSAGE(now->at != phase::failed, now->why.detail);
      std::this_thread::yield();
    }
  }
  maker_node from;
  journal_index applied = from.log.core.status(from.group)->last;
  std::atomic<int> closed{0};
  std::shared_ptr<memory_files> platter = std::make_shared<memory_files>();
  std::unique_ptr<backup_desk> desk;
};

}  // namespace

BOOST_AUTO_TEST_CASE(a_backup_goes_through_its_phases) {
  node n;
  const auto id = n.desk->begin({"hamburg"});
  BOOST_REQUIRE(id);
  BOOST_TEST(n.desk->begin({"hamburg"}).error().code == "backup.under_way");
  BOOST_TEST(n.desk->look("another").error().code == "backup.unknown");
  (void)n.until(*id, phase::made);
  BOOST_TEST(n.desk->read(*id, "hamburg", 0).error().code == "backup.not_ready");
  BOOST_TEST(n.desk->complete(*id, {}).error().code == "backup.not_ready");
  BOOST_TEST(n.desk->complete(*id, {{"hamburg", n.applied - 1}}).error().code ==
             "backup.not_ready");  // the state may hold more than that
  BOOST_REQUIRE(n.desk->complete(*id, {{"hamburg", n.applied}, {"elsewhere", 4}}));
  const auto ready = n.until(*id, phase::ready);
  BOOST_REQUIRE(ready.parts.size() == 1u);
  BOOST_TEST(ready.parts.front().last == n.applied);
  BOOST_TEST(n.closed == 1);
  sha256_stream hash;
  std::uint64_t size = 0;
  for (auto piece = n.desk->read(*id, "hamburg", 0); !piece->empty();
       piece = n.desk->read(*id, "hamburg", size)) {
    hash.add(*piece);
    size += piece->size();
  }
  BOOST_TEST(size == ready.parts.front().size);
  BOOST_TEST(to_hex(hash.end()) == ready.parts.front().sha256);
  BOOST_TEST(n.desk->read(*id, "lyon", 0).error().code == "backup.unknown");
  BOOST_REQUIRE(n.desk->end(*id));
  BOOST_TEST(!n.desk->look(*id));
  auto next = n.desk->begin({"hamburg"});
  while (!next) next = n.desk->begin({"hamburg"});  // once the files are gone
  n.desk->stop();
  BOOST_TEST(n.platter->all.empty());
}

BOOST_AUTO_TEST_CASE(an_abandoned_backup_gives_way_to_a_new_one) {
  backup_limits limits;
  limits.idle_ms_max = 40'000;
  node n(limits);
  const auto abandoned = n.desk->begin({"hamburg"});
  BOOST_REQUIRE(abandoned);
  auto next = n.desk->begin({"hamburg"});
  for (int refused_after_end = 0; !next; refused_after_end += n.closed) {
    BOOST_REQUIRE_MESSAGE(refused_after_end < 200, "it has expired instead of giving way");
    std::this_thread::sleep_for(std::chrono::milliseconds(50));
    next = n.desk->begin({"hamburg"});
  }
  (void)n.until(*next, phase::made);
  BOOST_TEST(n.closed == 1);
  BOOST_TEST(n.desk->look(*abandoned).error().code == "backup.unknown");
}

BOOST_AUTO_TEST_CASE(one_that_nobody_asks_for_ends_and_one_that_cannot_be_made_says_why) {
  backup_limits limits;
  limits.idle_ms_max = 1;
  node n(limits);
  BOOST_REQUIRE(n.desk->begin({"hamburg"}));
  auto next = n.desk->begin({"lyon"});
  while (!next) next = n.desk->begin({"lyon"});
  node other;
  const auto id = other.desk->begin({"lyon"});
  BOOST_REQUIRE(id);
  auto now = other.desk->look(*id);
  while (now->at != phase::failed) now = other.desk->look(*id);
  BOOST_TEST(now->why.code == "plant.unknown");
}
