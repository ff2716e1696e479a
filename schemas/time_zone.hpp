// IANA time zones and calendar dates. Plants post, count expiry and write files in local time,
// while every stored timestamp is UTC.
#pragma once

#include <string>
#include <string_view>

#include "schemas/native.hpp"

namespace millrace {

/// True when `name` is a zone of the system's time zone database ("Europe/Berlin") or "UTC".
/// The functions below treat any other name as UTC. All are thread-safe.
[[nodiscard]] bool is_time_zone(std::string_view name);

/// True when `text` is an existing day in the form "2026-12-24".
[[nodiscard]] bool is_iso_date(std::string_view text);

/// The day in `zone` at that instant: "2026-12-01".
[[nodiscard]] std::string local_date(timestamp at, std::string_view zone);

/// The offset of `zone` at that instant: "+09:00".
[[nodiscard]] std::string utc_offset(timestamp at, std::string_view zone);

/// The wall-clock time in `zone`, formatted as by strftime ("%Y%m%d"; "%Ez" is the offset).
[[nodiscard]] std::string format_local(timestamp at, std::string_view zone,
                                       const std::string& format);

/// The first instant of the day `date` ("2026-12-24") in `zone`. Errors: time.syntax, time.range.
[[nodiscard]] result<timestamp> start_of_day(std::string_view date, std::string_view zone);

/// The last microsecond of that day, which is when a date-only expiry takes effect.
[[nodiscard]] result<timestamp> end_of_day(std::string_view date, std::string_view zone);

/// How to read a wall-clock time that a daylight saving change skips or repeats.
enum class clock_change {
  reject,        // for facts, whose order matters
  offset_before  // for planned times: use the offset in force before the change
};

/// The instant of the wall-clock time "2026-12-03T08:00:00[.fraction]" in `zone`.
/// Errors: time.syntax, time.range (also for a skipped or repeated time that is rejected).
[[nodiscard]] result<timestamp> from_local_time(std::string_view text, std::string_view zone,
                                                clock_change policy = clock_change::reject);

}  // namespace millrace
