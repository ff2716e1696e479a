// The lot's record of what is packed: a row for each handling unit, and in the state the groups
// that say where those stand. A change of a stock line then costs the same for any number of
// pallets.
#include <algorithm>

#include "actors/inventory/packing/packing.hpp"
#include "actors/inventory/units.hpp"
#include "schemas/logistics/handling_unit_kind.hpp"

namespace millrace::actors::batches {

namespace {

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

/// The event's copy of the first group that fits, or nullptr.
template <class Fits>
lot::PackedStockT* changed_group(const step& s, lot::PackingChangedT& event, Fits fits) {
  if (const auto one = std::ranges::find_if(event.groups, fits); one != event.groups.end())
    return &*one;
  const auto one = std::ranges::find_if(s.next.packed, fits);
  return one == s.next.packed.end() ? nullptr : &event.groups.emplace_back(*one);
}

void join_group(const step& s, lot::PackingChangedT& event, packed_unit& unit) {
  auto& row = unit.row;
  const auto hold = row.holds.empty() ? std::string() : row.holds.back();
  auto* group = changed_group(s, event, [&](const lot::PackedStockT& one) {
    return one.line->location == row.location && one.line->type == unit.type && !one.gone &&
           one.unsure == unit.unsure && one.hold == hold;
  });
  if (group == nullptr) {
    std::uint64_t last = 0;
    for (const auto* all : {&s.next.packed, &std::as_const(event).groups})
      for (const auto& one : *all) last = std::max(last, one.group);
    group = &event.groups.emplace_back();
    group->group = last + 1;
    group->line = std::make_unique<lot::StockLineT>(stock_line_of(row.location, unit.type, {}));
    group->unsure = unit.unsure;
    group->hold = hold;
  }
  const bool is_alone = group->line->quantity.is_zero();
  group->only = is_alone ? row.handling_unit : std::string();
  group->line->quantity += row.quantity;
  row.group = group->group;
}

}  // namespace

packed_unit packed_in(step& s, const std::string& handling_unit) {
  packed_unit out{s.rows.row<lot::PackedRowT>("packed", handling_unit).value_or(lot::PackedRowT())};
  const auto group = std::ranges::find(s.next.packed, out.row.group, &lot::PackedStockT::group);
  if (group != s.next.packed.end() && group->gone) {
    out.row = {};
  } else if (group != s.next.packed.end()) {
    out.row.location = group->line->location;
    out.type = group->line->type;
    out.unsure = group->unsure;
  }
  out.row.handling_unit = handling_unit;
  return out;
}

decimal packed_at(const lot::StateT& state, std::string_view location,
                  std::optional<lot::StockType> type) {
  decimal sum;
  for (const auto& one : state.packed)
    if (!one.gone && one.line->location == location &&
        one.line->type == type.value_or(one.line->type))
      sum += one.line->quantity;
  return sum;
}

std::string location_of(step& s, const lot::AllocationT& one) {
  if (one.packed_in.empty()) return one.location;
  const auto row = packed_in(s, one.packed_in.front()).row;
  return row.quantity.is_positive() ? row.location : one.location;
}

void change_packing(step& s, std::vector<packed_unit> units) {
  if (units.empty()) return;
  lot::PackingChangedT event;
  for (auto& unit : units) {
    if (const auto before = s.rows.row<lot::PackedRowT>("packed", unit.row.handling_unit))
      if (auto* group =
              changed_group(s, event, [&](const auto& one) { return one.group == before->group; }))
        group->line->quantity -= before->quantity;
    unit.row.group = 0;
    if (unit.row.quantity.is_positive() && unit.row.shipment.empty()) join_group(s, event, unit);
    tell_content(s, unit.row);
    event.rows.push_back(std::move(unit.row));
  }
  put_packing(event, s.rows);
  s.emit(std::move(event));
}

void evolve_packing(lot::StateT& state, const lot::PackingChangedT& e) {
  for (const auto& group : e.groups) {
    const auto known = std::ranges::find(state.packed, group.group, &lot::PackedStockT::group);
    if (known == state.packed.end())
      state.packed.push_back(group);
    else
      *known = group;
  }
  std::erase_if(state.packed, [](const auto& one) { return one.line->quantity.is_zero(); });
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
  if (e.shipped) evo.put_row("shipped", number_key(e.departure), *e.shipped);
  for (const auto& row : e.rows) {
    if (const auto before = evo.row<lot::PackedRowT>("packed", row.handling_unit))
      note_units(*before, false);
    note_units(row, true);
    row.quantity.is_zero() ? evo.erase_row("packed", row.handling_unit)
                           : evo.put_row("packed", row.handling_unit, row);
  }
}

void name_handling_units(const lot::AllocationT& piece, lot::ShippedT& event) {
  if (!piece.handling_unit.empty()) add_serials(event.handling_units, {piece.handling_unit});
  add_serials(event.packed_in, piece.packed_in);
}

}  // namespace millrace::actors::batches
