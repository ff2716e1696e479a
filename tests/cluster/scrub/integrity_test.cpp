// layer: cluster
// Digests, page checks and entry repair: no damage is missed, and intact data raises no alarm.
#include <unistd.h>

#include <boost/test/unit_test.hpp>
#include <fstream>
#include <random>

#include "cluster/journal/journal_rows.hpp"
#include "cluster/scrub/checked_state.hpp"
#include "cluster/scrub/journal_scrub.hpp"
#include "cluster/storage/lmdb_check.hpp"
#include "cluster/storage/memory_store.hpp"

using namespace millrace;

namespace {

struct state_on_disk {
  ~state_on_disk() { std::filesystem::remove_all(path); }

  void commit_random_rows(int count) {
    write_batch batch;
    for (int i = 0; i < count; ++i) {
      const auto key = actor_key(random() % 2 ? "a" : "b", std::to_string(random() % 2000));
      const auto size = random() % (random() % 50 == 0 ? 9000 : 40);
      put_checked(batch, state_table::actors, key, std::make_shared<const bytes>(size, i));
      batch.put(state_table::indexes, as_bytes_view(key), {});
      if (i % 7 == 0) batch.erase(state_table::indexes, as_bytes_view(key + '1'));
      if (i % 9 == 0)
        batch.erase_range(state_table::actors, as_bytes_view(key), as_bytes_view(key + '5'));
    }
    BOOST_REQUIRE(state->commit(batch.writes()));
  }
  void flip(std::size_t bit) const {
    std::fstream file(path / "data.mdb", std::ios::in | std::ios::out | std::ios::binary);
    const auto at = static_cast<std::streamoff>(bit / 8);
    const auto byte = file.seekg(at).get();
    file.seekp(at).put(static_cast<char>(byte ^ (1 << bit % 8)));
  }

  std::filesystem::path path =
      std::filesystem::temp_directory_path() / ("millrace-integrity-" + std::to_string(::getpid()));
  std::unique_ptr<checked_state> state = std::move(*checked_state::open(path, {}));
  std::mt19937 random{1};
};

}  // namespace

