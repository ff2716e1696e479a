// The table reader finds the rows; their line numbers then locate the original bytes.
// A record's format is "csv" followed by the file's separator.
#include "nodes/adapters/exchange/csv_records.hpp"

#include <algorithm>
#include <set>
#include <sstream>
#include <utility>

#include "nodes/adapters/kit/xml/xml_text.hpp"
#include "nodes/adapters/mapping/mapping_template.hpp"
#include "nodes/tables/expected_sheet.hpp"
#include "nodes/tables/header.hpp"
#include "nodes/tables/workbook.hpp"
#include "schemas/text.hpp"

namespace millrace::documents {
namespace {

constexpr std::string_view typed_columns[] = {"number_columns", "date_columns", "time_columns",
                                              "expiry_columns", "flag_columns"};

/// The names after "/ and {/ in a mapping's text: the columns that it may read.
std::vector<std::string> pointer_names(const std::string& mapping_text) {
  std::vector<std::string> out;
  std::set<std::string> seen;
  for (auto at = mapping_text.find('/', 1); at != std::string::npos;
       at = mapping_text.find('/', at + 1)) {
    if (mapping_text[at - 1] != '"' && mapping_text[at - 1] != '{') continue;
    auto name = mapping_text.substr(at + 1, mapping_text.find_first_of("\"}", at) - at - 1);
    if (name.find('/') == std::string::npos) name = member_name(name);
    if (!name.empty() && seen.insert(name).second) out.push_back(std::move(name));
  }
  return out;
}

/// Adds the columns from which a part of a mapping takes a lot's id, or a field such as
/// `supplier_lot`.
void add_lot_columns(const json_value& part, std::vector<std::string>& to) {
  for (const auto& item : part.items()) add_lot_columns(item, to);
  for (const auto& [name, value] : part.members()) {
    const auto noun = name.substr(name.rfind('_') + 1);
    const bool is_lot = noun == "batch" || noun == "batches" || noun == "lot" || noun == "lots" ||
                        (name == "id" && part.text("kind") == "batch");
    if (is_lot)
      std::ranges::copy(pointer_names(value.dump()), std::back_inserter(to));
    else
      add_lot_columns(value, to);
  }
}

/// Columns are spelled as in the mapping, else as in the settings, else as in the header.
json_value cells_by_name(const tables::reader& table, const tables::layout& layout,
                         const tables::row& row) {
  auto columns = table.columns();
  for (const auto* declarations : {&layout.required, &layout.optional})
    for (const auto& declared : *declarations)
      if (const auto position = table.find(declared)) columns[*position] = declared;
  json_value::object cells;
  for (std::size_t i = 0; i < columns.size(); ++i)
    if (!columns[i].empty() && !row.cells[i].empty()) cells.push_back({columns[i], row.cells[i]});
  std::ranges::stable_sort(cells, {}, &json_value::member::key);
  return cells;
}

/// Hands out the lines of a text in order. LF, CRLF and CR each end a line.
struct line_cursor {
  std::string_view rest;
  std::size_t line = 1;

