// A print of a table: whether a report says the same as one before, or a record is still what it
// was when it was looked at.
#pragma once

#include <cstddef>
#include <string_view>

#include "cluster/base/sha256.hpp"
#include "cluster/decision.hpp"

namespace millrace {

template <class Table>
[[nodiscard]] hash128 print_of(const Table& table) {
  const auto body = pack_table(table);
  const auto digest =
      sha256(std::string_view(reinterpret_cast<const char*>(body.data()), body.size()));
  hash128 out;
  for (std::size_t i = 0; i < 8; ++i) out.hi = out.hi << 8 | digest[i];
  for (std::size_t i = 8; i < 16; ++i) out.lo = out.lo << 8 | digest[i];
  return out;
}

}  // namespace millrace
