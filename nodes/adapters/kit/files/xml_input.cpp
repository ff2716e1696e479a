// A file with one document is kept byte for byte. With several, each record is the document's
// original text inside a copy of its message header, in UTF-8.
#include "nodes/adapters/kit/files/xml_input.hpp"

#include <algorithm>
#include <charconv>

#include "nodes/adapters/kit/files/folders.hpp"
#include "nodes/adapters/kit/known_actors.hpp"
#include "nodes/adapters/kit/message_reader.hpp"
#include "nodes/adapters/kit/record_list.hpp"
#include "nodes/adapters/kit/stops.hpp"
#include "nodes/adapters/kit/unread_parts.hpp"
#include "nodes/tables/decoder.hpp"
#include "schemas/text.hpp"
#include "schemas/time_zone.hpp"

namespace millrace::documents {
namespace {

constexpr std::string_view line_label = "line ";

/// The line that `split` has put at the end of a record's source; 0 if there is none.
std::size_t line_in(std::string_view source) {
  const auto at = source.rfind(line_label);
  if (at == std::string_view::npos) return 0;
  std::size_t line = 0;
  const auto* end = source.data() + source.size();
  return std::from_chars(source.data() + at + line_label.size(), end, line).ptr == end ? line : 0;
}

/// With each & escaped that begins none of XML's own references.
std::string with_escaped_ampersands(std::string_view text) {
  std::string out;
  for (std::size_t at = 0; at < text.size(); ++at) {
    out += text[at];
    const auto follows = [&](std::string_view name) {
      return text.substr(at + 1).starts_with(name);
    };
    if (text[at] == '&' &&
        std::ranges::none_of(names{"amp;", "lt;", "gt;", "quot;", "apos;", "#"}, follows))
      out += "amp;";
  }
  return out;
}

class document_reader final : public connectors::message_reader {
 public:
  document_reader(const connectors::endpoint_context& served, const xml_format& format,
                  std::vector<notation> notations, std::optional<xml_schema> schema)
      : endpoint_(served),
        format_(format),
        notations_(std::move(notations)),
        schema_(std::move(schema)) {
    if (auto* reader = dynamic_cast<connectors::remembering_reader*>(served.reader.get()))
      reader->allow_guesses();
  }

  result<std::vector<connectors::input_record>> split(
      const connectors::pushed_message& message) override {
    auto file = split_file(message.body);
    if (!file) return file.error();
    connectors::record_list found;
    const auto origin = fingerprint(message.body);
    for (auto& fragment : file->fragments) {
      connectors::input_record record;
      if (const auto tree = tree_of(fragment, file->written_in))
        if (const auto document = tree->root().find(format_.is_document)) {
          record.key = format_.key_of(document, fragment.ordinal);
          if (format_.references_of != nullptr) record.format = format_.references_of(document);
        }
      record.content = std::move(fragment.text);
      record.origin = origin;
      record.source =
          message.source + (message.source.empty() ? "" : ", ") +
          (fragment.line == 0 ? "document " + std::to_string(fragment.ordinal)
                              : std::string(line_label) + std::to_string(fragment.line));
      if (const auto added = found.add(std::move(record)); !added) return added.error();
    }
    auto records = std::move(found).take();
    if (format_.relate != nullptr) format_.relate(records);
    if (records.size() == 1) {
      records.front().content = message.body;
      records.front().source = message.source;
    }
    return records;
  }

 private:
  struct split_text {
    std::vector<xml_fragment> fragments;
    const notation* written_in;  // null = XML
  };

  [[nodiscard]] result<split_text> split_file(const std::string& content) const {
    if (const auto other = tables::other_format_of(content); !other.empty())
      return error{"document.invalid",
                   "This is " + std::string(other) +
                       ", not XML. Tables need a `file` endpoint with a mapping."};
    const auto text = decode_text(content, endpoint_.settings.text("encoding"));
    if (!text) return text.error();
    if (const auto start = trim_blanks(*text).substr(0, 3);
        start == "ISA" || start == "UNA" || start == "UNB")
      return error{"document.invalid",
                   std::string("This is ") + (start == "ISA" ? "X12" : "EDIFACT") +
                       ", which Millrace does not read. Convert it to EPCIS, JSON or CSV."};
    const auto found =
        std::ranges::find_if(notations_, [&](const notation& one) { return one.matches(*text); });
    const auto* written_in = found == notations_.end() ? nullptr : &*found;
    auto fragments =
        written_in != nullptr ? written_in->split(*text) : split_xml(*text, format_.is_document);
    if (!fragments) return fragments.error();
    return split_text{std::move(*fragments), written_in};
  }

