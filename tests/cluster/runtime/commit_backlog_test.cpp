// layer: cluster
// Committed entries reach the host once and in order, from memory or from the journal.
#define BOOST_TEST_MODULE commit_backlog
#include <boost/test/unit_test.hpp>

#include <future>

#include "cluster/runtime/gathered_commits.hpp"
#include "cluster/runtime/replay_throttle.hpp"
#include "cluster/runtime/supervision/commit_backlog.hpp"

using namespace millrace;

namespace {

struct backlog_fixture : journal_reader {
  commit_backlog backlog{*this};
  shared_bytes large = std::make_shared<const bytes>(commit_backlog::bytes_max);
  bool damaged = false;

  result<std::vector<log_entry>> read(journal_index from, journal_index to, std::size_t) override {
    if (damaged) return error{"journal.damaged", "test"};
    std::vector<log_entry> out;
    for (; from <= to; ++from) out.push_back({from, 1, entry_type::command, nullptr});
    return out;
  }
  void push(journal_index index, bool pinned = false) {
    backlog.push({{{index, 1, entry_type::command, large}}, {}}, pinned);
  }
  /// "m" for memory or "j" for the journal, and the index.
  std::string drain(journal_index applied) {
    std::string out;
    while (applied < backlog.last()) {
      const auto next = backlog.next(applied, {});
      for (const auto& e : next->entries)
        out += (e.payload ? "m" : "j") + std::to_string(applied = e.index);
    }
    return out;
  }
};

}  // namespace

BOOST_FIXTURE_TEST_CASE(what_exceeds_the_limit_is_read_back_unless_pinned, backlog_fixture) {
  for (journal_index i = 1; i <= 5; ++i) push(i, i == 4);
  BOOST_TEST(drain(0) == "m1j2j3m4j5");
  push(6);
  BOOST_TEST(drain(5) == "m6");
}

BOOST_FIXTURE_TEST_CASE(a_restart_replays_and_a_snapshot_skips, backlog_fixture) {
  push(3);
  backlog.reset(3);
  push(4);
  BOOST_TEST(drain(1) == "j2j3m4");
  push(5);
  push(6, true);
  BOOST_TEST(drain(5) == "m6");
}

BOOST_FIXTURE_TEST_CASE(a_journal_error_is_returned, backlog_fixture) {
  backlog.reset(1);
  damaged = true;
  BOOST_TEST(backlog.next(0, {}).error().code == "journal.damaged");
}

BOOST_AUTO_TEST_CASE(the_replay_waits_for_a_permit_until_it_has_finished) {
  replay_throttle throttle(10);
  auto permit = throttle.acquire(10);
  auto next = std::async(std::launch::async, [&] { return throttle.acquire(10); });
  BOOST_TEST((next.wait_for(std::chrono::milliseconds(20)) == std::future_status::timeout));
  permit.reset();
  permit = next.get();
  throttle.finish();
  BOOST_TEST(!throttle.acquire(10));
}

BOOST_AUTO_TEST_CASE(a_follower_gathers_only_consecutive_entries_up_to_its_limit) {
  gathered_commits gathered;
  const auto add = [&](journal_index index, group_role role = group_role::follower,
                       std::size_t size = 1) {
    log_entry entry;
    entry.index = index;
    entry.payload = std::make_shared<const bytes>(size);
    group_status status;
    status.role = role;
    status.delivered = index;
    return gathered.add({&entry, 1}, status);
  };
  std::string released;
  const auto queue = [&](const commit_backlog::slice& all) {
    for (const auto& entry : all.entries) released += std::to_string(entry.index);
    released += '@' + std::to_string(all.status.delivered) + ' ';
  };
  BOOST_TEST(!add(1));
  gathered.open();
  BOOST_TEST((add(2) && add(3)));
  BOOST_TEST(!add(5));
  BOOST_TEST(!add(4, group_role::leader));
  BOOST_TEST(!add(4, group_role::follower, gathered_commits::bytes_max));
  gathered.release(queue);
  gathered.release(queue);
  BOOST_TEST(add(5));
  gathered.close();
  BOOST_TEST(!add(6));
  gathered.release(queue);
  BOOST_TEST(released == "23@3 5@5 ");
}
