// How far one input has read its source. It is kept in the leader's memory, because a journal entry
// for each poll would keep an idle plant writing.
#pragma once

#include <chrono>
#include <mutex>

namespace millrace::endpoints {

/// Thread-safe.
class input_progress {
 public:
  using time_point = std::chrono::steady_clock::time_point;
  struct view {
    time_point read_until = {};  // all that the source had by then is settled; zero = unknown
    time_point wanted = {};      // somebody waits until `read_until` reaches this
    bool failing = false;
    bool stalled = false;  // its thread is stuck in the connector
  };

  [[nodiscard]] view now() const {
    const std::lock_guard lock(mutex_);
    return view_;
  }
  /// True if nobody had asked for that much.
  bool want(time_point until) {
    const std::lock_guard lock(mutex_);
    if (until <= view_.wanted) return false;
    view_.wanted = until;
    return true;
  }
  void advance(time_point until) {
    const std::lock_guard lock(mutex_);
    if (until > view_.read_until) view_.read_until = until;
  }
  void set_failing(bool failing) {
    const std::lock_guard lock(mutex_);
    view_.failing = failing;
    view_.stalled = false;
  }
  void set_stalled() {
    const std::lock_guard lock(mutex_);
    view_.failing = view_.stalled = true;
  }

 private:
  mutable std::mutex mutex_;
  view view_;
};

}  // namespace millrace::endpoints
