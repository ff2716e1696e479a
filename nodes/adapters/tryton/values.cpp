// Conversions between Tryton's values and Millrace's.
#include "nodes/adapters/tryton/values.hpp"

#include <charconv>
#include <cmath>
#include <cstdio>
#include <numeric>

#include "schemas/time_zone.hpp"

namespace millrace::connectors::tryton {
namespace {

constexpr std::pair<std::string_view, std::string_view> standard_units[] = {
    {"u", "EA"},    {"kg", "KGM"},  {"g", "GRM"},   {"mg", "MGM"}, {"t", "TNE"},   {"lb", "LBR"},
    {"oz", "ONZ"},  {"m", "MTR"},   {"km", "KMT"},  {"cm", "CMT"}, {"mm", "MMT"},  {"ft", "FOT"},
    {"yd", "YRD"},  {"in", "INH"},  {"m³", "MTQ"},  {"l", "LTR"},  {"ml", "MLT"},  {"cm³", "CMQ"},
    {"in³", "INQ"}, {"ft³", "FTQ"}, {"gal", "GLL"}, {"m²", "MTK"}, {"cm²", "CMK"}, {"in²", "INK"},
    {"ft²", "FTK"}, {"yd²", "YDK"}};

template <class Number>
Number number_in(std::string_view text) {
  Number value = 0;
  std::from_chars(text.data(), text.data() + text.size(), value);
  return value;
}

}  // namespace

const json_value& field(const json_value& row, std::string_view path) {
  static const json_value absent;
  const auto dot = path.find('.');
  const bool nested = dot != std::string_view::npos && dot + 1 < path.size();
  const auto* found = row.find(nested ? path.substr(0, dot + 1) : path);
  if (found == nullptr) return absent;
  return nested ? field(*found, path.substr(dot + 1)) : *found;
}

json_value ids_of(const rows& records) {
  auto ids = list();
  for (const auto& row : records) ids.push(id_of(row));
  return ids;
}

std::string reference_to(std::string_view model, std::int64_t id) {
  return std::string(model) + ',' + std::to_string(id);
}

std::int64_t referenced_id(std::string_view reference) {
  return number_in<std::int64_t>(reference.substr(reference.find(',') + 1));
}

json_value to_date(std::string_view iso) {
  if (!is_iso_date(iso)) return {};
  return dict({{"__class__", "date"},
               {"year", number_in<int>(iso)},
               {"month", number_in<int>(iso.substr(5))},
               {"day", number_in<int>(iso.substr(8))}});
}

json_value to_datetime(timestamp at) {
  const auto text = at.to_string();
  auto value = to_date(text.substr(0, 10));
  value.set("__class__", "datetime");
  value.set("hour", number_in<int>(text.substr(11)));
  value.set("minute", number_in<int>(text.substr(14)));
  value.set("second", number_in<int>(text.substr(17)));
  value.set("microsecond", at.micros() % timestamp::scale_us);
  return value;
}

std::string iso_of(const json_value& value) {
  if (!value.has("year")) return {};
  const auto part = [&](std::string_view name) {
    return static_cast<int>(field(value, name).integer());
  };
  char text[96];
  std::snprintf(text, sizeof text, "%04d-%02d-%02dT%02d:%02d:%02d.%06dZ", part("year"),
                part("month"), part("day"), part("hour"), part("minute"), part("second"),
                part("microsecond"));
  return value.has("hour") ? std::string(text) : std::string(text, 10);
}

std::optional<decimal> from_float(const json_value& value) {
  if (const auto exact = decimal::parse_json_number(value.text())) return *exact;
  const double micros = number_in<double>(value.text()) * decimal::scale;
  const double noise = 1e-6 + std::abs(micros) * 1e-15;
  if (!value.is_number() || micros == 0 || std::abs(micros) > 9e18 ||
      std::abs(micros - std::round(micros)) > noise)
    return std::nullopt;
  return decimal::from_micros(std::llround(micros));
}

std::string unit_code(std::string_view symbol, const std::vector<std::string>& overrides) {
  for (const auto& entry : overrides)
    if (entry.starts_with(std::string(symbol) + '=')) return entry.substr(symbol.size() + 1);
  for (const auto& [known, code] : standard_units)
    if (known == symbol) return std::string(code);
  return {};
}

std::optional<unit_ratio> ratio_of(const json_value& from, const json_value& to) {
  if (id_of(from, "category") != id_of(to, "category")) return std::nullopt;
  // Tryton keeps factors with twelve decimals.
  const double above = number_in<double>(from.text("factor")) * 1e12;
  const double below = number_in<double>(to.text("factor")) * 1e12;
  if (!(above >= 1 && below >= 1 && above < 9e18 && below < 9e18)) return std::nullopt;
  const auto common = std::gcd(std::llround(above), std::llround(below));
  return unit_ratio{std::llround(above) / common, std::llround(below) / common};
}

std::optional<decimal> convert_exactly(decimal quantity, const json_value& from,
                                       const json_value& to) {
  const auto ratio = ratio_of(from, to);
  if (!ratio || quantity.micros() % ratio->denominator != 0) return std::nullopt;
  const auto converted = decimal::scaled(quantity, ratio->numerator, ratio->denominator);
  const auto step = from_float(field(to, "rounding")).value_or(decimal());
  if (converted && step.is_positive() && converted->micros() % step.micros() != 0)
    return std::nullopt;
  return converted;
}

}  // namespace millrace::connectors::tryton
