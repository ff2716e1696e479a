// Leases as numbers and rules. A fenced plant is led only by who has heard from the system group
// within the time of a lease that nobody has taken the plant over; who takes it over has that
// recorded there first, and waits until the last lease before it has run out. Pure.
#pragma once

#include <cstdint>
#include <map>
#include <mutex>
#include <optional>
#include <string>
#include <utility>

#include "schemas/native.hpp"

namespace millrace {

inline constexpr std::int64_t lease_us = 15'000'000;       // from when it was asked for
inline constexpr std::int64_t lease_asked_us = 5'000'000;  // how often
inline constexpr std::int64_t lease_drift_us = 1'000'000;  // what clocks may differ by meanwhile,
                                                           // and an answer take on its way out

/// The end of the lease that an answer gives to who leads in generation `own`. `asked`: when the
/// question left, on CLOCK_BOOTTIME; `taken_over`: the generation that the plant went on in when it
/// was taken over last, 0 = never. Nothing: it goes on elsewhere.
[[nodiscard]] std::optional<timestamp> lease_of(timestamp asked, std::uint32_t own,
                                                std::uint32_t taken_over);

/// How long whoever takes plants over has to wait yet. Thread-safe.
class last_leases {
 public:
  /// Since the takeover into that generation was first seen to be recorded. `now_us`: of a clock
  /// that does not run ahead; after a restart the time begins anew.
  [[nodiscard]] std::int64_t left_us(const std::string& plant, std::uint32_t generation,
                                     std::int64_t now_us);

 private:
  std::mutex mutex_;
  std::map<std::pair<std::string, std::uint32_t>, std::int64_t> seen_us_;
};

}  // namespace millrace
