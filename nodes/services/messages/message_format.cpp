// Bodies are stored as they came. They become valid UTF-8 only when they are shown.
#include "nodes/services/messages/message_format.hpp"

#include <algorithm>
#include <bit>
#include <cstring>

#include "cluster/base/crc32c.hpp"
#include "nodes/adapters/kit/redaction.hpp"
#include "nodes/adapters/webhook_signature.hpp"
#include "nodes/common/path.hpp"
#include "schemas/native.hpp"
#include "schemas/text.hpp"

namespace millrace::messages {
namespace {

static_assert(std::endian::native == std::endian::little);
constexpr std::size_t frame_head_bytes = 8;

template <class Number>
char* put_number(Number value, char* to) {
  std::memcpy(to, &value, sizeof value);
  return to + sizeof value;
}

template <class Number>
bool take_number(std::string_view& from, Number& value) {
  if (from.size() < sizeof value) return false;
  std::memcpy(&value, from.data(), sizeof value);
  from.remove_prefix(sizeof value);
  return true;
}

std::uint32_t checksum_of(std::string_view payload) {
  return crc32c({reinterpret_cast<const std::uint8_t*>(payload.data()), payload.size()});
}

/// Bytes that are not UTF-8 are shown as Latin-1.
std::string readable(std::string_view text) {
  if (is_utf8(text)) return std::string(text);
  std::string out;
  for (const unsigned char c : text) {
    if (c >= 0x80) out += static_cast<char>(0xC0U | (c >> 6U));
    out += static_cast<char>(c < 0x80 ? c : 0x80U | (c & 0x3FU));
  }
  return out;
}

void set_text(json_value& out, std::string_view name, std::string_view text) {
  if (!text.empty()) out.set(name, readable(text));
}

json_value links_json(std::string_view lines) {
  auto out = json_value::make_array();
  for (const auto line : connectors::split_at_any(lines, "\n")) {
    const auto slash = line.find('/');
    out.push(json_value::make_object(
        {{"kind", readable(line.substr(0, slash))}, {"id", readable(line.substr(slash + 1))}}));
  }
  return out;
}

json_value exchange_json(const stored_message& m, std::size_t exchange) {
  const auto text = [&](part p) { return m.texts[stored_message::index_of(exchange, p)]; };
  auto out = json_value::make_object(
      {{"method", readable(text(part::method))}, {"target", readable(text(part::target))}});
  set_text(out, "request_headers", text(part::request_headers));
  set_text(out, "request", text(part::sends_input).empty() ? text(part::request) : m[field::input]);
  set_text(out, "status", text(part::status));
  set_text(out, "response_headers", text(part::response_headers));
  set_text(out, "response", text(part::response));
  if (!text(part::cut).empty()) out.set("cut", true);
  return out;
}

}  // namespace

void append_frame(const new_message& message, std::string& out) {
  const auto start = out.size();
  auto size = frame_head_bytes + sizeof message.micros;
  for (const auto& text : message.texts) size += sizeof(std::uint32_t) + text.size();
  out.resize(start + size);
  char* next = put_number(message.micros, &out[start + frame_head_bytes]);
  for (const auto& text : message.texts) {
    next = put_number(static_cast<std::uint32_t>(text.size()), next);
    next = std::copy_n(text.data(), text.size(), next);
  }
  const auto payload = std::string_view(out).substr(start + frame_head_bytes);
  const std::uint32_t head[] = {static_cast<std::uint32_t>(payload.size()), checksum_of(payload)};
  std::memcpy(out.data() + start, head, sizeof head);
}

frame_list split_frames(std::string_view file) {
  frame_list out;
  std::uint32_t length = 0, checksum = 0;
  while (take_number(file, length) && take_number(file, checksum) && length <= file.size()) {
    out.is_damaged = length == 0 || checksum_of(file.substr(0, length)) != checksum;
    if (out.is_damaged) break;
    out.payloads.push_back(file.substr(0, length));
    file.remove_prefix(length);
  }
  return out;
}

bool read_payload(std::string_view payload, stored_message& into) {
  into.texts.clear();
  if (!take_number(payload, into.micros)) return false;
  for (std::uint32_t length = 0; take_number(payload, length) && length <= payload.size();) {
    into.texts.push_back(payload.substr(0, length));
    payload.remove_prefix(length);
  }
  return payload.empty() && into.texts.size() >= stored_message::field_count;
}

std::string log_place::text() const { return std::to_string(micros) + '-' + std::to_string(node); }

result<log_place> log_place::parse(std::string_view text) {
  const auto dash = text.find('-');
  const auto time = gateway::parse_number(text.substr(0, dash), timestamp::last_us);
  const auto number = gateway::parse_number(text.substr(dash + 1), timestamp::last_us);
  if (dash == std::string_view::npos || time < 0 || number < 0)
    return error{"cursor.invalid", "Use `next` of the previous page."};
  return log_place{time, static_cast<std::uint64_t>(number)};
}

json_value message_json(const stored_message& m, std::uint64_t node, detail_level level) {
  static constexpr std::pair<std::string_view, field> texts[] = {
      {"plant", field::plant},     {"endpoint", field::endpoint},
      {"system", field::system},   {"direction", field::direction},
      {"outcome", field::outcome}, {"summary", field::summary},
      {"key", field::key},         {"document", field::document},
      {"detail", field::detail},   {"delivery", field::delivery},
      {"actor", field::actor},     {"correlation", field::correlation},
      {"source", field::source}};
  static constexpr std::pair<std::string_view, field> numbers[] = {
      {"attempt", field::attempt},
      {"duration_ms", field::duration_ms},
      {"omitted_exchanges", field::omitted}};
  auto out = json_value::make_object(
      {{"id", readable(m[field::plant]) + '~' + log_place{m.micros, node}.text()},
       {"at", timestamp::from_micros(m.micros).to_string()},
       {"node", node}});
  for (const auto& [name, f] : texts) set_text(out, name, m[f]);
  for (const auto& [name, f] : numbers)
    if (!m[f].empty()) out.set(name, json_value(m[f]).integer());
  out.set("links", links_json(m[field::links]));
  if (!m[field::cut].empty()) out.set("cut", true);
  if (level == detail_level::summary) return out;
  set_text(out, "format", m[field::format]);
  if (level == detail_level::replay) return out.set("input_base64", encode_base64(m[field::input]));
  out.set("input", readable(m[field::input]));
  if (auto commands = json_value::parse(m[field::commands])) out.set("commands", *commands);
  auto exchanges = json_value::make_array();
  for (std::size_t i = 0; i < m.exchanges(); ++i) exchanges.push(exchange_json(m, i));
  return out.set("exchanges", std::move(exchanges));
}

}  // namespace millrace::messages
