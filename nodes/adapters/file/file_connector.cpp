// Rows of tables, JSON documents, JSON Lines and XML elements all become JSON records, which the
// endpoint's mapping turns into commands. The further lines of a record's format name the parts of
// its file that are in no record.
#include "nodes/adapters/file/file_connector.hpp"

#include <sstream>

#include "nodes/adapters/file/csv_records.hpp"
#include "nodes/adapters/format/xml_records.hpp"
#include "nodes/adapters/kit/files/drop_folder.hpp"
#include "nodes/adapters/kit/part_topics.hpp"
#include "nodes/adapters/kit/record_list.hpp"
#include "nodes/adapters/kit/translation.hpp"
#include "nodes/adapters/mapping/mapping_inbound.hpp"
#include "nodes/adapters/mapping/mapping_template.hpp"
#include "nodes/tables/workbook.hpp"
#include "schemas/text.hpp"

namespace millrace::connectors {
namespace {

using documents::row_handler;

constexpr std::string_view cut_format = "cut ";

/// Strings trimmed and in NFC, like the cells of a table.
json_value with_clean_text(const json_value& value) {
  if (value.is_string()) return to_nfc(trim_blanks(value.text()));
  json_value::array items;
  for (const auto& item : value.items()) items.push_back(with_clean_text(item));
  if (value.is_array()) return items;
  json_value::object members;
  for (const auto& one : value.members()) members.push_back({one.key, with_clean_text(one.value)});
  return value.is_object() ? json_value(std::move(members)) : value;
}

/// The paths of the lists of objects in a JSON document, whose own records have been taken out, and
/// of its values about lots. A leading ! marks a value that the records must not be applied
/// without.
void find_other_parts(const json_value& value, const std::string& path,
                      std::vector<std::string>& found) {
  constexpr std::size_t paths_max = 20;
  const auto name = member_name(path), text = value.text();
  const auto topics = text.empty() ? 0U : documents::topics_of(name, text);
  // A lot number here may be that of the export itself.
  if (documents::states_stop(name, text) || (topics & documents::topic::expiry) != 0)
    found.insert(found.begin(), '!' + path);
  else if (topics != 0 || (!value.items().empty() && value.items().front().is_object()))
    found.push_back(path);
  if (found.size() > paths_max) found.back() = "...";
  if (found.size() > paths_max + 1) found.erase(found.end() - 2);
  for (const auto& [key, member] : value.members())
    find_other_parts(member, path + pointer_step(key), found);
}

result<std::vector<input_record>> with_outside_parts(result<std::vector<input_record>> records,
                                                     const std::vector<std::string>& paths) {
  constexpr std::size_t path_bytes_max = 100, bytes_max = 300;  // every record repeats them
  std::string lines;
  for (const auto& path : paths) {
    const bool fits = path.size() <= path_bytes_max && lines.size() <= bytes_max;
    lines += '\n' + (fits ? path : "...");
    if (lines.size() > bytes_max && !fits) break;
  }
  if (records)
    for (auto& record : *records) record.format += lines;
  return records;
}

class file_input final : public documents::drop_folder_input {
 public:
  file_input(const endpoint_context& served, std::shared_ptr<const inbound_mapping> rules)
      : drop_folder_input(served),
        mapping_(std::move(rules)),
        layout_(documents::csv_layout(served.settings)) {}

  [[nodiscard]] bool maps_without_state() const override { return true; }

  result<std::vector<input_record>> split(const pushed_message& message) override {
    const auto format = format_of(message.body);
    if (format == "csv")
      return collect(message, [&](const row_handler& add) {
        return documents::split_csv(message.body, layout_, add);
      });
    const auto text = documents::decode_text(message.body, endpoint().settings.text("encoding"));
    if (!text) return text.error();
    std::vector<std::string> outside;
    auto records = collect(message, [&](const row_handler& add) {
      return format == "xml" ? split_elements(*text, add, outside)
                             : split_json(*text, add, outside);
    });
    if (records || format == "xml" || records.error().code.starts_with("mapping.") ||
        !is_json_lines(*text))
      return with_outside_parts(std::move(records), outside);
    return collect(message, [&](const row_handler& add) { return split_lines(*text, add); });
  }

 private:
  /// Gives the records that `read` finds their keys and sources.
  [[nodiscard]] result<std::vector<input_record>> collect(
      const pushed_message& message,
      const std::function<result<void>(const row_handler&)>& read) const {
    record_list records;
    std::map<std::string, std::size_t> occurrences;
    const bool per_file = endpoint().settings.text("duplicates") == "file";
    const auto origin = documents::fingerprint(message.body);
    const auto scope = per_file ? origin : "";
    const auto finished = read([&](input_record record, const json_value& value) {
      if (!value.is_null()) record.key = mapping_->key(with_clean_text(value));
      if (record.key.empty()) {
        const auto hash =
            documents::fingerprint(scope + (value.is_null() ? record.content : value.dump()));
        record.key = hash + '-' + std::to_string(++occurrences[hash]);
      }
      if (!message.source.empty()) record.source = message.source + ", " + record.source;
      record.origin = origin;
      return records.add(std::move(record));
    });
    if (!finished) return finished.error();
    return std::move(records).take();
  }