BOOST_FIXTURE_TEST_CASE(commits_during_a_pass_raise_no_alarm, state_on_disk) {
  int passes = 0;
  for (int round = 1; round <= 200; ++round) {
    commit_random_rows(50);
    write_batch wipe;
    wipe_plant(wipe, "a");
    std::size_t given = 0;
    if (round == 90) BOOST_REQUIRE(state->commit(wipe.writes()));
    if (round == 130)
      BOOST_REQUIRE(!state->commit_all([&]() -> result<const millrace::write*> {
        if (given == 3) return error{"state.damaged", "the snapshot is cut"};
        return &wipe.writes()[given++];
      }));
    BOOST_TEST(check_lmdb_pages(path)->detail == "");
    const auto found = *state->scrub(20'000);
    if (!found) continue;
    ++passes;
    BOOST_TEST((found->plants.empty() && found->indexes.empty()));
  }
  BOOST_TEST((passes > 5 && passes < 100));
  BOOST_TEST(check_lmdb_pages(path, 8192)->detail == "");
}

BOOST_FIXTURE_TEST_CASE(pages_that_pass_the_check_are_safe_and_digests_find_the_rest,
                        state_on_disk) {
  for (int i = 0; i < 2; ++i) commit_random_rows(120);
  state_scan intact;
  BOOST_REQUIRE(*intact.step(**state->unchecked(), SIZE_MAX));
  state.reset();
  const auto pages = std::filesystem::file_size(path / "data.mdb") / 4096;
  int by_pages = 0, by_digests = 0;
  for (int i = 0; i < 3000; ++i) {
    const auto start = random() % pages * 4096 * 8;
    const auto bit = start + random() % (i % 2 ? 4096 * 8 : 160 * 8);  // half of them in headers
    flip(bit);
    state_scan at_start;
    const auto take = std::bind_front(&state_scan::take, &at_start);
    if (!check_lmdb_pages(path, UINT64_MAX, take)->detail.empty()) {
      ++by_pages;
    } else {
      const auto tree = open_lmdb_store(path, {.read_only = true});
      BOOST_REQUIRE_MESSAGE(tree, "bit " << bit);
      const auto stored = (*tree)->snapshot();
      state_scan scan;
      BOOST_REQUIRE_MESSAGE(scan.step(**stored, SIZE_MAX), "bit " << bit);
      BOOST_TEST((at_start.sums() == scan.sums()), "bit " << bit);
      const auto found = scan.findings(read_digests(**stored));
      const bool reported = !found.plants.empty() || !found.indexes.empty();
      by_digests += reported;
      BOOST_TEST((reported == (scan.sums() != intact.sums())), "bit " << bit);
    }
    flip(bit);
  }
  BOOST_TEST((by_pages > 100 && by_digests > 100));
}

BOOST_FIXTURE_TEST_CASE(several_threads_find_what_one_finds, state_on_disk) {
  write_batch batch;  // long keys make a deep tree of few pages
  for (int i = 0; i < 400; ++i)
    put_checked(batch, state_table::actors,
                actor_key(i % 2 != 0 ? "a" : "b", std::to_string(random()) + std::string(400, 'x')),
                std::make_shared<const bytes>(i % 40 == 0 ? 5000 : 300, i));
  BOOST_REQUIRE(state->commit(batch.writes()));
  state.reset();
  const auto pages = std::filesystem::file_size(path / "data.mdb") / 4096;
  int faults = 0, bad_rows = 0;
  for (int i = 0; i < 1500; ++i) {
    const auto bit = random() % pages * 4096 * 8 + random() % (i % 2 != 0 ? 4096 * 8 : 32 * 8);
    flip(bit);
    state_scan alone, together;
    std::array<state_scan, 3> parts;
    const auto take = [](state_scan& scan) {
      return lmdb_row_visitor(std::bind_front(&state_scan::take, &scan));
    };
    const auto by_one = *check_lmdb_pages(path, UINT64_MAX, take(alone));
    const auto by_three = *check_lmdb_pages_in_parallel(
        path, std::array{take(parts[0]), take(parts[1]), take(parts[2])});
    flip(bit);
    BOOST_TEST(by_three.detail.empty() == by_one.detail.empty(), "bit " << bit);
    BOOST_TEST(by_three.unreadable == by_one.unreadable, "bit " << bit);
    faults += !by_one.detail.empty();
    if (by_one.unreadable.any()) continue;
    for (const auto& part : parts) together.add(part);
    BOOST_TEST((together.sums() == alone.sums()), "bit " << bit);
    const auto damaged = alone.findings({}).plants.size();
    BOOST_TEST(together.findings({}).plants.size() == damaged, "bit " << bit);
    bad_rows += damaged != 0;
  }
  BOOST_TEST((faults > 100 && bad_rows > 50));
}

BOOST_AUTO_TEST_CASE(only_the_original_entry_repairs_a_damaged_one) {
  const auto disk = std::make_shared<memory_disk>();
  memory_store stored(disk);
  journal log(stored);
  write_batch batch;
  const auto number = *log.found(batch, "hamburg", 1, 1);
  group_output output;
  for (journal_index i = 2; i <= 4; ++i)
    output.append.push_back({i, 1, entry_type::command, std::make_shared<const bytes>(i, 7)});
  BOOST_REQUIRE(log.write(batch, number, output, 4));
  BOOST_REQUIRE(stored.commit(batch.writes()));
  const auto third = *copy_of_entry(stored, number, 3), last = *copy_of_entry(stored, number, 4);
  disk->tamper(journal_table::entries, journal_rows::entry_key(number, 3), std::nullopt);
  disk->flip_bit(journal_table::entries, journal_rows::entry_key(number, 4), 200);

  journal_scan scan;
  int steps = 1;
  for (std::size_t budget = 1; !*scan.step(**stored.snapshot(), number, budget); budget = 1)
    ++steps;
  BOOST_TEST(steps == 4);
  BOOST_TEST((scan.damaged() == std::set<journal_index>{3, 4}));
  BOOST_TEST(!*repair_entry(stored, *log.find(number), third));  // nothing proves it yet
  for (const auto& copy : {last, third}) {
    auto other = copy;
    other.entries[0].term = 2;
    BOOST_TEST(!*repair_entry(stored, *log.find(number), other));
    BOOST_TEST(*repair_entry(stored, *log.find(number), copy));
  }
  scan.recheck(**stored.snapshot(), number);
  BOOST_TEST(scan.damaged().empty());
}
