// The time of a plant's decisions and timers. Only an operator sets it back (host_time.cpp).
// After a leader's clock was ahead, it must not stand still either, or no timeout would end. It
// then runs at half speed until the real time has caught up.
#pragma once

#include <algorithm>
#include <cstdint>

#include "schemas/native.hpp"

namespace millrace {

/// Pure, not thread-safe. `now` is the node's clock, and `now` plus `correction_us` the real time.
class plant_clock {
 public:
  static constexpr std::int64_t slowdown = 2;

  /// The plant has reached `time`: an entry has this stamp, or a timer for it has fired.
  void reach(timestamp time, timestamp now) {
    if (time.micros() <= running_us(now)) return;
    reached_ = time;
    reached_at_ = now;
  }

  [[nodiscard]] timestamp read(timestamp now, std::int64_t correction_us) const {
    return timestamp::from_micros(std::max(now.micros() + correction_us, running_us(now)));
  }

  /// The value of `now` at which read() returns `due`.
  [[nodiscard]] timestamp when(timestamp due, std::int64_t correction_us) const {
    auto us = due.micros() - correction_us;
    if (reached_.given())
      us = std::min(us, reached_at_.micros() +
                            slowdown * std::max<std::int64_t>(due.micros() - reached_.micros(), 0));
    return timestamp::from_micros(std::max<std::int64_t>(us, 1));  // 0 would mean "never"
  }

 private:
  [[nodiscard]] std::int64_t running_us(timestamp now) const {
    if (!reached_.given()) return 0;
    return reached_.micros() +
           std::max<std::int64_t>(now.micros() - reached_at_.micros(), 0) / slowdown;
  }

  timestamp reached_, reached_at_;
};

}  // namespace millrace
