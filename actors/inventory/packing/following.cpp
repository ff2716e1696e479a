// How handling units follow a report that does not name them. It is taken to mean loose stock. If a
// whole line has moved, its handling units went along. If a line has too little loose stock, the
// lot cannot know which handling unit was opened, and says so.
#include <algorithm>
#include <map>

#include "actors/common/paging.hpp"
#include "actors/inventory/packing/packing.hpp"
#include "actors/inventory/units.hpp"

namespace millrace::actors::batches {

namespace {

using line_key = std::pair<std::string, lot::StockType>;

void mark_returned(step& s, const lot::ShipmentReversedT& e) {
  const auto shipped = s.ctx.row<lot::ShippedRowT>("shipped", number_key(e.number));
  std::vector<packed_unit> units;
  for (const auto& id : shipped ? shipped->packed_in : serials()) {
    auto unit = packed_in(s, id);
    if (std::exchange(unit.row.shipment, {}) != e.shipment) continue;
    const auto line = std::ranges::find(e.returned, unit.row.location, &lot::StockLineT::location);
    unit.unsure = line == e.returned.end();
    if (!unit.unsure) unit.type = line->type;
    units.push_back(std::move(unit));
  }
  change_packing(s, std::move(units));
}

/// Units that have left or moved by name are no longer in their handling unit.
void unpack_units(step& s, const serials& named) {
  std::map<std::string, packed_unit> by_id;
  for (const auto& serial : named) {
    const auto known = s.rows.row<lot::SerialRowT>("serials", serial);
    if (!known || known->packed_in.empty()) continue;
    auto& row =
        by_id.try_emplace(known->packed_in, packed_in(s, known->packed_in)).first->second.row;
    if (std::erase(row.serials, serial) != 0) row.quantity -= decimal::from_units(1);
  }
  std::vector<packed_unit> units;
  units.reserve(by_id.size());
  for (auto& [id, unit] : by_id) units.push_back(std::move(unit));
  change_packing(s, std::move(units));
}

bool is_by_handling_unit(const step& s) { return s.ctx.from().from.starts_with("handling_unit/"); }

void follow_named_stock(step& s, const lot::EventUnion& event) {
  if (const auto* e = event.AsShipmentReversed()) mark_returned(s, *e);
  if (const auto* e = event.AsShipped()) {
    mark_shipped(s, *e);
    unpack_units(s, e->serials);
  }
  if (const auto* e = event.AsConsumed()) unpack_units(s, e->serials);
  if (const auto* e = event.AsStockSent()) unpack_units(s, e->transit->serials);
  if (const auto* e = event.AsStockAdjusted(); e && e->quantity.is_negative())
    unpack_units(s, e->serials);
  if (const auto* e = event.AsMovementPosted(); e && !is_by_handling_unit(s))
    unpack_units(s, e->serials);
}

/// The hold under which the decision has moved stock without naming its units or handling units.
std::string unnamed_hold(const step& s) {
  if (is_by_handling_unit(s)) return {};
  for (const auto& event : s.d.events) {
    if (const auto* e = event.AsMovementPosted(); e && e->serials.empty()) return e->hold;
    if (const auto* e = event.AsStockSent(); e && e->transit->serials.empty()) return e->hold;
  }
  return {};
}

/// What a decision did to the lot's stock lines.
struct line_changes {
  line_changes(const lot::StateT& before, const lot::StateT& after) {
    std::map<line_key, decimal> all;
    for (const auto& line : before.stock) all[{line.location, line.type}] -= line.quantity;
    for (const auto& line : after.stock) all[{line.location, line.type}] += line.quantity;
    for (const auto& [key, change] : all) {
      if (change.is_negative()) lost[key] = -change;
      if (change.is_positive()) gained.push_back(stock_line_of(key.first, key.second, change));
    }
  }
  std::map<line_key, decimal> lost;
  std::vector<lot::StockLineT> gained;
};

/// The type at that location in which stock is least usable.
std::optional<lot::StockType> strictest_at(const std::vector<lot::StockLineT>& lines,
                                           std::string_view location) {
  using enum lot::StockType;
  for (const auto type : {blocked, returns, quality_inspection, restricted, unrestricted})
    if (quantity_at(lines, location, type).is_positive()) return type;
  return std::nullopt;
}

decimal total_at(const std::vector<lot::StockLineT>& lines, std::string_view location) {
  decimal sum;
  for (const auto& one : lines)
    if (one.location == location) sum += one.quantity;
  return sum;
}

/// Call for a group whose line has lost stock. `taken`: what certainly came from the group.
void follow_line(const step& s, const line_changes& changes, decimal taken,
                 lot::PackedStockT& group) {
  const auto& state = s.next;
  auto& line = *group.line;
  const auto there =
      stock_line_of(line.location, line.type, quantity_at(state.stock, line.location, line.type));
  if (taken.is_zero() && there.quantity >= packed_at(state, line.location, line.type)) return;
  auto candidates = changes.gained;
  if (taken < line.quantity) deposit(candidates, there);
  const bool moved_whole = candidates.size() == 1 && changes.gained.size() == 1 &&
                           candidates.front().quantity >= line.quantity;
  auto type = strictest_at(candidates, line.location);
  if (moved_whole) {
    line.location = candidates.front().location;
    type = candidates.front().type;
  }
  // After a usage decision on a part, the group also has the location's stock of other types.
  const bool divided = is_divided(s.before, there.location, there.type);
  if (!type && taken < line.quantity && divided) type = strictest_at(state.stock, line.location);
  const bool still_there =
      divided ? total_at(state.stock, there.location) >= packed_at(state, there.location)
              : total_at(changes.gained, there.location) >=
                    changes.lost.at({there.location, there.type});
  group.gone = !type;
  line.type = type.value_or(line.type);
  group.unsure |= !moved_whole && (taken.is_positive() || !still_there);
}

void add_if_behind(step& s, const std::string& id, std::vector<packed_unit>& units) {
  const auto stored = s.rows.row<lot::PackedRowT>("packed", id);
  auto now = packed_in(s, id);
  if (stored && (now.row.quantity != stored->quantity || now.row.location != stored->location))
    units.push_back(std::move(now));
}

}  // namespace

void mark_shipped(step& s, const lot::ShippedT& e) {
  std::vector<packed_unit> units;
  auto rest = std::max(e.quantity, e.departed);
  for (const auto& id : e.packed_in)
    if (auto unit = packed_in(s, id);
        unit.row.quantity.is_positive() && unit.row.shipment.empty()) {
      rest -= unit.row.quantity;
      units.push_back(std::move(unit));
    }
  for (auto& unit : units) {
    unit.unsure = true;
    if (!rest.is_negative()) unit.row.shipment = e.shipment;
  }
  change_packing(s, std::move(units));
}

void follow_packed_stock(step& s) {
  const auto is_reversal = [](const auto& event) { return event.AsShipmentReversed() != nullptr; };
  if (s.next.packed.empty() && std::ranges::none_of(s.d.events, is_reversal)) return;
  for (const auto& event : std::vector(s.d.events)) follow_named_stock(s, event);
  line_changes changes(s.before, s.next);
  if (is_by_handling_unit(s)) changes.gained.clear();  // no other has gone along
  const auto hold = unnamed_hold(s);
  lot::PackingChangedT event;
  std::vector<std::string> to_tell;  // an empty id stands for several handling units
  for (const auto& before : s.next.packed) {
    const auto lost = changes.lost.find({before.line->location, before.line->type});
    if (lost == changes.lost.end() || before.gone) continue;
    auto group = before;
    follow_line(s, changes, !hold.empty() && group.hold == hold ? lost->second : decimal(), group);
    if (group.gone || group.line->location != before.line->location) to_tell.push_back(group.only);
    if (pack_table(group) != pack_table(before)) event.groups.push_back(std::move(group));
  }
  if (!event.groups.empty()) s.emit(std::move(event));
  if (std::ranges::count(to_tell, "") != 0 || to_tell.size() > s.page()) {
    s.d.continue_with(update_units_task, {}, Lane::hold);
    return;
  }
  std::vector<packed_unit> units;
  for (const auto& id : to_tell) add_if_behind(s, id, units);
  change_packing(s, std::move(units));
}

void update_handling_units(step& s, std::string_view cursor) {
  std::vector<packed_unit> units;
  for (const auto& [id, row] :
       next_rows<lot::PackedRowT>(s.d, s.ctx, update_units_task, "packed", {}, cursor, Lane::hold)
           .rows)
    if (row.shipment.empty()) add_if_behind(s, id, units);
  change_packing(s, std::move(units));
}

}  // namespace millrace::actors::batches
