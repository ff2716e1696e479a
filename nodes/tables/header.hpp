// Finds a table's header and separator below title rows, or explains why there is none. Pure.
#pragma once

#include "nodes/tables/reader.hpp"

namespace millrace::tables {

struct header {
  std::vector<std::string> columns;
  char separator = ',';
  std::size_t size = 0, lines = 0;  // bytes and lines up to the first row of data
  /// Rows may end with more empty cells than the header has.
  bool allows_padding = false;
  std::size_t first_line = 0;
  std::vector<row> top_rows = {};  // only with `layout::is_heading`
};

/// Searches `text`, the start of a file. Error: csv.invalid.
[[nodiscard]] result<header> find_header(std::string_view text, const layout& expected);

/// True if two names differ only in letter case, outer blanks, or a blank in place of '_'.
[[nodiscard]] bool is_same_column(std::string_view a, std::string_view b);

/// The position of a column, regardless of letter case and outer blanks.
[[nodiscard]] std::optional<std::size_t> find_column(const std::vector<std::string>& columns,
                                                     std::string_view name);

inline constexpr std::string_view encoding_advice =
    "; set `encoding` to the file's, such as windows-1252 or windows-1250";

}  // namespace millrace::tables
