// Committed entries that a busy follower collects, so that one turn applies many of them.
#pragma once

#include <atomic>
#include <mutex>
#include <utility>

#include "cluster/runtime/supervision/commit_backlog.hpp"

namespace millrace {

/// Thread-safe.
class gathered_commits {
 public:
  /// Well below an election timeout, so that a new leader has applied them already.
  static constexpr std::int64_t wait_us_max = 100'000;
  static constexpr std::size_t bytes_max = 256 * 1024;

  /// Whoever opens it must call `close` and `release` within `wait_us_max`.
  void open() { is_open_ = true; }
  void close() {
    const std::scoped_lock lock(mutex_);
    is_open_ = false;
  }
  [[nodiscard]] bool is_open() const { return is_open_; }

  /// False if the caller has to pass the entries on itself, after a `release`.
  [[nodiscard]] bool add(std::span<const log_entry> entries, const group_status& status) {
    const std::scoped_lock lock(mutex_);
    const auto size = bytes_ + commit_backlog::size_of(entries);
    auto& all = slice_.entries;
    if (!is_open_ || status.role == group_role::leader || size > bytes_max ||
        (!all.empty() && all.back().index + 1 != entries.front().index))
      return false;
    all.insert(all.end(), entries.begin(), entries.end());
    slice_.status = status;
    bytes_ = size;
    return true;
  }

  /// Passes the entries to `queue`, if there are any. A concurrent call returns only after that, so
  /// whatever its caller queues next comes behind them.
  template <class Queue>
  void release(const Queue& queue) {
    if (bytes_ == 0) return;
    const std::scoped_lock lock(mutex_);
    if (bytes_ != 0) queue(std::exchange(slice_, {}));
    bytes_ = 0;
  }

 private:
  std::mutex mutex_;
  std::atomic<bool> is_open_{false};
  std::atomic<std::size_t> bytes_{0};
  commit_backlog::slice slice_;
};

}  // namespace millrace
