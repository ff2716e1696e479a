// Splits delimited text into rows and cells. Pure.
//
//   row    = cell *(separator cell) (CRLF / LF / CR / end of text)
//   cell   = *SP ["="] quoted *SP / plain       ; ="0010" is how exports keep zeros for Excel
//   quoted = DQUOTE *(2DQUOTE / any character but DQUOTE) DQUOTE
#pragma once

#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

namespace millrace::tables {

struct raw_row {
  std::vector<std::string> cells;  // trimmed; at least one
  std::size_t size = 0;            // bytes, with the line end
  std::size_t lines = 1;
  std::string_view fault;  // a literal; empty = none
  std::size_t fault_cell = 0;

  /// True for a row of empty cells and for a ruler ("-----").
  [[nodiscard]] bool is_blank() const;
};

/// The first row of `text`. A stray quote spoils only its own line.
[[nodiscard]] raw_row split_row(std::string_view text, char separator);

}  // namespace millrace::tables
