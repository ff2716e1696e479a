// A record keeps its own bytes if it is a table's row or a whole JSON message, and is JSON text
// otherwise. The first line of its format says which. Further lines name the parts of its message
// that are in no record.
#include "nodes/adapters/exchange/message_decoder.hpp"

#include <sstream>

#include "nodes/adapters/format/xml_records.hpp"
#include "nodes/adapters/kit/message_reader.hpp"
#include "nodes/adapters/kit/part_topics.hpp"
#include "nodes/adapters/kit/xml/xml_text.hpp"
#include "nodes/adapters/mapping/mapping_template.hpp"
#include "nodes/adapters/mapping/xml_lists.hpp"
#include "nodes/tables/workbook.hpp"
#include "schemas/text.hpp"

namespace millrace::exchange {
namespace {

using documents::row_handler;

constexpr std::string_view json_record_format = "json";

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

std::string lines_of_paths(const std::vector<std::string>& paths) {
  constexpr std::size_t path_bytes_max = 100, bytes_max = 300;  // every record repeats them
  std::string lines;
  for (const auto& path : paths) {
    const bool fits = path.size() <= path_bytes_max && lines.size() <= bytes_max;
    lines += '\n' + (fits ? path : "...");
    if (lines.size() > bytes_max && !fits) break;
  }
  return lines;
}

connectors::unread_part outside_part(const std::string& line, bool is_xml) {
  const bool is_marked = line.starts_with('!');
  const bool is_expiry =
      is_xml && (documents::topics_of(member_name(line)) & documents::topic::expiry) != 0;
  return {
      (is_xml ? "element " : "member ") + line.substr(is_marked ? 1 : 0) + " (outside the records)",
      is_marked || is_expiry};
}

bool is_json_lines(std::string_view text) {
  text = trim_blanks(text);
  const auto first = trim_blanks(text.substr(0, text.find('\n')));
  return first.size() < text.size() && first.starts_with('{') && first.ends_with('}');
}

result<void> split_json_lines(const std::string& text, const row_handler& take) {
  std::istringstream in(text);
  std::string line;
  for (std::size_t number = 1; std::getline(in, line); ++number) {
    if (trim_blanks(line).empty()) continue;
    const auto value = parse_json_input(line);
    auto taken = take({{}, line, "line " + std::to_string(number), std::string(json_record_format)},
                      value ? *value : json_value());
    if (!taken) return taken;
  }
  return {};
}

bool ends_with_line_break(const std::string& content) {
  const auto last = content.find_last_not_of('\0');  // UTF-16
  return last != std::string::npos && (content[last] == '\n' || content[last] == '\r');
}

bool has_lines(const formats::format& format) {
  return format.name() == "csv" || format.name() == "fixed";
}

std::string name_in(const json_value& content) {
  return content.is_object() ? content.text("format") : content.text();
}

/// True if the settings of a file can say all that `content` says.
bool is_file_layout(const json_value& content) {
  const auto name = name_in(content);
  const auto fits = [&](const json_value::member& option) {
    const auto text = option.value.text();
    return option.key == "format" || option.key == "encoding" || option.key == "namespace" ||
           (option.key == "separator" && text.size() == 1 &&
            std::string_view(",;|\t").find(text) != std::string_view::npos);
  };
  return (name == "csv" || name == "json" || name == "xml") &&
         std::ranges::all_of(content.members(), fits);
}

/// The separator decides whether "1.500" is ambiguous. One that is detected may be a semicolon.
char separator_in(const json_value& content) {
  if (name_in(content) != "csv") return 0;
  const auto given = content.text("separator");
  return given.empty() ? ';' : given == "tab" ? '\t' : given.front();
}

/// WS-Security has a password, and values that differ each time a message is sent.
json_value without_security(json_value envelope) {
  if (envelope.at("/Header/Security") == nullptr) return envelope;
  auto header = envelope.find("Header")->members();
  std::erase_if(header, [](const auto& one) { return one.key == "Security"; });
  return std::move(envelope.set("Header", std::move(header)));
}

result<void> skip_record(const connectors::input_record& /*record*/, const json_value& /*tree*/) {
  return {};
}

}  // namespace

json_value with_clean_text(const json_value& value) {
  if (value.is_string()) return to_nfc(trim_blanks(value.text()));
  json_value::array items;
  for (const auto& item : value.items()) items.push_back(with_clean_text(item));
  if (value.is_array()) return items;
  json_value::object members;
  for (const auto& one : value.members()) members.push_back({one.key, with_clean_text(one.value)});
  return value.is_object() ? json_value(std::move(members)) : value;
}

json_value with_inbound_shorthand(const json_value& file, json_value content) {
  if (const auto* defaults = file.find("defaults");
      defaults != nullptr && !content.has("namespace"))
    content = formats::with_shorthand(std::move(content), *defaults);
  return formats::with_shorthand(std::move(content), *file.find("inbound"));
}

json_value inbound_content(const json_value& file, usual_format usual) {
  const auto& inbound = *file.find("inbound");
  const auto* defaults = file.find("defaults");
  const auto* content = inbound.find("content");
  if (content == nullptr && usual == usual_format::json_records && defaults != nullptr) {
    // A system that takes XML over HTTP sends XML too.
    const auto* sent = defaults->find("content");
    if (sent != nullptr && is_xml_content(*sent)) content = sent;
  }
  if (content == nullptr) return {};
  if (inbound.has("content")) return with_inbound_shorthand(file, *content);
  return formats::with_shorthand(formats::with_shorthand(*content, *defaults), inbound);
}

result<message_decoder> message_decoder::open(std::shared_ptr<const inbound_mapping> rules,
                                              const connectors::setting_values& settings,
                                              usual_format usual) {
  message_decoder out;
  const auto content = inbound_content(rules->file(), usual);
  out.mapping_ = std::move(rules);
  out.settings_ = settings;
  out.usual_ = usual;
  out.has_content_ = !content.is_null();
  out.is_file_ = out.has_content_ ? is_file_layout(content) : usual == usual_format::detected;
  if (out.has_content_ && !out.is_file_) {
    auto format = formats::format_of(content);
    if (!format) return format.error();
    out.format_ = *std::move(format);
    out.separator_ = separator_in(content);
  }
  if (out.is_file_ && content.has("encoding"))
    out.settings_.values["encoding"] = {content.text("encoding")};
  if (out.is_file_) out.table_ = documents::csv_layout(out.settings_);
  if (out.is_file_ && content.has("separator")) out.table_.separator = content.text("separator")[0];
  out.settings_.values.erase("mapping");
  const auto name = out.has_content_ ? name_in(content) : settings.text("format");
  if (name == "csv") out.layout_ = layout::table;
  if (name == "json") out.layout_ = layout::json;
  if (name == "xml") out.layout_ = layout::xml;
  return out;
}

result<std::string> message_decoder::split(const std::string& body, const row_handler& take) const {
  const auto outside = format_    ? split_formatted(body, take)
                       : is_file_ ? split_file(body, take)
                                  : split_strict_json(body, take);
  if (!outside) return outside.error();
  return lines_of_paths(*outside);
}

message_decoder::layout message_decoder::layout_of(const std::string& body) const {
  using namespace std::string_view_literals;
  if (layout_) return *layout_;
  const auto first = body.find_first_not_of(" \t\r\n\0\xEF\xBB\xBF\xFE\xFF"sv);
  const char mark = first != std::string::npos ? body[first] : ' ';
  return mark == '{' || mark == '[' ? layout::json : mark == '<' ? layout::xml : layout::table;
}

std::string message_decoder::records_pointer() const {
  return mapping_->file().find("inbound")->text("records");
}

bool message_decoder::has_whole_envelopes() const {
  return format_ && format_->name().starts_with("soap") && records_pointer().empty();
}

result<message_decoder::path_list> message_decoder::split_file(const std::string& body,
                                                               const row_handler& take) const {
  const auto found = layout_of(body);
  if (found == layout::table) {
    if (const auto rows = documents::split_csv(body, table_, take); !rows) return rows.error();
    return path_list();
  }
  const auto text = documents::decode_text(body, settings_.text("encoding"));
  if (!text) return text.error();
  if (found == layout::xml) return split_xml(*text, take);
  if (is_json_lines(*text) && !mapping_->read(*text, [](const auto&) { return result<void>(); })) {
    if (const auto lines = split_json_lines(*text, take); !lines) return lines.error();
    return path_list();
  }
  return split_json(*text, take);
}

result<message_decoder::path_list> message_decoder::split_xml(const std::string& text,
                                                              const row_handler& take) const {
  return documents::read_xml_records(
      text, records_pointer(), [&](const json_value& element, std::size_t line) {
        const auto tree = element.is_object() ? element : json_value().set("#text", element);
        return take(
            {{}, tree.dump(), "line " + std::to_string(line), std::string(xml_record_format)},
            tree);
      });
}

result<message_decoder::path_list> message_decoder::split_json(const std::string& text,
                                                               const row_handler& take) const {
  std::size_t position = 0;
  const auto take_one = [&](const json_value& tree) {
    return take(
        {{}, tree.dump(), "record " + std::to_string(++position), std::string(json_record_format)},
        tree);
  };
  const auto rest = mapping_->read(text, take_one);
  if (!rest) return rest.error();
  const auto list = mapping_->list_in(*rest);
  if (!list) return list.error();
  path_list outside;
  if (*list != nullptr)
    find_other_parts(*rest, "", outside);
  else if (const auto taken = take_one(*rest); !taken)
    return taken.error();
  return outside;
}

result<message_decoder::path_list> message_decoder::split_strict_json(
    const std::string& body, const row_handler& take) const {
  auto whole = result<json_value>(json_value());
  if (usual_ == usual_format::json_document) {
    if (auto parsed = parse_json_input(body)) whole = std::move(parsed);
  } else {
    std::size_t position = 0;
    whole = mapping_->read(body, [&](const json_value& tree) {
      return take({{}, tree.dump(), "record " + std::to_string(++position)}, tree);
    });
    if (!whole) return whole.error();
    // A webhook may carry one record where polling gets a list.
    if (const auto list = mapping_->list_in(*whole); list && *list != nullptr) return path_list();
  }
  if (const auto taken = take({{}, body}, *whole); !taken) return taken.error();
  return path_list();
}

result<message_decoder::path_list> message_decoder::split_formatted(const std::string& body,
                                                                    const row_handler& take) const {
  const bool is_xml = is_xml_content(format_->name()), is_envelope = has_whole_envelopes();
  std::size_t position = 0;
  return format_->read_records(body, records_pointer(), [&](json_value tree, std::size_t line) {
    if (!tree.is_object()) tree = json_value().set("#text", std::move(tree));
    if (is_envelope) tree = without_security(std::move(tree));
    ++position;
    return take({{},
                 tree.dump(),
                 line != 0 ? "line " + std::to_string(line) : "record " + std::to_string(position),
                 std::string(is_xml ? xml_record_format : json_record_format)},
                tree);
  });
}

bool message_decoder::is_record(const connectors::input_record& record) const {
  const auto format = std::string_view(record.format).substr(0, record.format.find('\n'));
  // Without a format, it is JSON from a webhook, a topic or a poll.
  if (format.empty()) return usual_ != usual_format::detected;
  return format == json_record_format || format == xml_record_format || format.starts_with("csv");
}

bool message_decoder::is_line(const connectors::input_record& record) const {
  return record.format.starts_with("csv") || (format_ && has_lines(*format_));
}

result<decoded_record> message_decoder::decode(const connectors::input_record& record,
                                               std::string_view time_zone) const {
  if (record.format.starts_with("csv")) {
    auto row = documents::read_csv_record(record, table_, settings_, time_zone);
    if (!row) return row.error();
    return decoded_record{std::move(row->cells), std::move(row->form)};
  }
  auto tree = parse_json_input(record.content);
  if (record.format.empty()) {
    if (tree) return decoded_record{*std::move(tree)};
    return error{tree.error().code, "The record is not valid JSON: " + tree.error().detail};
  }
  if (!tree) return tree.error();
  std::istringstream lines(record.format);
  std::string line;
  std::getline(lines, line);
  const bool is_xml = line == xml_record_format;
  decoded_record out{with_clean_text(*tree), {is_xml ? record_origin::xml : record_origin::json}};
  out.form.separator = separator_;
  out.form.omits_empty_lists = is_xml && (has_content_ || usual_ != usual_format::detected);
  if (has_whole_envelopes()) out.form.harmless = {"Header"};
  while (std::getline(lines, line)) out.outside.push_back(outside_part(line, is_xml));
  return out;
}

bool message_decoder::is_complete(const std::string& body) const {
  if (format_ && has_lines(*format_)) return ends_with_line_break(body);
  if (format_) {
    const auto read = split_formatted(body, skip_record);
    return read || read.error().code != "document.incomplete";
  }
  if (tables::is_workbook(body)) {  // its directory comes last, with a comment of up to 64 KiB
    const auto tail = body.size() - std::min<std::size_t>(body.size(), 66'000);
    return body.find("PK\x05\x06", tail) != std::string::npos;
  }
  const auto found = layout_of(body);
  if (found == layout::table) return ends_with_line_break(body);
  const auto text = documents::decode_text(body, settings_.text("encoding"));
  if (!text) return text.error().code != "document.incomplete";
  if (found == layout::xml) {
    const auto read = documents::read_xml_records(
        *text, records_pointer(), [](const json_value&, std::size_t) { return result<void>(); });
    return read || read.error().code != "document.incomplete";
  }
  const auto read = mapping_->read(*text, [](const json_value&) { return result<void>(); });
  return read || read.error().code == "request.too_large" ||
         (is_json_lines(*text) && ends_with_line_break(body));
}

}  // namespace millrace::exchange
