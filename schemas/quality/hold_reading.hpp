// What a hold and its verifier must agree on.
#pragma once

#include "schemas/quality/hold_generated.h"

namespace millrace::hold {

[[nodiscard]] inline bool needs_reading(const AcknowledgerT& one) {
  return one.reading != Reading::not_needed;
}

/// Whether the system should have no block for this hold on the lot.
[[nodiscard]] inline bool wants_release(const AcknowledgerT& one) {
  return one.status >= AckStatus::release_asked;
}

/// Whether the system has acknowledged the latest request, so that a reading can be compared with
/// it.
[[nodiscard]] inline bool is_comparable(const AcknowledgerT& one) {
  if (needs_reading(one)) return one.reading == Reading::due;
  return (one.status == AckStatus::acknowledged || one.status == AckStatus::released) &&
         !one.by_platform;
}

/// Whether the system has acknowledged the latest request to block the lot.
[[nodiscard]] inline bool can_be_read_back(const AcknowledgerT& one) {
  return !wants_release(one) && is_comparable(one);
}

}  // namespace millrace::hold
