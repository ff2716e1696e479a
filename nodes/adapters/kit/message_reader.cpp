// A whole message is kept with its id and the headers that its reader needs, so that a retry makes
// the same records as the first attempt would have.
#include "nodes/adapters/kit/message_reader.hpp"

#include <algorithm>

#include "nodes/adapters/kit/translation.hpp"

namespace millrace::connectors {
namespace {

/// Where the next tag with that local name starts. It may be a start tag or an end tag.
std::size_t tag_named(std::string_view text, std::string_view name, std::size_t from) {
  for (auto at = text.find('<', from); at != std::string::npos; at = text.find('<', at + 1)) {
    auto found = text.substr(at + 1);
    if (found.starts_with('/')) found.remove_prefix(1);
    found = found.substr(0, found.find_first_of(" \t\r\n/<>"));
    if (found.substr(found.find(':') + 1) == name) return at;
  }
  return std::string::npos;
}

/// Empties the WS-Security elements of a SOAP header, which have a password. It works on the text,
/// because the message may be malformed or cut off.
std::string without_security(std::string text) {
  const auto start = text.find_first_not_of("\xEF\xBB\xBF \t\r\n");
  if (start == std::string::npos || text[start] != '<') return text;
  auto at = tag_named(text, "Header", tag_named(text, "Envelope", 0));
  for (auto body = tag_named(text, "Body", 0); (at = tag_named(text, "Security", at)) < body;) {
    const auto tag_end = text.find('>', at);
    if (tag_end >= body) break;
    const bool has_content = text[at + 1] != '/' && text[tag_end - 1] != '/';
    at = tag_end + 1;
    if (!has_content) continue;
    const auto end = std::min({tag_named(text, "Security", at), body, text.size()});
    // Blanks keep the lines and columns that an error names.
    for (; at < end; ++at)
      if (text[at] != '\n' && text[at] != '\r') text[at] = ' ';
  }
  return text;
}

}  // namespace

input_record whole_record(const message_reader& reader, pushed_message message) {
  message.body = without_security(std::move(message.body));
  auto values = reader.values_of(message);
  if (!message.id.empty()) {
    auto known = json_value::parse(values);
    values = (known ? *known : json_value()).set("message_id", message.id).dump();
  }
  auto key = values.empty() ? values : documents::fingerprint(values + message.body);
  return {.key = std::move(key),
          .content = std::move(message.body),
          .source = std::move(message.source),
          .format = std::string(whole_message_format),
          .message = std::move(values)};
}

pushed_message message_kept_in(const input_record& whole) {
  pushed_message out{whole.content, {}, whole.source};
  const auto values = json_value::parse(whole.message);
  if (!values) return out;
  out.id = values->text("message_id");
  if (const auto* headers = values->find("headers"))
    for (const auto& [name, value] : headers->members()) out.headers.emplace(name, value.text());
  return out;
}

result<std::vector<input_record>> split_pushed(message_reader& reader,
                                               const pushed_message& message) {
  auto records = reader.split(message);
  if (records) return records;
  auto whole = whole_record(reader, message);
  if (whole.message.empty() && whole.content == message.body) return records;
  return std::vector{std::move(whole)};
}

}  // namespace millrace::connectors
