// Random numbers for values that must not repeat: salts, identities, sessions and tokens.
#pragma once

#include <cstdint>

namespace millrace {

/// 64 bits from the kernel's generator. std::random_device passes on the processor's RDSEED
/// instead, which on some processors returns zeros under load (AMD-SB-7055).
[[nodiscard]] std::uint64_t random_u64();

}  // namespace millrace
