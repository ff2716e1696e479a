// A quote opens a cell only at its start, so inch marks (1/2") need no quoting.
#include "nodes/tables/split.hpp"

#include <algorithm>
#include <optional>

#include "schemas/text.hpp"

namespace millrace::tables {
namespace {

std::size_t count_line_ends(std::string_view text) {
  std::size_t count = 0;
  for (std::size_t i = 0; i < text.size(); ++i)
    count += text[i] == '\r' || (text[i] == '\n' && (i == 0 || text[i - 1] != '\r')) ? 1 : 0;
  return count;
}

std::size_t cell_end(std::string_view text, std::size_t at, char separator) {
  while (at < text.size() && text[at] != separator && text[at] != '\r' && text[at] != '\n') ++at;
  return at;
}

/// Reads a quoted cell at `row.size` and moves past it; nullopt if the cell is plain or faulty.
std::optional<std::string> read_quoted(std::string_view text, char separator, raw_row& row) {
  auto at = row.size;
  while (at < text.size() && text[at] == ' ' && separator != ' ') ++at;
  const bool is_formula = text.substr(at).starts_with("=\"");
  if (!is_formula && !text.substr(at).starts_with('"')) return std::nullopt;
  const auto fail = [&](std::string_view fault) {
    if (row.fault.empty() && !is_formula) {
      row.fault = fault;
      row.fault_cell = row.cells.size();
    }
    return std::nullopt;
  };
  std::string cell;
  for (at += is_formula ? 2 : 1;; ++at) {
    const auto quote = text.find('"', at);
    if (quote == std::string_view::npos) return fail("a quote is not closed");
    cell += text.substr(at, quote - at);
    at = quote + 1;
    if (!text.substr(at).starts_with('"')) break;
    cell += '"';
  }
  const auto end = cell_end(text, at, separator);
  const auto lines = count_line_ends(cell);
  if (!trim_blanks(text.substr(at, end - at)).empty())
    return fail(lines == 0 ? "text after a closing quote" : "a quote is not closed");
  row.size = end;
  row.lines += lines;
  const bool wraps_formula = cell.starts_with("=\"") && cell.find('"', 2) == cell.size() - 1;
  return wraps_formula ? cell.substr(2, cell.size() - 3) : cell;
}

}  // namespace

bool raw_row::is_blank() const {
  return std::ranges::all_of(cells, [](const std::string& cell) {
    return cell.empty() || (cell.size() >= 3 && cell.find_first_not_of('-') == std::string::npos);
  });
}

raw_row split_row(std::string_view text, char separator) {
  raw_row row;
  while (true) {
    if (const auto cell = read_quoted(text, separator, row)) {
      row.cells.emplace_back(trim_blanks(*cell));
    } else {
      const auto end = cell_end(text, row.size, separator);
      row.cells.emplace_back(trim_blanks(text.substr(row.size, end - row.size)));
      row.size = end;
    }
    if (row.size == text.size()) return row;
    if (text[row.size] != separator) break;
    ++row.size;
  }
  row.size += text.substr(row.size).starts_with("\r\n") ? 2 : 1;
  return row;
}

}  // namespace millrace::tables
