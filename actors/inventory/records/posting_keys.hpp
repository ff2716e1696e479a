// Identifies the facts behind a lot's postings. Most movements have a sender's id that the lot
// accepts only once. The others have a cause that can recur, so the lot counts its uses.
#pragma once

#include <optional>

#include "actors/common/fact_key.hpp"
#include "actors/inventory/batch_step.hpp"

namespace millrace::actors::batches {

/// The identity of a movement; none if it cannot be recognized when it is repeated. Records the
/// cause in the event if it needs one. `command` may be null. Needs feature::fact_keys.
[[nodiscard]] std::optional<fact_key> identify_movement(step& s, lot::EventUnion& event,
                                                        const lot::CommandUnion* command);

/// The key of the movement's posting at `position`; empty if the ERP must never skip it.
[[nodiscard]] std::string posting_key(fact_key movement, std::size_t position,
                                      const lot::MovementPostingT& posting);

void put_posting_cause(const lot::EventUnion& event, evolution& evo);

}  // namespace millrace::actors::batches
