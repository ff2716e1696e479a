// The two sides of a lease: what an answer is worth, and when the last one is worth nothing.
#include "cluster/api/lease.hpp"

#include <algorithm>

namespace millrace {

std::optional<timestamp> lease_of(timestamp asked, std::uint32_t own, std::uint32_t taken_over) {
  if (own < taken_over) return std::nullopt;
  return timestamp::from_micros(asked.micros() + lease_us);
}

std::int64_t last_leases::left_us(const std::string& plant, std::uint32_t generation,
                                  std::int64_t now_us) {
  const std::scoped_lock lock(mutex_);
  const auto since = seen_us_.try_emplace({plant, generation}, now_us).first->second;
  return std::max<std::int64_t>(0, since + lease_us + lease_drift_us - now_us);
}

}  // namespace millrace
