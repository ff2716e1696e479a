// Writes an .xlsx workbook. Text is stored as text, so a spreadsheet never evaluates it.
#pragma once

#include <string>
#include <variant>
#include <vector>

#include "schemas/native.hpp"
#include "schemas/result.hpp"

namespace millrace::tables {

/// "2026-12-24", or empty.
struct day_cell {
  std::string iso;
};
using written_cell = std::variant<std::string, decimal, day_cell>;

struct written_sheet {
  std::string name;
  std::vector<std::vector<written_cell>> rows = {};
  bool is_table = true;  // the first row has the headings, by which a user can sort and filter
};

/// Error: request.too_large.
[[nodiscard]] result<std::string> write_workbook(const std::vector<written_sheet>& sheets);

inline constexpr const char* workbook_media_type =
    "application/vnd.openxmlformats-officedocument.spreadsheetml.sheet";

}  // namespace millrace::tables
