// Field numbers and data types are those of Sparkplug 3.0, chapter 6.
#include "nodes/adapters/mqtt/sparkplug_payload.hpp"

#include <zlib.h>

#include <array>
#include <protozero/pbf_reader.hpp>
#include <protozero/pbf_writer.hpp>

#include "nodes/tables/header.hpp"
#include "schemas/text.hpp"

namespace millrace::connectors::sparkplug {
namespace {

using protozero::pbf_wire_type;
using protozero::tag_and_type;

enum : std::uint8_t {
  payload_time = 1,
  payload_metric = 2,
  payload_sequence = 3,
  payload_uuid = 4,
  payload_body = 5
};
enum : std::uint8_t { property_key = 1, property_value = 2, property_int = 3, property_long = 4 };
enum : std::uint8_t {
  metric_name = 1,
  metric_alias = 2,
  metric_time = 3,
  metric_type = 4,
  metric_historical = 5,
  metric_null = 7,
  metric_properties = 9,
  metric_int = 10,
  metric_long = 11,
  metric_float = 12,
  metric_double = 13,
  metric_boolean = 14,
  metric_string = 15
};
enum : std::uint8_t {
  type_int8 = 1,
  type_int16 = 2,
  type_int32 = 3,
  type_int64 = 4,
  type_boolean = 11,
  type_time = 13
};

timestamp from_milliseconds(std::uint64_t ms) {
  return ms > timestamp::last_us / 1000 ? timestamp()
                                        : timestamp().plus_ms(static_cast<std::int64_t>(ms));
}

/// A property set has a list of keys and a list of values.
std::uint64_t quality_in(protozero::pbf_reader keys) {
  constexpr auto bytes = pbf_wire_type::length_delimited;
  auto values = keys;
  while (keys.next(property_key, bytes) && values.next(property_value, bytes)) {
    auto value = values.get_message();
    if (!tables::is_same_column(keys.get_string(), "Quality")) continue;
    while (value.next()) {
      if ((value.tag() == property_int || value.tag() == property_long) &&
          value.wire_type() == pbf_wire_type::varint)
        return value.get_uint64();
      value.skip();
    }
  }
  return good_quality;
}

/// Takes the formats of zlib and gzip, which Tahu calls DEFLATE and GZIP.
std::optional<std::string> inflated(std::string packed) {
  z_stream stream{};
  if (inflateInit2(&stream, MAX_WBITS + 32) != Z_OK) return std::nullopt;
  stream.next_in = reinterpret_cast<Bytef*>(packed.data());
  stream.avail_in = static_cast<uInt>(packed.size());
  std::string out;
  std::array<char, 16384> piece{};
  int code = Z_OK;
  while (code == Z_OK && out.size() <= inflated_bytes_max) {
    stream.next_out = reinterpret_cast<Bytef*>(piece.data());
    stream.avail_out = static_cast<uInt>(piece.size());
    code = inflate(&stream, Z_NO_FLUSH);
    out.append(piece.data(), piece.size() - stream.avail_out);
  }
  inflateEnd(&stream);
  if (code != Z_STREAM_END || out.size() > inflated_bytes_max) return std::nullopt;
  return out;
}

wire_metric decode_metric(protozero::pbf_reader in) {
  wire_metric out;
  bool is_null = false;
  while (in.next()) {
    const auto is = [&](std::uint32_t tag, pbf_wire_type type = pbf_wire_type::varint) {
      return in.tag_and_type() == tag_and_type(tag, type);
    };
    if (is(metric_name, pbf_wire_type::length_delimited))
      out.name = in.get_string();
    else if (is(metric_alias))
      out.alias = in.get_uint64();
    else if (is(metric_time))
      out.at = from_milliseconds(in.get_uint64());
    else if (is(metric_type))
      out.datatype = in.get_uint32();
    else if (is(metric_historical))
      out.historical = in.get_uint64() != 0;
    else if (is(metric_properties, pbf_wire_type::length_delimited))
      out.quality = quality_in(in.get_message());
    else if (is(metric_null))
      is_null = in.get_uint64() != 0;
    else if (is(metric_int) || is(metric_long))
      out.value = in.get_uint64();
    else if (is(metric_float, pbf_wire_type::fixed32))
      out.value = in.get_float();
    else if (is(metric_double, pbf_wire_type::fixed64))
      out.value = in.get_double();
    else if (is(metric_boolean))
      out.value = in.get_uint64() != 0;
    else if (is(metric_string, pbf_wire_type::length_delimited))
      out.value = in.get_string();
    else
      in.skip();
  }
  if (is_null) out.value = {};
  return out;
}

std::optional<wire_payload> decode_layer(std::string_view data, bool may_be_compressed) try {
  wire_payload out;
  out.fingerprint = std::hash<std::string_view>()(data);
  bool is_compressed = false;
  std::string body;
  for (protozero::pbf_reader in(data.data(), data.size()); in.next();) {
    switch (in.tag_and_type()) {
      case tag_and_type(payload_time, pbf_wire_type::varint):
        out.at = from_milliseconds(in.get_uint64());
        break;
      case tag_and_type(payload_metric, pbf_wire_type::length_delimited):
        if (out.metrics.size() == payload_metrics_max) return std::nullopt;
        out.metrics.push_back(decode_metric(in.get_message()));
        if (const auto* text = std::get_if<std::string>(&out.metrics.back().value))
          if (!is_utf8(*text)) return std::nullopt;
        break;
      case tag_and_type(payload_sequence, pbf_wire_type::varint):
        out.sequence = static_cast<std::uint8_t>(in.get_uint64());
        break;
      case tag_and_type(payload_uuid, pbf_wire_type::length_delimited):
        is_compressed = in.get_string() == "SPBV1.0_COMPRESSED";
        break;
      case tag_and_type(payload_body, pbf_wire_type::length_delimited):
        body = in.get_string();
        break;
      default:
        in.skip();
    }
  }
  if (!is_compressed) return out;
  const auto unpacked = may_be_compressed ? inflated(std::move(body)) : std::nullopt;
  auto inner = unpacked ? decode_layer(*unpacked, false) : std::nullopt;
  if (inner && !inner->sequence) inner->sequence = out.sequence;
  return inner;
} catch (const protozero::exception&) {
  return std::nullopt;
}

}  // namespace

std::optional<wire_payload> decode_payload(std::string_view data) {
  return decode_layer(data, true);
}

json_value metric_value(const wire_metric& metric, std::uint32_t datatype) {
  if (const auto* text = std::get_if<std::string>(&metric.value)) return *text;
  if (const auto* flag = std::get_if<bool>(&metric.value)) return *flag;
  if (const auto* narrow = std::get_if<float>(&metric.value)) return machines::float_value(*narrow);
  if (const auto* wide = std::get_if<double>(&metric.value)) return machines::float_value(*wide);
  const auto* bits = std::get_if<std::uint64_t>(&metric.value);
  if (bits == nullptr) return {};
  switch (datatype) {
    case type_int8:
      return static_cast<std::int8_t>(*bits);
    case type_int16:
      return static_cast<std::int16_t>(*bits);
    case type_int32:
      return static_cast<std::int32_t>(*bits);
    case type_int64:
      return static_cast<std::int64_t>(*bits);
    case type_time:
      return from_milliseconds(*bits).to_string();
    default:
      return *bits;
  }
}

std::string rebirth_payload(timestamp now) {
  std::string command, data;
  protozero::pbf_writer metric(command), payload(data);
  metric.add_string(metric_name, "Node Control/Rebirth");
  metric.add_int64(metric_time, now.micros() / 1000);
  metric.add_uint32(metric_type, type_boolean);
  metric.add_bool(metric_boolean, true);
  payload.add_int64(payload_time, now.micros() / 1000);
  payload.add_message(payload_metric, command);
  return data;
}

}  // namespace millrace::connectors::sparkplug
