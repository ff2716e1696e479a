// A value that does not fit its node is refused, never truncated or wrapped.
#include "nodes/adapters/opcua/stack/values.hpp"

#include <algorithm>
#include <array>
#include <charconv>
#include <cmath>

#include "nodes/adapters/opcua/session.hpp"
#include "schemas/text.hpp"

namespace millrace::connectors::opcua {
namespace {

constexpr std::string_view uri_prefix = "nsu=";
constexpr std::array<UA_StatusCode, 4> unmeasured_statuses{
    UA_STATUSCODE_GOODLOCALOVERRIDE, UA_STATUSCODE_GOODEDITED, UA_STATUSCODE_GOODCLAMPED,
    UA_STATUSCODE_GOODNODATA};

/// Empty for a measurement. The low bits are those of Part 4, 7.39.1, and Part 11, 6.3.
std::string why_unmeasured(UA_StatusCode code) {
  if (std::ranges::count(unmeasured_statuses, code & 0xffff0000) > 0) return status_of(code);
  constexpr UA_StatusCode info_type = 0x0c00, data_value_info = 0x0400;
  constexpr std::array<std::pair<UA_StatusCode, const char*>, 5> marks{
      {{0x0300, "Good, at a limit"},
       {0x0010, "Good, MultiValue"},
       {0x0008, "Good, ExtraData"},
       {0x0004, "Good, Partial"},
       {0x0003, "Good, calculated"}}};
  for (const auto& [bits, name] : marks)
    if ((code & info_type) == data_value_info && (code & bits) != 0) return name;
  return {};
}

/// Not given before 1970 and after 9999, which is where servers put "no time".
timestamp timestamp_of(UA_DateTime at) {
  if (at <= UA_DATETIME_UNIX_EPOCH) return {};
  const auto micros = (at - UA_DATETIME_UNIX_EPOCH) / UA_DATETIME_USEC;
  return micros > timestamp::last_us ? timestamp() : timestamp::from_micros(micros);
}

/// Calls `use` with a zero of the C++ type of a numeric OPC UA type. False for any other type.
template <class Use>
bool with_number_type(const UA_DataType& type, Use use) {
  switch (type.typeKind) {
    case UA_DATATYPEKIND_SBYTE:
      return use(UA_SByte{});
    case UA_DATATYPEKIND_BYTE:
      return use(UA_Byte{});
    case UA_DATATYPEKIND_INT16:
      return use(UA_Int16{});
    case UA_DATATYPEKIND_UINT16:
      return use(UA_UInt16{});
    case UA_DATATYPEKIND_INT32:
    case UA_DATATYPEKIND_ENUM:
      return use(UA_Int32{});
    case UA_DATATYPEKIND_UINT32:
    case UA_DATATYPEKIND_STATUSCODE:
      return use(UA_UInt32{});
    case UA_DATATYPEKIND_INT64:
      return use(UA_Int64{});
    case UA_DATATYPEKIND_UINT64:
      return use(UA_UInt64{});
    case UA_DATATYPEKIND_FLOAT:
      return use(UA_Float{});
    case UA_DATATYPEKIND_DOUBLE:
      return use(UA_Double{});
    default:
      return false;
  }
}

std::optional<json_value> scalar_json(const void* data, const UA_DataType& type) {
  if (type.typeKind == UA_DATATYPEKIND_BOOLEAN) return *static_cast<const UA_Boolean*>(data);
  if (type.typeKind == UA_DATATYPEKIND_STRING) return text_of(*static_cast<const UA_String*>(data));
  if (type.typeKind == UA_DATATYPEKIND_LOCALIZEDTEXT)
    return text_of(static_cast<const UA_LocalizedText*>(data)->text);
  if (type.typeKind == UA_DATATYPEKIND_DATETIME) {
    const auto at = timestamp_of(*static_cast<const UA_DateTime*>(data));
    return at.given() ? json_value(at.to_string()) : json_value();
  }
  std::optional<json_value> out;
  with_number_type(type, [&]<class Number>(Number) {
    if constexpr (std::is_floating_point_v<Number>)
      out = machines::float_value(*static_cast<const Number*>(data));
    else
      out = json_value(*static_cast<const Number*>(data));
    return true;
  });
  return out;
}

bool store_scalar(const json_value& value, const UA_DataType& type, void* to) {
  if (value.is_null() || value.is_array() || value.is_object()) return false;
  const auto text = value.text();
  if (type.typeKind == UA_DATATYPEKIND_BOOLEAN) {
    *static_cast<UA_Boolean*>(to) = text == "true";
    return text == "true" || text == "false";
  }
  if (type.typeKind == UA_DATATYPEKIND_STRING) {
    const auto borrowed = ua_string(text);
    return ua().copy(&borrowed, to, &type) == UA_STATUSCODE_GOOD;
  }
  if (type.typeKind == UA_DATATYPEKIND_LOCALIZEDTEXT) {
    const UA_LocalizedText borrowed{{}, ua_string(text)};
    return ua().copy(&borrowed, to, &type) == UA_STATUSCODE_GOOD;
  }
  if (type.typeKind == UA_DATATYPEKIND_DATETIME) {
    const auto at = timestamp::parse(text);
    if (at) *static_cast<UA_DateTime*>(to) = date_time_of(*at);
    return at.has_value();
  }
  return with_number_type(type, [&]<class Number>(Number number) {
    const auto* end = text.data() + text.size();
    const auto read = std::from_chars(text.data(), end, number);
    *static_cast<Number*>(to) = number;
    return read.ec == std::errc() && read.ptr == end && std::isfinite(static_cast<double>(number));
  });
}

}  // namespace

node_id node_of(const std::string& text, const namespace_table& namespaces) {
  auto indexed = text;
  if (text.starts_with(uri_prefix)) {
    const auto end = text.find(';');
    const auto known =
        std::ranges::find(namespaces, text.substr(uri_prefix.size(), end - uri_prefix.size()));
    if (end == std::string::npos || known == namespaces.end()) return {};
    indexed = "ns=" + std::to_string(known - namespaces.begin()) + text.substr(end);
  }
  node_id out;
  if (indexed.empty() || ua().parse_node(&*out, ua_string(indexed)) != UA_STATUSCODE_GOOD)
    return {};
  return out;
}

bool is_node_id(const std::string& text) {
  const auto end = text.find(';');
  if (text.starts_with(uri_prefix) && end == std::string::npos) return false;
  const auto node = node_of(text.starts_with(uri_prefix) ? "ns=1" + text.substr(end) : text, {});
  return node->identifierType != UA_NODEIDTYPE_NUMERIC || node->identifier.numeric != 0;
}

std::string text_of(const UA_NodeId& node, const namespace_table& namespaces) {
  owned<UA_String, UA_TYPES_STRING> printed;
  ua().print_node(&node, &*printed);
  auto text = text_of(*printed);
  const auto index = node.namespaceIndex;
  if (index == 0 || index >= namespaces.size() || namespaces[index].find(';') != std::string::npos)
    return text;
  return text.replace(0, text.find(';'), std::string(uri_prefix) + namespaces[index]);
}

std::string text_of(const UA_String& text) {
  const auto bytes = view_of(text);
  if (is_utf8(bytes)) return std::string(bytes);
  std::string out;
  for (const unsigned char c : bytes) {
    if (c >= 0x80) out += static_cast<char>(0xc0 | c >> 6);
    out += static_cast<char>(c >= 0x80 ? 0x80 | (c & 0x3f) : c);
  }
  return out;
}

std::string status_of(UA_StatusCode code) { return ua().status_name(code & 0xffff0000); }

UA_DateTime date_time_of(timestamp at) {
  return at.micros() * UA_DATETIME_USEC + UA_DATETIME_UNIX_EPOCH;
}

std::optional<json_value> json_of(const UA_Variant& value) {
  if (value.type == nullptr) return json_value();
  if (value.arrayLength == 0 && value.data > UA_EMPTY_ARRAY_SENTINEL)
    return scalar_json(value.data, *value.type);
  json_value::array items;
  for (std::size_t i = 0; i < value.arrayLength; ++i) {
    auto item =
        scalar_json(static_cast<const char*>(value.data) + i * value.type->memSize, *value.type);
    if (!item) return std::nullopt;
    items.push_back(*std::move(item));
  }
  return json_value(std::move(items));
}

machines::reading reading_of(const UA_DataValue& value, timestamp otherwise) {
  auto content = json_of(value.value);
  machines::reading out{{}, content.value_or(json_value()), timestamp_of(value.sourceTimestamp)};
  if (!out.at.given()) out.at = timestamp_of(value.serverTimestamp);
  if (!out.at.given()) out.at = otherwise;
  if (const auto* type = value.value.type; type != nullptr)
    out.unsigned_bits = type->typeKind == UA_DATATYPEKIND_UINT16   ? 16
                        : type->typeKind == UA_DATATYPEKIND_UINT32 ? 32
                                                                   : 0;
  if (value.status >> 30 != 0) {
    out.quality = is_bad(value.status) ? machines::bad_quality : machines::uncertain_quality;
    out.status = status_of(value.status);
  } else if (!content) {
    out.quality = machines::bad_quality;
    out.status = unsupported_type;
  } else if (auto why = why_unmeasured(value.status); !why.empty()) {
    out.quality = machines::uncertain_quality;
    out.status = out.substitution = std::move(why);
  }
  return out;
}

std::optional<variant> variant_of(const json_value& value, const UA_DataType& type) {
  const auto items = value.is_array() ? value.items() : json_value::array(1, value);
  variant out;
  out->data = ua().new_array(items.size(), &type);
  if (out->data == nullptr) return std::nullopt;
  out->type = &type;
  out->arrayLength = value.is_array() ? items.size() : 0;
  for (std::size_t i = 0; i < items.size(); ++i)
    if (!store_scalar(items[i], type, static_cast<char*>(out->data) + i * type.memSize))
      return std::nullopt;
  return out;
}

}  // namespace millrace::connectors::opcua
