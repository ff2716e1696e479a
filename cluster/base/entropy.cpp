#include "cluster/base/entropy.hpp"

#include <unistd.h>

#include <array>

#include "cluster/base/check.hpp"

namespace millrace {

std::uint64_t random_u64() {
  std::uint64_t out = 0;
  check(::getentropy(&out, sizeof out) == 0);
  return out;
}

std::mt19937_64 seeded_generator() {
  std::array<std::uint32_t, 6> words{};
  check(::getentropy(words.data(), sizeof words) == 0);
  std::seed_seq seed(words.begin(), words.end());
  return std::mt19937_64(seed);
}

}  // namespace millrace
