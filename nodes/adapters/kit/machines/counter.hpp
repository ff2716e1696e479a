// Decides what a new reading of a running total means. Pure.
#pragma once

#include <optional>

#include "schemas/native.hpp"

namespace millrace::connectors::machines {

struct counter_memory {
  decimal total;                             // counted so far
  std::optional<decimal> doubtful = {};      // the last reading, if it was implausible
  std::optional<decimal> before_reset = {};  // the total that the last reading has reset
};

struct counter_step {
  decimal from;
  std::optional<decimal> delta;  // nothing = implausible, so a person must decide
  bool is_reset = false;
};

/// Updates `memory`. `step_max` is the largest plausible increment, if the endpoint states one.
/// `unsigned_bits` is that of `machines::reading`.
[[nodiscard]] counter_step advance_counter(counter_memory& memory, decimal reading,
                                           std::optional<decimal> step_max, int unsigned_bits);

}  // namespace millrace::connectors::machines
