// How many actor failures a plant tolerates before it backs off.
#pragma once

#include <cstddef>
#include <cstdint>

namespace millrace {

/// Limits of supervision: beyond them the plant steps back instead of failing over and over.
struct supervision_limits {
  std::size_t losses_max = 50;          // of entities of one plant within the window,
  std::int64_t window_us = 10'000'000;  // then it refuses requests
  std::int64_t rest_us = 10'000'000;    // for this long (503 with Retry-After)
};

}  // namespace millrace
