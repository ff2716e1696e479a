// Converts whole texts between UTF-8 and another encoding, with iconv.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "schemas/result.hpp"

namespace millrace::formats {

/// True if iconv knows the name, and it can stand in a header and an XML declaration.
[[nodiscard]] bool is_charset(const std::string& name);

enum class unmappable : std::uint8_t { fail, xml_reference };

/// Nothing if `encoding` lacks one of the characters.
[[nodiscard]] std::optional<std::string> from_utf8(std::string_view text,
                                                   const std::string& encoding,
                                                   unmappable policy = unmappable::fail);

/// A byte order mark overrides `encoding`, and an empty one is UTF-8.
/// Errors: document.invalid with the line; document.incomplete.
[[nodiscard]] result<std::string> to_utf8(std::string_view bytes, std::string encoding);

/// The size of the character that a UTF-8 text starts with.
[[nodiscard]] inline std::size_t character_size(std::string_view text) {
  std::size_t size = text.empty() ? 0 : 1;
  while (size < text.size() && (text[size] & 0xC0) == 0x80) ++size;
  return size;
}

}  // namespace millrace::formats
