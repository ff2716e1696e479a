// The text of a place in a plant's journal: GENERATION.ENTRY.ORDINAL.
#pragma once

#include <charconv>
#include <cstdint>
#include <optional>
#include <string_view>

namespace millrace::gateway {

struct position_numbers {
  std::uint32_t generation = 0;
  std::uint64_t index = 0;
  std::uint32_t ordinal = 0;
};

[[nodiscard]] inline std::optional<position_numbers> read_position(std::string_view text) {
  const auto *at = text.data(), *end = at + text.size();
  const auto number = [&](auto& value) {
    const auto read = std::from_chars(at, end, value);
    at = read.ptr;
    return read.ec == std::errc();
  };
  const auto dot = [&] { return at != end && *at++ == '.'; };
  position_numbers out;
  if (number(out.generation) && dot() && number(out.index) && dot() && number(out.ordinal) &&
      at == end)
    return out;
  return std::nullopt;
}

}  // namespace millrace::gateway
