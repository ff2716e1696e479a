// A sheet is read twice. Its width and its merged cells are known only at its end, and holding all
// cells until then would take many times the memory of the text.
#include "nodes/tables/workbook.hpp"

#include <algorithm>
#include <map>

#include "nodes/tables/workbook_package.hpp"
#include "schemas/text.hpp"

namespace millrace::tables {
namespace {

constexpr std::size_t sheet_rows_max = 1 << 20, sheet_columns_max = 1 << 14;
constexpr std::size_t cell_bytes_max = 1 << 20, merged_ranges_max = 1 << 20;

error bad_sheet(std::string cause) { return {"csv.invalid", std::move(cause)}; }

/// From 1; 0 = not given.
struct cell_address {
  std::size_t row = 0, column = 0;
  bool operator<(const cell_address& other) const {
    return std::pair(row, column) < std::pair(other.row, other.column);
  }
};

cell_address address_in(std::string_view reference) {
  cell_address out;
  for (; !reference.empty() && reference[0] >= 'A' && reference[0] <= 'Z';
       reference.remove_prefix(1))
    out.column = std::min(out.column, sheet_columns_max) * 26 +
                 static_cast<std::size_t>(reference[0] - 'A' + 1);
  out.row = index_in(reference);
  return out;
}

/// Follows the rows and cells of a sheet, and passes on each cell that has content.
class cell_reader : public xml_handler {
 public:
  result<void> open(std::string_view name, const std::vector<xml_attribute>& attributes,
                    std::size_t /*line*/) override {
    in_value_ = in_cell_ && !in_phonetics_ && (name == "v" || name == "t");
    in_phonetics_ = in_phonetics_ || name == "rPh";
    if (name == "is" && in_cell_) value.clear();  // some writers repeat the text as a value
    if (name == "v" && type == "inlineStr" && !value.empty()) in_value_ = false;
    has_formula_ = has_formula_ || name == "f";
    has_value_ = has_value_ || in_value_;
    if (name == "sheetData") in_data_ = true;
    if (!in_data_ || (name != "row" && name != "c")) return {};
    const auto given = address_in(attribute_in(attributes, "r"));
    const auto before = at;
    if (name == "row") {
      at = {given.row != 0 ? given.row : at.row + 1, 0};
    } else {
      at.column = given.column != 0 ? given.column : at.column + 1;
      type = attribute_in(attributes, "t");
      style = index_in(attribute_in(attributes, "s"));
      value.clear();
      in_cell_ = true;
      has_formula_ = has_value_ = false;
    }
    if (before < at && at.row > 0 && at.row <= sheet_rows_max && at.column <= sheet_columns_max)
      return {};
    return bad_sheet("the cells after row " + std::to_string(before.row) +
                     " are out of order or beyond the sheet");
  }

  void text(std::string_view piece) override {
    if (in_value_ && value.size() <= cell_bytes_max) value += piece;
  }

  result<void> close(std::string_view name) override {
    in_value_ = false;
    in_phonetics_ = in_phonetics_ && name != "rPh";
    if (name == "sheetData") in_data_ = false;
    if (name != "c" || !std::exchange(in_cell_, false)) return {};
    if (value.size() > cell_bytes_max)
      return bad_sheet("row " + std::to_string(at.row) + " has a cell of more than 1 MiB");
    const bool is_empty_text = has_value_ && type == "str";
    if (value.empty() && has_formula_ && !is_empty_text) {  // the writer did not calculate it
      type = "e";
      value = "#FORMULA!";
    }
    return value.empty() ? result<void>() : take_cell();
  }

 protected:
  virtual result<void> take_cell() = 0;

  cell_address at;
  std::string type, value;
  std::size_t style = 0;

 private:
  bool in_data_ = false, in_cell_ = false, in_value_ = false, in_phonetics_ = false;
  bool has_formula_ = false, has_value_ = false;
};

class sheet_survey final : public cell_reader {
 public:
  result<void> open(std::string_view name, const std::vector<xml_attribute>& attributes,
                    std::size_t line) override {
    if (name != "mergeCell") return cell_reader::open(name, attributes, line);
    const auto range = attribute_in(attributes, "ref");
    const auto first = address_in(range), last = address_in(range.substr(range.find(':') + 1));
    if (last.row > first.row) last_merged_row.emplace(first, last.row);
    if (last_merged_row.size() <= merged_ranges_max) return {};
    return bad_sheet("more than a million ranges are merged");
  }

  std::size_t width = 0;
  std::map<cell_address, std::size_t> last_merged_row;

 private:
  result<void> take_cell() override {
    width = std::max(width, at.column);
    return {};
  }
};

class sheet_writer final : public cell_reader {
 public:
  sheet_writer(const workbook_package& package, const sheet_survey& survey, bool decimal_comma,
               const std::set<std::size_t>& id_columns)
      : package_(package),
        survey_(survey),
        id_columns_(id_columns),
        notation_{decimal_comma, package.from_1904()},
        columns_(survey.width) {}

  result<void> close(std::string_view name) override {
    return name == "row" && row_bytes_ > 0 ? write_row() : cell_reader::close(name);
  }

  sheet_text out{"\xef\xbb\xbf"};

 private:
  /// A merged cell also stands for the rows below it.
  struct column_value {
    std::string text;
    std::size_t last_row = 0, first_row = 0;
    bool is_number = false;
  };

