#include "cluster/base/entropy.hpp"

#include <unistd.h>

#include "cluster/base/check.hpp"

namespace millrace {

std::uint64_t random_u64() {
  std::uint64_t out = 0;
  check(::getentropy(&out, sizeof out) == 0);
  return out;
}

}  // namespace millrace
