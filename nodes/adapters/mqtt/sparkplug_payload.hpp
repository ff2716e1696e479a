// The Protocol Buffers payload of Sparkplug B, as far as scalar metrics need it.
#pragma once

#include <optional>
#include <variant>

#include "nodes/adapters/kit/machines/readings.hpp"

namespace millrace::connectors::sparkplug {

using machines::good_quality;

struct wire_metric {
  std::string name;
  std::optional<std::uint64_t> alias;
  timestamp at;
  std::uint32_t datatype = 0;  // data messages may leave it out
  bool historical = false;
  std::uint64_t quality = good_quality;
  std::variant<std::monostate, std::uint64_t, float, double, bool, std::string> value;
};

struct wire_payload {
  timestamp at;
  std::optional<std::uint8_t> sequence;
  std::vector<wire_metric> metrics;
  std::size_t fingerprint = 0;  // of the bytes, to recognise a repeat
};

inline constexpr std::size_t payload_metrics_max = 200'000, inflated_bytes_max = 32 << 20;

/// Also reads Eclipse Tahu's compressed payloads. Nothing if the bytes are not a payload, or exceed
/// one of the limits.
[[nodiscard]] std::optional<wire_payload> decode_payload(std::string_view data);
/// The value as the type from the metric's birth. Floats are rounded to six places. Null if the
/// metric has no finite scalar value.
[[nodiscard]] json_value metric_value(const wire_metric& metric, std::uint32_t datatype);
/// The payload of the command that asks an edge node to publish its births again.
[[nodiscard]] std::string rebirth_payload(timestamp now);

}  // namespace millrace::connectors::sparkplug
