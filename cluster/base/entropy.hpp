// Random numbers for values that must not repeat: salts, identities, sessions and tokens.
#pragma once

#include <cstdint>
#include <random>

namespace millrace {

/// 64 bits from the kernel's generator. std::random_device can use RDSEED instead, which often
/// returns zero on AMD Zen 5 processors with old microcode.
[[nodiscard]] std::uint64_t random_u64();

/// For ids that are drawn too often for a system call each. Its seed has 192 bits, because two
/// generators with the same seed would repeat every id.
[[nodiscard]] std::mt19937_64 seeded_generator();

}  // namespace millrace
