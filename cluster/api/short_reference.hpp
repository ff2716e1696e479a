// A delivery's reference in 16 characters, as the fields of SAP allow: a prefix and 60 bits of a
// hash. Mappings send it, and the outbox finds a delivery by it.
#pragma once

#include <string>
#include <string_view>

#include "cluster/base/sha256.hpp"

namespace millrace {

inline constexpr std::string_view short_reference_prefix = "MLRC";
inline constexpr std::string_view short_reference_alphabet = "0123456789ABCDEFGHJKMNPQRSTVWXYZ";
inline constexpr std::size_t short_reference_digits = 12;

[[nodiscard]] inline std::string short_reference_of(std::string_view reference) {
  const auto hash = sha256(reference);
  std::string out(short_reference_prefix);
  for (std::size_t i = 0; i < short_reference_digits; ++i)
    out += short_reference_alphabet[hash[i] % short_reference_alphabet.size()];
  return out;
}

}  // namespace millrace
