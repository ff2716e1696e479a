// A whole message is kept with its id and the headers that its reader needs, so that a retry makes
// the same records as the first attempt would have.
#include "nodes/adapters/kit/message_reader.hpp"

#include "nodes/adapters/kit/translation.hpp"

namespace millrace::connectors {

input_record whole_record(const message_reader& reader, pushed_message message) {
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
  if (records || (message.id.empty() && reader.values_of(message).empty())) return records;
  return std::vector{whole_record(reader, message)};
}

}  // namespace millrace::connectors
