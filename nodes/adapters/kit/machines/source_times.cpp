// No time may be in the future. A change must be recent, while a stored value may be a year old.
#include "nodes/adapters/kit/machines/source_times.hpp"

namespace millrace::connectors::machines {
namespace {

constexpr std::int64_t one_day_ms = 86'400'000, stored_age_ms_max = 366 * one_day_ms;

}  // namespace

bool date_on_arrival(edge_report& report, timestamp arrival, const watched_metrics& watched) {
  const auto tolerance_ms = watched.clock_tolerance_s * 1000;
  const bool is_birth = report.what == edge_report::event::birth;
  bool is_wrong = false;
  for (auto& one : report.readings) {
    const bool is_stored = report.is_late || is_birth || one.historical;
    const auto age_ms_max = is_stored ? std::max(stored_age_ms_max, tolerance_ms) : tolerance_ms;
    const bool is_plausible = tolerance_ms == 0 || (one.at <= arrival.plus_ms(tolerance_ms) &&
                                                    one.at >= arrival.plus_ms(-age_ms_max));
    if (is_plausible && watched.uses_source_times) continue;
    // A value that has not changed for a year is no sign of a wrong clock.
    is_wrong |= watched.uses_source_times && !(is_birth && one.at < arrival);
    one.stated_at = std::exchange(one.at, arrival);
  }
  return is_wrong;
}

edge_report wrong_clock_notice(const std::string& node, timestamp arrival) {
  const auto day_us = one_day_ms * 1000;
  edge_report out{edge_report::event::gap,
                  node,
                  {},
                  timestamp::from_micros(arrival.micros() / day_us * day_us)};
  out.detail = "The clock of " + node +
               " disagrees with Millrace's, so its values count at their time of arrival. Set that "
               "clock, or set source_times to false. Then discard this record.";
  return out;
}

}  // namespace millrace::connectors::machines
