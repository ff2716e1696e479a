// Parsing and mapping a pushed message takes about twenty times its size. So large messages take
// turns, while their bodies wait within the HTTP server's own budget. Thread-safe.
#pragma once

#include <algorithm>
#include <condition_variable>
#include <cstddef>
#include <mutex>

namespace millrace::endpoints {

class upload_budget {
 public:
  /// A message starts while the running ones have less than this together.
  static constexpr std::size_t running_bytes_max = 4 << 20;
  /// A message up to this size never waits, so that a pushed hold does not.
  static constexpr std::size_t small_bytes_max = 64 << 10;

  class turn {
   public:
    /// Blocks. One very large message leaves room for others, because it runs for minutes.
    turn(upload_budget& of, std::size_t bytes)
        : of_(of),
          bytes_(bytes <= small_bytes_max ? 0 : std::min(bytes, running_bytes_max / 4 * 3)) {
      std::unique_lock lock(of_.mutex_);
      of_.ended_.wait(lock,
                      [this] { return bytes_ == 0 || of_.running_bytes_ < running_bytes_max; });
      of_.running_bytes_ += bytes_;
    }
    ~turn() {
      const std::lock_guard lock(of_.mutex_);
      of_.running_bytes_ -= bytes_;
      of_.ended_.notify_all();
    }
    turn(const turn&) = delete;
    turn& operator=(const turn&) = delete;

   private:
    upload_budget& of_;
    std::size_t bytes_;
  };

 private:
  std::mutex mutex_;
  std::condition_variable ended_;
  std::size_t running_bytes_ = 0;
};

}  // namespace millrace::endpoints
