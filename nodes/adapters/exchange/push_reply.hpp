// The response to a pushed message, by the mapping's "inbound": a SOAP response or fault for SOAP,
// and the template "response" in any format. Pure.
#pragma once

#include "nodes/adapters/kit/connector.hpp"

namespace millrace::exchange {

/// As `input::reply`. `content` is that of the mapping's inbound messages, or null.
[[nodiscard]] std::optional<connectors::pushed_reply> reply_to_push(
    const json_value& file, const json_value& content, const std::string& plant,
    const connectors::pushed_message& message, const result<json_value>& report);

}  // namespace millrace::exchange
