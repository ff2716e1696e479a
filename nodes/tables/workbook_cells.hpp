// The text of a workbook's numeric cell. A workbook stores dates, times and padded ids as numbers,
// and only the cell's number format says which it is (ECMA-376 part 1, 18.8.30 and 18.17.4). Pure.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

namespace millrace::tables {

struct cell_format {
  enum class meaning : std::uint8_t { number, date, clock, percent };
  meaning what = meaning::number;
  std::size_t digits = 0;                // of a format such as "000000"
  std::string prefix = {}, suffix = {};  // its literal text, if that has a letter
  std::string compact_date = {};         // a format such as "yymmdd", which lot numbers use
  std::string picture = {};  // for `displayed_id`: the literals, and control characters for digits
};

/// A format that a workbook names only by its number.
[[nodiscard]] cell_format built_in_format(std::size_t id);
/// A format code such as "dd.mm.yyyy" or "#,##0.00".
[[nodiscard]] cell_format custom_format(std::string_view code);

struct cell_notation {
  bool decimal_comma = false;
  bool from_1904 = false;  // the workbook's first day
};

/// Dates are in ISO form. A number has the 15 digits that spreadsheets keep, and its format's text.
/// If its three decimals could be taken for a group of thousands, it ends with "E+00".
[[nodiscard]] std::string numeric_cell_text(std::string_view stored, cell_format format,
                                            cell_notation notation);

/// The cell as the sheet displays it, such as "25-00412" or "41.20", but without groups of
/// thousands. Empty if the format has no fixed pattern, or if it would round the number.
[[nodiscard]] std::string displayed_id(std::string_view stored, const cell_format& format,
                                       cell_notation notation);

}  // namespace millrace::tables
