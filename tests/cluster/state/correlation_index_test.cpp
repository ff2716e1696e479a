// layer: cluster
// A transaction's entries are found in memory, in rows of either form, and after a crash.
#define BOOST_TEST_MODULE correlation_index
#include "cluster/state/correlation_index.hpp"

#include <boost/test/unit_test.hpp>

#include "cluster/storage/memory_store.hpp"

using namespace millrace;

namespace {

using entries = std::vector<journal_index>;

struct indexed_plant {
  std::shared_ptr<memory_disk> disk = std::make_shared<memory_disk>();
  memory_store state{disk};
  correlation_index index;

  void add(std::string_view id, const entries& all) {
    for (const auto one : all) index.add(id, one);
  }
  void checkpoint(bool compact) {
    write_batch batch;
    index.save("hamburg", compact, [&]() -> write_batch& { return batch; });
    BOOST_REQUIRE(state.commit(batch.writes()));
    index.saved();
  }
  entries find(std::string_view id, journal_index applied = UINT64_MAX, std::size_t limit = 2'000) {
    return *index.find(**state.snapshot(), "hamburg", id, applied, limit);
  }
  [[nodiscard]] std::size_t rows() const {
    return disk->visible()[state_table::correlations].size();
  }
};

}  // namespace

BOOST_FIXTURE_TEST_CASE(rows_of_both_forms_and_memory_are_merged, indexed_plant) {
  add("a", {1, 1, 2});
  checkpoint(false);
  BOOST_TEST(rows() == 2u);
  for (const auto& [key, value] : disk->visible()[state_table::correlations])
    BOOST_TEST(value->empty());  // as release 0.1 reads them
  add("a", {3, 131, 1ull << 40});
  add("ab", {4});
  checkpoint(true);
  BOOST_TEST(rows() == 4u);
  add("a", {1ull << 41});
  BOOST_TEST(find("a") == (entries{1, 2, 3, 131, 1ull << 40, 1ull << 41}));
  BOOST_TEST(find("ab") == entries{4});
  BOOST_TEST(find("b").empty());
}

BOOST_FIXTURE_TEST_CASE(entries_are_found_while_their_rows_are_being_written, indexed_plant) {
  add("a", {1, 2});
  write_batch batch;
  index.save("hamburg", true, [&]() -> write_batch& { return batch; });
  add("a", {3});
  BOOST_TEST(find("a") == (entries{1, 2, 3}));
}

BOOST_FIXTURE_TEST_CASE(interleaved_transactions_beyond_the_cache_lose_nothing, indexed_plant) {
  constexpr journal_index count = 10'000;
  for (journal_index entry = 1; entry <= 3 * count; ++entry)
    index.add(std::to_string(entry % count), entry);
  checkpoint(true);
  for (journal_index n = 1; n < count; n += 7)
    BOOST_REQUIRE(find(std::to_string(n)) == (entries{n, n + count, n + 2 * count}));
}

BOOST_FIXTURE_TEST_CASE(a_long_transaction_is_limited_to_its_first_entries, indexed_plant) {
  for (journal_index entry = 1; entry <= 1'000; ++entry) index.add("a", entry);
  checkpoint(true);
  BOOST_TEST(rows() > 1u);
  BOOST_TEST(find("a").size() == 1'000u);
  const auto first = find("a", 1'000, 300);
  BOOST_TEST(first.size() == 300u);
  BOOST_TEST(first.back() == 300u);
}

BOOST_FIXTURE_TEST_CASE(rows_ahead_of_the_replay_are_ignored_then_completed, indexed_plant) {
  add("a", {1, 5, 9});
  checkpoint(true);
  index = correlation_index();  // a crash before the checkpoint's last transaction
  add("a", {1, 5});
  BOOST_TEST(find("a", 6) == (entries{1, 5}));
  checkpoint(true);
  add("a", {9});
  checkpoint(true);
  BOOST_TEST(find("a") == (entries{1, 5, 9}));
}
