// Every separator is tried on the first rows. The row with the most required columns wins, so that
// an error can name the columns that the intended header lacks.
#include "nodes/tables/header.hpp"

#include <algorithm>
#include <set>
#include <utility>

#include "nodes/common/comma_list.hpp"
#include "nodes/tables/split.hpp"
#include "schemas/text.hpp"

namespace millrace::tables {
namespace {

constexpr std::size_t rows_searched = 100;

struct candidate {
  char separator;
  std::vector<raw_row> rows = {};
  std::optional<std::size_t> best = {};  // in `rows`
  std::vector<std::string> missing = {};
  std::size_t score = 0;  // of `best`, by `layout::is_heading`

  [[nodiscard]] const std::vector<std::string>& columns() const { return rows[*best].cells; }
  [[nodiscard]] bool beats(const candidate& other) const {
    if (!best || !other.best) return best.has_value();
    if (score != other.score) return score > other.score;
    if (missing.size() != other.missing.size()) return missing.size() < other.missing.size();
    return columns().size() > other.columns().size();
  }
};

error bad_header(std::string detail) { return {"csv.invalid", std::move(detail)}; }

/// "Supplier Lot" and "supplier_lot" are the same column.
std::string column_key(std::string_view name) {
  auto key = fold_case(trim_blanks(name));
  const auto is_gap = [](char c) { return c == ' ' || c == '\n' || c == '\r'; };
  key.erase(
      std::unique(key.begin(), key.end(), [&](char a, char b) { return is_gap(a) && is_gap(b); }),
      key.end());
  std::ranges::replace_if(key, is_gap, '_');
  return key;
}

std::string separator_name(char c) { return c == '\t' ? "a tab" : std::string{'"', c, '"'}; }

/// Known headings count most. Where there are none, it is the row with the most words.
std::size_t heading_score(const raw_row& row, const layout& expected) {
  // A form's "Date: 3.11.2025", or a row of data with the word "Batch", has values beside its
  // words.
  const bool is_note =
      std::ranges::any_of(row.cells,
                          [](const std::string& cell) {
                            return cell.find_first_of("0123456789") != std::string::npos &&
                                   cell.find_first_not_of("0123456789.,-/: ") == std::string::npos;
                          }) &&
      std::ranges::count_if(row.cells, expected.is_heading) < 3;
  const std::size_t known_weight = is_note ? 1 : 4;
  std::set<std::string_view> seen;
  std::size_t score = 0;
  for (const auto& cell : row.cells)
    if (!cell.empty() && seen.insert(cell).second)
      score += expected.is_heading(cell)                               ? known_weight
               : cell.find_first_of("0123456789") == std::string::npos ? 1
                                                                       : 0;
  return seen.size() > 1 ? score : 0;
}

bool is_table_start(const raw_row& first, const raw_row& second, const layout& expected) {
  constexpr std::ptrdiff_t headings_min = 3;
  const auto has_digit = [](const std::string& cell) {
    return cell.find_first_of("0123456789") != std::string::npos;
  };
  return std::ranges::count_if(first.cells, expected.is_heading) >= headings_min &&
         std::ranges::none_of(second.cells, expected.is_heading) &&
         std::ranges::count_if(second.cells, has_digit) > 1;
}

candidate try_separator(std::string_view text, char separator, const layout& expected) {
  candidate out{separator};
  bool has_data = false;
  while (!text.empty() && out.rows.size() < rows_searched) {
    const auto& one = out.rows.emplace_back(split_row(text, separator));
    text.remove_prefix(one.size);
    // A header that has data below it stays, or the rows above a later one would be lost.
    has_data |= out.score != 0 && out.rows.size() == *out.best + 2 &&
                is_table_start(out.rows[*out.best], one, expected);
    if (expected.is_heading != nullptr && !one.is_blank() && !has_data)
      if (const auto score = heading_score(one, expected); score > out.score) {
        out.best = out.rows.size() - 1;
        out.score = score;
      }
    if (one.is_blank() || (out.best && out.missing.empty())) continue;
    auto missing = expected.required;
    std::erase_if(missing, [&](const auto& n) { return find_column(one.cells, n).has_value(); });
    if (out.best && missing.size() >= out.missing.size()) continue;
    out.best = out.rows.size() - 1;
    out.missing = std::move(missing);
  }
  return out;
}

/// `text` starts after `skipped` lines.
candidate try_line(std::string_view text, char separator, std::size_t skipped,
                   const layout& expected) {
  candidate out{separator};
  for (auto line = skipped + 1; !text.empty() && out.rows.size() < rows_searched;) {
    const auto& one = out.rows.emplace_back(split_row(text, separator));
    text.remove_prefix(one.size);
    if (line == expected.header_line && !one.is_blank()) out.best = out.rows.size() - 1;
    line += one.lines;
  }
  return out;
}

void keep_top_rows(const candidate& found, header& out) {
  constexpr std::size_t rows_below = 15;
  auto line = out.lines + 1;
  for (std::size_t i = 0; i < found.rows.size() && i <= *found.best + rows_below; ++i) {
    if (!found.rows[i].is_blank()) out.top_rows.push_back({line, found.rows[i].cells, {}, {}});
    line += found.rows[i].lines;
  }
}

/// Without required columns, the header is the first row that has the most optional ones.
layout with_required_columns(std::string_view text, char named, layout expected) {
  if (!expected.required.empty() || expected.optional.empty()) return expected;
  for (const char separator : named != 0 ? std::string(1, named) : std::string(",;\t|")) {
    auto rest = text;
    for (std::size_t count = 0; !rest.empty() && count < rows_searched; ++count) {
      const auto one = split_row(rest, separator);
      rest.remove_prefix(one.size);
      std::vector<std::string> present;
      for (const auto& name : expected.optional)
        if (find_column(one.cells, name) && !find_column(present, name)) present.push_back(name);
      if (present.size() > expected.required.size()) expected.required = std::move(present);
    }
  }
  return expected;
}

/// Excel's first line "sep=;". Returns the separator, or 0.
char declared_separator(std::string_view text) {
  if (text.starts_with('"')) text.remove_prefix(1);
  const bool declared = text.size() > 5 && fold_case(text.substr(0, 4)) == "sep=" &&
                        std::string{'\r', '\n', '"', text[4]}.find(text[5]) != std::string::npos;
  return declared && text[4] != '\r' && text[4] != '\n' && text[4] != '"' ? text[4] : '\0';
}

result<void> check_columns(const candidate& found, const layout& expected) {
  if (!std::ranges::all_of(found.columns(), is_utf8))
    return bad_header("the header is not UTF-8" + std::string(encoding_advice));
  if (const auto fault = found.rows[*found.best].fault; !fault.empty())
    return bad_header("the header: " + std::string(fault));
  if (expected.is_heading != nullptr) return {};
  if (!found.missing.empty())
    return bad_header((found.missing.size() == expected.required.size()
                           ? "no header with the required columns "
                           : "the header lacks the column ") +
                      comma_list(found.missing));
  auto known = expected.required;
  known.insert(known.end(), expected.optional.begin(), expected.optional.end());
  std::set<std::string> seen;
  for (const auto& name : found.columns()) {
    if (name.empty()) continue;
    const bool is_read = known.empty() || find_column(known, name);
    if (!is_read && expected.reject_unknown)
      return bad_header("unknown column " + name + "; the columns are " + comma_list(known));
    if (is_read && !seen.insert(column_key(name)).second)
      return bad_header("column " + name + " is there twice");
  }
  return {};
}

/// Sorting a sheet can move its header below some data, which must not be skipped as titles.
bool looks_like_data(const raw_row& above, const candidate& found, const layout& expected) {
  if (expected.required.size() < 2 || above.cells.size() != found.columns().size()) return false;
  std::size_t filled = 0;
  bool has_digit = false;
  for (const auto& name : expected.required) {
    const auto& cell = above.cells[*find_column(found.columns(), name)];
    filled += cell.empty() ? 0 : 1;
    has_digit = has_digit || cell.find_first_of("0123456789") != std::string::npos;
  }
  return has_digit && filled >= std::min<std::size_t>(expected.required.size(), 4) &&
         static_cast<std::size_t>(std::ranges::count(above.cells, "")) + 3 <= above.cells.size();
}

/// An unquoted separator in a value also adds a cell, and looks like padding if the row's last
/// value is empty. Rows may therefore differ only if that value is always there, and never between
/// commas.
bool rows_are_padded(const candidate& found, const layout& expected) {
  const bool may_differ =
      found.separator != ',' && find_column(expected.required, found.columns().back());
  for (auto i = *found.best + 1; i < found.rows.size(); ++i) {
    const auto& one = found.rows[i];
    if (one.is_blank() || one.cells.size() > found.columns().size()) continue;
    if (!may_differ || one.cells.back().empty()) return false;
  }
  return true;
}

}  // namespace

bool is_same_column(std::string_view a, std::string_view b) {
  const auto is_plain = [](std::string_view name) {
    return std::all_of(name.begin(), name.end(),
                       [](char c) { return (c & 0x80) == 0 && c >= ' '; }) &&
           name.find("  ") == std::string_view::npos;
  };
  if (!is_plain(a) || !is_plain(b)) return column_key(a) == column_key(b);
  const auto folded = [](char c) { return c == ' ' ? '_' : c >= 'A' && c <= 'Z' ? c + 32 : c; };
  a = trim_blanks(a);
  b = trim_blanks(b);
  return std::equal(a.begin(), a.end(), b.begin(), b.end(),
                    [&](char x, char y) { return folded(x) == folded(y); });
}

std::optional<std::size_t> find_column(const std::vector<std::string>& columns,
                                       std::string_view name) {
  for (std::size_t i = 0; i < columns.size(); ++i)
    if (is_same_column(columns[i], name)) return i;
  return std::nullopt;
}

result<header> find_header(std::string_view text, const layout& given) {
  header out;
  char named = given.separator;
  if (const char declared = declared_separator(text)) {
    named = declared;
    out.size = split_row(text, named).size;
    out.lines = 1;
    text.remove_prefix(out.size);
  }
  const auto expected = with_required_columns(text, named, given);
  const auto attempt = [&](char separator) {
    return expected.header_line != 0 ? try_line(text, separator, out.lines, expected)
                                     : try_separator(text, separator, expected);
  };
  auto found = attempt(named != 0 ? named : ',');
  if (named == 0 || !found.missing.empty())
    for (const char separator : {',', ';', '\t', '|'})
      if (auto other = attempt(separator); other.beats(found)) found = std::move(other);
  if (!found.best)
    return bad_header(expected.header_line == 0
                          ? "the file is empty"
                          : "the chosen header row is empty, or not among the first 100");
  if (expected.is_heading != nullptr) keep_top_rows(found, out);
  if (named != 0 && found.separator != named && found.missing.size() < expected.required.size())
    return bad_header("the separator seems to be " + separator_name(found.separator) + ", not " +
                      separator_name(named) + "; correct or remove the `separator` setting");
  auto first_adjoining = *found.best;  // a blank row sets a title apart, and sorting leaves none
  while (first_adjoining > 0 && !found.rows[first_adjoining - 1].is_blank()) --first_adjoining;
  for (std::size_t i = 0; i <= *found.best; ++i) {
    if (i >= first_adjoining && i < *found.best && found.missing.empty() &&
        looks_like_data(found.rows[i], found, expected))
      return bad_header("line " + std::to_string(out.lines + 1) +
                        " looks like data but is above the header; move or delete it");
    out.first_line = out.lines + 1;
    out.size += found.rows[i].size;
    out.lines += found.rows[i].lines;
  }
  if (const auto checked = check_columns(found, given); !checked)
    return bad_header("line " + std::to_string(out.lines) + ": " + checked.error().detail);
  out.columns = found.columns();
  out.separator = found.separator;
  out.allows_padding = rows_are_padded(found, given);
  return out;
}

}  // namespace millrace::tables
