// Writes decimals and times into a caller's buffer, for writers that must avoid temporary strings.
#pragma once

#include <cstddef>

#include "schemas/native.hpp"

namespace millrace {

/// No decimal or time has a longer text, even one that is out of range.
inline constexpr std::size_t native_text_max = 32;

/// These write the result of `to_string()` and return its end. `to` has room for native_text_max.
[[nodiscard]] char* write_text(decimal value, char* to);
[[nodiscard]] char* write_text(timestamp value, char* to);

}  // namespace millrace
