// A dead letter's stored reason says whether the other system may have booked the delivery.
#pragma once

#include <string_view>

namespace millrace {

/// Part of the stored format, so it cannot be reworded.
inline constexpr std::string_view unknown_outcome_prefix = "outcome unknown: ";

[[nodiscard]] inline bool has_unknown_outcome(std::string_view reason) {
  return reason.starts_with(unknown_outcome_prefix);
}

}  // namespace millrace
