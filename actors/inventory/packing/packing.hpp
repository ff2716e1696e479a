// A lot's stock in handling units. Packing only marks stock that the lot has at a location, so it
// changes no lot number and no stock line. Internal to the batch kind.
#pragma once

#include "actors/inventory/stock_rules.hpp"

namespace millrace::actors::batches {

// ---- handling ----
[[nodiscard]] made handle_units(step& s, const lot::HandleUnitsT& c);
/// Why the stock in those handling units, which is `quantity`, cannot be allocated.
[[nodiscard]] std::optional<obstacle> why_not_loaded(step& s, const std::vector<std::string>& ids,
                                                     decimal quantity);
/// The first of those handling units on which a hold is open.
[[nodiscard]] std::optional<obstacle> held_handling_unit(step& s,
                                                         const std::vector<std::string>& ids);

// ---- packed_stock ----
/// As this decision has left it. Without a quantity if the handling unit has none of the lot.
[[nodiscard]] lot::PackedRowT packed_in(step& s, const std::string& handling_unit);
[[nodiscard]] decimal packed_at(const lot::StateT& state, std::string_view location);
/// Where the first of those handling units stands.
[[nodiscard]] std::optional<std::string> packed_location(step& s,
                                                         const std::vector<std::string>& ids);
/// Emits the rows, and tells their handling units.
void change_packing(step& s, std::vector<lot::PackedRowT> rows);
void put_packing(const lot::PackingChangedT& e, evolution& evo);
/// Fills in the handling units of the event's allocations.
void name_handling_units(const step& s, lot::ShippedT& event);
/// Call at the end of a decision: handling units follow the stock that has left or come back.
void follow_packed_stock(step& s);
/// Empties the handling units at locations at which the lot has no stock any more.
void unpack_used_stock(step& s, std::string_view cursor);
inline constexpr std::string_view unpack_task = "unpack";

}  // namespace millrace::actors::batches
