// How a hold follows corrections of imported history. Its lots stay held; only its figures change.
#pragma once

#include "actors/quality/hold_step.hpp"

namespace millrace::actors::holds {

/// Whether it is an imported departure that the hold lists already.
[[nodiscard]] bool lists_imported(step& s, const process::EscapeT& escape);
void take_corrections(step& s, const process::ExtendT& c, const std::string& plant);

void apply_correction(process::StateT& state, const process::HistoryCorrectedT& e, rows& lots);
/// `state` is the state after the event.
void index_imported_escapes(const process::StateT& state, const process::EventUnion& event,
                            evolution& evo);

}  // namespace millrace::actors::holds