  std::string_view take_until(std::size_t next_line) {
    std::size_t size = 0;
    for (; line < next_line && size < rest.size(); ++line) {
      size = std::min(rest.find_first_of("\r\n", size), rest.size() - 1);
      size += rest.substr(size, 2) == "\r\n" ? 2 : 1;
    }
    return std::exchange(rest, rest.substr(size)).substr(0, size);
  }
};

/// "" stands for an empty value, such as SAP's date 00000000.
result<json_value> typed_cell(std::string_view type, const std::string& cell,
                              const connectors::value_reader& values, std::string_view time_zone) {
  const auto as = [](const auto& read, auto convert) -> result<json_value> {
    if (!read) return read.error();
    return json_value(convert(*read));
  };
  if (type == "number_columns")
    return as(values.number(cell), [](decimal value) { return value.to_string(); });
  if (type == "date_columns") return as(values.date(cell), std::identity());
  if (type == "flag_columns") return as(tables::read_truth(cell), std::identity());
  const auto date_only =
      type == "expiry_columns" ? tables::date_means::end_of_day : tables::date_means::start_of_day;
  return as(values.time(cell, time_zone, date_only),
            [](timestamp at) { return at.given() ? at.to_string() : ""; });
}

}  // namespace

tables::layout csv_layout(const connectors::setting_values& settings) {
  tables::layout out;
  if (const auto separator = settings.text("separator"); !separator.empty())
    out.separator = separator == "tab" ? '\t' : separator.front();
  out.encoding = settings.text("encoding");
  out.sheet = settings.text("sheet");
  out.decimal_comma = settings.boolean("decimal_comma");
  out.required = settings.list("columns");
  out.optional = pointer_names(settings.text("mapping"));
  if (const auto mapping = json_value::parse(settings.text("mapping"));
      mapping && mapping->has("inbound"))
    add_lot_columns(*mapping->find("inbound"), out.lot_columns);
  for (const auto setting : typed_columns)
    for (auto& column : settings.list(setting)) {
      std::erase_if(out.lot_columns,
                    [&](const auto& name) { return tables::is_same_column(name, column); });
      if (std::ranges::count(out.required, column) == 0) out.required.push_back(std::move(column));
    }
  return out;
}

result<void> split_csv(const std::string& content, const tables::layout& given,
                       const row_handler& handler) {
  auto layout = given;
  tables::sheet_text sheet;
  std::istringstream in;
  if (tables::is_workbook(content)) {
    auto read = tables::read_expected_sheet(content, layout);
    if (!read) return read.error();
    sheet = *std::move(read);
    in.str(std::exchange(sheet.text, {}));
    layout.separator = tables::sheet_separator;
    layout.from_workbook = true;
  } else if (content.starts_with("\xFF\xFE") || content.starts_with("\xFE\xFF") ||
             fold_case(layout.encoding).starts_with("utf-16")) {  // lines cannot be cut bytewise
    const auto text = decode_text(content, layout.encoding);
    if (!text) return text.error();
    in.str("\xEF\xBB\xBF" + *text);
  } else {
    in.str(content);
  }
  const std::string place = tables::is_workbook(content) ? "row " : "line ";
  auto table = tables::reader::open(in, layout);
  if (!table) return table.error();
  line_cursor lines{in.view()};
  auto row = table->next();
  const std::string header(row ? lines.take_until(row->line) : "");
  while (row) {
    auto next = table->next();
    connectors::input_record record{
        {},
        header,
        place + std::to_string(sheet.row_at(row->line)),
        std::string(layout.from_workbook ? "csv-sheet" : "csv") + table->separator()};
    record.content += lines.take_until(next ? next->line : SIZE_MAX);
    const auto cells = row->fault.empty() ? cells_by_name(*table, layout, *row) : json_value();
    if (auto taken = handler(std::move(record), cells); !taken) return taken;
    row = std::move(next);
  }
  return {};
}

result<csv_row> read_csv_record(const connectors::input_record& record, tables::layout layout,
                                const connectors::setting_values& settings,
                                std::string_view time_zone) {
  layout.separator = record.format.back();
  layout.from_workbook = record.format.starts_with("csv-sheet");
  std::istringstream in(record.content);
  auto table = tables::reader::open(in, layout);
  if (!table) return table.error();
  auto row = table->next();
  const auto invalid = [](const std::string& column, const std::string& why) {
    return error{"csv.invalid", column.empty() ? why : "Column " + column + ": " + why};
  };
  // A row with too few or too many cells is still searched for its stop.
  const bool is_uneven = row && row->fault_column.empty() && row->cells.size() > 1 &&
                         row->cells.size() != table->columns().size();
  if (is_uneven) {
    row->cells.resize(table->columns().size());
    for (auto& cell : row->cells) cell = is_utf8(cell) ? to_nfc(cell) : "";
  }
  if (row && !row->fault.empty() && !row->has_other_cells && !is_uneven)
    return invalid(row->fault_column, row->fault);
  if (!row || table->next()) return invalid("", "A record is the header and exactly one row.");
  record_form form{record_origin::row, table->separator(), table->columns()};
  if (!row->fault.empty()) form.fault = invalid(row->fault_column, row->fault).detail;
  form.may_be_shifted = is_uneven;
  form.is_from_workbook = layout.from_workbook;
  for (const auto column : row->merged) form.merged_columns.push_back(table->columns()[column]);
  auto cells = cells_by_name(*table, layout, *row).members();
  const connectors::value_reader values(settings, table->separator());
  for (const auto type : typed_columns)
    for (const auto& column : settings.list(type)) {
      const auto cell = std::ranges::find_if(
          cells, [&](const auto& one) { return tables::is_same_column(one.key, column); });
      if (cell == cells.end()) continue;
      auto value = typed_cell(type, cell->value.text(), values, time_zone);
      if (!value && form.fault.empty()) form.fault = invalid(column, value.error().detail).detail;
      cell->value = value ? *std::move(value) : json_value();
      form.typed_columns.push_back(column);
    }
  std::erase_if(cells, [](const auto& cell) { return cell.value.text().empty(); });
  // A value under no name would otherwise vanish without a trace.
  for (std::size_t i = 0; i < row->cells.size(); ++i)
    if (table->columns()[i].empty() && !row->cells[i].empty())
      cells.push_back({std::to_string(i + 1) + " (no name)", row->cells[i]});
  return csv_row{std::move(cells), std::move(form)};
}

}  // namespace millrace::documents
