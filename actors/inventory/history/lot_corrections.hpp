// What a lot does when imported history is corrected or removed. Internal to the batch kind.
#pragma once

#include "actors/inventory/batch_step.hpp"

namespace millrace::actors::batches {

inline constexpr std::string_view correct_holds_task = "correct_holds";

/// The response of a removed lot, where it differs from that of an existing one.
[[nodiscard]] std::optional<made> respond_as_unknown(const step& s,
                                                     const lot::CommandUnion& command);
void drop_former_sources(step& s, const lot::RecordPastT& c, lot::PastRecordedT& event);
/// A correction leaves blocked stock in its lot. Once a successor has that stock and its block, the
/// import sets `stock_passed`, and the stock goes.
void drop_passed_stock(const step& s, const lot::RecordPastT& c, lot::PastRecordedT& event);
/// Places the holds of these lots on this one.
void take_holds_of(step& s, const std::vector<std::string>& others);
/// Sends the lot's holds its stock, and withdraws the departure with that number, if it is not 0.
void correct_holds(step& s, std::uint32_t departure);
void continue_correcting_holds(step& s, std::string_view cursor);

void evolve_correction(lot::StateT& state, const lot::PastRecordedT& e);

}  // namespace millrace::actors::batches
