// Digits by table: every request gets such an id.
#include "cluster/base/uuid.hpp"

#include <string_view>

namespace millrace {

std::string to_hex(hash128 id) {
  constexpr std::string_view digits = "0123456789abcdef";
  std::string out(32, '0');
  for (unsigned i = 0; i < 16; ++i) {
    out[15 - i] = digits[id.hi >> 4 * i & 15];
    out[31 - i] = digits[id.lo >> 4 * i & 15];
  }
  return out;
}

std::string uuid7(std::uint64_t ms, std::uint64_t a, std::uint64_t b) {
  const auto all = to_hex(hash128{ms << 16 | 0x7000 | (a & 0x0FFF),
                                  (b & 0x3FFF'FFFF'FFFF'FFFFull) | 0x8000'0000'0000'0000ull});
  std::string out(36, '-');
  all.copy(&out[0], 8, 0);
  all.copy(&out[9], 4, 8);
  all.copy(&out[14], 4, 12);
  all.copy(&out[19], 4, 16);
  all.copy(&out[24], 12, 20);
  return out;
}

}  // namespace millrace
