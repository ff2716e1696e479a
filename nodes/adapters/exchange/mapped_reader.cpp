// The keys of committed records are stored, so the way in which each reader makes them must not
// change.
#include "nodes/adapters/exchange/mapped_reader.hpp"

#include "cluster/base/sha256.hpp"
#include "nodes/adapters/exchange/message_decoder.hpp"
#include "nodes/adapters/exchange/push_reply.hpp"
#include "nodes/adapters/kit/files/folders.hpp"
#include "nodes/adapters/kit/record_list.hpp"
#include "nodes/adapters/kit/translation.hpp"
#include "nodes/adapters/mapping/message_values.hpp"

namespace millrace::exchange {
namespace {

using connectors::input_record;
using connectors::mapped_record;
using connectors::pushed_message;

constexpr std::string_view cut_format = "cut ";
/// In a key, it follows the message's id.
constexpr char message_id_end = '#';

struct reader_parts {
  connectors::endpoint_context endpoint;
  std::shared_ptr<const inbound_mapping> rules;
  message_decoder decoder;
};

class mapped_reader : public connectors::message_reader {
 public:
  mapped_reader(reader_parts parts, usual_format usual)
      : endpoint_(std::move(parts.endpoint)),
        mapping_(std::move(parts.rules)),
        decoder_(std::move(parts.decoder)),
        values_(mapping_->file()),
        usual_(usual) {}

  result<std::vector<input_record>> split(const pushed_message& message) final {
    connectors::record_list records;
    const auto values = message_object(message);
    const auto values_text = values.is_null() ? std::string() : values.dump();
    const auto name = namer(message);
    const bool has_key = mapping_->file().at("/inbound/key") != nullptr;
    const auto outside = decoder_.split(message.body, [&](input_record record, const auto& tree) {
      record.message = values_text;
      if (has_key && !tree.is_null())
        record.key = decoder_.keeps_text() ? key_of(message, tree, values)
                                           : key_of(message, with_clean_text(tree), values);
      name(record, tree, records.size() + 1);
      return records.add(std::move(record));
    });
    if (!outside) return outside.error();
    auto out = std::move(records).take();
    for (auto& record : out) record.format += *outside;
    return out;
  }

  result<mapped_record> map(const input_record& record) override {
    if (!decoder_.is_record(record)) {
      const auto records = split(connectors::message_kept_in(record));
      return connectors::rejected_because(
          records ? "The record is a whole file. Send it again as a file."
                  : records.error().detail);
    }
    const auto zone = endpoint_.reader->time_zone();
    if (!zone) return zone.error();
    auto decoded = decoder_.decode(record, *zone);
    if (!decoded) return connectors::rejected_because(decoded.error().detail);
    if (!record.message.empty())
      if (auto values = json_value::parse(record.message))
        decoded->form.message = *std::move(values);
    auto mapped = apply(record, *decoded, *zone);
    if (mapped) std::ranges::move(decoded->outside, std::back_inserter(mapped->unread));
    return mapped;
  }

  [[nodiscard]] bool maps_without_state() const final { return true; }

  [[nodiscard]] bool is_complete(const std::string& content) const final {
    return decoder_.is_complete(content);
  }

  [[nodiscard]] std::string values_of(const pushed_message& message) const final {
    const auto values = message_object(message);
    return values.is_null() ? std::string() : values.dump();
  }

  [[nodiscard]] std::optional<connectors::pushed_reply> reply(
      const pushed_message& message, const result<json_value>& report) const final {
    const auto& file = mapping_->file();
    return reply_to_push(file, inbound_content(file, usual_), endpoint_.plant, message, report);
  }

 protected:
  /// Completes a record's source, and its key if that is empty. `position` counts from 1.
  using record_namer =
      std::function<void(input_record&, const json_value& tree, std::size_t position)>;

  /// `message` outlives the result.
  [[nodiscard]] virtual record_namer namer(const pushed_message& message) const = 0;
  [[nodiscard]] virtual json_value message_object(const pushed_message& message) const {
    return values_.of(message);
  }
  [[nodiscard]] virtual std::string key_of(const pushed_message& /*message*/,
                                           const json_value& tree, const json_value& values) const {
    return mapping_->key(tree, values);
  }
  [[nodiscard]] virtual result<mapped_record> apply(const input_record& /*record*/,
                                                    decoded_record& decoded,
                                                    const std::string& zone) const {
    return mapping_->map(decoded.tree, decoded.form, zone);
  }

  [[nodiscard]] const connectors::setting_values& settings() const { return endpoint_.settings; }
  [[nodiscard]] const inbound_mapping& rules() const { return *mapping_; }
  [[nodiscard]] const message_decoder& decoder() const { return decoder_; }

