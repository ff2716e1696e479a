// Time zone arithmetic through cctz, which reads the system's zoneinfo files and caches them.
#include "schemas/time_zone.hpp"

#include <cctz/civil_time.h>
#include <cctz/time_zone.h>
#include <algorithm>
#include <chrono>
#include <optional>

namespace millrace {
namespace {

using zone_instant = cctz::time_point<cctz::seconds>;

/// cctz also loads file paths and "localtime", which would differ from node to node.
bool has_zone_syntax(std::string_view name) {
  const auto is_capital = [](char c) { return c >= 'A' && c <= 'Z'; };
  return !name.empty() && is_capital(name.front()) && name != "Factory" &&
         name.find("//") == std::string_view::npos && std::ranges::all_of(name, [&](char c) {
           return is_capital(c) || (c >= 'a' && c <= 'z') || (c >= '0' && c <= '9') || c == '/' ||
                  c == '_' || c == '-' || c == '+';
         });
}

std::optional<cctz::time_zone> load_zone(std::string_view name) {
  cctz::time_zone zone;
  if (!has_zone_syntax(name) || !cctz::load_time_zone(std::string(name), &zone))
    return std::nullopt;
  return zone;
}

cctz::time_zone zone_or_utc(std::string_view name) {
  return load_zone(name).value_or(cctz::utc_time_zone());
}

std::optional<cctz::civil_day> parse_day(std::string_view text) {
  if (text.size() != 10) return std::nullopt;
  int digits = 0;
  for (std::size_t i = 0; i < text.size(); ++i) {
    const bool is_dash = i == 4 || i == 7;
    if (is_dash ? text[i] != '-' : text[i] < '0' || text[i] > '9') return std::nullopt;
    if (!is_dash) digits = digits * 10 + (text[i] - '0');
  }
  const cctz::civil_day day(digits / 10'000, digits / 100 % 100, digits % 100);
  if (day.month() != digits / 100 % 100 || day.day() != digits % 100) return std::nullopt;
  return day;
}

/// ERPs write 9999-12-31 for "never", which ends in the year 10000 west of Greenwich.
result<timestamp> to_timestamp(zone_instant at, std::int64_t plus_us, std::string_view text) {
  const auto us = at.time_since_epoch().count() * timestamp::scale_us + plus_us;
  if (us <= 0) return error{"time.range", '"' + std::string(text) + "\" is before 1970"};
  return timestamp::from_micros(std::min(us, timestamp::last_us));
}

result<timestamp> day_boundary(std::string_view date, std::string_view zone, bool end) {
  const auto day = parse_day(date);
  if (!day) return error{"time.syntax", '"' + std::string(date) + "\" is not a date"};
  const auto midnight = cctz::convert(cctz::civil_second(end ? *day + 1 : *day), zone_or_utc(zone));
  return to_timestamp(midnight, end ? -1 : 0, date);
}

}  // namespace

bool is_time_zone(std::string_view name) { return load_zone(name).has_value(); }

bool is_iso_date(std::string_view text) { return parse_day(text).has_value(); }

std::string format_local(timestamp at, std::string_view zone, const std::string& format) {
  const cctz::time_point<std::chrono::microseconds> instant{std::chrono::microseconds(at.micros())};
  return cctz::format(format, instant, zone_or_utc(zone));
}

std::string local_date(timestamp at, std::string_view zone) {
  auto date = format_local(at, zone, "%Y-%m-%d");
  return date.size() > 10 ? "9999-12-31" : date;
}

std::string utc_offset(timestamp at, std::string_view zone) {
  return format_local(at, zone, "%Ez");
}

result<timestamp> start_of_day(std::string_view date, std::string_view zone) {
  return day_boundary(date, zone, false);
}

result<timestamp> end_of_day(std::string_view date, std::string_view zone) {
  return day_boundary(date, zone, true);
}

result<timestamp> from_local_time(std::string_view text, std::string_view zone,
                                  clock_change policy) {
  const auto quoted = '"' + std::string(text) + '"';
  const auto as_utc = timestamp::parse(std::string(text) + 'Z');
  if (!as_utc) return error{as_utc.error().code, quoted + " is not a time between 1970 and 9999"};
  const auto found =
      zone_or_utc(zone).lookup(cctz::civil_second() + as_utc->micros() / timestamp::scale_us);
  using lookup = cctz::time_zone::civil_lookup;
  if (found.kind != lookup::UNIQUE && policy == clock_change::reject)
    return error{"time.range",
                 quoted + (found.kind == lookup::SKIPPED ? " does not exist" : " occurs twice") +
                     " in " + std::string(zone) +
                     " because the clocks change; add the UTC offset to the time"};
  return to_timestamp(found.pre, as_utc->micros() % timestamp::scale_us, text);
}

}  // namespace millrace
