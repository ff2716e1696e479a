// A hold on a location or a handling unit does not reach what left the lot before it. It does reach
// the products of a report that may have used its stock while it was in force.
#pragma once

#include "actors/inventory/batch_step.hpp"

namespace millrace::actors::batches {

/// The holds on locations and handling units whose stock the report may have taken.
[[nodiscard]] std::vector<std::string> place_holds_used_by(step& s, const lot::ConsumeT& c);
/// Whether the hold is one of those for the report behind the link.
[[nodiscard]] bool follows_use(step& s, const lot::HoldEntryT& hold, const lot::LinkT& link);

}  // namespace millrace::actors::batches
