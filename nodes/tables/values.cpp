// Each value is rewritten in the API's notation and then parsed by the API's own parser.
#include "nodes/tables/values.hpp"

#include <algorithm>
#include <array>
#include <cfloat>
#include <charconv>
#include <cmath>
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

error out_of_years(std::string_view cell) {
  return bad_value("time.range", cell, "is not a time between 1970 and 9999");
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

/// A printed double has 15 or more digits. It stands for `nearest` if the two differ only by the
/// error of binary arithmetic, or if it is the float of `nearest`, widened.
bool is_binary_noise(const std::string& text, std::string_view digits, decimal nearest) {
  const auto significant = digits.find_last_not_of('0') - digits.find_first_not_of('0') + 1;
  double written = 0;
  if (significant < DBL_DIG ||
      std::from_chars(text.data(), text.data() + text.size(), written).ec != std::errc())
    return false;
  const double meant = static_cast<double>(nearest.micros()) / decimal::scale;
  return std::abs(written - meant) <= std::max(1e-9, 2 * DBL_EPSILON * meant);
}

/// The decimal that a float was made from, if `text` is that float printed as a double.
std::optional<decimal> widened_float(const std::string& text, std::string_view digits) {
  double written = 0;
  std::from_chars(text.data(), text.data() + text.size(), written);
  const auto narrow = static_cast<float>(written);
  if (digits.find_last_not_of('0') - digits.find_first_not_of('0') + 1 < DBL_DIG || narrow == 0 ||
      std::abs(static_cast<double>(narrow) - written) > 1e-14 * written)
    return std::nullopt;
  std::array<char, 32> shortest{};
  auto* end = std::to_chars(shortest.data(), shortest.data() + shortest.size(), narrow).ptr;
  const auto value = decimal::parse_json_number(std::string(shortest.data(), end));
  return value ? std::optional(*value) : std::nullopt;
}

/// Rounds an unsigned number that is in range but has more than six decimals.
rounded_number rounded_to_micros(const std::string& mantissa, const std::string& exponent) {
  auto digits = mantissa;
  std::erase(digits, '.');
  const auto shift = exponent.empty()
                         ? 0
                         : std::max(std::strtoll(exponent.c_str() + 1, nullptr, 10), -(1LL << 40));
  const auto kept =
      static_cast<long long>(std::min(mantissa.find('.'), mantissa.size())) + shift + 6;
  std::int64_t micros = 0;
  for (const char digit : digits.substr(0, static_cast<std::size_t>(std::max(kept, 0LL))))
    micros = micros * 10 + (digit - '0');
  const bool up = kept >= 0 && digits[static_cast<std::size_t>(kept)] >= '5' && micros < INT64_MAX;
  const auto nearest = decimal::from_micros(micros + (up ? 1 : 0));
  if (is_binary_noise(mantissa + exponent, digits, nearest)) return {nearest};
  if (const auto narrow = widened_float(mantissa + exponent, digits)) return {*narrow};
  return {nearest, up ? -1 : 1};
}

/// 1 to 12 for an English or German name or its abbreviation; else 0.
int month_named(std::string_view word) {
  constexpr std::array<std::string_view, 12> names{" january januar jänner",
                                                   " february februar",
                                                   " march märz maerz mrz",
                                                   " april",
                                                   " may mai",
                                                   " june juni",
                                                   " july juli",
                                                   " august",
                                                   " september",
                                                   " october oktober",
                                                   " november",
                                                   " december dezember"};
  if (word.size() < 3) return 0;
  const auto start = ' ' + std::string(word);
  const auto* found =
      std::ranges::find_if(names, [&](auto all) { return all.find(start) != no_position; });
  return found == names.end() ? 0 : static_cast<int>(found - names.begin()) + 1;
}

/// The three fields of a date in their written order, as digits.
struct date_fields {
  std::vector<std::string> parts;
  std::string marks;                       // what separates them, without blanks
  std::optional<std::size_t> named_month;  // in `parts`
};

std::optional<date_fields> date_fields_of(std::string_view written) {
  constexpr std::string_view marks = " -./,";
  constexpr std::string_view skipped_words =
      " st nd rd th mon monday tue tuesday wed wednesday thu thursday fri friday sat saturday sun "
      "sunday ";
  if (written.size() == 8 && all_digits(written)) {
    const std::string all(written);
    return date_fields{{all.substr(0, 4), all.substr(4, 2), all.substr(6)}, "--", {}};
  }
  const auto is_digit = [](char c) { return c >= '0' && c <= '9'; };
  date_fields out;
  for (std::size_t at = 0, end = 0; at < written.size(); at = end) {
    end = at + 1;
    if (marks.find(written[at]) != no_position) {
      if (written[at] != ' ') out.marks += written[at];
      continue;
    }
    while (end < written.size() && marks.find(written[end]) == no_position &&
           is_digit(written[end]) == is_digit(written[at]))
      ++end;
    std::string part(written.substr(at, end - at));
    if (!is_digit(part[0])) {
      part = fold_case(part);
      if (skipped_words.find(' ' + part + ' ') != no_position) continue;
      if (month_named(part) == 0 || out.named_month) return std::nullopt;
      out.named_month = out.parts.size();
      part = std::to_string(month_named(part));
    }
    if (part.size() > 4) return std::nullopt;
    out.parts.push_back(std::move(part));
  }
  const bool is_separated = out.marks == "--" || out.marks == ".." || out.marks == "//";
  if (out.parts.size() != 3 || (out.named_month ? *out.named_month == 2 : !is_separated))
    return std::nullopt;
  return out;
}

/// The order that the date itself shows, else `stated`.
date_order order_of(const date_fields& date, date_order stated) {
  if (date.parts[0].size() == 4) return date_order::ymd;
  const bool has_century = date.parts[2].size() == 4;
  if (!has_century && stated == date_order::unknown) return stated;
  if (date.named_month == 0U) return date_order::mdy;
  if (!has_century && stated == date_order::ymd) return stated;
  if (date.named_month) return date_order::dmy;
  if (stated == date_order::dmy || stated == date_order::mdy) return stated;
  const int first = std::stoi(date.parts[0]), second = std::stoi(date.parts[1]);
  if (date.marks == ".." || first > 12 || first == second) return date_order::dmy;
  return second > 12 ? date_order::mdy : date_order::unknown;
}

std::string two_digits(const std::string& part) { return part.size() == 1 ? '0' + part : part; }

/// Where the date ends and the time of day begins; nothing if `text` does not start with a date.
std::optional<std::size_t> date_end(std::string_view text) {
  constexpr std::size_t date_bytes_max = 40;
  for (std::size_t at = 5; at <= std::min(text.size(), date_bytes_max); ++at)
    if ((at == text.size() || std::string_view("Tt ,").find(text[at]) != no_position) &&
        date_fields_of(text.substr(0, at)))
      return at;
  return std::nullopt;
}

/// "8:05 PM" as "20:05". Any other text stays as it is.
std::string without_meridiem(const std::string& clock) {
  const auto letters = std::min(clock.find_first_of("AaPp"), clock.size());
  auto word = fold_case(std::string_view(clock).substr(letters));
  std::erase(word, '.');
  const auto digits = clock.find_first_not_of("0123456789");
  if ((word != "am" && word != "pm") || digits == 0 || digits > 2) return clock;
  const int hour = std::stoi(clock);
  if (hour < 1 || hour > 12) return clock;
  const std::string minutes(trim_blanks(std::string_view(clock).substr(digits, letters - digits)));
  return two_digits(std::to_string(hour % 12 + (word == "pm" ? 12 : 0))) +
         (minutes.empty() ? ":00" : minutes);
}

/// "/Date(1798070400000)/", which .NET and OData 2 write. An offset after the number only informs.
std::optional<result<timestamp>> epoch_notation(std::string_view text) {
  if (!text.starts_with("/Date(") || !text.ends_with(")/")) return std::nullopt;
  std::int64_t ms = 0;
  const auto read = std::from_chars(text.data() + 6, text.data() + text.size(), ms);
  if (read.ec != std::errc() || std::string_view(")+-").find(*read.ptr) == no_position)
    return std::nullopt;
  if (ms < 0 || ms > timestamp::last_us / 1000) return result<timestamp>(out_of_years(text));
  return result<timestamp>(timestamp().plus_ms(ms));
}

std::string iso_clock(std::string text) {
  std::ranges::replace(text, ',', '.');
  if (text.size() == 6 && all_digits(text)) text.insert(4, ":").insert(2, ":");
  if (text.find(':') == 1) text.insert(0, "0");
  return text.size() == 5 ? text + ":00" : text;
}

std::string iso_offset(std::string text) {
  if (text == "UTC" || text == "GMT") return "Z";
  if (text.starts_with("UTC") || text.starts_with("GMT")) text.erase(0, 3);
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

result<rounded_number> read_rounded_number(std::string_view cell, decimal_sign sign) {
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
  const auto& mantissa = comma ? *by_comma : *by_point;
  const auto value = decimal::parse_json_number(mantissa + exponent);
  if (value && !exponent.empty() && *value >= rounded_by_spreadsheets)
    return fail("may have been rounded by a spreadsheet; write all digits");
  if (!value && value.error().code == "decimal.syntax") return fail("is no decimal");
  if (!value && value.error().code != "decimal.scale")
    return bad_value(value.error().code, cell, "is too large");
  const auto out = value ? rounded_number{*value} : rounded_to_micros(mantissa, exponent);
  return negative ? rounded_number{-out.value, -out.remainder} : out;
}

result<decimal> read_number(std::string_view cell, decimal_sign sign) {
  const auto read = read_rounded_number(cell, sign);
  if (!read) return read.error();
  if (read->remainder == 0) return read->value;
  return bad_value("decimal.scale", cell, "has more than six decimal places");
}

std::string_view as_shown(std::string_view cell) {
  const auto end = cell.find_first_not_of("-0123456789.,");
  return end > 4 && end != no_position && cell.substr(end) == "E+00" ? cell.substr(0, end) : cell;
}

bool names_sum(std::string_view cell) {
  constexpr std::array<std::string_view, 8> words{"total",       "totals", "sum",    "subtotal",
                                                  "grand total", "summe",  "gesamt", "gesamtsumme"};
  if (cell.ends_with(':')) cell.remove_suffix(1);
  return cell.size() <= words.back().size() && std::ranges::count(words, fold_case(cell)) != 0;
}

std::string spreadsheet_damage(std::string_view cell) {
  constexpr std::array<std::string_view, 11> errors{"#N/A",  "#REF!",  "#VALUE!", "#NAME?",
                                                    "#NUM!", "#NULL!", "#DIV/0!", "#FORMULA!",
                                                    "#NV",   "#WERT!", "#BEZUG!"};
  if (cell.starts_with('#') && std::ranges::count(errors, cell) > 0)
    return "is a formula without a result; calculate and correct the sheet";
  if (as_shown(cell) != cell)
    return "is stored as a number with decimals; format the column as text and enter it again";
  if (cell.size() > 8 && cell[2] == ' ' && cell[cell.size() - 5] == ' ' &&
      std::ranges::count(month_names, cell.substr(3, cell.size() - 8)) != 0)
    return "is stored as a date; format the column as text and enter it again";
  const auto exponent = cell.find("E+");
  if (exponent != no_position && exponent + 4 == cell.size() &&
      cell.find_first_not_of("0123456789.,") == exponent &&
      (exponent == 1 || cell.find_first_of(".,") == 1))
    return "was rounded by a spreadsheet; format the column as text and export it again";
  return {};
}

date_order date_order_named(std::string_view name) {
  if (name == "dmy") return date_order::dmy;
  if (name == "mdy") return date_order::mdy;
  return name == "ymd" ? date_order::ymd : date_order::unknown;
}

result<std::string> read_date(std::string_view cell, date_order order) {
  const auto fail = [&](std::string_view why) { return bad_value("time.syntax", cell, why); };
  const auto text = with_ascii_marks(cell);
  if (text.empty()) return text;
  auto date = date_fields_of(text);
  if (!date) return not_a_time(cell);
  if (text.find_first_not_of("0-./") == no_position) return std::string();
  auto& parts = date->parts;
  const auto found = order_of(*date, order);
  if (found == date_order::unknown)
    return fail(
        "has an ambiguous date format; write YYYY-MM-DD, or set `date_order` to dmy, mdy or ymd");
  if (found == date_order::mdy) std::swap(parts[0], parts[1]);
  if (found != date_order::ymd) std::swap(parts[0], parts[2]);
  if (parts[0].size() == 2 && parts[0] >= "69")  // POSIX reads these as 19xx, an expiry means 20xx
    return fail("has an ambiguous century; write all four digits of the year");
  if (parts[0].size() == 2) parts[0].insert(0, "20");
  auto day = parts[0] + '-' + two_digits(parts[1]) + '-' + two_digits(parts[2]);
  if (is_iso_date(day)) return day;
  return fail(found == order && !date->named_month
                  ? "is not a day of the calendar in the order of `date_order`"
                  : "is not a day of the calendar");
}

/// An expiry month, "01/2041" or "2041-01", lasts to its end.
static std::optional<std::string> last_day_of_month(const std::string& text) {
  const auto mark = text.find_first_of("/.-");
  if (text.size() != 7 || (mark != 2 && mark != 4)) return std::nullopt;
  const auto month = mark == 4 ? text.substr(0, 4) + '-' + text.substr(5)
                               : text.substr(3) + '-' + text.substr(0, 2);
  for (const auto* day : {"-31", "-30", "-29", "-28"})
    if (is_iso_date(month + day)) return month + day;
  return std::nullopt;
}

result<timestamp> read_time(std::string_view cell, std::string_view zone, date_means date_only,
                            date_order order) {
  auto text = with_ascii_marks(cell);
  if (text.empty()) return timestamp();
  if (auto at = epoch_notation(text)) return *std::move(at);
  if (text.size() == 14 && all_digits(text)) text.insert(8, " ");
  if (date_only == date_means::end_of_day) text = last_day_of_month(text).value_or(text);
  const auto gap = date_end(text);
  if (!gap) return not_a_time(cell);
  const auto date = read_date(text.substr(0, *gap), order);
  if (!date) return date.error();
  if (date->empty()) return timestamp();
  const std::string rest = text.substr(std::min(*gap + 1, text.size()));
  const auto offset = rest.find_first_of("Zz+-UG");
  const auto clock = iso_clock(without_meridiem(std::string(trim_blanks(rest.substr(0, offset)))));
  if (offset != no_position) {
    const auto at = timestamp::parse(*date + 'T' + clock + iso_offset(rest.substr(offset)));
    if (at) return at;
    return at.error().code == "time.range" ? out_of_years(cell) : not_a_time(cell);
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
