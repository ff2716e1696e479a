// Stock that has left without the lot's consent: a count's loss, or a return to the vendor that the
// ERP has booked.
#pragma once

#include "actors/inventory/facts/facts.hpp"

namespace millrace::actors::batches {

/// As a location, it stands for all stock of the lot.
inline constexpr std::string_view any_location = "*";

/// Up to `quantity`, held or not: unrestricted stock first, and blocked stock last.
[[nodiscard]] std::vector<lot::StockLineT> lines_of_any_stock(const lot::StateT& state,
                                                              decimal quantity);

/// The event if it is a return to the vendor that may have taken held stock; else null.
[[nodiscard]] const lot::MovementPostedT* as_booked_return(const step& s,
                                                           const lot::EventUnion& event);

}  // namespace millrace::actors::batches
