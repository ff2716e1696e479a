// Quality's decisions on one lot: a release that leaves the descendants held, stock that is kept
// for a rework order, and a review board that overrules a rejection.
#include <algorithm>
#include <utility>

#include "actors/common/unit_rows.hpp"
#include "actors/inventory/batch_postings.hpp"
#include "actors/inventory/batch_waves.hpp"
#include "actors/inventory/facts/facts.hpp"
#include "actors/inventory/held/held_stock.hpp"
#include "actors/inventory/held/moved_holds.hpp"
#include "actors/inventory/held/used_holds.hpp"
#include "actors/inventory/portions/decisions.hpp"
#include "actors/inventory/records/movement_keys.hpp"
#include "actors/policy/wrong_times.hpp"
#include "cluster/base/sha256.hpp"

namespace millrace::actors::batches {

namespace {

std::string rework_hold_id(const step& s, const std::string& order) {
  return "rework-" + sha256_hex(key_of(s.ctx.plant(), order)).substr(0, 12);
}

/// Whether an order other than the hold's own rework has used the lot. Its output may still come.
bool has_been_used(step& s, const lot::HoldEntryT& hold) {
  if (has_unposted_use(s)) return true;
  const auto uses =
      s.ctx.rows<lot::MovementRowT>("movements", movement_key::consumptions, {}, s.page());
  return uses.size() == s.page() || std::ranges::any_of(uses, [&](const auto& one) {
           const auto key = parts_of(one.first);
           lot::LinkT link;
           link.order = key[1];
           link.report = key[2];
           return !one.second.reversed && !is_rework_of(s, hold, link);
         });
}

/// Whether the hold may have reached a lot that its disposition has not decided on. Removed links
/// count, because a hold stays where it has been. So does a history too long to read here.
bool has_undecided_outputs(step& s, const lot::HoldEntryT& hold) {
  if (has_more_to_follow(s, hold) || s.next.outputs > s.page()) return true;
  if (goes_downstream(hold) && has_been_used(s, hold)) return true;
  for (std::uint32_t n = 1; n <= s.next.outputs; ++n) {
    const auto row = s.ctx.row<lot::GenealogyDownRowT>("genealogy_down", number_key(n));
    if (!row ||
        (row->removed_at.given() && certainly_before(s.ctx, row->removed_at, hold.placed_at)))
      continue;
    const auto moved = movement_of(s, *row->link);
    const bool regraded = moved && moved->movement == "309" && moved->hold == hold.hold;
    const bool decided = (regraded && hold.source.starts_with("nonconformance/")) ||
                         is_rework_of(s, hold, *row->link);
    if (decided) continue;
    if (goes_downstream(hold) || (moved && moved->hold == hold.hold)) return true;
    if (follows_use(s, hold, *row->link)) return true;
  }
  return false;
}

}  // namespace

void clear_hold(step& s, const std::string& hold, const std::string& reason, const std::string& by,
                const std::string& person) {
  auto entry = *find_hold(s, hold);
  if (entry.cleared_at.given()) return;
  const bool only_origin = entry.origins.size() == 1 && comes_from(entry, s.ctx.id(), {});
  const bool never_spreads = entry.status == lot::HoldStatus::future || !entry.rework_order.empty();
  entry.condemned = !is_part(entry) && s.next.disposed.is_positive();
  const bool may_return = entry.condemned && s.next.shipped.is_positive();
  const bool ends =
      only_origin && (never_spreads || (!may_return && !has_undecided_outputs(s, entry)));
  // What a condemned lot still has on its books may be a use that is reported late. Clearing the
  // hold before it ends records the time, which `used_before_disposal` needs.
  const bool has_rest = entry.condemned && !never_spreads && !s.next.stock.empty();
  if (ends && !has_rest) return drop_hold(s, hold, reason, by, person);
  release_found_stock(s, hold, reason, by);
  process::LiftedT lifted;
  lifted.now = released_stock(s, entry);
  // The entry stays, holding nothing: it passes the final release on to the descendants.
  entry.cleared_at = s.ctx.now();
  entry.quantity = std::make_unique<decimal>();
  entry.cleared_units = std::exchange(entry.serials, {});
  entry.moved_units.clear();
  entry.location.clear();
  entry.places.clear();
  lot::HoldClearedT event;
  event.hold = std::make_unique<lot::HoldEntryT>(std::move(entry));
  event.reason = reason;
  event.by = by;
  event.person = person;
  s.emit(std::move(event));
  lifted.batch = s.ctx.id();
  lifted.last = !any_hold(s.next);
  s.d.tell<process::schema>(hold, lifted, Lane::hold);
  if (ends) drop_hold(s, hold, reason, by, person);
}

void hold_returned_goods(step& s) {
  std::vector<lot::HoldEntryT> holds;
  for (const auto& hold : s.next.holds)
    if (hold.condemned && hold.cleared_at.given()) holds.push_back(hold);
  const auto had_shipped = [&](const std::string& unit) {
    const auto row = s.ctx.row<lot::SerialRowT>("serials", unit);
    return row && unit_row::has_shipped(*row);
  };
  const auto returns = [&](const lot::EventUnion& event) {
    if (const auto* back = event.AsConsumptionReversed()) return !back->returned.empty();
    if (const auto* count = event.AsStockAdjusted()) return count->quantity.is_positive();
    const auto* e = event.AsReceived();
    return event.AsShipmentReversed() || (e && (e->stock == lot::StockType::returns ||
                                                std::ranges::any_of(e->serials, had_shipped)));
  };
  if (holds.empty() || std::ranges::none_of(s.d.events, returns)) return;
  for (auto& hold : holds) {
    hold.quantity.reset();
    raise_hold(s, std::move(hold));
  }
}

const lot::HoldEntryT* rework_hold(step& s, const std::string& order) {
  const auto* hold = any_hold(s.next) ? find_hold(s, rework_hold_id(s, order)) : nullptr;
  return hold && hold->rework_order == order ? hold : nullptr;
}

bool is_rework_of(step& s, const lot::HoldEntryT& hold, const lot::LinkT& link) {
  if (link.order.empty()) return false;
  const auto rework = s.ctx.row<lot::HoldRowT>("holds", rework_hold_id(s, link.order));
  if (!rework || !rework->entry ||
      (rework->entry->source != "hold/" + hold.hold &&
       !(is_rejection(hold) && certainly_before(s.ctx, hold.placed_at, rework->entry->placed_at))))
    return false;
  if (const auto used = s.ctx.row<lot::MovementRowT>(
          "movements", movement_key::consumption(link.order, link.report)))
    return used->hold == rework->entry->hold;
  const auto* open = rework_hold(s, link.order);
  return open && keeps_all(*open, link.quantity, link.serials);
}

made assign_rework(step& s, const lot::AssignReworkT& c) {
  lot::HoldEntryT entry;
  entry.hold = rework_hold_id(s, c.order);
  if (s.ctx.has_row("holds", entry.hold)) return s.done();
  const auto quantity = in_lot_unit(s, c.quantity, c.unit);
  if (!quantity) return unit_refusal(s, c.unit);
  if (auto no = why_not_under(s, c.hold)) return std::move(*no);
  auto taken = take_stock(s,
                          {.what = purpose::move,
                           .quantity = *quantity,
                           .type = lot::StockType::blocked,
                           .serials = c.serials},
                          c.hold, true);
  if (taken.why_not) return refusal(*taken.why_not);
  pass_to_hold(s, c.hold, taken, entry.hold);
  entry.type = lot::HoldType::quality;
  entry.source = "hold/" + c.hold;
  entry.reason = "Kept for rework order " + c.order + (c.reason.empty() ? "." : ": " + c.reason);
  entry.placed_by = by_whom(s.ctx);
  entry.rework_order = c.order;
  if (taken.serials.empty()) entry.quantity = std::make_unique<decimal>(*quantity);
  entry.serials = std::move(taken.serials);
  entry.places = std::move(taken.lines);
  raise_hold(s, std::move(entry));
  if (const auto* source = find_hold(s, c.hold); source && source->quantity)
    resend_total(s, c.hold);
  return s.done();
}

made overrule_rejection(step& s, const lot::OverruleRejectionT& c) {
  std::vector<std::string> rejections;
  for (const auto& one : s.next.lots)
    if (const auto* open = one.open ? nullptr : find_hold(s, one.inspection);
        open && is_rejection(*open) && comes_from(*open, s.ctx.id(), {}))
      rejections.push_back(one.inspection);
  auto notice = notice_of(s, lot::QualityChange::rejection_overruled);
  notice.reason = c.reason;
  notice.by = c.by;
  if (c.concession) notice.concession = std::make_unique<lot::ConcessionT>(*c.concession);
  if (c.usable)
    if (auto no = release_rejected_lot(s, std::move(notice))) return std::move(*no);
  for (const auto& hold : rejections)
    (c.this_lot_only ? clear_hold : drop_hold)(s, hold, c.reason, c.by, {});
  return s.done();
}

}  // namespace millrace::actors::batches
