// What a hold and its verifier must agree on.
#pragma once

#include "schemas/quality/hold_generated.h"

namespace millrace::hold {

/// Whether the system has acknowledged the latest request to block the lot.
[[nodiscard]] inline bool can_be_read_back(const AcknowledgerT& one) {
  if (one.needs_reading) return one.acknowledged_at >= one.asked_at;
  return one.status == AckStatus::acknowledged && !one.by_platform;
}

}  // namespace millrace::hold
