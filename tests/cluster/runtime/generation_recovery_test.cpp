// layer: cluster
// Re-creating a plant and sealing a superseded log, on a real replication loop.
#define BOOST_TEST_MODULE generation_recovery
#include <boost/test/unit_test.hpp>

#include "cluster/storage/memory_store.hpp"
#include "tests/cluster/runtime/failing_nodes.hpp"

using namespace millrace;
using namespace millrace::testing;

namespace {

struct commit_counter final : group_listener {
  std::atomic<journal_index> last_command{0};
  void on_committed(group_number, std::span<const log_entry> entries,
                    const group_status&) override {
    for (const auto& e : entries)
      if (e.type == entry_type::command) last_command = e.index;
  }
  void on_refused(group_number, std::span<const shared_bytes>, const error&) override {}
  void on_role(group_number, const group_status&) override {}
};

struct recovery_fixture {
  memory_store disk{std::make_shared<memory_disk>()};
  node_clock time;
  replication_loop loop{disk, time, {}};
  std::shared_ptr<commit_counter> commits = std::make_shared<commit_counter>();
  group_number number = 0;
  std::atomic<std::uint32_t> announced{0};
  int removals = 0;
  std::optional<generation_recovery> recovery;

  recovery_fixture() {
    BOOST_REQUIRE(loop.start());
    number = *response_of<result<group_number>>(
        [&](auto cb) { loop.open_group("hamburg", 0, commits, cb); });
    loop.propose(number, entry_builder().finish(time.now()));
    BOOST_REQUIRE(becomes([&] { return commits->last_command > 0; }));
    generation_recovery::seams around;
    around.send = [](node_number, bytes_view) {};
    around.peers = [] { return std::vector<node_number>(); };
    around.heard = [](const std::string&, std::uint32_t) {};
    around.recreated = [this](const journal_group& g) { announced = g.generation; };
    around.group_of = [this](const std::string& plant) { return plant == "hamburg" ? number : 0; };
    around.remove = [this](const std::string&, const auto&) {
      return ++removals == 1 ? result<void>(error{"node.not_ready", "busy"}) : result<void>();
    };
    auto sealed = sealed_branches::open(open_memory_files(std::make_shared<memory_files>()));
    recovery.emplace(loop, disk, time, std::move(*sealed), around);
  }
  ~recovery_fixture() { loop.stop(); }
};

}  // namespace

BOOST_FIXTURE_TEST_CASE(a_new_generation_is_announced, recovery_fixture) {
  const founding how{2, membership::of_voters(std::vector<node_number>{1}), "ops", "test"};
  const auto recreate = [&](const char* plant) {
    return response_of<result<std::uint32_t>>([&](auto cb) { recovery->recreate(plant, how, cb); });
  };
  BOOST_TEST(recreate("austin").error().code == "plant.unknown");
  BOOST_TEST(*recreate("hamburg") == 2u);
  recovery->announce();
  BOOST_TEST(becomes([&] { return announced == 2; }));
}

BOOST_FIXTURE_TEST_CASE(a_suffix_is_sealed_once_and_removal_is_retried, recovery_fixture) {
  recovery->on_superseded("hamburg", {1, 1});
  for (int i = 0; i < 3; ++i) recovery->seal_superseded();
  BOOST_TEST(removals == 2);
  const auto sealed = recovery->branches().of("hamburg");
  BOOST_REQUIRE_EQUAL(sealed.size(), 1u);
  BOOST_TEST(sealed[0].last == commits->last_command.load());
}

BOOST_FIXTURE_TEST_CASE(sealing_waits_for_a_snapshot_install, recovery_fixture) {
  const auto on_loop = [&](const std::function<bool(loop_core&)>& probe) {
    return response_of<bool>(
        [&](auto cb) { loop.call([cb, probe](loop_core& core) { cb(probe(core)); }); });
  };
  const auto installing = [&] {
    return on_loop([&](loop_core& core) { return core.installing(number); });
  };
  snapshot_head head;
  head.of.generation = 1;
  BOOST_REQUIRE(on_loop([&](loop_core& core) { return core.begin_install(number, head); }));
  recovery->on_superseded("hamburg", {1, 1});
  recovery->seal_superseded();
  BOOST_TEST(installing());
  BOOST_TEST(recovery->branches().of("hamburg").empty());
  loop.call([&](loop_core& core) { core.end_install(number); });
  BOOST_REQUIRE(becomes([&] { return !installing(); }));
  recovery->seal_superseded();
  BOOST_TEST(recovery->branches().of("hamburg").size() == 1u);
}
