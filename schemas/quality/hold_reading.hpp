// What a hold and its verifier must agree on.
#pragma once

#include "schemas/quality/hold_generated.h"

namespace millrace::hold {

[[nodiscard]] inline bool needs_reading(const AcknowledgerT& one) {
  return one.reading != Reading::not_needed;
}

/// Whether the system has acknowledged the latest request to block the lot.
[[nodiscard]] inline bool can_be_read_back(const AcknowledgerT& one) {
  if (needs_reading(one)) return one.reading == Reading::due;
  return one.status == AckStatus::acknowledged && !one.by_platform;
}

}  // namespace millrace::hold
