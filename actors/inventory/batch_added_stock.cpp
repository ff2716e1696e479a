// Stock that is added or lost under an open hold. An external system blocks only the stock that it
// has when the hold arrives, so the hold process is asked to send the hold again.
#include <algorithm>
#include <set>

#include "actors/inventory/batch_waves.hpp"
#include "actors/inventory/facts/losses.hpp"
#include "actors/inventory/held/held_stock.hpp"
#include "cluster/feature_level.hpp"

namespace millrace::actors::batches {

namespace {

decimal stock_at_held_places(const lot::StateT& holds, const lot::StateT& stock) {
  decimal sum;
  for (const auto& line : stock.stock)
    if (held_at(holds, line.location)) sum += line.quantity;
  return sum;
}

/// Whether the holds on quantities and units keep more than an external system can have blocked.
bool lacks_held_stock(const lot::StateT& state) {
  auto unheld = unheld_stock_of(state);
  std::erase_if(unheld.lines, [](const auto& line) { return !covers_unplaced_holds(line); });
  return unheld.unplaced > quantity_in(unheld.lines);
}

template <class Report>
Report stock_report(const step& s, const lot::HoldEntryT& entry) {
  Report out;
  out.batch = s.ctx.id();
  out.type = entry.type;
  out.reason = entry.reason;
  out.material = s.next.material;
  out.unit = s.next.unit;
  out.stock = s.next.stock;
  out.erp_id = s.next.erp_id;
  out.more = has_more_to_follow(s, entry);
  return out;
}

void resend_hold(step& s, const lot::HoldEntryT& entry) {
  if (entry.status == lot::HoldStatus::future || entry.quantity || !entry.serials.empty()) return;
  std::set<std::string> homes;
  for (std::size_t i = 0; i < entry.origins.size(); ++i) homes.insert(source_of(entry, i).plant);
  bool asked = false;
  for (const auto& home : homes) {
    if (home.empty() && comes_from(entry, s.ctx.id(), {})) {
      auto start = stock_report<process::StartT>(s, entry);
      start.location = entry.location;
      s.d.tell<process::schema>(entry.hold, start, Lane::hold);
    } else {
      auto reached = stock_report<process::ReachedT>(s, entry);
      reached.home = home;
      reached.again = asked;
      s.d.tell<process::schema>(entry.hold, reached, Lane::hold);
    }
    asked = true;
  }
}

}  // namespace

void hold_added_stock(step& s) {
  if (s.any_size && any_hold(s.before) &&
      stock_at_held_places(s.before, s.next) > stock_at_held_places(s.before, s.before))
    resend_holds(s, {});
}

void resend_holds(step& s, std::string_view cursor) {
  const auto ids = s.ctx.scan_rows("holds", {}, cursor, s.page());
  for (std::size_t n = 0; n < ids.size(); ++n) {
    if (const auto* open = find_hold(s, ids[n].first)) resend_hold(s, *open);
    if (s.full() || n + 1 == s.page()) {
      s.d.continue_with(task::resend_holds, ids[n].first, Lane::hold);
      return;
    }
  }
}

void resend_total(step& s, const std::string& hold) {
  if (!in_force(s.ctx, feature::posting_order)) return;
  process::FreeUnitsT changed;  // names no units
  changed.batch = s.ctx.id();
  s.d.tell<process::schema>(hold, changed, Lane::hold);
}

void resend_totals(step& s, std::string_view cursor) {
  const auto ids = s.ctx.scan_rows("holds", {}, cursor, s.page());
  for (std::size_t n = 0; n < ids.size(); ++n) {
    const auto* open = find_hold(s, ids[n].first);
    if (open && is_active(*open) && open->location.empty() && kept_by(*open).is_positive())
      resend_total(s, open->hold);
    if (s.full() || n + 1 == s.page()) {
      s.d.continue_with(resend_totals_task, ids[n].first, Lane::hold);
      return;
    }
  }
}

void hold_remaining_stock(step& s) {
  const auto ignores_holds = [&s](const lot::EventUnion& event) {
    const auto* shipped = event.AsShipped();
    return event.AsStockAdjusted() || as_booked_return(s, event) != nullptr ||
           (shipped && shipped->departed.is_positive());
  };
  if (!in_force(s.ctx, feature::posting_order) || !held_quantity(s.next).is_positive()) return;
  const auto change = stock_total(s.next) - stock_total(s.before);
  if (change.is_negative() ? std::ranges::any_of(s.d.events, ignores_holds)
                           : change.is_positive() && lacks_held_stock(s.before))
    resend_totals(s, {});
}

}  // namespace millrace::actors::batches
