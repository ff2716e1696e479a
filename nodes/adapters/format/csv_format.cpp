// Delimited text (RFC 4180). nodes/tables reads it, as for every other table file.
#include <algorithm>
#include <cctype>
#include <map>
#include <sstream>

#include "nodes/adapters/format/lines.hpp"
#include "nodes/adapters/format/syntaxes.hpp"
#include "nodes/adapters/format/tree.hpp"
#include "nodes/tables/reader.hpp"
#include "nodes/tables/split.hpp"
#include "schemas/text.hpp"

namespace millrace::formats {
namespace {

constexpr std::size_t csv_row_bytes_max = 1U << 20U;  // as in tables::reader

/// An object, or a list that starts with a single value.
bool is_csv_row(const json_value& value) {
  return !value.is_array() || (!value.items().empty() && !is_container(value.items().front()));
}

struct csv_columns {
  std::vector<std::string> names;
  std::map<std::string, std::size_t> positions;

  void add(const std::string& name) {
    if (positions.emplace(name, names.size()).second) names.push_back(name);
  }
  void add_members_of(const json_value& tree) {
    for (const auto& member : tree.members()) add(member.key);
    for (const auto& item : tree.items()) add_members_of(item);
  }
};

/// A value under no name would otherwise vanish without a trace.
json_value named_cells(const std::vector<std::string>& names, std::vector<std::string> cells) {
  json_value::object out;
  for (std::size_t i = 0; i < cells.size(); ++i)
    if (!cells[i].empty())
      out.push_back({names[i].empty() ? std::to_string(i + 1) + " (no name)" : names[i],
                     std::move(cells[i])});
  return out;
}

/// Returns 0 if the option is not given.
char separator_in(option_reader& options) {
  const auto* given = options.find("separator");
  if (given == nullptr) return 0;
  const auto text = given->text();
  if (text == "tab" || text == "\t") return '\t';
  if (text.size() == 1 && std::ispunct(static_cast<unsigned char>(text[0])) != 0 && text != "\"")
    return text[0];
  options.refuse("/separator", "must be \"tab\" or one punctuation mark, such as ; or |");
  return 0;
}

class csv_format final : public format {
 public:
  explicit csv_format(option_reader& options)
      : given_separator_(separator_in(options)),
        separator_(given_separator_ != 0 ? given_separator_ : ','),
        has_header_(options.flag("header", true)),
        quoting_(options.choice("quoting", {"minimal", "all", "none"})),
        ends_(options) {
    for (const auto& name : options.names("columns")) columns_.add(name);
  }

  result<std::string> encode(const json_value& tree) const override {
    csv_columns found;
    if (columns_.names.empty() && has_header_) found.add_members_of(tree);
    const auto& columns = columns_.names.empty() ? found : columns_;
    std::string out;
    if (has_header_ && !columns.names.empty()) {
      const json_value header(json_value::array(columns.names.begin(), columns.names.end()));
      if (!append_row(header, columns, out))
        return cannot_write("", "has a column whose name needs quotes");
    }
    const auto written = for_each_line(
        tree, is_csv_row, [&](const json_value& row) { return append_row(row, columns, out); });
    if (!written) return written.error();
    return ends_.finish(std::move(out));
  }

  result<json_value> decode(std::string_view text) const override {
    return all_records(*this, text);
  }

  result<outside_paths> read_records(std::string_view text, const std::string& pointer,
                                     const record_handler& take) const override {
    if (!pointer.empty()) return format::read_records(text, pointer, take);
    const auto read = has_header_ ? read_below_header(text, take) : read_bare_rows(text, take);
    if (!read) return read.error();
    return outside_paths();
  }

  std::string_view name() const override { return "csv"; }
  std::string media_type() const override { return "text/csv"; }

