// The text of a place in a plant's journal: GENERATION.ENTRY.ORDINAL.
#pragma once

#include <charconv>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace millrace::gateway {

/// A place in one plant's journal: everything up to and with it has been seen. 0.0 = the start.
struct position {
  std::uint32_t generation = 1;
  std::uint64_t index = 0;
  std::uint32_t ordinal = 0;
  [[nodiscard]] std::string text() const {  // "1.42.3"
    return std::to_string(generation) + '.' + std::to_string(index) + '.' + std::to_string(ordinal);
  }
  auto operator<=>(const position&) const = default;
};

[[nodiscard]] inline std::optional<position> read_position(std::string_view text) {
  const auto *at = text.data(), *end = at + text.size();
  const auto number = [&](auto& value) {
    const auto read = std::from_chars(at, end, value);
    at = read.ptr;
    return read.ec == std::errc();
  };
  const auto dot = [&] { return at != end && *at++ == '.'; };
  position out;
  if (number(out.generation) && dot() && number(out.index) && dot() && number(out.ordinal) &&
      at == end)
    return out;
  return std::nullopt;
}

}  // namespace millrace::gateway
