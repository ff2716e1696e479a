// Each value is rewritten in the API's notation and then parsed by the API's own parser.
#include "nodes/tables/values.hpp"

#include <algorithm>
#include <vector>

#include "schemas/text.hpp"
#include "schemas/time_zone.hpp"

namespace millrace::tables {
namespace {

constexpr auto no_position = std::string_view::npos;
constexpr auto rounded_by_spreadsheets = decimal::from_units(100'000'000'000);  // twelve digits

error bad_value(std::string code, std::string_view cell, std::string_view cause) {
  return {std::move(code), '"' + std::string(cell) + "\" " + std::string(cause)};
}

bool all_digits(std::string_view text) {
  return text.find_first_not_of("0123456789") == no_position;
}

std::vector<std::string> split_at(std::string_view text, char mark) {
  std::vector<std::string> parts(1);
  for (const char c : text)
    if (c == mark)
      parts.emplace_back();
    else
      parts.back() += c;
  return parts;
}

/// Replaces typographic spaces, apostrophes and minus signs.
std::string with_ascii_marks(std::string_view cell) {
  std::string text(trim_blanks(cell));
  using replacement = std::pair<std::string_view, char>;
  for (const auto& [from, to] :
       {replacement{"\u00a0", ' '}, replacement{"\u202f", ' '}, replacement{"\u2009", ' '},
        replacement{"\u2019", '\''}, replacement{"\u2212", '-'}})
    for (auto at = text.find(from); at != no_position; at = text.find(from, at))
      text.replace(at, from.size(), 1, to);
  return text;
}

/// An unsigned number in plain notation, if it is well-formed with that decimal sign.
std::optional<std::string> plain_number(std::string_view text, char sign, bool may_group) {
  const auto parts = split_at(text, sign);
  const bool has_fraction = parts.size() == 2;
  if (parts.size() > 2 || parts.back().empty() || (has_fraction && !all_digits(parts[1])))
    return std::nullopt;
  auto whole = parts[0];
  if (const auto at = whole.find_first_of(".,' "); at != no_position) {
    const char mark = whole[at];
    const auto groups = split_at(whole, mark);
    if (!may_group || at == 0 || at > 3 || whole[0] == '0' ||
        !std::all_of(groups.begin() + 1, groups.end(), [](const auto& g) { return g.size() == 3; }))
      return std::nullopt;
    std::erase(whole, mark);
  }
  if (!all_digits(whole)) return std::nullopt;
  whole.erase(0, whole.find_first_not_of('0'));
  return (whole.empty() ? "0" : whole) + (has_fraction ? '.' + parts[1] : "");
}

std::string two_digits(const std::string& part) { return part.size() == 1 ? '0' + part : part; }

std::string iso_date(const std::string& text) {
  if (text.size() == 8 && all_digits(text))
    return text.substr(0, 4) + '-' + text.substr(4, 2) + '-' + text.substr(6);
  const auto mark = text.find_first_of("-./");
  if (mark == no_position) return {};
  auto parts = split_at(text, text[mark]);
  if (parts.size() != 3) return {};
  const auto month = std::string_view(" jan feb mar apr may jun jul aug sep oct nov dec ")
                         .find(' ' + fold_case(parts[1]) + ' ');
  if (month != no_position) parts[1] = std::to_string(month / 4 + 1);
  if ((text[mark] == '.' || month != no_position) && parts[2].size() == 4)
    std::swap(parts[0], parts[2]);
  return parts[0] + '-' + two_digits(parts[1]) + '-' + two_digits(parts[2]);
}

std::string iso_clock(std::string text) {
  std::ranges::replace(text, ',', '.');
  if (text.size() == 6 && all_digits(text)) text.insert(4, ":").insert(2, ":");
  if (text.find(':') == 1) text.insert(0, "0");
  return text.size() == 5 ? text + ":00" : text;
}

std::string iso_offset(std::string text) {
  if (text == "UTC") return "Z";
  if (text.size() == 3) return text + ":00";
  if (text.size() == 5) text.insert(3, ":");
  return text;
}

error not_a_time(std::string_view cell) {
  return bad_value("time.syntax", cell, "is no time (RFC 3339) and no day");
}

}  // namespace

decimal_sign decimal_sign_of(std::optional<bool> decimal_comma, char separator) {
  if (decimal_comma) return *decimal_comma ? decimal_sign::comma : decimal_sign::point;
  return separator == ',' ? decimal_sign::assumed_point : decimal_sign::unknown;
}

result<decimal> read_number(std::string_view cell, decimal_sign sign) {
  const auto fail = [&](const std::string& why) { return bad_value("decimal.syntax", cell, why); };
  auto text = with_ascii_marks(cell);
  const bool negative = text.starts_with('-') || text.ends_with('-');
  if (text.starts_with('-') || (text.starts_with('+') && !negative))
    text.erase(0, 1);
  else if (negative)
    text.pop_back();
  const auto mantissa_size = std::min(text.find_first_of("Ee"), text.size());
  const auto exponent = text.substr(mantissa_size);
  text.resize(mantissa_size);
  const auto by_point = plain_number(text, '.', exponent.empty());
  const auto by_comma = plain_number(text, ',', exponent.empty());
  if (!by_point && !by_comma) return fail("is no decimal");
  const bool undecided = sign == decimal_sign::unknown ||
                         (sign == decimal_sign::assumed_point && text.find(',') != no_position);
  if (undecided && by_point && by_comma && *by_point != *by_comma)
    return fail("is ambiguous: " + *by_point + " with a decimal point, " + *by_comma +
                " with a decimal comma; set `decimal_comma` to true or false");
  const bool comma = sign == decimal_sign::comma || (sign == decimal_sign::unknown && !by_point);
  if (comma && !by_comma)
    return fail(
        "has a decimal point, but `decimal_comma` is true; a point may only separate "
        "groups of three digits");
  if (!comma && !by_point) return fail("has a decimal comma; set `decimal_comma` to true");
  const auto value = decimal::parse_json_number((comma ? *by_comma : *by_point) + exponent);
  if (value && !exponent.empty() && *value >= rounded_by_spreadsheets)
    return fail("may have been rounded by a spreadsheet; write all digits");
  if (value) return negative ? -*value : *value;
  const auto& code = value.error().code;
  if (code == "decimal.syntax") return fail("is no decimal");
  return bad_value(code, cell,
                   code == "decimal.scale" ? "has more than six decimal places" : "is too large");
}

result<std::string> read_date(std::string_view cell) {
  const std::string text(trim_blanks(cell));
  auto date = iso_date(text);
  if (text.empty() || text == "00/00/0000" || date == "0000-00-00") return std::string();
  if (is_iso_date(date)) return date;
  if (date.empty()) return not_a_time(cell);
  return bad_value("time.syntax", cell,
                   date.find('-') == 4
                       ? "is not a day of the calendar"
                       : "has an ambiguous date format; write YYYY-MM-DD or DD.MM.YYYY");
}

result<timestamp> read_time(std::string_view cell, std::string_view zone, date_means date_only) {
  auto text = with_ascii_marks(cell);
  if (text.size() == 14 && all_digits(text)) text.insert(8, " ");
  const auto gap = std::min(text.find_first_of("Tt ", 8), text.size());
  const auto day = text.substr(0, gap);
  if (!text.empty() && iso_date(day).empty()) return not_a_time(cell);
  const auto date = read_date(day);
  if (!date) return date.error();
  if (date->empty()) return timestamp();
  const std::string rest = text.substr(std::min(gap + 1, text.size()));
  const auto offset = rest.find_first_of("Zz+-U");
  const auto clock = iso_clock(std::string(trim_blanks(rest.substr(0, offset))));
  if (offset != no_position) {
    const auto at = timestamp::parse(*date + 'T' + clock + iso_offset(rest.substr(offset)));
    return at ? at : not_a_time(cell);
  }
  if (!zone.empty() && !is_time_zone(zone))
    return bad_value(
        "time.syntax", cell,
        "has no UTC offset, and the plant's time_zone " + std::string(zone) + " is unknown");
  if (clock == "24:00:00" || (clock.empty() && date_only == date_means::end_of_day))
    return end_of_day(*date, zone);
  if (clock.empty()) return start_of_day(*date, zone);
  const auto at = from_local_time(*date + 'T' + clock, zone);
  return at || at.error().code == "time.range" ? at : not_a_time(cell);
}

result<bool> read_truth(std::string_view cell) {
  const auto word = fold_case(trim_blanks(cell));
  if (word == "true" || word == "yes" || word == "1" || word == "x") return true;
  if (word == "false" || word == "no" || word == "0") return false;
  return bad_value("csv.invalid", cell, "is neither true nor false");
}

}  // namespace millrace::tables
