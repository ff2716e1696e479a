// The lot's record of what is packed. A report that names no handling unit is taken to use loose
// stock. If there is too little, the lot cannot know which handling unit was opened, and says so.
#include <algorithm>
#include <map>

#include "actors/common/paging.hpp"
#include "actors/inventory/packing/packing.hpp"
#include "actors/inventory/units.hpp"
#include "schemas/logistics/handling_unit_kind.hpp"

namespace millrace::actors::batches {

namespace {

decimal stock_exactly_at(const lot::StateT& state, std::string_view location) {
  decimal sum;
  for (const auto& line : state.stock)
    if (line.location == location) sum += line.quantity;
  return sum;
}

void count_packed(std::vector<lot::PackedStockT>& all, const lot::PackedRowT& row, bool adds) {
  if (!row.shipment.empty()) return;
  auto place = std::ranges::find(all, row.location, &lot::PackedStockT::location);
  if (place == all.end()) place = all.emplace(all.end());
  place->location = row.location;
  place->quantity += adds ? decimal(row.quantity) : -row.quantity;
}

void tell_content(step& s, const lot::PackedRowT& row) {
  millrace::handling_unit::NoteContentT note;
  note.gone = row.quantity.is_zero();
  note.content = std::make_unique<millrace::handling_unit::ContentT>();
  auto& content = *note.content;
  content.batch = s.ctx.id();
  content.material = s.next.material;
  content.quantity = row.quantity;
  content.unit = s.next.unit;
  content.serials = row.serials;
  content.location = row.location;
  content.shipment = row.shipment;
  s.d.tell<millrace::handling_unit::schema>(row.handling_unit, note, Lane::hold);
}

/// Marks the handling units as gone with that shipment or, with `back`, as in the plant again.
void mark_shipped(step& s, const std::vector<std::string>& ids, const std::string& shipment,
                  bool back) {
  std::vector<lot::PackedRowT> rows;
  for (const auto& id : ids) {
    auto row = packed_in(s, id);
    if (row.quantity.is_zero() || row.shipment != (back ? shipment : "")) continue;
    row.shipment = back ? "" : shipment;
    rows.push_back(std::move(row));
  }
  change_packing(s, std::move(rows));
}

/// Units that have left by name are no longer in a handling unit that is still here.
void unpack_units(step& s, const serials& units) {
  std::map<std::string, lot::PackedRowT> rows;
  for (const auto& unit : units) {
    const auto known = s.rows.row<lot::SerialRowT>("serials", unit);
    if (!known || known->packed_in.empty()) continue;
    auto& row = rows.try_emplace(known->packed_in, packed_in(s, known->packed_in)).first->second;
    if (row.shipment.empty() && std::erase(row.serials, unit) != 0)
      row.quantity -= decimal::from_units(1);
  }
  std::vector<lot::PackedRowT> changed;
  for (auto& [id, row] : rows)
    if (row.shipment.empty()) changed.push_back(std::move(row));
  change_packing(s, std::move(changed));
}

void follow_event(step& s, const lot::EventUnion& event) {
  if (const auto* e = event.AsShipmentReversed())
    if (const auto row = s.ctx.row<lot::ShippedRowT>("shipped", number_key(e->number)))
      mark_shipped(s, row->packed_in, e->shipment, true);
  if (const auto* e = event.AsShipped()) {
    mark_shipped(s, e->packed_in, e->shipment, false);
    unpack_units(s, e->serials);
  }
  if (const auto* e = event.AsConsumed()) unpack_units(s, e->serials);
  if (const auto* e = event.AsStockSent()) unpack_units(s, e->transit->serials);
  if (const auto* e = event.AsStockAdjusted(); e && e->quantity.is_negative())
    unpack_units(s, e->serials);
  if (const auto* e = event.AsMovementPosted(); e && e->put.empty()) unpack_units(s, e->serials);
}

}  // namespace

lot::PackedRowT packed_in(step& s, const std::string& handling_unit) {
  auto row = s.rows.row<lot::PackedRowT>("packed", handling_unit).value_or(lot::PackedRowT());
  row.handling_unit = handling_unit;
  return row;
}

decimal packed_at(const lot::StateT& state, std::string_view location) {
  const auto place = std::ranges::find(state.packed, location, &lot::PackedStockT::location);
  return place == state.packed.end() ? decimal() : decimal(place->quantity);
}

std::optional<std::string> packed_location(step& s, const std::vector<std::string>& ids) {
  return ids.empty() ? std::nullopt : std::optional(packed_in(s, ids.front()).location);
}

void change_packing(step& s, std::vector<lot::PackedRowT> rows) {
  if (rows.empty()) return;
  lot::PackingChangedT event;
  event.packed = s.next.packed;
  for (const auto& row : rows) {
    count_packed(event.packed, packed_in(s, row.handling_unit), false);
    count_packed(event.packed, row, true);
    tell_content(s, row);
  }
  std::erase_if(event.packed, [](const auto& one) { return one.quantity.is_zero(); });
  event.rows = std::move(rows);
  put_packing(event, s.rows);
  s.emit(std::move(event));
}

void put_packing(const lot::PackingChangedT& e, evolution& evo) {
  const auto note_units = [&evo](const lot::PackedRowT& row, bool packed) {
    for (const auto& serial : row.serials) {
      auto unit = evo.row<lot::SerialRowT>("serials", serial);
      if (!unit || (!packed && unit->packed_in != row.handling_unit)) continue;
      unit->packed_in = packed && row.shipment.empty() ? row.handling_unit : "";
      evo.put_row("serials", serial, *unit);
    }
  };
  for (const auto& row : e.rows) {
    if (const auto before = evo.row<lot::PackedRowT>("packed", row.handling_unit))
      note_units(*before, false);
    note_units(row, true);
    row.quantity.is_zero() ? evo.erase_row("packed", row.handling_unit)
                           : evo.put_row("packed", row.handling_unit, row);
  }
}

void name_handling_units(const step& s, lot::ShippedT& event) {
  for (const auto& one : s.next.allocations) {
    if (one.shipment != event.shipment || one.item != event.item || one.handling_unit.empty())
      continue;
    add_serials(event.handling_units, {one.handling_unit});
    event.packed_in.insert(event.packed_in.end(), one.packed_in.begin(), one.packed_in.end());
  }
}

void follow_packed_stock(step& s) {
  const auto is_reversal = [](const auto& event) { return event.AsShipmentReversed() != nullptr; };
  if (s.next.packed.empty() && std::ranges::none_of(s.d.events, is_reversal)) return;
  for (const auto& event : std::vector(s.d.events)) follow_event(s, event);
  lot::PackingChangedT event;
  event.packed = s.next.packed;
  bool changed = false, emptied = false;
  for (auto& place : event.packed) {
    const auto there = stock_exactly_at(s.next, place.location);
    emptied |= there.is_zero() && stock_exactly_at(s.before, place.location).is_positive();
    if (there < place.quantity) changed |= !std::exchange(place.unsure, true);
  }
  if (changed) s.emit(std::move(event));
  if (emptied) s.d.continue_with(unpack_task, {}, Lane::hold);
}

void unpack_used_stock(step& s, std::string_view cursor) {
  std::vector<lot::PackedRowT> emptied;
  for (auto& [id, row] :
       next_rows<lot::PackedRowT>(s.d, s.ctx, unpack_task, "packed", {}, cursor, Lane::hold).rows) {
    if (!row.shipment.empty() || stock_exactly_at(s.next, row.location).is_positive()) continue;
    row.quantity = {};
    row.serials.clear();
    emptied.push_back(std::move(row));
  }
  change_packing(s, std::move(emptied));
}

}  // namespace millrace::actors::batches
