// layer: nodes
// The journal read that the feeds of a plant share, and the events that wait for a write.
#define BOOST_TEST_MODULE feed_pages
#include <atomic>
#include <boost/test/unit_test.hpp>
#include <thread>

#include "nodes/gateway/feeds/pending_events.hpp"
#include "nodes/gateway/feeds/shared_pages.hpp"

using namespace millrace;
using namespace millrace::gateway::feeds;
using millrace::gateway::position;

namespace {

event_view event_in_entry(std::uint64_t index, std::size_t size = 1) {
  event_view out;
  out.kind = "platform";
  out.index = index;
  out.ordinal = 1;
  out.body.assign(size, '1');
  return out;
}

}  // namespace

/// A journal with one event in each entry.
struct paged_journal {
  shared_pages pages{4'000'000, std::chrono::hours(1)};
  std::uint64_t head = 10, since = 0, restored_at = UINT64_MAX;
  std::size_t body_size = 1;
  std::atomic<int> decoded{0};
  std::function<void()> during_read;

  result<event_page> from_disk(position after, std::uint32_t limit) {
    if (during_read) std::exchange(during_read, {})();
    if (after.index >= restored_at) return error{"cursor.superseded", "restored"};
    event_page out{{}, after.index, after.ordinal};
    for (; out.next_index < head && out.events.size() < limit; ++decoded) {
      out.events.push_back(event_in_entry(++out.next_index, body_size));
      out.generation = out.events.back().generation = out.next_index < restored_at ? 1 : 2;
    }
    out.at_head = out.next_index >= head;
    return out;
  }
  /// The entries of the events and "head" if the view reaches it, or the error code.
  std::string read(std::uint64_t after, std::uint32_t limit) {
    const auto view = pages.read({1, after, 1}, limit, since,
                                 [&](position at, std::uint32_t n) { return from_disk(at, n); });
    if (!view) return view.error().code;
    std::string out;
    for (const auto* event : view->events) out += std::to_string(event->index) + ' ';
    return view->at_head ? out + "head" : out;
  }
};

BOOST_FIXTURE_TEST_CASE(feeds_get_full_pages_from_one_read, paged_journal) {
  BOOST_TEST(read(4, 3) == "5 6 7 ");
  BOOST_TEST(read(5, 1) == "6 ");
  BOOST_TEST(read(5, 9) == "6 7 8 9 10 head");
  head = 11;
  BOOST_TEST(read(8, 9) == "9 10 11 head");
  BOOST_TEST(decoded.load() == 7);
}

BOOST_FIXTURE_TEST_CASE(concurrent_feeds_decode_each_event_once, paged_journal) {
  std::vector<std::string> seen(5);
  std::vector<std::thread> threads;
  threads.reserve(seen.size());
  for (auto& one : seen) threads.emplace_back([this, out = &one] { *out = read(7, 9); });
  for (auto& one : threads) one.join();
  for (const auto& one : seen) BOOST_TEST(one == "8 9 10 head");
  BOOST_TEST(decoded.load() == 3);
}

BOOST_FIXTURE_TEST_CASE(a_lagging_feed_neither_blocks_nor_displaces_others, paged_journal) {
  body_size = 2'500'000;
  during_read = [&] { BOOST_TEST(read(8, 1) == "9 "); };
  BOOST_TEST(read(1, 1) == "2 ");
  BOOST_TEST(read(8, 1) == "9 ");
  BOOST_TEST(decoded.load() == 2);
  BOOST_TEST(read(1, 1) == "2 ");
  BOOST_TEST(decoded.load() == 3);
}

BOOST_FIXTURE_TEST_CASE(a_view_ends_after_a_megabyte_of_bodies, paged_journal) {
  body_size = 600'000;
  for (const auto after : {1U, 2U, 3U}) read(after, 1);
  BOOST_TEST(read(1, 9) == "2 3 ");
}

BOOST_FIXTURE_TEST_CASE(a_restore_leaves_no_abandoned_event_or_position, paged_journal) {
  read(1, 9);
  restored_at = 4;
  head = 6;
  since = pages.read_count();
  BOOST_TEST(read(2, 6) == "3 4 5 6 head");
  BOOST_TEST(read(5, 1) == "cursor.superseded");
  BOOST_TEST(read(5, 1) == "cursor.superseded");
}

BOOST_AUTO_TEST_CASE(a_pending_event_replaces_only_the_one_with_its_key) {
  pending_events pending;
  std::uint64_t index = 0;
  for (const auto* key : {"a", "", "b", "a", "", "a"}) pending.add(event_in_entry(++index), key);
  std::string ids;
  for (const auto& one : std::move(pending).render("p")) ids += one.id + ' ';
  BOOST_TEST(ids == "p/1.2.1 p/1.3.1 p/1.5.1 p/1.6.1 ");
}