  std::string number_cell_text() {
    const auto format = package_.format_of(style);
    auto plain = numeric_cell_text(trim_blanks(value), format, notation_);
    const bool is_id = id_columns_.contains(at.column - 1);
    if (!is_id && out.formatted_columns.contains(at.column - 1)) return plain;
    auto shown = displayed_id(trim_blanks(value), format, notation_);
    // A whole number stays whole where the sheet happens to show "101.00".
    if (shown.empty() || shown == plain ||
        (shown.starts_with(plain) && plain.find_first_of(".,") == std::string::npos &&
         shown.find_first_not_of(".,0 ", plain.size()) == std::string::npos))
      return plain;
    if (is_id) return shown;
    out.formatted_columns.insert(at.column - 1);
    return plain;
  }

  result<std::string> cell_text() {
    if (type == "b") return std::string(value == "0" || value == "false" ? "false" : "true");
    if (type.empty() || type == "n") return number_cell_text();
    if (type == "d" && value.substr(std::min<std::size_t>(10, value.size())) == "T00:00:00")
      return value.substr(0, 10);
    if (type != "s") return unescaped_cell_text(value);
    const auto shared = package_.shared_string(index_in(trim_blanks(value)));
    if (!shared) return shared.error();
    return unescaped_cell_text(std::string(*shared));
  }

  result<void> take_cell() override {
    if (at.column > columns_.size()) return bad_sheet("the sheet is damaged");
    auto& column = columns_[at.column - 1];
    if (column.last_row >= at.row) return {};  // covered by a merged cell
    auto read = cell_text();
    if (!read) return read.error();
    row_bytes_ += read->size() + 1;
    const auto merged = survey_.last_merged_row.find(at);
    column = {*std::move(read), merged != survey_.last_merged_row.end() ? merged->second : at.row,
              at.row,
              (type.empty() || type == "n") &&
                  package_.format_of(style).what == cell_format::meaning::number};
    return check_size();
  }

  void write_cell(const std::string& cell) {
    if (cell.find_first_of(";\"\r\n") == std::string::npos) {
      out.text += cell;
      return;
    }
    out.text += '"';
    for (std::size_t i = 0; i < cell.size(); ++i) {
      out.text.append(cell[i] == '"' ? 2 : 1, cell[i]);
      if (cell[i] == '\r' || (cell[i] == '\n' && (i == 0 || cell[i - 1] != '\r')))
        out.continued_lines.push_back(at.row + out.continued_lines.size() + 1);
    }
    out.text += '"';
  }

  result<void> write_row() {
    if (at.row <= rows_written_) return bad_sheet("the sheet is damaged");
    out.text.append(at.row - rows_written_ - 1, '\n');
    rows_written_ = at.row;
    row_bytes_ = 0;
    for (const auto& column : columns_) {
      const bool repeats = column.is_number && column.first_row != at.row;
      if (column.last_row >= at.row)
        write_cell(repeats ? column.text + std::string(merged_mark) : column.text);
      out.text += &column == &columns_.back() ? '\n' : sheet_separator;
      if (auto within = check_size(); !within) return within;
    }
    return {};
  }

  [[nodiscard]] result<void> check_size() const {
    if (out.text.size() + row_bytes_ + 8 * out.continued_lines.size() <= sheet_bytes_max) return {};
    return bad_sheet("the sheet exceeds 64 MiB as text; split it");
  }

  const workbook_package& package_;
  const sheet_survey& survey_;
  const std::set<std::size_t>& id_columns_;
  cell_notation notation_;
  std::vector<column_value> columns_;
  std::size_t rows_written_ = 0, row_bytes_ = 0;
};

std::string sheet_names(const std::vector<workbook_package::sheet>& sheets) {
  std::string names;
  for (const auto& one : sheets) names += (names.empty() ? "\"" : ", \"") + one.name + '"';
  return names;
}

}  // namespace

std::size_t sheet_text::row_at(std::size_t line) const {
  return line - static_cast<std::size_t>(std::ranges::upper_bound(continued_lines, line) -
                                         continued_lines.begin());
}

result<std::vector<std::string>> sheet_names(std::string_view bytes) {
  const auto package = workbook_package::open(bytes);
  if (!package) return package.error();
  std::vector<std::string> out;
  for (const auto& one : package->sheets()) out.push_back(one.name);
  return out;
}

result<sheet_text> read_sheet(std::string_view bytes, const std::string& name, bool decimal_comma) {
  auto out = read_any_sheet(bytes, name, decimal_comma);
  if (out && out->text.empty()) return bad_sheet("the workbook's sheet is empty");
  return out;
}

result<sheet_text> read_any_sheet(std::string_view bytes, const std::string& name,
                                  bool decimal_comma) {
  return read_any_sheet(bytes, name, decimal_comma, {});
}

result<sheet_text> read_any_sheet(std::string_view bytes, const std::string& name,
                                  bool decimal_comma, const std::set<std::size_t>& id_columns) {
  auto package = workbook_package::open(bytes);
  if (!package) return package.error();
  std::vector<workbook_package::sheet> chosen;
  sheet_survey found;
  for (const auto& one : package->sheets()) {
    if (name.empty() ? one.hidden : fold_case(one.name) != fold_case(name)) continue;
    sheet_survey survey;
    if (const auto read = package->read_part(one.part, survey); !read) return read.error();
    if (survey.width == 0 && name.empty()) continue;
    chosen.push_back(one);
    found = std::move(survey);
  }
  if (chosen.size() > 1)
    return bad_sheet("the workbook has data in the sheets " + sheet_names(chosen) +
                     "; choose one with `sheet`");
  if (chosen.empty() && !name.empty())
    return bad_sheet("the workbook has no sheet \"" + name + "\", only " +
                     sheet_names(package->sheets()) + "; correct `sheet`");
  if (found.width == 0) return sheet_text();
  sheet_writer writer(*package, found, decimal_comma, id_columns);
  if (const auto read = package->read_part(chosen[0].part, writer); !read) return read.error();
  return std::move(writer.out);
}

}  // namespace millrace::tables
