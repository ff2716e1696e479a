// The output of every transport: it renders a delivery, sends its requests and judges the
// responses.
#pragma once

#include "nodes/adapters/transport/transport.hpp"

namespace millrace::exchange {

/// How a connector with a fixed form of messages differs from a plain mapping. All is optional.
struct output_preset {
  /// The rule for every delivery if the mapping has no "deliveries". Null = the envelope as it is.
  json_value default_rule = {};
  /// Members that are added to the mapping's "defaults" unless it has them, such as conditions.
  json_value defaults = {};
  /// Replaces the mapping. Thread-safe, must not block, and serves previews too. The request's
  /// `details` give its media type and headers. Errors: mapping.ignored, and other mapping.*.
  std::function<result<mapped_request>(const attempt&)> render = {};
  /// Changes each rendered request and lookup, for example by putting a topic before its path.
  std::function<result<void>(mapped_request&)> adjust = {};
  /// Replaces the judging of a write's response, unless it returns nothing.
  std::function<std::optional<attempt_result>(const attempt&, const mapped_request&,
                                              const transports::response&)>
      judge = {};
};

/// Error: config.invalid if the mapping's `file` needs what the transport cannot do.
[[nodiscard]] result<void> check_transport_fits(const transports::transport& over,
                                                const json_value& file);

/// The settings that the output reads besides `mapping`, `mapping_secrets` and `timeout_ms`.
[[nodiscard]] std::vector<connectors::setting> output_settings(const transports::transport& over);

/// Contacts nobody. Error: config.invalid, also if the mapping needs what the transport cannot do.
[[nodiscard]] result<std::unique_ptr<connectors::output>> open_output(
    const transports::transport& over, const connectors::endpoint_context& endpoint,
    output_preset preset = {});

/// For `endpoint test`, after the transport's own checks: the mapping's logon, if it has one.
[[nodiscard]] std::vector<connectors::check_result> check_output(
    const transports::transport& over, const connectors::endpoint_context& endpoint);

}  // namespace millrace::exchange
