// Classifies a command that an earlier generation acknowledged and the plant's journal lacks.
#pragma once

#include <cstdint>
#include <string_view>

namespace millrace::actors {

/// "duplicate" if the plant knows the command's idempotency key, "missing" if the actor is still at
/// the sequence number that the command was decided on, and "diverged" otherwise.
[[nodiscard]] constexpr std::string_view conflict_type(bool key_known, std::uint64_t decided_on,
                                                       std::uint64_t current) {
  if (key_known) return "duplicate";
  return current == decided_on ? "missing" : "diverged";
}

}  // namespace millrace::actors