  /// "csv" stands for workbooks too.
  [[nodiscard]] std::string format_of(const std::string& content) const {
    using namespace std::string_view_literals;
    if (auto format = endpoint().settings.text("format"); format != "auto") return format;
    const auto first = content.find_first_not_of(" \t\r\n\0\xEF\xBB\xBF\xFE\xFF"sv);
    const char mark = first != std::string::npos ? content[first] : ' ';
    return mark == '{' || mark == '[' ? "json" : mark == '<' ? "xml" : "csv";
  }

  [[nodiscard]] result<void> split_elements(const std::string& text, const row_handler& add,
                                            std::vector<std::string>& outside) const {
    auto rest = documents::read_xml_records(
        text, mapping_->file().find("inbound")->text("records"),
        [&](const json_value& element, std::size_t line) {
          const auto value = element.is_object() ? element : json_value().set("#text", element);
          return add({{}, value.dump(), "line " + std::to_string(line), "xml"}, value);
        });
    if (!rest) return rest.error();
    outside = *std::move(rest);
    return {};
  }

  [[nodiscard]] result<void> split_json(const std::string& text, const row_handler& add,
                                        std::vector<std::string>& outside) const {
    std::size_t position = 0;
    const auto take = [&](const json_value& value) {
      return add({{}, value.dump(), "record " + std::to_string(++position), "json"}, value);
    };
    const auto rest = mapping_->read(text, take);
    if (!rest) return rest.error();
    const auto list = mapping_->list_in(*rest);
    if (!list) return list.error();
    if (*list == nullptr) return take(*rest);
    find_other_parts(*rest, "", outside);
    return {};
  }

  static bool is_json_lines(std::string_view text) {
    text = trim_blanks(text);
    const auto first = trim_blanks(text.substr(0, text.find('\n')));
    return first.size() < text.size() && first.starts_with('{') && first.ends_with('}');
  }

  static result<void> split_lines(const std::string& text, const row_handler& add) {
    std::istringstream in(text);
    std::string line;
    for (std::size_t number = 1; std::getline(in, line); ++number) {
      if (trim_blanks(line).empty()) continue;
      const auto value = parse_json_input(line);
      auto added =
          add({{}, line, "line " + std::to_string(number), "json"}, value ? *value : json_value());
      if (!added) return added;
    }
    return {};
  }

