// A cell that cannot be what its format says keeps its number, which the reader of dates rejects.
#include "nodes/tables/workbook_cells.hpp"

#include <algorithm>
#include <array>
#include <cctype>
#include <charconv>
#include <chrono>
#include <cmath>

#include "nodes/tables/values.hpp"

namespace millrace::tables {
namespace {

using meaning = cell_format::meaning;

constexpr std::int64_t seconds_per_day = 86'400;
constexpr double serial_day_max = 2'958'466;  // the year 10000

std::string zero_padded(std::string digits, std::size_t width) {
  return digits.insert(0, width - std::min(width, digits.size()), '0');
}

std::string clock_text(std::int64_t seconds) {
  return zero_padded(std::to_string(seconds / 3600), 2) + ':' +
         zero_padded(std::to_string(seconds / 60 % 60), 2) + ':' +
         zero_padded(std::to_string(seconds % 60), 2);
}

std::string date_text(std::int64_t seconds, bool from_1904) {
  namespace chrono = std::chrono;
  auto days = seconds / seconds_per_day;
  if (!from_1904 && days < 60) ++days;  // spreadsheets count a 29 February 1900
  const chrono::sys_days first =
      from_1904 ? chrono::year(1904) / 1 / 1 : chrono::year(1899) / 12 / 30;
  const chrono::year_month_day day(first + chrono::days(days));
  return std::to_string(static_cast<int>(day.year())) + '-' +
         zero_padded(std::to_string(static_cast<unsigned>(day.month())), 2) + '-' +
         zero_padded(std::to_string(static_cast<unsigned>(day.day())), 2) +
         (seconds % seconds_per_day == 0 ? "" : ' ' + clock_text(seconds % seconds_per_day));
}

std::string with_month_name(const std::string& iso_date) {
  return iso_date.substr(8, 2) + ' ' +
         std::string(month_names.at(std::stoul(iso_date.substr(5, 2)) - 1)) + ' ' +
         iso_date.substr(0, 4) + iso_date.substr(10);
}

std::string compact(const std::string& iso_date, std::string format) {
  for (const auto& [mark, at] :
       {std::pair<std::string_view, std::size_t>{"yyyy", 0}, {"yy", 2}, {"mm", 5}, {"dd", 8}})
    if (const auto found = format.find(mark); found != std::string::npos)
      format.replace(found, mark.size(), iso_date, at, mark.size());
  return format;
}

/// From 16 digits on, the exponent stays and shows that digits were lost.
std::string number_text(double value, bool decimal_comma) {
  std::array<char, 40> buffer{};
  auto* end = std::to_chars(buffer.data(), buffer.data() + buffer.size(), value,
                            std::chars_format::general, 15)
                  .ptr;
  std::string text(buffer.data(), end);
  std::ranges::replace(text, 'e', 'E');
  const auto point = text.find('.');
  if (point == std::string::npos) return text;
  const auto whole = std::abs(value);
  if (text.size() - point == 4 && whole >= 1 && whole < 1000) text += "E+00";
  if (decimal_comma) text[point] = ',';
  return text;
}

constexpr char fixed_digit = '\1', optional_digit = '\2', decimal_mark = '\3';

std::string picture_of(std::string_view code) {
  constexpr std::size_t code_bytes_max = 80;
  std::string out;
  if (code.size() > code_bytes_max) return out;
  for (std::size_t at = 0; at < code.size() && code[at] != ';'; ++at) {
    const char c = code[at];
    if (c == '"' || c == '[') {
      const auto end = std::min(code.find(c == '"' ? '"' : ']', at + 1), code.size());
      const auto inner = code.substr(at + 1, end - at - 1);
      if (c == '[' && inner.find_first_of("<>=") == 0) return {};  // a condition
      if (c == '"') out += inner;
      at = end;
    } else if (c == '\\' || c == '_' || c == '*') {
      if (c == '\\') out += code.substr(at + 1, 1);
      ++at;
    } else if (c == '0' || c == '#') {
      out += c == '0' ? fixed_digit : optional_digit;
    } else if (c == 'E' || c == 'e' || c == '?' || c == '@') {
      return {};
    } else if (c != ',') {
      out += c == '.' && out.find(decimal_mark) == std::string::npos ? decimal_mark : c;
    }
  }
  return out;
}

/// Puts the digits in from the left, and leaves those that have no place. `end` is where they
/// belong.
std::string filled_picture(std::string_view picture, std::string& digits, std::size_t& end) {
  std::string out;
  for (const char c : picture) {
    if (c != fixed_digit && c != optional_digit) {
      out += c;
      continue;
    }
    if (!digits.empty() || c == fixed_digit) out += digits.empty() ? '0' : digits.front();
    digits.erase(0, 1);
    end = out.size();
  }
  return out;
}

}  // namespace

cell_format built_in_format(std::size_t id) {
  const auto within = [id](std::size_t first, std::size_t last) {
    return id >= first && id <= last;
  };
  if (id == 2 || id == 4) return custom_format("0.00");
  if (within(9, 10)) return {meaning::percent};
  if (within(18, 21) || within(32, 33) || within(45, 47)) return {meaning::clock};
  return {within(14, 22) || within(27, 36) || within(50, 58) ? meaning::date : meaning::number};
}

cell_format custom_format(std::string_view code) {
  std::string marks;                    // without literals, colours and locales
  std::array<std::string, 2> literals;  // before and after the first mark
  for (std::size_t at = 0; at < code.size() && code[at] != ';'; ++at) {
    const auto c = static_cast<char>(std::tolower(static_cast<unsigned char>(code[at])));
    if (code.substr(at).starts_with("[h")) marks += 'h';
    if (c == '"')
      literals.at(marks.empty() ? 0 : 1) += code.substr(at + 1, code.find('"', at + 1) - at - 1);
    if (c == '\\') literals.at(marks.empty() ? 0 : 1) += code.substr(at + 1, 1);
    if (c == '"' || c == '[')
      at = std::min(code.find(c == '"' ? '"' : ']', at + 1), code.size());
    else if (c == '\\' || c == '_' || c == '*')
      ++at;
    else
      marks += c;
  }
  const auto has = [&](const char* any) { return marks.find_first_of(any) != std::string::npos; };
  if (marks == "standard") return {};  // "General" in German
  const auto has_letter = [](const std::string& text) {
    return std::ranges::any_of(text, [](unsigned char c) { return std::isalpha(c) != 0; });
  };
  constexpr std::size_t literal_bytes_max = 80;
  const bool has_literals = !(literals[0] + literals[1]).empty();
  if (!has_letter(literals[0] + literals[1]) || code.size() > literal_bytes_max) literals = {};
  if ((marks == "yymmdd" || marks == "ddmmyy" || marks == "mmddyy" || marks == "ddmmyyyy" ||
       marks == "yyyymmdd") &&
      (!has_literals || !literals[0].empty()))
    return {meaning::date, 0, literals[0], literals[1], marks};
  if (has("dy")) return {meaning::date};
  if (has("hs")) return {meaning::clock};
  if (has("%")) return {meaning::percent};
  constexpr std::size_t digits_max = 80;
  const bool pads = marks.size() <= digits_max && marks.find_first_not_of('0') == std::string::npos;
  return {meaning::number,
          pads ? marks.size() : 0,
          literals[0],
          literals[1],
          {},
          has("0#") ? picture_of(code) : ""};
}

std::string numeric_cell_text(std::string_view stored, cell_format format, cell_notation notation) {
  double value = 0;
  const auto read = std::from_chars(stored.data(), stored.data() + stored.size(), value);
  if (read.ec != std::errc() || read.ptr != stored.data() + stored.size() || !std::isfinite(value))
    return std::string(stored);
  const bool is_serial = value >= 0 && value < serial_day_max;
  const auto seconds = is_serial ? std::llround(value * seconds_per_day) : 0;
  // Such a cell may be a date or a lot number. With the month's name, it is read only as a date.
  if (is_serial && format.prefix.empty() && !format.compact_date.empty() &&
      format.compact_date != "yyyymmdd")
    return with_month_name(date_text(seconds, notation.from_1904));
  if (is_serial && !format.compact_date.empty())
    return format.prefix + compact(date_text(seconds, notation.from_1904), format.compact_date) +
           format.suffix;
  if (is_serial && format.what == meaning::date) return date_text(seconds, notation.from_1904);
  if (is_serial && format.what == meaning::clock) return clock_text(seconds);
  if (format.what == meaning::percent)
    return number_text(value * 100, notation.decimal_comma) + '%';
  // Programs other than spreadsheets store long ids with all their digits.
  const bool is_whole = stored.find_first_not_of("0123456789") == std::string_view::npos;
  constexpr std::size_t kept_digits = 15;
  const bool has_all_digits =
      is_whole && stored.size() > kept_digits && stored.find_last_not_of('0') >= kept_digits;
  auto text = has_all_digits ? std::string(stored) : number_text(value, notation.decimal_comma);
  if (text.find_first_not_of("0123456789") == std::string::npos)
    text = zero_padded(std::move(text), format.digits);
  return format.prefix + text + format.suffix;
}

std::string displayed_id(std::string_view stored, const cell_format& format,
                         cell_notation notation) {
  if (!format.compact_date.empty()) {
    const auto day = numeric_cell_text(stored, {meaning::date}, notation);
    return day.size() >= 10 && day[4] == '-'
               ? format.prefix + compact(day, format.compact_date) + format.suffix
               : "";
  }
  if (format.picture.empty()) return {};
  const std::string number(as_shown(numeric_cell_text(stored, {}, {})));
  if (number.empty() || number.find_first_not_of("0123456789.") != std::string::npos) return {};
  const auto point = number.find('.'), mark = format.picture.find(decimal_mark);
  auto whole = number.substr(0, point), left = format.picture.substr(0, mark);
  auto decimals = point == std::string::npos ? "" : number.substr(point + 1);
  std::ranges::reverse(whole);
  std::ranges::reverse(left);
  std::size_t end = 0;
  auto out = filled_picture(left, whole, end);
  out.insert(end, whole);
  std::ranges::reverse(out);
  if (mark != std::string::npos)
    out += (notation.decimal_comma ? ',' : '.') +
           filled_picture(format.picture.substr(mark + 1), decimals, end);
  return decimals.empty() ? out : "";
}

}  // namespace millrace::tables
