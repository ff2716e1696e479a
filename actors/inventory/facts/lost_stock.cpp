// A hold on a location keeps whatever is there, so it would forget stock that a count or a
// departure takes away. It notes that quantity instead. Where stock of the lot then turns up, a
// further hold keeps that location until the first one ends.
#include <algorithm>
#include <utility>

#include "actors/inventory/batch_waves.hpp"
#include "actors/inventory/facts/losses.hpp"
#include "actors/inventory/held/automatic_holds.hpp"
#include "cluster/feature_level.hpp"

namespace millrace::actors::batches {

namespace {

/// Counts, departures, returns and corrected history of this decision. A loss is negative.
std::vector<lot::StockLineT> unasked_changes(const step& s) {
  std::vector<lot::StockLineT> out;
  for (const auto& event : s.d.events) {
    if (const auto* e = event.AsStockAdjusted())
      out.push_back(stock_line_of(e->location, e->stock, e->quantity));
    if (const auto* e = event.AsReceived();
        e && (e->stock == lot::StockType::returns || (e->opening_stock && s.next.past)))
      out.push_back(stock_line_of(e->location, e->stock, e->quantity));
    if (const auto* e = event.AsShipped(); e && e->departed.is_positive())
      for (const auto& line : e->taken)
        out.push_back(stock_line_of(line.location, line.type, -line.quantity));
    if (const auto* e = event.AsPastRecorded()) {
      for (const auto& line : e->taken)
        out.push_back(stock_line_of(line.location, line.type, -line.quantity));
      out.insert(out.end(), e->put.begin(), e->put.end());
    }
    if (const auto* e = as_booked_return(s, event))
      for (const auto& line : e->taken)
        out.push_back(stock_line_of(line.location, line.type, -line.quantity));
  }
  return out;
}

void hold_where_found(step& s, const lot::HoldEntryT& origin, const lot::StockLineT& found) {
  if (held_at(s.next, found.location)) return;
  const auto arrival =
      key_of(s.ctx.plant(), s.ctx.id(), origin.hold, std::to_string(s.next.movements));
  lot::HoldEntryT entry;
  entry.hold = automatic_hold_id(hold_cause::found_elsewhere, key_of(arrival, found.location));
  entry.type = origin.type;
  entry.placed_by = origin.placed_by;
  entry.location = found.location;
  if (found.location.empty()) entry.quantity = std::make_unique<decimal>(found.quantity);
  raise_automatic_hold(s, hold_cause::found_elsewhere, std::move(entry),
                       {origin.hold, origin.location});
}

void follow_changes(step& s, lot::HoldEntryT hold, const std::vector<lot::StockLineT>& changes) {
  bool changed = false;
  for (const auto& line : changes) {
    const bool here = line.location == hold.location;
    // A count may report the gain before the loss. A return cannot come before its departure.
    const bool unexplained_return =
        line.type == lot::StockType::returns && !hold.lost.is_positive();
    if (here && line.quantity.is_negative())
      hold.lost -= line.quantity;
    else if (here && hold.lost.is_positive())
      hold.lost -= std::min<decimal>(hold.lost, line.quantity);
    else if (!here && line.quantity.is_positive() && !unexplained_return)
      deposit(hold.found, line);
    else
      continue;
    changed = true;
  }
  if (!changed) return;
  // `lost` stays: nobody knows whether the first stock that turned up was the missing stock.
  auto found = hold.lost.is_positive() ? std::exchange(hold.found, {}) : decltype(hold.found)();
  lot::HoldPlacedT event;
  event.hold = std::make_unique<lot::HoldEntryT>(hold);
  s.emit(std::move(event));
  for (const auto& line : found) hold_where_found(s, hold, line);
}

}  // namespace

void follow_lost_stock(step& s) {
  const auto is_on_location = [](const lot::HoldEntryT& hold) {
    return is_active(hold) && !hold.location.empty();
  };
  if (std::ranges::none_of(s.next.holds, is_on_location) ||
      !in_force(s.ctx, feature::holds_follow_stock))
    return;
  const auto changes = unasked_changes(s);
  if (changes.empty()) return;
  for (auto& hold : std::vector(s.next.holds))
    if (is_on_location(hold)) follow_changes(s, std::move(hold), changes);
}

void release_found_stock(step& s, const std::string& hold, const std::string& reason,
                         const std::string& by) {
  std::vector<std::string> further;
  for (const auto& one : s.next.holds)
    if (has_cause(one, hold_cause::found_elsewhere) && one.source == "hold/" + hold &&
        comes_from(one, s.ctx.id(), {}))
      further.push_back(one.hold);
  for (const auto& id : further) drop_hold(s, id, reason, by, {});
}

}  // namespace millrace::actors::batches
