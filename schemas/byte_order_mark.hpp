// Windows tools start JSON with a byte order mark, which a parser may ignore (RFC 8259 §8.1).
#pragma once

#include <string_view>

#include "schemas/result.hpp"

namespace millrace {

inline constexpr std::string_view utf8_byte_order_mark = "\xef\xbb\xbf";

/// `json` without a UTF-8 mark. Error: request.not_utf8 for a UTF-16 mark.
[[nodiscard]] inline result<std::string_view> skip_byte_order_mark(std::string_view json) {
  if (json.starts_with("\xff\xfe") || json.starts_with("\xfe\xff"))
    return error{"request.not_utf8", "the text starts with a UTF-16 byte order mark; send UTF-8"};
  return json.substr(json.starts_with(utf8_byte_order_mark) ? utf8_byte_order_mark.size() : 0);
}

}  // namespace millrace
