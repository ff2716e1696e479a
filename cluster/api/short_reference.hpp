// A delivery's reference in 16 characters, as the fields of SAP allow: a prefix and 60 bits of a
// hash. Mappings send it, and the outbox finds a delivery by it.
#pragma once

#include <string>
#include <string_view>

#include "cluster/base/sha256.hpp"

namespace millrace {

[[nodiscard]] inline std::string short_reference_of(std::string_view reference) {
  constexpr std::string_view digits = "0123456789ABCDEFGHJKMNPQRSTVWXYZ";
  constexpr std::size_t digit_count = 12;
  const auto hash = sha256(reference);
  std::string out = "MLRC";
  for (std::size_t i = 0; i < digit_count; ++i) out += digits[hash[i] % digits.size()];
  return out;
}

}  // namespace millrace
