// The holds that a lot places by itself, because a fact has brought stock that may be unfit.
// Internal to the batch kind.
#pragma once

#include "actors/inventory/batch_step.hpp"

namespace millrace::actors::batches {

/// Each has a row in the table of automatic holds.
enum class hold_cause : std::uint8_t {
  unreleased_input,
  expired_input,
  scrapped_unit,
  found_elsewhere,  // stock that a hold on a location has lost
  reversed_disposal,
  surplus_after_disposal,
  unreleased_return,
  held_return,  // ends with its hold, like `found_elsewhere`
};

/// The same `key` gives the same id, so that a repeated fact places one hold.
[[nodiscard]] std::string automatic_hold_id(hold_cause cause, std::string_view key);
[[nodiscard]] bool has_cause(const lot::HoldEntryT& hold, hold_cause cause);

/// `entry` has the id, the scope and, unless they are the defaults, the type and `placed_by`.
/// `subjects` fill the gaps in the cause's reason. The first is the hold's source.
void raise_automatic_hold(step& s, hold_cause cause, lot::HoldEntryT entry,
                          std::initializer_list<std::string_view> subjects);

/// Call at the end of a decision. Held stock that was scrapped or returned on paper may still be
/// there, so a count that finds more than the lot ever lacked may have found it.
void hold_surplus_after_disposal(step& s);

/// Output gets the quality holds of its order: its units, or without serial numbers the whole lot.
void hold_output(step& s, const lot::ProduceT& c);

}  // namespace millrace::actors::batches
