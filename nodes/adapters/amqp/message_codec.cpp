// Sections are decoded one by one, because pn_message_decode keeps only the last part of a body.
#include "nodes/adapters/amqp/message_codec.hpp"

#include <proton/codec.h>
#include <proton/error.h>
#include <proton/message.h>

#include <algorithm>
#include <array>
#include <charconv>
#include <cmath>
#include <cstdlib>
#include <tuple>

#include "cluster/base/sha256.hpp"
#include "schemas/text.hpp"

namespace millrace::transports::amqp {
namespace {

/// The fields of the properties section, in their order (3.2.4).
constexpr std::array property_names{"message-id",       "user-id",          "to",
                                    "subject",          "reply-to",         "correlation-id",
                                    "content-type",     "content-encoding", "absolute-expiry-time",
                                    "creation-time",    "group-id",         "group-sequence",
                                    "reply-to-group-id"};

enum class section : std::uint8_t {
  other,
  properties = 0x73,
  application_properties,
  data,
  sequence,
  value
};

pn_bytes_t bytes_of(std::string_view text) { return pn_bytes(text.size(), text.data()); }
std::string text_of(pn_bytes_t bytes) { return {bytes.start, bytes.size}; }

/// False if no standard property of that name can be set.
bool set_property(pn_message_t* out, const std::string& name, const std::string& value) {
  using setter = int (*)(pn_message_t*, const char*);
  static const std::map<std::string_view, setter> setters{
      {"to", pn_message_set_address},
      {"subject", pn_message_set_subject},
      {"reply-to", pn_message_set_reply_to},
      {"content-type", pn_message_set_content_type},
      {"content-encoding", pn_message_set_content_encoding},
      {"group-id", pn_message_set_group_id},
      {"reply-to-group-id", pn_message_set_reply_to_group_id}};
  if (const auto found = setters.find(name); found != setters.end()) {
    found->second(out, value.c_str());
    return true;
  }
  if (name != "message-id" && name != "correlation-id") return false;
  pn_msgid_t id{};
  id.type = PN_STRING;
  id.u.as_bytes = bytes_of(value);
  (name == "message-id" ? pn_message_set_id : pn_message_set_correlation_id)(out, id);
  return true;
}

template <class Real>
json_value real_value(Real number) {
  std::array<char, 32> digits{};
  std::string text(digits.data(), std::to_chars(digits.begin(), digits.end(), number).ptr);
  return std::isfinite(number) ? json_value(json_value::number{text}) : json_value(text);
}

/// IEEE 754 with a binary coefficient (1.6.13 to 1.6.15), in network byte order.
json_value decimal_value(std::string_view bytes) {
  constexpr std::size_t plain_exponent_max = 40;
  const auto [exponent_bits, bias, digits_max] = bytes.size() == 4   ? std::tuple(8U, 101, 7U)
                                                 : bytes.size() == 8 ? std::tuple(10U, 398, 16U)
                                                                     : std::tuple(14U, 6176, 34U);
  const auto bit = [&](std::size_t at) { return (bytes[at / 8] >> (7 - at % 8)) & 1; };
  const std::string sign = bit(0) != 0 ? "-" : "";
  const bool is_large = bit(1) != 0 && bit(2) != 0;  // the coefficient starts with the bits 100
  if (is_large && bit(3) != 0 && bit(4) != 0) return bit(5) != 0 ? "nan" : sign + "inf";
  std::size_t at = is_large ? 3 : 1;
  int exponent = 0;
  for (const auto end = at + exponent_bits; at < end; ++at) exponent = 2 * exponent + bit(at);
  exponent -= bias;
  std::string digits = is_large ? "4" : "0";
  for (; at < 8 * bytes.size(); ++at) {
    int carry = bit(at);
    for (auto digit = digits.rbegin(); digit != digits.rend(); ++digit) {
      carry += 2 * (*digit - '0');
      *digit = static_cast<char>('0' + carry % 10);
      carry /= 10;
    }
    if (carry != 0) digits.insert(0, 1, '1');
  }
  if (digits == "0" || digits.size() > digits_max) return 0;  // IEEE 754, 3.5.2
  const auto places = static_cast<std::size_t>(std::abs(exponent));
  if (places > plain_exponent_max) {
    digits += 'e' + std::to_string(exponent);
  } else if (exponent >= 0) {
    digits.append(places, '0');
  } else {
    if (digits.size() <= places) digits.insert(0, places + 1 - digits.size(), '0');
    digits.insert(digits.size() - places, 1, '.');
  }
  return json_value::number{sign + digits};
}

template <class Unsigned>
std::string network_bytes(Unsigned bits) {
  std::string out;
  for (auto left = sizeof bits; left > 0; --left)
    out += static_cast<char>(bits >> (8 * (left - 1)));
  return out;
}

std::string hex_of(std::string_view bytes) {
  return to_hex({reinterpret_cast<const std::uint8_t*>(bytes.data()), bytes.size()});
}

std::string uuid_text(const pn_uuid_t& uuid) {
  auto text = hex_of({uuid.bytes, sizeof uuid.bytes});
  for (const std::size_t at : {20U, 16U, 12U, 8U}) text.insert(at, 1, '-');
  return text;
}

std::string plain_text(const json_value& value) {
  return value.is_array() || value.is_object() ? value.dump() : value.text();
}

result<json_value> tree_at(pn_data_t* data, std::size_t depth);

result<json_value> compound_at(pn_data_t* data, std::size_t depth) {
  if (depth == value_depth_max)
    return error{"document.invalid",
                 "a value nests more than " + std::to_string(value_depth_max) + " levels deep"};
  const auto type = pn_data_type(data);
  const bool has_descriptor =
      type == PN_DESCRIBED || (type == PN_ARRAY && pn_data_is_array_described(data));
  json_value::array items;
  pn_data_enter(data);
  if (has_descriptor) pn_data_next(data);
  while (pn_data_next(data)) {
    auto item = tree_at(data, depth + 1);
    if (!item) return item;
    items.push_back(*std::move(item));
  }
  pn_data_exit(data);
  if (type == PN_DESCRIBED) return items.empty() ? json_value() : std::move(items.front());
  if (type != PN_MAP) return json_value(std::move(items));
  json_value::object members;
  for (std::size_t i = 0; i + 1 < items.size(); i += 2)
    members.push_back({plain_text(items[i]), std::move(items[i + 1])});
  return json_value(std::move(members));
}

/// A timestamp becomes its milliseconds. Bytes that are not text become hexadecimal digits.
result<json_value> tree_at(pn_data_t* data, std::size_t depth) {
  const auto atom = pn_data_get_atom(data);
  switch (const auto type = pn_data_type(data)) {
    case PN_NULL:
      return json_value();
    case PN_BOOL:
      return json_value(atom.u.as_bool);
    case PN_UBYTE:
      return json_value(atom.u.as_ubyte);
    case PN_BYTE:
      return json_value(atom.u.as_byte);
    case PN_USHORT:
      return json_value(atom.u.as_ushort);
    case PN_SHORT:
      return json_value(atom.u.as_short);
    case PN_UINT:
      return json_value(atom.u.as_uint);
    case PN_INT:
      return json_value(atom.u.as_int);
    case PN_CHAR:
      return json_value(atom.u.as_char);
    case PN_ULONG:
      return json_value(atom.u.as_ulong);
    case PN_LONG:
      return json_value(atom.u.as_long);
    case PN_TIMESTAMP:
      return json_value(atom.u.as_timestamp);
    case PN_FLOAT:
      return real_value(atom.u.as_float);
    case PN_DOUBLE:
      return real_value(atom.u.as_double);
    case PN_DECIMAL32:
      return decimal_value(network_bytes(atom.u.as_decimal32));
    case PN_DECIMAL64:
      return decimal_value(network_bytes(atom.u.as_decimal64));
    case PN_DECIMAL128:
      return decimal_value({atom.u.as_decimal128.bytes, sizeof atom.u.as_decimal128.bytes});
    case PN_UUID:
      return json_value(uuid_text(atom.u.as_uuid));
    case PN_BINARY:
    case PN_STRING:
    case PN_SYMBOL: {
      const auto text = text_of(atom.u.as_bytes);
      return json_value(is_utf8(text) ? text : hex_of(text));
    }
    case PN_DESCRIBED:
    case PN_ARRAY:
    case PN_LIST:
    case PN_MAP:
      return compound_at(data, depth);
    default:
      return error{"document.invalid",
                   std::string("the type ") + pn_type_name(type) + " is not supported"};
  }
}

/// A descriptor is a number or a name.
section section_at(pn_data_t* data) {
  static const std::map<std::string, section> by_name{
      {"amqp:properties:list", section::properties},
      {"amqp:application-properties:map", section::application_properties},
      {"amqp:data:binary", section::data},
      {"amqp:amqp-sequence:list", section::sequence},
      {"amqp:amqp-value:*", section::value}};
  for (const auto& [name, kind] : by_name)
    if (pn_data_get_ulong(data) == static_cast<std::uint64_t>(kind) ||
        (pn_data_type(data) == PN_SYMBOL && text_of(pn_data_get_symbol(data)) == name))
      return kind;
  return section::other;
}

/// `sequence` collects the items of all sequence sections.
result<void> add_section(pn_data_t* data, message& out, json_value& sequence) {
  pn_data_rewind(data);
  pn_data_next(data);
  if (pn_data_type(data) != PN_DESCRIBED)
    return error{"document.invalid", "the descriptor is missing"};
  pn_data_enter(data);
  pn_data_next(data);
  const auto kind = section_at(data);
  pn_data_next(data);
  if (kind == section::other) return {};
  if (const auto type = pn_data_type(data);
      kind >= section::data && (type == PN_BINARY || type == PN_STRING)) {
    out.body += text_of(pn_data_get_bytes(data));
    return {};
  }
  const auto tree = tree_at(data, 0);
  if (!tree) return tree.error();
  const auto& items = tree->items();
  if (kind == section::properties) {
    for (std::size_t i = 0; i < std::min(items.size(), property_names.size()); ++i)
      if (!items[i].is_null()) out.headers.emplace_back(property_names[i], plain_text(items[i]));
  } else if (kind == section::application_properties) {
    for (const auto& [name, value] : tree->members())
      out.headers.emplace_back(name, plain_text(value));
  } else if (kind == section::sequence) {
    for (const auto& item : items) sequence.push(item);
  } else {
    out.body += plain_text(*tree);
  }
  return {};
}

}  // namespace

result<std::string> encode_message(const request& what, bool as_text) {
  if (as_text && !is_utf8(what.body))
    return error{"mapping.bad_value", "With body_type=text, the body must be UTF-8."};
  const std::unique_ptr<pn_message_t, decltype(&pn_message_free)> out(pn_message(),
                                                                      pn_message_free);
  pn_message_set_durable(out.get(), true);
  if (!what.id.empty()) set_property(out.get(), "message-id", what.id);
  if (!what.media_type.empty()) set_property(out.get(), "content-type", what.media_type);
  header_list own;
  for (const auto& header : what.headers)
    if (!set_property(out.get(), fold_case(header.first), header.second)) own.push_back(header);
  if (auto* properties = pn_message_properties(out.get()); !own.empty()) {
    pn_data_put_map(properties);
    pn_data_enter(properties);
    for (const auto& [name, value] : own) {
      pn_data_put_string(properties, bytes_of(name));
      pn_data_put_string(properties, bytes_of(value));
    }
    pn_data_exit(properties);
  }
  pn_message_set_inferred(out.get(), !as_text);  // bytes as a data section
  (as_text ? pn_data_put_string : pn_data_put_binary)(pn_message_body(out.get()),
                                                      bytes_of(what.body));
  pn_rwbytes_t buffer{};
  const auto size = pn_message_encode2(out.get(), &buffer);
  const std::unique_ptr<char, decltype(&std::free)> owner(buffer.start, std::free);
  if (size < 0)
    return error{"mapping.bad_value", std::string("Cannot encode the AMQP message: ") +
                                          pn_code(static_cast<int>(size)) + '.'};
  return std::string(buffer.start, static_cast<std::size_t>(size));
}

message decode_message(std::string_view bytes) {
  const std::unique_ptr<pn_data_t, decltype(&pn_data_free)> data(pn_data(0), pn_data_free);
  message out;
  json_value sequence;
  for (std::size_t at = 0; at < bytes.size();) {
    pn_data_clear(data.get());
    const auto size = pn_data_decode(data.get(), bytes.data() + at, bytes.size() - at);
    const auto added =
        size > 0 ? add_section(data.get(), out, sequence)
                 : error{"document.invalid", "a value is malformed, or there are more than 65,535"};
    if (!added) {
      out.failure = "in the section at byte " + std::to_string(at) + ", " + added.error().detail;
      return out;
    }
    at += static_cast<std::size_t>(size);
  }
  if (sequence.is_array()) out.body = sequence.dump();
  return out;
}

}  // namespace millrace::transports::amqp
