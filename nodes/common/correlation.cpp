// Correlation ids.
// They name a transaction from end to end, so every request gets one before anything else happens.
#include "nodes/common/correlation.hpp"

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <random>

#include "cluster/base/entropy.hpp"
#include "cluster/base/uuid.hpp"

namespace millrace::gateway {

bool is_correlation(std::string_view text) {
  return !text.empty() && text.size() <= 128 &&
         std::all_of(text.begin(), text.end(), [](char c) { return c > 0x20 && c < 0x7f; });
}

std::string make_correlation() {
  thread_local std::mt19937_64 random = seeded_generator();
  const auto ms =
      static_cast<std::uint64_t>(std::chrono::duration_cast<std::chrono::milliseconds>(
                                     std::chrono::system_clock::now().time_since_epoch())
                                     .count());
  const auto a = random();
  return uuid7(ms, a, random());
}

}  // namespace millrace::gateway
