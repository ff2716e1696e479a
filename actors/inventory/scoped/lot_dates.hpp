// The dates that a lot keeps so that scopes can find it: when stock entered, and former expiries.
#pragma once

#include "schemas/inventory/batch_kind.hpp"

namespace millrace::actors::batches {

/// Call before the event changes the state.
void evolve_dates(millrace::batch::StateT& state, const millrace::batch::EventUnion& event,
                  timestamp at);

}  // namespace millrace::actors::batches