 private:
  result<void> append_row(const json_value& row, const csv_columns& columns,
                          std::string& out) const {
    if (!is_container(row)) return cannot_write("", "must be a row: an object or a list of values");
    if (row.is_object() && columns.names.empty())
      return cannot_write("", "is an object, so the content needs \"columns\"");
    const auto count = columns.names.empty() ? row.items().size() : columns.names.size();
    if (row.is_array() && row.items().size() != count)
      return cannot_write("", "has " + std::to_string(row.items().size()) + " values for " +
                                  std::to_string(count) + " columns");
    const json_value none;
    std::vector<const json_value*> cells(count, &none);
    for (std::size_t i = 0; i < row.items().size(); ++i) cells[i] = &row.items()[i];
    for (const auto& [key, value] : row.members()) {
      const auto column = columns.positions.find(key);
      if (column == columns.positions.end())
        return cannot_write(step_to(key), "is not among the content's \"columns\"");
      cells[column->second] = &value;
    }
    for (std::size_t i = 0; i < count; ++i) {
      if (i > 0) out += separator_;
      if (const auto* problem = append_cell(*cells[i], count == 1, out))
        return cannot_write(step_to(row.is_array() ? std::to_string(i) : columns.names[i]),
                            problem);
    }
    ends_.end_line(out);
    return {};
  }

  /// Returns why the value cannot be written, or null.
  const char* append_cell(const json_value& value, bool is_alone, std::string& out) const {
    if (is_container(value))
      return "must be a single value; use \"$encode\" for a document in a cell";
    const auto text = value.text();
    if (text.find('\0') != std::string::npos) return "has a NUL character";
    const bool has_syntax =
        text.find_first_of(std::string{separator_, '\r', '\n'}) != std::string::npos;
    if (quoting_ == "none") {
      if (has_syntax || trim_blanks(text).starts_with('"'))
        return "has a separator, line break or opening quote, but \"quoting\" is none";
      out += text;
    } else if (quoting_ == "all" || has_syntax || text.find('"') != std::string::npos ||
               trim_blanks(text).size() != text.size() || (is_alone && text.empty())) {
      out += '"';
      for (const char c : text) out.append(c == '"' ? 2 : 1, c);
      out += '"';
    } else {
      out += text;
    }
    return nullptr;
  }

  result<void> read_below_header(std::string_view text, const record_handler& take) const {
    if (trim_blanks(text).empty())
      return error{"document.incomplete", "The table is empty: it has not even a header."};
    std::istringstream in{std::string(text)};
    auto table = tables::reader::open(in, {given_separator_, {}, columns_.names});
    if (!table)
      return error{"document.invalid", "The table cannot be read: " + table.error().detail + '.'};
    auto names = table->columns();
    for (const auto& declared : columns_.names)
      if (const auto position = table->find(declared)) names[*position] = declared;
    while (auto row = table->next()) {
      if (!row->fault.empty())
        return cannot_read(row->line, row->fault_column.empty()
                                          ? row->fault
                                          : "column " + row->fault_column + ": " + row->fault);
      if (auto taken = take(named_cells(names, std::move(row->cells)), row->line); !taken)
        return taken;
    }
    return {};
  }

  result<void> read_bare_rows(std::string_view text, const record_handler& take) const {
    const auto& names = columns_.names;
    for (std::size_t next_line = 1; !text.empty();) {
      auto row = tables::split_row(text.substr(0, csv_row_bytes_max), separator_);
      const auto line = std::exchange(next_line, next_line + row.lines);
      if (row.size == csv_row_bytes_max) return cannot_read(line, "the line is longer than 1 MiB");
      if (!row.fault.empty())
        return cannot_read(
            line, "field " + std::to_string(row.fault_cell + 1) + ": " + std::string(row.fault));
      if (text.substr(0, row.size).find('\0') != text.npos)
        return cannot_read(line, "a field contains a NUL character");
      text.remove_prefix(row.size);
      if (row.is_blank()) continue;
      if (!names.empty() && row.cells.size() != names.size())
        return cannot_read(line, std::to_string(row.cells.size()) +
                                     " fields where \"columns\" has " +
                                     std::to_string(names.size()));
      for (auto& cell : row.cells) cell = to_nfc(cell);
      auto record = names.empty()
                        ? json_value(json_value::array(row.cells.begin(), row.cells.end()))
                        : named_cells(names, std::move(row.cells));
      if (auto taken = take(std::move(record), line); !taken) return taken;
    }
    return {};
  }

  char given_separator_, separator_;
  bool has_header_;
  std::string quoting_;
  line_ends ends_;
  csv_columns columns_;
};

}  // namespace

format_ptr csv_syntax(option_reader& options) { return std::make_shared<csv_format>(options); }

}  // namespace millrace::formats
