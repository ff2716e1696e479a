// Makes text from external systems fit for JSON.
#pragma once

#include <string>

#include "schemas/text.hpp"

namespace millrace::gateway {

/// Takes whole characters from the front of `text` until the result has `bytes`. Each byte that is
/// not UTF-8 becomes `replacement`.
[[nodiscard]] inline std::string take_as_utf8(std::string_view& text, std::string_view replacement,
                                              std::size_t bytes = std::string::npos) {
  std::string out;
  while (!text.empty() && out.size() < bytes) {
    std::size_t length = 1;
    while (length <= 4 && !is_utf8(text.substr(0, length))) ++length;
    out += length <= 4 ? text.substr(0, length) : replacement;
    text.remove_prefix(length <= 4 ? length : 1);
  }
  return out;
}

}  // namespace millrace::gateway
