// Decides whether a discarded report was sent again. No report names the one that it replaces, so a
// later report counts only if it can hardly be a further movement.
#pragma once

#include "actors/common/discards.hpp"
#include "actors/quality/doubts/records.hpp"

namespace millrace::actors::doubts {

using discarded_entries = std::vector<const discards::entry*>;

/// The entries belong to one order, shipment or lot. Returns those that were neither sent again nor
/// reversed. A later report replaces at most one of them.
[[nodiscard]] discarded_entries without_replaced(records& known, const std::string& plant,
                                                 discarded_entries entries);
/// Whether the departure's lot has recorded it, which a discard does not undo.
[[nodiscard]] bool is_recorded_departure(records& known, const std::string& plant,
                                         const discards::entry& one);

}  // namespace millrace::actors::doubts
