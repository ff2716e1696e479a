// How a lot takes in its imported history. Internal to the batch kind.
#pragma once

#include "actors/inventory/batch_step.hpp"

namespace millrace::actors::batches {

[[nodiscard]] made record_past(step& s, const lot::RecordPastT& c);
/// Call after a receipt of opening stock, which replaces the stock that the history has left.
void follow_opening_stock(step& s, const lot::StockLineT& arrived);

/// False when the event contradicts the stock.
[[nodiscard]] bool evolve_past(lot::StateT& state, const lot::PastRecordedT& e, timestamp at);
void put_past_rows(const lot::StateT& state, const lot::PastRecordedT& e, evolution& evo);

}  // namespace millrace::actors::batches
