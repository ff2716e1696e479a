// Quality's decisions that wait for stock. Internal to the batch kind.
#pragma once

#include "actors/inventory/batch_step.hpp"

namespace millrace::actors::batches {

/// Creates the lot without stock if an order is to make it; otherwise returns the rejection.
[[nodiscard]] std::optional<made> announce_planned_lot(step& s);
/// Call at the end of a decision. Stock that has arrived under a hold on its material or its
/// location is held in the same decision.
void heed_standing_holds(step& s);

}  // namespace millrace::actors::batches
