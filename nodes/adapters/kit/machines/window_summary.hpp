// Reduces the values of a time window to what a batch record keeps. Pure.
// A value lasts until the next one, as in the stepped interpolation of OPC UA Part 13.
#pragma once

#include <optional>

#include "cluster/base/sha256.hpp"
#include "nodes/adapters/kit/machines/readings.hpp"

namespace millrace::connectors::machines {

/// Of the excursions and of the gaps, this many are listed. All are counted.
inline constexpr std::size_t listed_periods_max = 50;

struct window_limits {
  timestamp from, to;
  std::optional<decimal> lower = {}, upper = {};
  std::int64_t silence_ms_max = 0;  // a longer time between two values is a gap
};

/// The number that was measured; nothing if the value is bad, substituted or no number.
[[nodiscard]] std::optional<decimal> measured_value(const reading& one);

class window_summary {
 public:
  explicit window_summary(const window_limits& limits) : limits_(limits) {}

  /// In the order of their times. Values around the window show whether its ends are covered.
  void add(const reading& next);
  /// The measured fields of the command `record-window`. Call it once. Without `is_end_covered`,
  /// the time after the last value is a gap.
  [[nodiscard]] json_value finish(bool is_end_covered);

 private:
  struct period {
    timestamp from, to;
    std::optional<decimal> peak;
    std::string reason;
  };
  struct period_list {
    std::vector<period> listed;
    std::optional<period> latest;
    std::size_t count = 0;

    /// Extends the latest period if this one follows it for the same reason.
    period& add(period next);
    [[nodiscard]] json_value::array to_json() const;
  };
  struct sample {
    timestamp at;
    std::optional<decimal> value;  // nothing if it is bad
    std::string fault;
  };

  /// Accounts for the time from the previous value until `until`.
  void advance(timestamp until);
  void measure(decimal value, timestamp from, timestamp to);

  window_limits limits_;
  std::optional<sample> previous_;
  std::uint64_t samples_ = 0;
  std::optional<decimal> minimum_, maximum_;
  long double weighted_micros_ = 0, covered_us_ = 0;
  period_list excursions_, gaps_;
  sha256_stream digest_;
};

}  // namespace millrace::connectors::machines
