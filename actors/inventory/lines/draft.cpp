#include "actors/inventory/lines/draft.hpp"

#include "actors/inventory/facts/facts.hpp"
#include "actors/inventory/held/held_stock.hpp"
#include "actors/inventory/held/locked_stock.hpp"
#include "actors/inventory/lines/lifting.hpp"
#include "actors/inventory/packing/groups.hpp"
#include "actors/inventory/records/movement_keys.hpp"

namespace millrace::actors::batches {
namespace {

marked::lifting_input lifting_input_of(step& s) {
  marked::lifting_input out{s.next.holds, {}, unmade_stock(s)};
  if (s.next.more_holds && !s.next.more_holds->places.empty())
    for (auto& [id, row] : s.ctx.rows<lot::MoreHoldRowT>("more_holds", {}, {}, SIZE_MAX))
      out.holds.push_back(std::move(*row.entry));
  if (std::ranges::count_if(out.holds, marked::is_on_handling_units) > 1)
    for (const auto& [id, row] : s.ctx.rows<lot::PackedRowT>("packed", {}, {}, SIZE_MAX))
      out.group_holds[row.group].insert(row.holds.begin(), row.holds.end());
  return out;
}

/// An inspection can be cancelled, and stock can come back after its inspection has ended. That
/// stock needs a new test.
void leave_ended_inspections(step& s) {
  std::set<std::string_view> open{""};
  for (const auto& one : s.next.lots)
    if (one.open) open.insert(one.inspection);
  ledger_of(s).relabel(
      [&](const marked::mark& one) { return !one.decided && !open.contains(one.inspection); },
      [](marked::mark& one) { one.decided = true; });
}

/// A hold keeps the places from which facts have taken its stock, because that may turn up again.
void record_hold(step& s, const std::string& id, const marked::stock_list& before,
                 const marked::stock_list& now) {
  if (surplus_of(before, now).empty() && surplus_of(now, before).empty()) return;
  const auto* open = find_hold(s, id);
  if (open == nullptr) return;
  auto entry = *open;
  auto missing = placed_stock(entry);
  for (const auto& place : before) withdraw(missing, place);
  entry.places = now;
  for (const auto& place : missing) deposit(entry.places, place);
  const auto growth = quantity_in(now) - quantity_in(before);
  if (entry.quantity && entry.serials.empty()) *entry.quantity += growth;
  const bool is_on_location = !entry.location.empty();
  replace_hold(s, std::move(entry));
  // External systems block only what the lot has not booked as blocked.
  if (!is_on_location && growth != locked_in(now) - locked_in(before)) resend_total(s, id);
}

bool has_same_use(const lot::PortionT& a, const lot::PortionT& b) {
  return a.number == b.number && a.left == b.left &&
         std::ranges::equal(a.limits, b.limits, [](const auto& x, const auto& y) {
           return x.used == y.used && x.inspection == y.inspection;
         });
}

std::vector<lot::StockMoveT> moves_to(const marked::stock_list& before,
                                      const marked::stock_list& booked) {
  auto lost = surplus_of(before, booked);
  std::vector<lot::StockMoveT> out;
  for (const auto& gained : surplus_of(booked, before))
    for (const auto& from : withdraw(lost, gained)) {
      auto& move = out.emplace_back();
      move.location = from.location;
      move.from = from.type;
      move.to = gained.type;
      move.quantity = from.quantity;
      move.movement = movement_between(move.from, move.to);
    }
  std::ranges::stable_sort(out, {}, &lot::StockMoveT::to);
  return out;
}

void emit_moves(step& s, const std::vector<lot::StockMoveT>& moves) {
  for (const auto& move : moves) {
    lot::StockTransferredT event;
    event.quantity = move.quantity;
    event.from_location = event.to_location = move.location;
    event.from_stock = move.from;
    event.to_stock = move.to;
    event.reason = marked::strictness(move.to) > marked::strictness(move.from)
                       ? "Stopped pieces may be among this stock."
                       : "The stopped pieces are elsewhere.";
    event.by = by_whom(s.ctx);
    event.by_marks = draft_of(s).has_rebooked = true;
    s.emit(std::move(event));
  }
}

}  // namespace

bool stores_lines(const step& s) {
  return s.lines ? s.lines->is_stored : s.next.lined || in_force(s.ctx, feature::stock_lines);
}

line_draft& draft_of(step& s) {
  if (s.lines) return *s.lines;
  auto out = std::make_shared<line_draft>();
  out->is_stored = stores_lines(s);
  const bool lifts = !s.next.lined && !marked::is_plain(s.next);
  out->all = lifts ? marked::lift(s.next, lifting_input_of(s)) : marked::ledger_of(s.next);
  if (lifts && out->is_stored) marked::doubt_places(out->all);
  out->held = out->all.places_by_hold();
  s.lines = std::move(out);
  return *s.lines;
}

void lift_lines(step& s) {
  if (s.next.lined || marked::is_plain(s.next)) return;
  if (stores_lines(s)) s.reindex();
  static_cast<void>(draft_of(s));
  record_lines(s);
}

std::vector<lot::StockMoveT> settle_moves(step& s) {
  auto& all = ledger_of(s);
  all.settle();
  return moves_to(s.next.stock, all.places());
}

void rebook(step& s) {
  auto& draft = draft_of(s);
  emit_moves(s, settle_moves(s));
  auto now = draft.all.places_by_hold();
  for (const auto& [id, before] : std::exchange(draft.held, now))
    record_hold(s, id, before, now[id]);
  place_groups(draft.all);
}

void book_as_one_type(step& s, const marked::line_test& where) {
  auto& all = ledger_of(s);
  const auto type = std::ranges::max(all.places(marked::any_mark, where), {}, [](const auto& one) {
                      return marked::strictness(one.type);
                    }).type;
  for (auto& one : all.lines)
    if (where(one)) one.type = type;
  emit_moves(s, moves_to(s.next.stock, all.places()));
}

void record_lines(step& s) {
  if (!s.lines) return;
  auto& draft = *s.lines;
  leave_ended_inspections(s);
  regroup(s);
  rebook(s);
  record_packing(s);
  if (!draft.is_stored) return;
  auto event = std::exchange(draft.notes, {});
  event.lines = marked::changed_lines(s.next, draft.all);
  const bool has_notes = std::exchange(draft.notes_stopped_goods, false) || !event.searches.empty();
  if (event.lines.empty() && !has_notes && draft.all.forgotten.empty() &&
      std::ranges::equal(s.next.portions, draft.all.portions, has_same_use) &&
      (s.next.lined || marked::is_plain(s.next)))
    return;
  for (const auto& receipt : std::exchange(draft.all.forgotten, {}))
    event.forgotten.push_back(receipt);
  event.portions = draft.all.portions;
  for (auto& one : event.portions) {
    one.places.clear();
    one.serials.clear();
  }
  s.emit(std::move(event));
}

std::vector<lot::PortionT> portions_to_store(step& s) {
  auto out = marked::placed_portions(ledger_of(s));
  if (!stores_lines(s))
    for (auto& one : out) one.number = 0;
  return out;
}

std::uint64_t next_portion_number(const step& s, const std::vector<lot::PortionT>& all) {
  auto last = s.ctx.sequence();
  for (const auto& one : all) last = std::max(last, one.number);
  return last + 1;
}

void fit_hold(step& s, const std::string& hold) {
  auto& draft = draft_of(s);
  const auto* open = find_hold(s, hold);
  const bool has_places = open != nullptr && is_active(*open) && is_part(*open);
  draft.all.fit_hold(hold, has_places ? placed_stock(*open) : marked::stock_list(),
                     has_places && !marked::is_on_handling_units(*open));
  draft.held[hold] = draft.all.places(
      marked::any_mark, [&](const marked::line& one) { return one.all_holds().contains(hold); });
}

void put_line_rows(const lot::LinesChangedT& e, evolution& evo) {
  lot::MovementRowT note;
  note.what = "marked";
  note.at = evo.stamp();
  for (const auto& receipt : e.marked)
    evo.put_row("movements", movement_key::marked_receipt(receipt), note);
  note.reversed = true;
  for (const auto& receipt : e.forgotten)
    evo.put_row("movements", movement_key::marked_receipt(receipt), note);
  for (const auto& row : e.taken) evo.put_row("taken_marks", row.movement, row);
  for (const auto& some : e.units)
    for (const auto& unit : some.serials)
      if (auto row = evo.row<lot::SerialRowT>("serials", unit)) {
        row->arrival = some.arrival ? std::make_unique<lot::ArrivalT>(*some.arrival) : nullptr;
        evo.put_row("serials", unit, *row);
      }
}

}  // namespace millrace::actors::batches
