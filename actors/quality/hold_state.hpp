// Inside of the hold process: how its state follows from events, and which status the
// acknowledgements amount to.
#pragma once

#include "actors/quality/hold_lots.hpp"

namespace millrace::actors::holds {

/// The state part of evolve.
void apply(process::StateT& state, const process::EventUnion& event, timestamp at, rows& lots);

/// Every known lot refuses by its own commit, and none has more descendants to name.
[[nodiscard]] bool all_committed(const process::StateT& state);
/// Besides, no message is still carrying the hold to a lot.
[[nodiscard]] inline bool all_reached(const process::StateT& state) {
  return all_committed(state) && state.in_flight == 0;
}
[[nodiscard]] inline bool is_enforced(process::Status status) {
  return status == process::Status::enforced || status == process::Status::enforced_with_escapes;
}
/// No lot is left on which it was placed and not released, here or in another plant.
[[nodiscard]] bool given_up(const process::StateT& state);
[[nodiscard]] bool all_lifted(const process::StateT& state);
/// Nobody is waited for: no lot and no system.
[[nodiscard]] bool all_acknowledged(const process::StateT& state);

}  // namespace millrace::actors::holds
