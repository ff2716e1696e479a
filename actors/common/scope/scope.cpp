// A period stays text until it is applied, because its days differ from plant to plant.
#include "actors/common/scope/scope.hpp"

#include "schemas/text.hpp"
#include "schemas/time_zone.hpp"

namespace millrace::actors::scopes {
namespace {

constexpr std::size_t value_bytes_max = 200, values_shown_max = 5;

std::optional<timestamp> end_of_period(std::string_view text, std::string_view zone, bool is_last) {
  constexpr std::size_t date_size = 10, minutes_size = 16;
  constexpr std::int64_t hour_ms = 3'600'000;
  if (text.empty()) return timestamp();
  if (const auto day = day_of(text, zone)) return is_last ? day->until : day->from;
  if (text.size() < minutes_size) return std::nullopt;
  std::string time(text);
  if (time[date_size] == ' ') time[date_size] = 'T';
  if (time.size() == minutes_size || time[minutes_size] != ':') time.insert(minutes_size, ":00");
  if (const auto at = timestamp::parse(time)) return *at;
  if (const auto at = from_local_time(time, zone)) return *at;
  // The clocks change in this hour, so the period takes both readings.
  const auto at = from_local_time(time, zone, clock_change::offset_before);
  if (!at) return std::nullopt;
  return at->plus_ms(is_last ? hour_ms : 0);
}

std::optional<span> period_of(std::string_view text, std::string_view zone) {
  const auto dots = text.find("..");
  if (dots == std::string_view::npos) return day_of(text, zone);
  const auto from = end_of_period(trim_blanks(text.substr(0, dots)), zone, false);
  const auto until = end_of_period(trim_blanks(text.substr(dots + 2)), zone, true);
  if (!from || !until || !(from->given() || until->given())) return std::nullopt;
  return span_of(*from, *until);
}

bool is_reversed(const span& period) { return period.until.given() && period.until < period.from; }

std::vector<span> periods_of(const names& texts, std::string_view zone) {
  std::vector<span> out;
  // A checked period can be unreadable only at the limits of the calendar. It then covers all time.
  for (const auto& text : texts) {
    auto& added = out.emplace_back(period_of(text, zone).value_or(span()));
    if (is_reversed(added)) std::swap(added.from, added.until);  // only one end has an offset
  }
  return out;
}

std::string fault_of(const field& of, const std::string& value) {
  if (value.empty()) return "has a blank value";
  if (value.size() > value_bytes_max) return "has a value of more than 200 bytes";
  if (!of.is_period) return {};
  const auto period = period_of(value, "UTC");
  if (!period)
    return "is no period: " + value +
           ". Write days or times, as in 2026-12-23..2026-12-25 or 2026-12-23T14:00..";
  const auto is_reversed_in = [&value](std::string_view zone) {
    return is_reversed(period_of(value, zone).value_or(span()));
  };
  const bool in_all_zones = is_reversed_in("Etc/GMT-14") && is_reversed_in("Etc/GMT+12");
  return in_all_zones ? "ends before it starts: " + value : "";
}

}  // namespace

const field* field_named(std::string_view name) {
  const auto* found = std::ranges::find(fields, name, &field::name);
  return found == fields.end() ? nullptr : found;
}

std::size_t count_values(const definition& given) {
  std::size_t count = 0;
  for (const auto& one : fields) count += (given.*one.values).size();
  return count;
}

bool has_only(const definition& given, std::initializer_list<names definition::*> allowed) {
  std::size_t count = 0;
  for (const auto values : allowed) count += (given.*values).size();
  return count == count_values(given);
}

bool is_same(const definition& a, const definition& b) {
  return std::ranges::all_of(fields,
                             [&](const field& one) { return a.*one.values == b.*one.values; });
}

std::string text_of(const definition& given) {
  std::string out;
  for (const auto& one : fields) {
    const auto& values = given.*one.values;
    for (std::size_t i = 0; i < std::min(values.size(), values_shown_max); ++i)
      out += (i != 0 ? ", " : (out.empty() ? "" : "; ") + std::string(one.name) + ' ') + values[i];
    if (values.size() > values_shown_max)
      out += " and " + std::to_string(values.size() - values_shown_max) + " more";
  }
  return out;
}

result<definition> checked(definition given) {
  for (const auto& one : fields) {
    auto& values = given.*one.values;
    for (auto& value : values) {
      value = std::string(trim_blanks(value));
      if (const auto fault = fault_of(one, value); !fault.empty())
        return error{"request.invalid",
                     "The field " + std::string(one.name) + ' ' + fault + '.',
                     {{'/' + std::string(one.name), fault}}};
    }
    std::ranges::sort(values);
    values.erase(std::unique(values.begin(), values.end()), values.end());
  }
  const auto count = count_values(given);
  if (count == 0)
    return error{"request.invalid",
                 "Name a batch, serial, supplier_lot, supplier, material, contains, equipment, or "
                 "one of the periods made, received and expires."};
  if (count > values_max)
    return error{"request.invalid", "A scope has at most 10,000 values, and this one has " +
                                        std::to_string(count) + ". Divide the list."};
  return given;
}

std::optional<span> day_of(std::string_view date, std::string_view zone) {
  if (!is_iso_date(date)) return std::nullopt;
  const auto from = start_of_day(date, zone), until = end_of_day(date, zone);
  if (!from || !until) return std::nullopt;
  return span_of(*from, *until);
}

span instant_or_day(timestamp at, std::string_view zone) {
  constexpr std::int64_t quarter_hour_us = 900'000'000;  // every zone's offset is a multiple
  if (at.micros() % quarter_hour_us == 0)
    if (const auto day = day_of(local_date(at, zone), zone); day && day->from == at) return *day;
  return span_of(at, at);
}

scope::scope(const definition& checked_scope, std::string plant_name, std::string time_zone)
    : given(checked_scope),
      plant(std::move(plant_name)),
      zone(std::move(time_zone)),
      made(periods_of(given.made, zone)),
      received(periods_of(given.received, zone)),
      expires(periods_of(given.expires, zone)) {}

}  // namespace millrace::actors::scopes
