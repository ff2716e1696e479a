// Ids as text.
#pragma once

#include <cstdint>
#include <string>

#include "schemas/native.hpp"

namespace millrace {

/// 32 digits, lower case.
[[nodiscard]] std::string to_hex(hash128 id);

/// A UUIDv7 (RFC 9562 §5.7): 48 bits of `ms` since 1970, the version, and 74 bits of `a` and `b`,
/// which are random.
[[nodiscard]] std::string uuid7(std::uint64_t ms, std::uint64_t a, std::uint64_t b);

}  // namespace millrace