  [[nodiscard]] bool is_complete(const std::string& content) const override {
    const auto last = content.find_last_not_of('\0');  // UTF-16
    const bool ends_line =
        last != std::string::npos && (content[last] == '\n' || content[last] == '\r');
    if (tables::is_workbook(content)) {  // its directory comes last, with a comment of up to 64 KiB
      const auto tail = content.size() - std::min<std::size_t>(content.size(), 66'000);
      return content.find("PK\x05\x06", tail) != std::string::npos;
    }
    const auto format = format_of(content);
    if (format == "csv") return ends_line;
    const auto text = documents::decode_text(content, endpoint().settings.text("encoding"));
    if (!text) return text.error().code != "document.incomplete";
    if (format == "xml") {
      std::vector<std::string> outside;
      const auto whole = split_elements(
          *text, [](auto&&...) { return result<void>(); }, outside);
      return whole || whole.error().code != "document.incomplete";
    }
    const auto read = mapping_->read(*text, [](const json_value&) { return result<void>(); });
    return read || read.error().code == "request.too_large" || (is_json_lines(*text) && ends_line);
  }

  result<void> doubt(input_record& last) const override {
    if (!last.format.starts_with("csv") || endpoint().settings.text("final_line_break") == "false")
      return {};
    if (endpoint().settings.text("duplicates") == "file")  // the whole file would repeat its rows
      return error{
          "document.incomplete",
          "The file ends without a line break, so it may be cut off. No row was read. "
          "Send it again. If the sender always ends files so, set final_line_break to false."};
    last.format.insert(0, cut_format);
    return {};
  }

  result<mapped_record> translate_cut_row(input_record record) {
    record.format.erase(0, cut_format.size());
    const auto is_retry = record.origin.empty();
    auto mapped = translate(record);
    if (!mapped || is_retry) return mapped;
    mapped->what = mapped_record::action::reject;
    mapped->reason =
        "The file ends without a line break, so this row may be cut off. If it is whole, retry it. "
        "Otherwise discard it, and send the file again. If the sender always ends files so, set "
        "final_line_break to false.";
    return mapped;
  }

  result<mapped_record> translate(const input_record& record) override {
    if (record.format.starts_with(cut_format)) return translate_cut_row(record);
    std::istringstream lines(record.format);
    std::string format;
    std::getline(lines, format);
    if (format != "json" && format != "xml" && !format.starts_with("csv")) {
      const auto records = split({record.content});
      return documents::rejection(records ? "The record is a whole file. Send it again as a file."
                                          : records.error().detail);
    }
    const auto zone = endpoint().reader->time_zone();
    if (!zone) return zone.error();
    if (format.starts_with("csv")) {
      const auto row = documents::read_csv_record(record, layout_, endpoint().settings, *zone);
      if (!row) return documents::rejection(row.error().detail);
      return map_values(record, row->cells, row->form, *zone);
    }
    const auto value = parse_json_input(record.content);
    if (!value) return documents::rejection(value.error().detail);
    const bool is_xml = format == "xml";
    auto mapped = map_values(record, with_clean_text(*value),
                             record_form{is_xml ? record_origin::xml : record_origin::json}, *zone);
    if (!mapped) return mapped;
    if (is_xml && mapped->what == mapped_record::action::reject && !value->members().empty() &&
        !mapping_->file().find("inbound")->has("records"))
      mapped->summary = "XML document <" + value->members().front().key + '>';
    for (std::string part; std::getline(lines, part);) {
      const bool is_marked = part.starts_with('!');
      const bool is_expiry =
          is_xml && (documents::topics_of(member_name(part)) & documents::topic::expiry) != 0;
      mapped->unread.push_back({(is_xml ? "element " : "member ") + part.substr(is_marked ? 1 : 0) +
                                    " (outside the records)",
                                is_marked || is_expiry});
    }
    return mapped;
  }

  /// Without a key, a record that is exported again in another form is not a duplicate.
  [[nodiscard]] result<mapped_record> map_values(const input_record& record,
                                                 const json_value& values, record_form form,
                                                 const std::string& zone) const {
    form.lacks_key =
        endpoint().settings.text("duplicates") != "file" && mapping_->key(values).empty();
    auto mapped = mapping_->map(values, form, zone);
    if (!mapped || mapped->likeness.effect.empty()) return mapped;
    mapped->likeness.marks["occurrence"] = record.key.substr(record.key.rfind('-') + 1);
    mapped->likeness.advice =
        "It posts the same as a record of another file. Give the mapping a `key`, or set "
        "`duplicates` to `file` if every file has only new movements.";
    return mapped;
  }

  std::shared_ptr<const inbound_mapping> mapping_;
  tables::layout layout_;
};

std::vector<setting> file_settings() {
  constexpr auto list = setting_type::list;
  std::vector<setting> all{
      {.name = "mapping",
       .type = setting_type::file,
       .required = true,
       .help = "Mapping file with an \"inbound\" part."},
      {.name = "format",
       .default_value = "auto",
       .help = "With `auto`, a file that starts with { or [ is JSON or JSON Lines, and one that "
               "starts with < is XML. `csv` includes .xlsx.",
       .choices = {"auto", "csv", "json", "xml"}},
      {.name = "duplicates",
       .default_value = "record",
       .help = "Without a key in the mapping: whether an equal record or only an equal file is a "
               "duplicate.",
       .choices = {"record", "file"}},
      {.name = "separator",
       .help = "CSV separator. Default: detected.",
       .choices = {",", ";", "|", "tab"}},
      {.name = "sheet", .help = "Sheet of a workbook. Default: the only visible one with cells."},
      {.name = "final_line_break",
       .type = setting_type::boolean,
       .default_value = "true",
       .help = "Whether the sender ends a CSV file with a line break, so that a last row without "
               "one may be cut off."},
      {.name = "columns", .type = list, .help = "Text columns that the header must have."},
      {.name = "number_columns", .type = list, .help = "Columns with numbers such as 1.234,5."},
      {.name = "date_columns", .type = list, .help = "Columns with dates such as 24.12.2030."},
      {.name = "time_columns", .type = list, .help = "Columns with times in the plant's zone."},
      {.name = "expiry_columns",
       .type = list,
       .help = "Time columns in which a date means the end of that day."},
      {.name = "flag_columns", .type = list, .help = "Columns with yes or no values."}};
  for (auto& one : documents::drop_folder_settings()) all.push_back(std::move(one));
  for (auto& one : inbound_mapping_settings())
    if (std::ranges::count(all, one.name, &setting::name) == 0) all.push_back(std::move(one));
  return all;
}

}  // namespace

connector file_connector() {
  connector out{"file",
                "Reads CSV, .xlsx, JSON and XML through a mapping, over HTTP or from a folder.",
                file_settings()};
  out.open_input = [](const endpoint_context& endpoint) -> result<std::unique_ptr<input>> {
    if (const auto valid = documents::validate_file_settings(endpoint.settings); !valid)
      return valid.error();
    const auto rules = inbound_mapping::load_for(endpoint);
    if (!rules) return rules.error();
    return std::unique_ptr<input>(std::make_unique<file_input>(endpoint, *rules));
  };
  out.check = documents::check_folders;
  return out;
}

}  // namespace millrace::connectors
