// What follows a failed attempt to send a message, for deliveries and subscriptions alike. Pure.
// An error such as HTTP 500 can be the fault of the message or of the receiver. It counts against
// the message only while others pass, so an outage does not use up its attempts.
#pragma once

#include <algorithm>
#include <cstdint>

#include "cluster/api/engine.hpp"

namespace millrace {

struct retry_limits {
  std::uint32_t errors_max = 10;
  std::int64_t outage_us_max = 72ll * 3600 * 1'000'000;
  std::int64_t backoff_first_us = 200'000;
  std::int64_t backoff_us_max = 60'000'000;

  /// Doubles with each failed attempt.
  [[nodiscard]] constexpr std::int64_t backoff_us(std::uint32_t attempts) const {
    return std::min(backoff_first_us << (std::clamp(attempts, 1U, 21U) - 1), backoff_us_max);
  }
};

/// What the sender knew of the message before the attempt's result.
struct retry_history {
  std::uint32_t errors = 0;  // of the previous step
  bool others_pass = true;   // false if nothing has succeeded since its previous attempt
  bool in_doubt = false;     // of the previous step
  std::int64_t waited_us = 0;
};

struct retry_step {
  enum class fault : std::uint8_t { message, receiver, unclear };

  fault at_fault = fault::message;
  bool gives_up = false;     // it is set aside until an operator retries it
  bool in_doubt = false;     // the receiver may have it, so a repeat looks it up first
  std::uint32_t errors = 0;  // that count against the message
  std::int64_t retry_after_us = 0;
  std::int64_t gone_us = 0;  // the receiver is gone, and gets no message for this long

  /// The time until the repeat. The sender may have added jitter to its back-off.
  [[nodiscard]] std::int64_t wait_us(std::int64_t backoff_us) const {
    return std::max(backoff_us, retry_after_us);
  }
};

[[nodiscard]] inline retry_step step_after_failure(const attempt_result& failure,
                                                   const retry_history& past,
                                                   const retry_limits& limits) {
  const bool is_rejected = failure.what == attempt_result::verdict::dead;
  const bool counts = failure.answered && past.others_pass;
  retry_step out{.in_doubt = past.in_doubt || failure.unknown,
                 .errors = past.errors + (counts ? 1U : 0U),
                 .retry_after_us = std::int64_t{failure.retry_after_ms} * 1000};
  const bool recurs = counts && out.errors > 1;
  if (failure.what == attempt_result::verdict::gone) {
    out.at_fault = retry_step::fault::receiver;
    out.gone_us = limits.outage_us_max;
  } else if (!is_rejected && failure.tried && !recurs) {
    out.at_fault = failure.answered ? retry_step::fault::unclear : retry_step::fault::receiver;
  }
  // A 404 that is not the receiver's fault will not go away by itself.
  out.gives_up = is_rejected || (recurs && failure.endpoint_failure) ||
                 out.errors >= limits.errors_max || past.waited_us > limits.outage_us_max;
  return out;
}

}  // namespace millrace
