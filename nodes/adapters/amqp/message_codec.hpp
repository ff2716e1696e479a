// Converts between a transport's messages and the sections of AMQP 1.0 (part 3.2). Pure.
#pragma once

#include "nodes/adapters/transport/transport.hpp"

namespace millrace::transports::amqp {

inline constexpr std::size_t value_depth_max = 32;

/// A durable message. A header that is named like a standard property sets that property, and any
/// other becomes an application property. With `as_text`, the body is a string instead of data.
/// Error: mapping.bad_value.
[[nodiscard]] result<std::string> encode_message(const request& what, bool as_text);

/// Sets `body` and `headers`, standard properties first. A body that is a map or a list becomes
/// JSON. `failure` is a clause without a full stop, and keeps the headers before the fault.
[[nodiscard]] message decode_message(std::string_view bytes);

}  // namespace millrace::transports::amqp
