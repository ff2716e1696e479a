// Such a report cannot post, so the lot still lists the stock that it has used.
#include "actors/inventory/held/used_holds.hpp"

#include <algorithm>

#include "actors/inventory/lines/lifting.hpp"
#include "actors/inventory/lines/names.hpp"
#include "actors/inventory/packing/groups.hpp"
#include "actors/inventory/packing/packing.hpp"
#include "actors/inventory/records/movement_keys.hpp"
#include "actors/policy/wrong_times.hpp"

namespace millrace::actors::batches {
namespace {

bool is_on_place(const step& s, const lot::HoldEntryT& hold) {
  return is_active(hold) && hold.rework_order.empty() &&
         (!hold.location.empty() || marked::is_on_handling_units(hold)) &&
         in_force(s.ctx, feature::whole_holds);
}

bool may_take_stock_of(step& s, const lot::HoldEntryT& hold, const lot::ConsumeT& c) {
  if (!hold.location.empty() && hold.location == c.location) return true;
  marked::group_set groups;
  if (!c.handling_unit.empty())
    for (const auto& id : with_inner_units(s, c.handling_unit))
      if (const auto unit = packed_in(s, id); unit.row.quantity.is_positive()) {
        if (std::ranges::count(unit.row.holds, hold.hold) != 0) return true;
        groups.insert(unit.row.group);
      }
  const auto is_named =
      groups.empty() ? marked::line_test(marked::any_line) : marked::in_groups(groups);
  return std::ranges::any_of(ledger_of(s).lines, [&](const marked::line& one) {
    const bool is_held = (!hold.location.empty() && one.location == hold.location) ||
                         one.all_holds().contains(hold.hold);
    return is_held && is_named(one) && is_reachable(one.stock(), c.location) &&
           (c.stock == lot::StockType::unrestricted || c.stock == one.type);
  });
}

}  // namespace

std::vector<std::string> place_holds_used_by(step& s, const lot::ConsumeT& c) {
  std::vector<std::string> out;
  const auto judge = [&](const lot::HoldEntryT& hold) {
    if (is_on_place(s, hold) && may_take_stock_of(s, hold, c)) out.push_back(hold.hold);
  };
  std::ranges::for_each(s.next.holds, judge);
  if (s.next.more_holds)
    for (const auto& [id, row] : s.ctx.rows<lot::MoreHoldRowT>("more_holds", {}, {}, SIZE_MAX))
      if (row.entry) judge(*row.entry);
  return out;
}

bool follows_use(step& s, const lot::HoldEntryT& hold, const lot::LinkT& link) {
  if (link.order.empty() || !is_on_place(s, hold)) return false;
  if (!s.unreleased.empty()) return std::ranges::count(s.used_holds, hold.hold) != 0;
  const auto use = s.ctx.row<lot::MovementRowT>(
      "movements", movement_key::unreleased_use(link.order, link.report));
  if (!use || certainly_before(s.ctx, use->at, hold.placed_at) || !use->quantity.is_positive() ||
      s.ctx.has_row("movements", movement_key::consumption(link.order, link.report)))
    return false;
  for (const auto& [exception, code, report] : s.ctx.parked<lot::schema, lot::ConsumeT>())
    if (report.order == link.order && report.report == link.report)
      return may_take_stock_of(s, hold, report);
  return true;  // the report is parked at its order, so its place is not known here
}

}  // namespace millrace::actors::batches
