// What a handling unit asks of a lot. Moves and holds are the lot's ordinary ones, on the stock
// that the handling unit has.
#include <algorithm>
#include <map>
#include <set>

#include "actors/inventory/batch_waves.hpp"
#include "actors/inventory/held/held_stock.hpp"
#include "actors/inventory/packing/packing.hpp"
#include "actors/inventory/unit_places.hpp"
#include "cluster/base/uuid.hpp"

namespace millrace::actors::batches {

namespace {

using packed_units = std::vector<packed_unit>;

obstacle not_packed(std::string why) { return {lot::Refusal::not_packed, std::move(why)}; }

std::optional<obstacle> allocated_handling_unit(const step& s, const std::string& id) {
  for (const auto& one : s.next.allocations)
    if (std::ranges::count(one.packed_in, id) != 0)
      return not_packed(id + " is allocated to shipment " + one.shipment + '.');
  return std::nullopt;
}

/// The stock lines of the handling units. After a usage decision on a part of a line, they may be
/// of several types.
std::vector<lot::StockLineT> lines_of(const lot::StateT& state, const packed_units& units) {
  auto stock = state.stock;
  std::vector<lot::StockLineT> out;
  for (const auto& [row, type, unsure] : units)
    for (const auto& line : withdraw(stock, stock_line_of(row.location, type, row.quantity)))
      deposit(out, line);
  return out;
}

/// Reads the rows, or says why one of the handling units has no stock of the lot in the plant.
std::optional<obstacle> read_packed(step& s, const std::vector<std::string>& ids,
                                    packed_units& units) {
  for (const auto& id : ids) {
    const auto& row = units.emplace_back(packed_in(s, id)).row;
    if (row.quantity.is_zero()) return not_packed(id + " has no stock of this lot.");
    if (!row.shipment.empty())
      return not_packed(id + " has left with shipment " + row.shipment + '.');
  }
  return std::nullopt;
}

decimal quantity_packed(const packed_units& units) {
  decimal sum;
  for (const auto& unit : units) sum += unit.row.quantity;
  return sum;
}

serials serials_packed(const packed_units& units) {
  serials out;
  for (const auto& unit : units) std::ranges::copy(unit.row.serials, std::back_inserter(out));
  return out;
}

/// A hold other than `except` that was placed on the handling unit and is still open.
std::optional<obstacle> other_hold_on(step& s, const lot::PackedRowT& row,
                                      std::string_view except) {
  for (const auto& hold : row.holds)
    if (const auto* open = find_hold(s, hold); open && is_active(*open) && hold != except)
      return obstacle{lot::Refusal::held, row.handling_unit + " is held by " + hold + '.'};
  return std::nullopt;
}

/// Sets the row's location and type from the request, or from where the lot's only stock is.
std::optional<obstacle> place_new_row(step& s, const lot::HandleUnitsT& c, packed_unit& unit) {
  auto& row = unit.row;
  const auto place = place_of(s, c.serials);
  std::set<std::string> locations;
  for (const auto& line : s.next.stock) locations.insert(line.location);
  if (c.location.empty() && !place.location && locations.size() > 1)
    return obstacle{lot::Refusal::short_stock,
                    "The lot has stock at several locations. Name the `location`."};
  row.location = !c.location.empty() ? c.location
                 : locations.empty() ? std::string()
                                     : place.location.value_or(*locations.begin());
  unit.type = place.type.value_or(c.stock);
  if (unit.type != lot::StockType::unrestricted) return std::nullopt;
  // Without a named type it is the first that has loose stock.
  for (const auto type : lot::EnumValuesStockType())
    if (quantity_at(s.next.stock, row.location, type) > packed_at(s.next, row.location, type)) {
      unit.type = type;
      break;
    }
  return std::nullopt;
}

std::optional<obstacle> why_units_not_packed(step& s, const serials& units,
                                             const lot::PackedRowT& row) {
  const auto wrong = [](std::string why) {
    return obstacle{lot::Refusal::serials_mismatch, std::move(why)};
  };
  if (row.quantity.is_positive() && row.serials.empty() != units.empty())
    return wrong("Name the serial numbers of all of the lot's stock in a handling unit, or none.");
  for (serial_set named; const auto& unit : units) {
    const auto known = s.ctx.row<lot::SerialRowT>("serials", unit);
    if (!known || !known->order.empty() || !known->gone.empty())
      return wrong(unit + " is not in the lot.");
    if (!known->packed_in.empty()) return not_packed(unit + " is in " + known->packed_in + '.');
    if (!named.insert(unit).second) return wrong(unit + " is named twice.");
    if (const auto at = place_of(s, {&unit, 1}).location; at && *at != row.location)
      return wrong(unit + " is at " + *at + '.');
  }
  return std::nullopt;
}

std::optional<obstacle> pack(step& s, const lot::HandleUnitsT& c, packed_unit& unit,
                             decimal quantity) {
  auto& row = unit.row;
  if (!row.shipment.empty()) return not_packed(row.handling_unit + " has left.");
  if (row.quantity.is_zero())
    if (auto why = place_new_row(s, c, unit)) return why;
  if (auto why = why_units_not_packed(s, c.serials, row)) return why;
  const auto there = quantity_at(s.next.stock, row.location, unit.type);
  const auto packed = packed_at(s.next, row.location, unit.type);
  if (there < packed + quantity)
    return obstacle{lot::Refusal::short_stock,
                    "The lot has " + text_of(there, s.next) + " of " +
                        EnumNameStockType(unit.type) + " stock" +
                        (row.location.empty() ? "" : " at " + row.location) + ", and " +
                        text_of(packed, s.next) + " are packed already."};
  row.quantity += quantity;
  row.serials.insert(row.serials.end(), c.serials.begin(), c.serials.end());
  return std::nullopt;
}

std::optional<obstacle> unpack(step& s, const lot::HandleUnitsT& c, lot::PackedRowT& row,
                               decimal quantity) {
  if (quantity > row.quantity)
    return not_packed(row.handling_unit + " has " + text_of(row.quantity, s.next) + '.');
  for (const auto& unit : c.serials)
    if (std::erase(row.serials, unit) == 0)
      return not_packed(unit + " is not in " + row.handling_unit + '.');
  row.quantity -= quantity;
  if (row.quantity.is_zero()) row.serials.clear();
  if (count_of(row.serials) > row.quantity)
    return obstacle{lot::Refusal::serials_mismatch, "Name the serial numbers that are taken out."};
  return std::nullopt;
}

made change_contents(step& s, const lot::HandleUnitsT& c) {
  auto unit = packed_in(s, c.handling_units.front());
  auto& row = unit.row;
  const auto quantity = c.quantity          ? in_lot_unit(s, *c.quantity, c.unit)
                        : c.serials.empty() ? std::optional<decimal>(row.quantity)
                                            : count_of(c.serials);
  if (!quantity) return unit_refusal(s, c.unit);
  if (!c.serials.empty() && count_of(c.serials) != *quantity)
    return made::refuse(lot::Refusal::serials_mismatch, "The serial numbers are not as many.");
  const bool packs = c.handling == lot::Handling::pack;
  auto why = allocated_handling_unit(s, row.handling_unit);
  // Loose stock cannot be told from held stock, so that stays packed until it is disposed of.
  const auto keeps_stock = [&](const std::string& hold) {
    const auto* open = find_hold(s, hold);
    return open && kept_by(*open).is_positive();
  };
  if (!why && row.shipment.empty() && (packs || std::ranges::any_of(row.holds, keeps_stock)))
    why = other_hold_on(s, row, {});
  if (!why) why = packs ? pack(s, c, unit, *quantity) : unpack(s, c, row, *quantity);
  if (why) return refusal(*why);
  change_packing(s, {std::move(unit)});
  return s.done();
}

/// A transfer may take reserved and allocated stock along. Only a movement can name units or a
/// hold.
made move_line(step& s, const lot::HandleUnitsT& c, const lot::StockLineT& line, serials units,
               const std::string& hold) {
  const bool granted = (reserved_total(s.next) + allocated_total(s.next)).is_positive();
  const auto reason = "Handling unit " + std::string(split_local(s.ctx.from().from).second);
  if (hold.empty() && (units.empty() || granted)) {
    if (auto why = held_unit(s, units)) return refusal(*why);
    lot::TransferStockT transfer;
    transfer.quantity = line.quantity;
    transfer.from_location = line.location;
    transfer.to_location = c.location;
    transfer.from_stock = transfer.to_stock = line.type;
    transfer.reason = reason;
    return transfer_stock(s, transfer);
  }
  lot::PostMovementT movement;
  movement.posting = "move-" + to_hex(s.ctx.command_id()) + '-' + std::to_string(s.d.events.size());
  movement.movement = "311";
  movement.quantity = line.quantity;
  movement.location = line.location;
  movement.to_location = c.location;
  movement.stock = line.type;
  movement.serials = std::move(units);
  movement.hold = hold;
  movement.reason = reason;
  return post_movement(s, movement);
}

/// The hold under which the row moves. A hold on other handling units leaves this one free.
std::string moving_hold(step& s, const lot::HandleUnitsT& c, const lot::PackedRowT& row) {
  const auto* open = c.hold ? find_hold(s, c.hold->hold) : nullptr;
  const bool covers = open && is_active(*open) &&
                      (!open->own_stock_only || is_rejection(*open) ||
                       std::ranges::count(row.holds, open->hold) != 0);
  return covers ? open->hold : std::string();
}

made move_units(step& s, const lot::HandleUnitsT& c, packed_units units) {
  std::erase_if(units, [&](const auto& one) { return one.row.location == c.location; });
  std::map<std::string, packed_units> by_hold;
  for (const auto& unit : units) {
    const auto hold = moving_hold(s, c, unit.row);
    if (const auto why = other_hold_on(s, unit.row, hold)) return refusal(*why);
    if (const auto why = why_mixed(s.next, unit, c.stock)) return refusal(*why);
    if (const auto why = why_mixed_at(s.next, unit, c.location); why && hold.empty())
      return refusal(*why);
    by_hold[hold].push_back(unit);
  }
  for (const auto& [hold, group] : by_hold) {
    const auto lines = lines_of(s.next, group);
    if (quantity_in(lines) < quantity_packed(group))
      return made::refuse(lot::Refusal::short_stock, "The lot has only " +
                                                         text_of(quantity_in(lines), s.next) +
                                                         " there. Unpack what has been used.");
    auto named = serials_packed(group);
    if (lines.size() > 1 || count_of(named) != quantity_in(lines)) named.clear();
    for (const auto& line : lines) {
      auto out = move_line(s, c, line, named, hold);
      if (out.outcome == engine::Outcome::refused) return out;
      s.d = std::move(out);
    }
  }
  for (auto& unit : units) unit.row.location = c.location;
  change_packing(s, std::move(units));
  return s.done();
}

made hold_units(step& s, lot::HoldEntryT entry, packed_units units) {
  const auto* open = find_hold(s, entry.hold);
  if (open && is_active(*open) && !is_part(*open)) return s.done();
  const bool unsure = std::ranges::any_of(units, &packed_unit::unsure);
  if (open ? unsure || !open->own_stock_only || !is_active(*open) || open->type != entry.type
           : s.ctx.has_row("holds", entry.hold))
    return made::refuse(lot::Refusal::hold_exists,
                        "Hold " + entry.hold + " has been used on this lot. Take a new id.");
  if (unsure) {  // its stock may be anywhere in the lot, or have gone into others
    raise_hold(s, std::move(entry));
    return s.done();
  }
  const auto id = entry.hold;
  std::erase_if(units, [&](const auto& one) { return std::ranges::count(one.row.holds, id); });
  if (units.empty()) return s.done();
  const bool extends = open != nullptr;
  const auto quantity = quantity_packed(units) + (open ? kept_by(*open) : decimal());
  if (open) entry = *open;
  entry.own_stock_only = true;
  for (const auto& line : lines_of(s.next, units)) deposit(entry.places, line);
  add_serials(entry.serials, serials_packed(units));
  if (count_of(entry.serials) < quantity)
    add_serials(entry.moved_units, std::exchange(entry.serials, {}));
  entry.quantity = entry.serials.empty() ? std::make_unique<decimal>(quantity) : nullptr;
  for (auto& unit : units) {
    std::erase_if(unit.row.holds, [&s](const auto& one) { return find_hold(s, one) == nullptr; });
    unit.row.holds.push_back(id);
  }
  change_packing(s, std::move(units));
  if (!extends) {
    raise_hold(s, std::move(entry));
    return s.done();
  }
  weigh(s, entry, {});
  replace_hold(s, std::move(entry));
  revoke_grants(s, id);
  resend_total(s, id);
  return s.done();
}

made handle(step& s, const lot::HandleUnitsT& c) {
  if (c.handling == lot::Handling::pack || c.handling == lot::Handling::unpack)
    return change_contents(s, c);
  packed_units rows;
  if (const auto why = read_packed(s, c.handling_units, rows)) return refusal(*why);
  return c.handling == lot::Handling::move ? move_units(s, c, std::move(rows))
                                           : hold_units(s, *c.hold, std::move(rows));
}

}  // namespace

made handle_units(step& s, const lot::HandleUnitsT& c) {
  if (!c.check) return handle(s, c);
  step trial(s.ctx, s.before);
  auto out = handle(trial, c);
  return out.outcome == engine::Outcome::refused ? std::move(out) : made();
}

std::optional<obstacle> why_not_loaded(step& s, const std::vector<std::string>& ids,
                                       decimal quantity) {
  if (ids.empty()) return std::nullopt;
  packed_units rows;
  if (auto why = read_packed(s, ids, rows)) return why;
  if (auto why = held_handling_unit(s, ids)) return why;
  for (const auto& id : ids)
    if (auto why = allocated_handling_unit(s, id)) return why;
  if (quantity_packed(rows) != quantity) return not_packed("The contents have just changed.");
  for (const auto& unit : rows)
    if (auto why = why_mixed(s.next, unit, lot::StockType::unrestricted)) return why;
  for (const auto& line : lines_of(s.next, rows))
    if (line.type != lot::StockType::unrestricted)
      return obstacle{lot::Refusal::not_released,
                      ids.front() + " has " + EnumNameStockType(line.type) + " stock."};
  return std::nullopt;
}

std::optional<obstacle> other_hold_on_stock_of(step& s, const lot::HoldEntryT& hold) {
  if (!hold.own_stock_only || (s.next.holds.size() < 2 && !s.next.more_holds)) return std::nullopt;
  for (std::string after;;) {
    const auto rows = s.ctx.rows<lot::PackedRowT>("packed", {}, after, s.page());
    for (const auto& [key, row] : rows)
      if (row.group != 0 && std::ranges::count(row.holds, hold.hold) != 0)
        if (auto why = other_hold_on(s, row, hold.hold)) return why;
    if (rows.size() < s.page()) return std::nullopt;
    after = rows.back().first;
  }
}

std::optional<obstacle> held_handling_unit(step& s, const std::vector<std::string>& ids) {
  if (!any_hold(s.next)) return std::nullopt;
  for (const auto& id : ids)
    if (auto why = other_hold_on(s, packed_in(s, id).row, {})) return why;
  return std::nullopt;
}

}  // namespace millrace::actors::batches