 private:
  const connectors::endpoint_context endpoint_;
  const std::shared_ptr<const inbound_mapping> mapping_;
  const message_decoder decoder_;
  const message_values values_;
  const usual_format usual_;
};

class file_reader final : public mapped_reader {
 public:
  using mapped_reader::mapped_reader;

  result<mapped_record> map(const input_record& record) override {
    if (!record.format.starts_with(cut_format)) return mapped_reader::map(record);
    auto whole = record;
    whole.format.erase(0, cut_format.size());
    auto mapped = mapped_reader::map(whole);
    const auto is_retry = record.origin.empty();
    if (!mapped || is_retry) return mapped;
    mapped->what = mapped_record::action::reject;
    mapped->reason =
        "The file ends without a line break, so this row may be cut off. If it is whole, retry it. "
        "Otherwise discard it, and send the file again. If the sender always ends files so, set "
        "final_line_break to false.";
    return mapped;
  }

  [[nodiscard]] result<void> doubt(input_record& last) const override {
    if (!decoder().is_line(last) || settings().text("final_line_break") == "false") return {};
    if (is_per_file())  // the whole file would repeat its rows
      return error{
          "document.incomplete",
          "The file ends without a line break, so it may be cut off. No row was read. "
          "Send it again. If the sender always ends files so, set final_line_break to false."};
    last.format.insert(0, cut_format);
    return {};
  }

 private:
  [[nodiscard]] bool is_per_file() const { return settings().text("duplicates") == "file"; }

  [[nodiscard]] record_namer namer(const pushed_message& message) const override {
    const auto origin = documents::fingerprint(message.body);
    return [&message, origin, scope = is_per_file() ? origin : "",
            occurrences = std::map<std::string, std::size_t>()](
               input_record& record, const json_value& tree, std::size_t position) mutable {
      if (record.key.empty() && !message.id.empty()) {
        // A sender may use an id again, for example after its restart.
        record.key = message.id + message_id_end + origin + '-' + std::to_string(position);
      } else if (record.key.empty()) {
        const auto hash = documents::fingerprint(scope + record.message +
                                                 (tree.is_null() ? record.content : tree.dump()));
        record.key = hash + '-' + std::to_string(++occurrences[hash]);
      }
      if (!message.source.empty()) record.source = message.source + ", " + record.source;
      record.origin = origin;
    };
  }

  /// Without a key, a record that is exported again in another form is not a duplicate.
  [[nodiscard]] result<mapped_record> apply(const input_record& record, decoded_record& decoded,
                                            const std::string& zone) const override {
    auto& [tree, form, outside] = decoded;
    form.lacks_key = !is_per_file() && record.key.find(message_id_end) == std::string::npos &&
                     rules().key(tree, form.message).empty();
    auto mapped = rules().map(tree, form, zone);
    if (!mapped) return mapped;
    if (form.origin == record_origin::xml && mapped->what == mapped_record::action::reject &&
        !tree.members().empty() && !rules().file().find("inbound")->has("records"))
      mapped->summary = "XML document <" + tree.members().front().key + '>';
    if (mapped->likeness.effect.empty()) return mapped;
    mapped->likeness.marks["occurrence"] = record.key.substr(record.key.rfind('-') + 1);
    mapped->likeness.advice =
        "It posts the same as a record of another file. Give the mapping a `key`, or set "
        "`duplicates` to `file` if every file has only new movements.";
    return mapped;
  }
};

class webhook_reader final : public mapped_reader {
 public:
  using mapped_reader::mapped_reader;

 private:
  /// A signature of the body alone does not cover the id, which a replay could then change.
  [[nodiscard]] std::string id_of(const pushed_message& message) const {
    const auto header = message.headers.find("webhook-id");
    const bool counts =
        header != message.headers.end() && settings().text("signature_header").empty();
    return counts ? header->second : message.id;
  }

  [[nodiscard]] json_value message_object(const pushed_message& message) const override {
    auto values = mapped_reader::message_object(message);
    if (!values.is_null() && !id_of(message).empty()) values.set("message_id", id_of(message));
    return values;
  }

  [[nodiscard]] record_namer namer(const pushed_message& message) const override {
    const auto id = id_of(message);
    return [id,
            source =
                message.source.empty() ? "webhook" + (id.empty() ? "" : ' ' + id) : message.source,
            occurrences = std::map<std::string, std::size_t>()](
               input_record& record, const json_value&, std::size_t position) mutable {
      if (record.key.empty() && !id.empty()) {
        record.key = id + message_id_end + std::to_string(position);
      } else if (record.key.empty() && !(record.format.empty() && record.message.empty())) {
        const auto hash = documents::fingerprint(record.message + record.content);
        record.key = hash + '-' + std::to_string(++occurrences[hash]);
      }
      record.source = record.source.empty() ? source : source + ", " + record.source;
    };
  }
};

class topic_reader final : public mapped_reader {
 public:
  topic_reader(reader_parts parts, record_wrapper wrapper)
      : mapped_reader(std::move(parts), usual_format::json_document),
        wrapper_(std::move(wrapper)) {}

