// The hash covers one line "TIME VALUE\n" for each value inside the window, with the word "bad" for
// a bad one, so that an auditor can compare it with the historian.
#include "nodes/adapters/kit/machines/window_summary.hpp"

#include <algorithm>
#include <charconv>
#include <cmath>

namespace millrace::connectors::machines {
namespace {

std::optional<decimal> measured_number(const json_value& value) {
  if (value.is_bool()) return decimal::from_units(value.truth() ? 1 : 0);
  const auto text = value.text();
  if (const auto exact = decimal::parse(text)) return *exact;
  double number = 0;
  const auto read = std::from_chars(text.data(), text.data() + text.size(), number);
  if (read.ec != std::errc() || read.ptr != text.data() + text.size()) return std::nullopt;
  const auto rounded = decimal::parse_json_number(float_value(number).text());
  return rounded ? std::optional(*rounded) : std::nullopt;
}

}  // namespace

std::optional<decimal> measured_value(const reading& one) {
  if (!one.substitution.empty() || one.quality != good_quality) return std::nullopt;
  return measured_number(one.value);
}

window_summary::period& window_summary::period_list::add(period next) {
  if (latest && latest->to == next.from && latest->reason == next.reason) {
    latest->to = next.to;
    return *latest;
  }
  if (latest && listed.size() < listed_periods_max) listed.push_back(*latest);
  ++count;
  return latest.emplace(std::move(next));
}

json_value::array window_summary::period_list::to_json() const {
  auto all = listed;
  if (latest && all.size() < listed_periods_max) all.push_back(*latest);
  json_value::array out;
  for (const auto& one : all) {
    out.push_back(json_value::make_object(
        {{"from", one.from.to_string()}, {"to", one.to.to_string()}, {"reason", one.reason}}));
    if (one.peak) out.back().set("peak", one.peak->to_string());
  }
  return out;
}

void window_summary::add(const reading& next) {
  advance(next.at);
  sample taken{next.at, measured_value(next), next.status.empty() ? "bad quality" : next.status};
  if (!next.substitution.empty())
    taken.fault = next.substitution;
  else if (next.quality == good_quality)
    taken.fault = "not a number";
  if (next.at >= limits_.from && next.at <= limits_.to) {
    const auto line =
        next.at.to_string() + ' ' + (taken.value ? taken.value->to_string() : "bad") + '\n';
    digest_.add({reinterpret_cast<const std::uint8_t*>(line.data()), line.size()});
    if (taken.value) {
      ++samples_;
      measure(*taken.value, next.at, next.at);
    } else {
      gaps_.add({next.at, next.at, std::nullopt, taken.fault});
    }
  }
  previous_ = std::move(taken);
}

void window_summary::advance(timestamp until) {
  const auto from = previous_ ? std::max(previous_->at, limits_.from) : limits_.from;
  const auto to = std::min(until, limits_.to);
  if (from >= to) return;
  if (previous_ && !previous_->value)
    gaps_.add({from, to, std::nullopt, previous_->fault});
  else if (!previous_ || until > previous_->at.plus_ms(limits_.silence_ms_max))
    gaps_.add({from, to, std::nullopt, "no values"});
  else if (const auto value = previous_->value)
    measure(*value, from, to);
}

void window_summary::measure(decimal value, timestamp from, timestamp to) {
  minimum_ = std::min(minimum_.value_or(value), value);
  maximum_ = std::max(maximum_.value_or(value), value);
  const auto length = static_cast<long double>(to.micros() - from.micros());
  weighted_micros_ += length * static_cast<long double>(value.micros());
  covered_us_ += length;
  const bool is_low = limits_.lower && value < *limits_.lower;
  if (!is_low && !(limits_.upper && value > *limits_.upper)) return;
  auto& peak =
      excursions_.add({from, to, value, is_low ? "below the limit" : "above the limit"}).peak;
  peak = is_low ? std::min(peak.value_or(value), value) : std::max(peak.value_or(value), value);
}

json_value window_summary::finish(bool is_end_covered) {
  if (!is_end_covered) limits_.silence_ms_max = 0;
  advance(limits_.to);
  auto out = json_value::make_object({{"samples", samples_}, {"sha256", to_hex(digest_.end())}});
  if (minimum_ && maximum_)
    out.set("minimum", minimum_->to_string()).set("maximum", maximum_->to_string());
  if (covered_us_ > 0)
    out.set("mean", decimal::from_micros(std::llround(weighted_micros_ / covered_us_)).to_string());
  out.set("excursion_count", excursions_.count).set("excursions", excursions_.to_json());
  return out.set("gap_count", gaps_.count).set("gaps", gaps_.to_json());
}

}  // namespace millrace::connectors::machines
