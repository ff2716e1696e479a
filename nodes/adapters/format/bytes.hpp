// Turns the UTF-8 text of a syntax into the bytes of a message, and back.
#pragma once

#include "nodes/adapters/format/options.hpp"

namespace millrace::formats {

/// Reads the options "encoding", "byte_order_mark", "base64" and "media_type", and enforces
/// `message_bytes_max`.
[[nodiscard]] format_ptr with_bytes(format_ptr syntax, option_reader& options);

}  // namespace millrace::formats