  [[nodiscard]] result<xml_tree> tree_of(const xml_fragment& fragment,
                                         const notation* written_in) const {
    if (written_in != nullptr) {
      auto xml = written_in->to_xml(fragment);
      if (!xml) return xml.error();
      return xml_tree::parse({std::move(*xml), fragment.line});
    }
    auto tree = xml_tree::parse(fragment);
    if (!tree || format_.rearrange == nullptr || tree->root().find(format_.is_document))
      return tree;
    auto usual = format_.rearrange(tree->root());
    return usual.empty() ? tree : xml_tree::parse({std::move(usual), fragment.line});
  }

  [[nodiscard]] bool is_complete(const std::string& content) const override {
    const auto file = split_file(content);
    if (!file) return file.error().code != "document.incomplete";
    // A flat file has no end mark. Its last record ends with a line break, or the file has none.
    const bool is_flat = file->written_in != nullptr && file->fragments.front().line != 0;
    const auto last_break = content.find_last_of("\r\n");
    return !is_flat || last_break == std::string::npos || last_break + 1 == content.size();
  }

  result<connectors::mapped_record> map(const connectors::input_record& record) override {
    auto file = split_file(record.content);
    if (!file) return connectors::rejected_because(file.error().detail);
    if (file->fragments.size() > 1)
      return connectors::rejected_because(
          "The record holds several documents. Send it again as a file.");
    auto& fragment = file->fragments.front();
    if (const auto line = line_in(record.source); line != 0) fragment.line = line;
    auto tree = tree_of(fragment, file->written_in);
    std::string fault;  // of a document that is still read for its holds
    if (!tree) {
      fault = tree.error().detail;
      if (file->written_in != nullptr || fragment.text.find('&') == std::string::npos)
        return connectors::rejected_because(fault);
      fragment.text = with_escaped_ampersands(fragment.text);
      tree = tree_of(fragment, nullptr);
      if (!tree) return connectors::rejected_because(fault);
    } else if (schema_ && file->written_in == nullptr) {
      if (const auto valid = schema_->validate(*tree); !valid) fault = valid.error().detail;
    }
    auto mapped = read_document(record, tree->root());
    if (!mapped || fault.empty()) return mapped;
    mapped->what = connectors::mapped_record::action::reject;
    mapped->reason = std::move(fault);
    mapped->unread.clear();
    mapped->commands = connectors::stops_in(mapped->commands);
    return mapped;
  }

  [[nodiscard]] result<connectors::mapped_record> read_document(
      const connectors::input_record& record, element root) const {
    const auto document = root.find(format_.is_document);
    if (!document)
      return connectors::rejected_because('<' + std::string(root.name()) + "> does not contain " +
                                          std::string(format_.expected) +
                                          ". Other XML needs a `file` endpoint with a mapping.");
    translation t(endpoint_, record.key.empty() ? format_.key_of(document, 1) : record.key,
                  record.format);
    format_.translate(t, document);
    if (!t.stopped()) leave_attributes_unread(t, document);
    if (!t.stopped() && format_.rank_of != nullptr)
      for (const auto part : unread_elements(document))
        leave_unread(t, part, format_.rank_of(document, part));
    return std::move(t).finish();
  }

  connectors::endpoint_context endpoint_;
  xml_format format_;
  std::vector<notation> notations_;
  std::optional<xml_schema> schema_;
};

}  // namespace

std::vector<connectors::setting> xml_input_settings() {
  auto all = drop_folder_settings();
  all.insert(
      all.end(),
      {{.name = "sites",
        .type = connectors::setting_type::list,
        .help = "The sender's codes for this plant. Documents for other sites are filtered."},
       {.name = "time_zone", .help = "Zone of times without an offset. Default: the plant's."},
       {.name = "schema", .help = "Path of an XSD that every incoming document must satisfy."},
       connectors::unread_setting()});
  return all;
}

result<std::unique_ptr<connectors::message_reader>> open_xml_reader(
    const connectors::endpoint_context& endpoint, const xml_format& format) {
  const auto& settings = endpoint.settings;
  if (const auto valid = validate_reading_settings(settings); !valid) return valid.error();
  if (settings.has("time_zone") && !is_time_zone(settings.text("time_zone")))
    return error{"config.invalid", "`time_zone` must be an IANA zone such as Europe/Berlin."};
  std::vector<notation> notations;
  if (format.open != nullptr) {
    auto opened = format.open(settings);
    if (!opened) return opened.error();
    notations = std::move(*opened);
  }
  std::optional<xml_schema> schema;
  if (settings.has("schema")) {
    auto loaded = xml_schema::load(settings.text("schema"));
    if (!loaded) return loaded.error();
    schema = std::move(*loaded);
  }
  return std::unique_ptr<connectors::message_reader>(
      std::make_unique<document_reader>(endpoint, format, std::move(notations), std::move(schema)));
}

}  // namespace millrace::documents