 private:
  [[nodiscard]] record_namer namer(const pushed_message& message) const override {
    return [&message, hash = std::string()](input_record& record, const json_value&,
                                            std::size_t position) mutable {
      if (record.key.empty()) {
        if (hash.empty()) hash = sha256_hex(message.body);
        record.key = message.source + ' ' + hash;
        if (position > 1) record.key += '-' + std::to_string(position);
      }
      record.source = message.source + (record.source.empty() ? "" : ", " + record.source);
    };
  }

  /// With a "content", a record's source also has its place.
  [[nodiscard]] json_value message_object(const pushed_message& message) const override {
    auto values = mapped_reader::message_object(message);
    if (rules().file().at("/inbound/content") != nullptr) values.set("source", message.source);
    return values;
  }

  [[nodiscard]] std::string key_of(const pushed_message& message, const json_value& tree,
                                   const json_value& values) const override {
    return rules().key(wrapped(message.source, tree), values);
  }

  [[nodiscard]] json_value wrapped(const std::string& source, json_value tree) const {
    return wrapper_.wrap ? wrapper_.wrap(source, std::move(tree)) : std::move(tree);
  }

  [[nodiscard]] result<mapped_record> apply(const input_record& record, decoded_record& decoded,
                                            const std::string& zone) const override {
    decoded.form.harmless = wrapper_.harmless;
    // A wrapped row is no longer a flat list of cells.
    if (wrapper_.wrap && decoded.form.origin == record_origin::row)
      decoded.form.origin = record_origin::json;
    return rules().map(wrapped(source_of(record), std::move(decoded.tree)), decoded.form, zone);
  }

  const record_wrapper wrapper_;
};

result<reader_parts> open_reader_parts(const connectors::endpoint_context& endpoint,
                                       result<std::shared_ptr<const inbound_mapping>> rules,
                                       usual_format usual) {
  if (!rules) return rules.error();
  auto decoder = message_decoder::open(*rules, endpoint.settings, usual);
  if (!decoder) return decoder.error();
  return reader_parts{endpoint, *std::move(rules), *std::move(decoder)};
}

}  // namespace

std::vector<connectors::setting> file_format_settings() {
  constexpr auto list = connectors::setting_type::list;
  return {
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
       .type = connectors::setting_type::boolean,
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
}

std::vector<connectors::setting> mapped_reader_settings() {
  auto all = file_format_settings();
  all.push_back(
      {.name = "encoding",
       .help =
           "Encoding of messages that are not UTF-8 and do not declare one, e.g. windows-1252."});
  std::ranges::move(inbound_mapping_settings(), std::back_inserter(all));
  return all;
}

result<std::unique_ptr<connectors::message_reader>> open_mapped_reader(
    const connectors::endpoint_context& endpoint) {
  if (const auto valid = documents::validate_reading_settings(endpoint.settings); !valid)
    return valid.error();
  constexpr auto usual = usual_format::detected;
  auto parts = open_reader_parts(endpoint, inbound_mapping::load_for(endpoint), usual);
  if (!parts) return parts.error();
  return std::unique_ptr<connectors::message_reader>(
      std::make_unique<file_reader>(*std::move(parts), usual));
}

result<std::unique_ptr<connectors::message_reader>> open_webhook_reader(
    const connectors::endpoint_context& endpoint, std::shared_ptr<const inbound_mapping> rules) {
  constexpr auto usual = usual_format::json_records;
  auto parts = open_reader_parts(endpoint, std::move(rules), usual);
  if (!parts) return parts.error();
  return std::unique_ptr<connectors::message_reader>(
      std::make_unique<webhook_reader>(*std::move(parts), usual));
}

result<std::unique_ptr<connectors::message_reader>> open_topic_reader(
    const connectors::endpoint_context& endpoint, record_wrapper wrapper) {
  auto parts =
      open_reader_parts(endpoint, inbound_mapping::load_for(endpoint), usual_format::json_document);
  if (!parts) return parts.error();
  return std::unique_ptr<connectors::message_reader>(
      std::make_unique<topic_reader>(*std::move(parts), std::move(wrapper)));
}

std::string source_of(const input_record& record) {
  if (!record.message.empty())
    if (const auto values = json_value::parse(record.message); values && values->has("source"))
      return values->text("source");
  // A record from the message log has no `message`. Its source may end with its place.
  const bool has_place =
      !record.format.empty() && record.format != connectors::whole_message_format;
  return has_place ? record.source.substr(0, record.source.rfind(", ")) : record.source;
}

}  // namespace millrace::exchange
