// The system clock as a timestamp.
#pragma once

#include <chrono>

#include "schemas/native.hpp"

namespace millrace::gateway {

/// Wall clock of this node.
[[nodiscard]] inline timestamp wall_clock() {
  return timestamp::from_micros(std::chrono::duration_cast<std::chrono::microseconds>(
                                    std::chrono::system_clock::now().time_since_epoch())
                                    .count());
}

}  // namespace millrace::gateway
