// Numbers, dates and truth values in the cells of table files. A value is read as its writer meant
// it or rejected: an error's detail quotes the value and gives the cause, the caller adds the
// place.
#pragma once

#include <array>
#include <optional>
#include <string>
#include <string_view>

#include "schemas/native.hpp"

namespace millrace::tables {

enum class decimal_sign {
  point,
  comma,
  assumed_point,  // a point, but "1,200" is rejected as ambiguous
  unknown  // either is read where it cannot separate thousands: "0,25", "12.5", but not "1.200"
};

/// The sign of a file from its `decimal_comma` setting. Without the setting, a comma-separated file
/// has decimal points, and the sign of any other is unknown.
[[nodiscard]] decimal_sign decimal_sign_of(std::optional<bool> decimal_comma, char separator);

struct rounded_number {
  decimal value;
  int remainder = 0;  // the sign of the written number minus `value`
};

/// "1.234,5", "1 234,5", "1'234.5", "0012", "12,5-", "5e-05", rounded to six decimals. The noise of
/// a printed double ("12.699999999999999") is no remainder. Errors: decimal.syntax, decimal.range.
[[nodiscard]] result<rounded_number> read_rounded_number(std::string_view cell, decimal_sign sign);

/// The same without rounding. Further error: decimal.scale.
[[nodiscard]] result<decimal> read_number(std::string_view cell, decimal_sign sign);

inline constexpr std::array<std::string_view, 12> month_names{
    "January", "February", "March",     "April",   "May",      "June",
    "July",    "August",   "September", "October", "November", "December"};

/// A workbook's number without the "E+00" that keeps three decimals from being read as thousands.
[[nodiscard]] std::string_view as_shown(std::string_view cell);
/// Whether the cell is the label of a sum row, such as "Total".
[[nodiscard]] bool names_sum(std::string_view cell);

/// Why a cell cannot be an id, because a spreadsheet has made "4,00123E+11" or "#N/A" of it. Empty
/// if it can.
[[nodiscard]] std::string spreadsheet_damage(std::string_view cell);

/// The order of day, month and year where a date does not show it.
enum class date_order { unknown, dmy, mdy, ymd };

/// Unknown for any other name than "dmy", "mdy" and "ymd".
[[nodiscard]] date_order date_order_named(std::string_view name);

/// "2030-12-24", "24.12.2030", "12/24/2030", "24 Dec 2030" or "20301224" as "2030-12-24"; "" for an
/// empty cell and for SAP's empty date (all zeros). Error: time.syntax, also for "03/04/2030" and
/// two-digit years unless `order` is known.
[[nodiscard]] result<std::string> read_date(std::string_view cell,
                                            date_order order = date_order::unknown);

/// The instant that a date without a time stands for.
enum class date_means { start_of_day, end_of_day };

/// A date as above, optionally with a time and a UTC offset; without an offset it is in `zone`. An
/// empty date gives a timestamp that is not `given()`. Errors: time.syntax, time.range.
[[nodiscard]] result<timestamp> read_time(std::string_view cell, std::string_view zone,
                                          date_means date_only = date_means::start_of_day,
                                          date_order order = date_order::unknown);

/// true, yes, 1, x or false, no, 0, in any case. Error: csv.invalid.
[[nodiscard]] result<bool> read_truth(std::string_view cell);

}  // namespace millrace::tables
