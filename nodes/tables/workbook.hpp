// A sheet of an .xlsx workbook as delimited text, so that the table reader treats both alike.
// docs/reference/table-files.md says how cells are read.
#pragma once

#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "schemas/result.hpp"

namespace millrace::tables {

inline constexpr char sheet_separator = ';';
/// Follows a number that only repeats a merged cell of the row above: a ditto mark.
inline constexpr std::string_view merged_mark = "\xe3\x80\x83";

/// True for every ZIP archive; `read_sheet` explains those that are no workbook.
[[nodiscard]] inline bool is_workbook(std::string_view bytes) {
  return bytes.starts_with("PK\x03\x04");
}

struct sheet_text {
  std::string text;  // UTF-8 with a byte order mark
  /// The lines that continue a row, because a cell has a line break. Ascending.
  std::vector<std::size_t> continued_lines = {};
  /// The columns, from 0, in which a number format would give an id another spelling.
  std::set<std::size_t> formatted_columns = {};

  /// The sheet's number of the row that starts at that line of the text.
  [[nodiscard]] std::size_t row_at(std::size_t line) const;
};

/// The sheet of that name, or without one the only visible sheet that has cells. Numbers are
/// written with that decimal sign. Error: csv.invalid.
[[nodiscard]] result<sheet_text> read_sheet(std::string_view bytes, const std::string& name,
                                            bool decimal_comma);
/// The same, but an empty sheet is no error, and has no text.
[[nodiscard]] result<sheet_text> read_any_sheet(std::string_view bytes, const std::string& name,
                                                bool decimal_comma);
/// The same, with the numbers in `id_columns` as the sheet displays them.
[[nodiscard]] result<sheet_text> read_any_sheet(std::string_view bytes, const std::string& name,
                                                bool decimal_comma,
                                                const std::set<std::size_t>& id_columns);
/// With the hidden ones.
[[nodiscard]] result<std::vector<std::string>> sheet_names(std::string_view bytes);

}  // namespace millrace::tables
