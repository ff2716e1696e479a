// The pages of events that the feeds of one plant have read recently, so that the journal is
// decoded once for all of them. Only feeds use it; verification and the API read the disk.
#pragma once

#include <condition_variable>
#include <map>
#include <mutex>
#include <set>

#include "nodes/gateway/feeds/feed_reader.hpp"

namespace millrace::gateway::feeds {

/// Consecutive events from one or more shared pages.
struct page_view {
  std::vector<const event_view*> events;
  position end;
  bool at_head = false;
  std::vector<std::shared_ptr<const event_page>> owners;

  /// Just before the first event, or `end` if there is none.
  [[nodiscard]] position start() const;
};

/// Thread-safe. A caller waits for another only while that one reads at the same position.
class shared_pages {
 public:
  using page_source = std::function<result<event_page>(position after, std::uint32_t limit)>;

  explicit shared_pages(std::size_t bytes_max = 4 * 1024 * 1024,
                        std::chrono::milliseconds age_max = std::chrono::seconds(2))
      : bytes_max_(bytes_max), age_max_(age_max) {}

  /// Counts the journal reads that have started.
  [[nodiscard]] std::uint64_t read_count() const;
  /// The events of `source(after, limit)`, asking `source` only for those that are not stored.
  /// `since` is the `read_count` when the caller loaded its cursor. Earlier pages are ignored,
  /// because the plant may have been restored or re-created. Errors: those of `source`.
  [[nodiscard]] result<page_view> read(position after, std::uint32_t limit, std::uint64_t since,
                                       const page_source& source);

 private:
  using steady = std::chrono::steady_clock;
  struct stored_page {
    std::shared_ptr<const event_page> page;
    position after;
    std::uint64_t read_number;
    steady::time_point read_at;
    std::size_t size;
    bool was_cut_short = false;  // the caller's own read has hit a byte limit of the engine
  };

  result<stored_page> find_or_read(position after, std::uint32_t limit, std::uint64_t since,
                                   const page_source& source);
  void evict();

  std::size_t bytes_max_;
  std::chrono::milliseconds age_max_;
  mutable std::mutex mutex_;
  std::condition_variable read_finished_;
  std::set<position> reading_;
  std::multimap<position, stored_page> pages_;  // by their end
  std::uint64_t read_count_ = 0;
};

}  // namespace millrace::gateway::feeds
