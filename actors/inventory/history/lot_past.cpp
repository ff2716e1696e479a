// History is not judged and not posted: it has happened, and its source has booked it. Its links,
// departures and supplier lots are the ordinary ones, so holds and recalls follow them.
#include "actors/inventory/history/lot_past.hpp"

#include "actors/inventory/facts/facts.hpp"
#include "actors/inventory/held/ended_holds.hpp"
#include "actors/inventory/held/held_stock.hpp"
#include "actors/inventory/held/standing_holds.hpp"
#include "actors/inventory/history/live_overlap.hpp"
#include "actors/inventory/history/lot_corrections.hpp"
#include "actors/inventory/history/only_imported.hpp"
#include "actors/inventory/made_from.hpp"
#include "actors/inventory/picture/stock_picture.hpp"
#include "actors/inventory/scoped/scope_holds.hpp"

namespace millrace::actors::batches {

namespace {

lot::PastT past_of(const lot::StateT& state) { return state.past ? *state.past : lot::PastT(); }

decimal opening_of(step& s) {
  if (s.next.opening.is_positive() || has_only_history(s.next)) return s.next.opening;
  decimal sum;
  for (const auto& [key, row] :
       s.ctx.rows<lot::MovementRowT>("movements", onboarded_receipts, {}, s.page()))
    if (!row.reversed) sum += row.quantity;
  return sum;
}

/// The stopped stock of `wanted` that `present` lacks in the same type, at any location.
decimal stops_lacking(const std::vector<lot::StockLineT>& wanted,
                      const std::vector<lot::StockLineT>& present) {
  const auto by_type = [](const std::vector<lot::StockLineT>& lines) {
    std::vector<lot::StockLineT> out;
    for (const auto& line : lines) deposit(out, stock_line_of({}, line.type, line.quantity));
    return out;
  };
  return stopped_in(surplus_of(by_type(wanted), by_type(present)));
}

/// Stock that has moved since it was carried over stays where it is. The history then changes only
/// its total, and may block it. No correction frees what others have blocked.
void change_moved_stock(const step& s, std::vector<lot::StockLineT> wanted, decimal reflected,
                        lot::PastRecordedT& event) {
  const auto before = past_of(s.next);
  auto to_block = stopped_in(wanted) - stopped_in(before.stock);
  const auto more = quantity_in(wanted) - reflected - before.carried;
  // A new list that reflects reports also shows the stock that they have stopped or taken.
  const bool is_recount = !reflected.is_zero() && (!surplus_of(wanted, before.stock).empty() ||
                                                   !surplus_of(before.stock, wanted).empty());
  if (is_recount) {
    // Stock of another type, such as a return, may have arrived after the count.
    const bool shows_all = quantity_in(s.next.stock) + more == quantity_in(wanted);
    const auto lacking = stopped_in(wanted) - stopped_in(s.next.stock);
    to_block = shows_all
                   ? lacking
                   : std::max(lacking, std::min(to_block, stops_lacking(wanted, s.next.stock)));
  }
  if (more.is_positive() && event.past->opening.is_zero()) {
    event.put = take_last(wanted, more);
    // The rest is reported stock that an earlier list had found missing.
    deposit(event.put, stock_line_of({}, {}, more - quantity_in(event.put)));
  }
  if (more.is_negative())
    event.taken = stock_picture(s.next).choose({claim_kind::departure, -more});
  const auto& past = *event.past;
  auto may_take_stopped =  // what the history has stopped, or has newly given away
      stopped_in(before.stock) +
      std::max(decimal(), past.consumed + past.shipped - before.consumed - before.shipped);
  // A removal would bring reported stock back without its stop.
  if (!past.carries)
    may_take_stopped = std::clamp<decimal>(before.carried, decimal(), may_take_stopped);
  for (auto line : std::exchange(event.taken, {})) {
    if (line.type != lot::StockType::unrestricted && past.opening.is_zero()) {
      line.quantity = std::min<decimal>(line.quantity, may_take_stopped);
      may_take_stopped -= line.quantity;
    }
    deposit(event.taken, line);
  }
  if (stopped_in(s.next.stock) > stopped_in(before.stock))
    for (auto& line : event.put) line.type = lot::StockType::blocked;
  to_block -= stopped_in(event.put);
  if (is_recount) to_block += stopped_in(event.taken);
  for (auto line : surplus_of(s.next.stock, event.taken)) {
    if (line.type != lot::StockType::unrestricted || !to_block.is_positive()) continue;
    line.quantity = std::min<decimal>(line.quantity, to_block);
    to_block -= line.quantity;
    deposit(event.taken, line);
    deposit(event.put, stock_line_of(line.location, lot::StockType::blocked, line.quantity));
  }
}

/// `reflected` is the sum of the reports that both the history's stock and the lot already have.
void carry_stock(const step& s, decimal reflected, lot::PastRecordedT& event) {
  const auto before = past_of(s.next);
  auto& past = *event.past;
  // In a command, `carries` says that `carried` allows for the lot's reports.
  const bool is_compared = past.carries && in_force(s.ctx, feature::history_undo);
  past.carries = before.carries || event.alone;
  const bool gives_stock = (past.carries || is_compared) && past.opening.is_zero();
  const auto wanted = gives_stock ? past.stock : std::vector<lot::StockLineT>();
  if (!gives_stock) reflected = {};
  if (reflected.is_zero() && before.carried == quantity_in(before.stock) &&
      surplus_of(before.stock, s.next.stock).empty()) {
    event.taken = surplus_of(before.stock, wanted);
    event.put = surplus_of(wanted, before.stock);
  } else {
    change_moved_stock(s, wanted, reflected, event);
  }
  as_restricted(s.next, event.put);
  past.carried = before.carried + quantity_in(event.put) - quantity_in(event.taken);
}

/// A replica below feature level 6 would not keep these fields.
void drop_newer_fields(lot::PastT& past) {
  past.suspect_loss = past.unweighed = decimal();
  past.confirmed = past.missing_row = past.more_lots = false;
  past.not_recorded = past.untraced_unweighed = false;
  past.overlap_doubt = past.unshipped_return = false;
  past.mistaken_for.clear();
  past.other_deliveries.clear();
  past.other_spellings.clear();
}

lot::PastRecordedT event_for(step& s, const lot::PastT& past, decimal reflected = {}) {
  lot::PastRecordedT event;
  event.material = s.next.material;
  event.unit = s.next.unit;
  event.alone = has_only_history(s.next);
  event.dated = in_force(s.ctx, feature::scopes);
  event.past = std::make_unique<lot::PastT>(past);
  if (!in_force(s.ctx, feature::history_undo)) drop_newer_fields(*event.past);
  event.past->opening = opening_of(s);
  carry_stock(s, reflected, event);
  return event;
}

void follow_added(step& s, const lot::PastRowT& row) {
  if (row.what == lot::PastKind::receipt) {
    lot::ReceiveT receipt;
    receipt.supplier = row.partner;
    receipt.supplier_lot = row.supplier_lot;
    receipt.receipt = row.key;
    receipt.occurred_at = row.at;
    heed_supplier(s, receipt, row.quantity);
  } else if (row.what == lot::PastKind::link) {
    lot::LinkT link;
    link.batch = row.output;
    link.quantity = row.quantity;
    link.unit = s.next.unit;
    link.order = made_from_order(row.output);
    link.report = row.key;
    link.basis = lot::Basis::reported;
    link.at = row.at;
    link_to_output(s, link);
  } else if (row.what == lot::PastKind::departure &&
             (any_hold(s.next) || may_have_hold_ended_since(s, row.at))) {
    s.d.continue_with(task::escapes, key_of(number_key(row.number), "held"), Lane::hold);
  }
}

void add_totals(lot::StateT& state, const lot::PastT& past, int sign) {
  const past_totals totals(past);
  const auto with_sign = [sign](decimal quantity) { return sign < 0 ? -quantity : quantity; };
  state.arrived += with_sign(totals.arrived);
  state.issued += with_sign(totals.issued);
  state.counted += with_sign(totals.counted);
  state.consumed += with_sign(past.consumed);
  state.shipped += with_sign(past.shipped);
}

void note_source(lot::StateT& state, const std::string& from, const std::string& supplier_lot) {
  const bool is_other = !from.empty() && from != state.supplier;
  if (is_other || (!supplier_lot.empty() && supplier_lot != state.supplier_lot))
    state.sources = "several";
  if (is_other && std::ranges::count(state.other_suppliers, from) == 0)
    state.other_suppliers.push_back(from);
}

void put_departure(const lot::StateT& state, const lot::PastRowT& row, timestamp reversed_at,
                   evolution& evo) {
  lot::ShippedRowT shipped;
  shipped.shipment = row.document;
  shipped.item = state.material;
  shipped.report = row.key;
  shipped.customer = row.partner;
  shipped.quantity = row.quantity;
  shipped.at = row.at;
  shipped.reversed_at = reversed_at;
  evo.put_row("shipped", number_key(row.number), shipped);
}

}  // namespace

made record_past(step& s, const lot::RecordPastT& c) {
  if (auto no = needs(s, feature::history, "History")) return std::move(*no);
  const auto* known = s.ctx.look_up<material>(c.material);
  const bool is_undoable = !c.unit.empty() && in_force(s.ctx, feature::history_undo);
  const bool relabels = is_undoable && !s.next.material.empty() &&
                        (c.material != s.next.material || c.unit != s.next.unit);
  if (c.remove && s.next.material.empty()) return s.done();
  if (!relabels || known == nullptr)
    if (auto no = why_not_of_material(s, c.material, known != nullptr)) return std::move(*no);
  if ((relabels && !is_only_imported(s.next)) ||
      (is_undoable && c.past->has_movements && c.unit != known->base_unit))
    return made::refuse(lot::Refusal::material_mismatch,
                        "The lot or its material is in use with another material or unit. Replace "
                        "the import with its own files.");
  auto event =
      event_for(s, *c.past, is_undoable ? quantity_in(c.past->stock) - c.past->carried : decimal());
  event.material = c.material;
  event.unit = is_undoable ? c.unit : known->base_unit;
  if (is_undoable) {
    event.undoable = true;
    event.document = c.document;
    event.removed = c.remove && (goes_with_imports(s.next) || !event.past->carries);
    if (event.alone) drop_former_sources(s, c, event);
    drop_passed_stock(s, c, event);
    if (auto& past = *event.past; (past.carries || c.past->carries) && past.has_movements &&
                                  past.opening.is_zero() && past.carried != c.past->carried)
      past.overlap_doubt = true;  // the lot could not follow the files
  }
  event.serial_managed = known->serial_managed;
  auto departures = s.next.shipments;
  for (auto row : c.added) {
    if (s.ctx.has_row("past", row.key)) continue;
    if (row.what == lot::PastKind::departure) row.number = ++departures;
    event.added.push_back(std::move(row));
  }
  for (const auto& key : c.withdrawn)
    if (auto row = s.ctx.row<lot::PastRowT>("past", key))
      event.withdrawn.push_back(std::move(*row));
  const auto added = event.added, withdrawn = event.withdrawn;
  if (added.empty() && withdrawn.empty() && c.held_like.empty() && !c.stock_passed && !relabels &&
      !event.removed && s.next.past && pack_table(*s.next.past) == pack_table(*event.past))
    return s.done();
  const auto put = event.put;
  s.emit(std::move(event));
  if (s.next.removed) return s.done();
  if (is_undoable) {
    correct_holds(s, 0);
    for (const auto& row : withdrawn)
      if (row.what == lot::PastKind::departure) correct_holds(s, row.number);
    take_holds_of(s, c.held_like);
  }
  hold_relocated_stock(s, put);
  heed_standing_holds(s);  // first, so that the added departures become its escapes
  hold_if_in_scope(s);
  for (const auto& row : withdrawn)
    if (row.what == lot::PastKind::link)
      unlink_outputs(s, made_from_order(row.output), row.key, "the history was corrected", true);
  for (const auto& row : added) follow_added(s, row);
  if (!s.next.stock.empty()) watch_expiry(s);
  return s.done();
}

void follow_opening_stock(step& s, const lot::StockLineT& arrived) {
  if (!s.next.past) return;
  s.emit(event_for(s, *s.next.past));
  hold_relocated_stock(s, {arrived});
}

bool evolve_past(lot::StateT& state, const lot::PastRecordedT& e, timestamp at) {
  state.searches.clear();
  const auto& past = *e.past;
  const auto before = past_of(state);
  arrive(state, e.material, e.unit, lot::Quality::released, {}, e.serial_managed, at);
  state.indexed = true;
  // What the history has set, it may correct. What others have set stays.
  const auto follow = [](auto& field, const auto& old_value, const auto& value) {
    if (field == old_value) field = value;
  };
  if (past.several_sources) state.sources = "several";
  // A reported receipt with the same source has left no row of its own.
  const bool may_be_reported = e.undoable && !e.alone;
  if (!may_be_reported || state.supplier.empty())
    follow(state.supplier, before.supplier, past.supplier);
  if (!may_be_reported || state.supplier_lot.empty())
    follow(state.supplier_lot, before.supplier_lot, past.supplier_lot);
  if (!e.former_sources.empty() && !state.sources.empty()) {
    state.sources = past.several_sources ? "several" : "";
    state.other_suppliers.clear();
    for (const auto& one : e.sources) note_source(state, one.supplier, one.supplier_lot);
  }
  if (e.alone || !state.past) follow(state.expires, before.expires, past.expires);
  state.expired &= state.expires.given() && state.expires <= at;
  if (e.alone || (past.first_at.given() &&
                  (!state.in_plant_since.given() || past.first_at < state.in_plant_since)))
    state.in_plant_since = past.first_at;
  for (const auto& row : e.added) {
    if (row.what == lot::PastKind::receipt && state.document.empty()) state.document = row.document;
    state.shipments = std::max(state.shipments, row.number);
    if (row.what == lot::PastKind::customer_return)
      state.last_return = std::max<timestamp>(state.last_return, row.at);
    if (row.what == lot::PastKind::receipt) note_source(state, row.partner, row.supplier_lot);
  }
  if (e.undoable) evolve_correction(state, e);
  add_totals(state, before, -1);
  add_totals(state, past, 1);
  state.past = std::make_unique<lot::PastT>(past);
  if (e.removed && !past.carries) state.past.reset();  // the lot was there before its history
  return add(state, e.taken, -1) && add(state, e.put, 1);
}

void put_past_rows(const lot::StateT& state, const lot::PastRecordedT& e, evolution& evo) {
  for (const auto& one : e.former_sources)
    evo.erase_row("supplier_lots", key_of(one.supplier_lot, one.supplier));
  for (const auto& row : e.withdrawn) {
    evo.erase_row("past", row.key);
    if (row.what == lot::PastKind::departure) put_departure(state, row, evo.stamp(), evo);
    if (row.what == lot::PastKind::customer_return)
      add_customer_return(evo, row.partner, -row.quantity);
  }
  for (const auto& row : e.added) {
    evo.put_row("past", row.key, row);
    if (row.what == lot::PastKind::departure) put_departure(state, row, {}, evo);
    if (row.what == lot::PastKind::customer_return)
      add_customer_return(evo, row.partner, row.quantity);
    if (row.what != lot::PastKind::receipt) continue;
    // The first source gets a row too, because a later import can put an earlier one in its place.
    lot::SupplierLotRowT source;
    source.supplier = row.partner;
    source.supplier_lot = row.supplier_lot;
    source.imported = e.undoable;
    const auto key = key_of(row.supplier_lot, row.partner);
    if (!e.undoable || !evo.row<lot::SupplierLotRowT>("supplier_lots", key))
      evo.put_row("supplier_lots", key, source);
  }
}

}  // namespace millrace::actors::batches
