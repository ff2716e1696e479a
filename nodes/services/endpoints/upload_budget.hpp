// Parsing and mapping a pushed message takes about twenty times its size. So large messages take
// turns, while their bodies wait within the HTTP server's own budget. Thread-safe.
#pragma once

#include <algorithm>
#include <condition_variable>
#include <cstddef>
#include <functional>
#include <mutex>

namespace millrace::endpoints {

class upload_budget {
 public:
  /// A message starts while the running ones have less than this together.
  static constexpr std::size_t running_bytes_max = 4 << 20;
  /// A message up to this size never waits, so that a pushed hold does not.
  static constexpr std::size_t small_bytes_max = 64 << 10;
  /// Each waits on one of the threads for pushes, and small messages need the others.
  static constexpr std::size_t waiting_max = 32;

  class turn {
   public:
    /// Blocks. One very large message leaves room for others, because it runs for minutes.
    turn(upload_budget& of, std::size_t bytes, const std::function<bool()>& has_client_left)
        : of_(of) {
      if (bytes <= small_bytes_max) return;
      std::unique_lock lock(of_.mutex_);
      const auto has_room = [this] { return of_.running_bytes_ < running_bytes_max; };
      const bool may_wait = ++of_.waiting_ <= waiting_max;
      while (!has_room() && may_wait && !has_client_left())
        of_.ended_.wait_for(lock, std::chrono::seconds(1));
      --of_.waiting_;
      is_granted_ = has_room();
      if (is_granted_) bytes_ = std::min(bytes, running_bytes_max / 4 * 3);
      of_.running_bytes_ += bytes_;
    }
    /// False if too many messages were waiting, or the client has left.
    explicit operator bool() const { return is_granted_; }
    ~turn() {
      const std::lock_guard lock(of_.mutex_);
      of_.running_bytes_ -= bytes_;
      of_.ended_.notify_all();
    }
    turn(const turn&) = delete;
    turn& operator=(const turn&) = delete;

   private:
    upload_budget& of_;
    std::size_t bytes_ = 0;
    bool is_granted_ = true;
  };

 private:
  std::mutex mutex_;
  std::condition_variable ended_;
  std::size_t running_bytes_ = 0, waiting_ = 0;
};

}  // namespace millrace::endpoints
