// A use that the lot could not cover has taken stock that arrived later, so it gets no number.
#include "actors/inventory/facts/without_lot.hpp"

#include "actors/common/written_off_inputs.hpp"
#include "actors/inventory/records/movement_keys.hpp"
#include "actors/policy/plant_time.hpp"
#include "schemas/time_zone.hpp"

namespace millrace::actors::batches {

namespace {

bool has_no_lot(step& s) {
  if (s.next.material.empty() || !in_force(s.ctx, feature::ordered_stock)) return false;
  if (s.ctx.id() == s.next.material) return true;
  const auto* known = s.ctx.look_up<material>(s.next.material);
  return known != nullptr && !known->batch_managed;
}

/// Whether the ERP has issued as much to the order as this link and its earlier ones name.
bool is_issued_in_erp(step& s, const lot::LinkT& link, std::string_view order) {
  const auto issued = s.ctx.row<lot::MovementRowT>("movements", erp_issue_key(order));
  const auto earlier = s.ctx.rows<lot::LinkRowT>(
      "link_numbers", key_of("down", end_name(link.plant, link.batch), link.order), {}, s.page());
  if (!issued || earlier.size() == s.page()) return false;
  auto linked = link.quantity;
  for (const auto& [key, one] : earlier) {
    const auto row = s.ctx.row<lot::GenealogyDownRowT>("genealogy_down", number_key(one.number));
    if (row && !row->removed_at.given() && written_off_for(row->link->report) == order)
      linked += row->link->quantity;
  }
  return linked <= issued->quantity;
}

}  // namespace

std::uint64_t number_of_use(step& s) { return has_no_lot(s) ? s.next.movements : 0; }

std::uint64_t number_of_use(step& s, const lot::LinkT& link) {
  if (!has_no_lot(s)) return 0;
  const auto erp_order = written_off_for(link.report);
  const bool is_posted =
      erp_order ? is_issued_in_erp(s, link, *erp_order)
                : s.ctx.has_row("movements", movement_key::consumption(link.order, link.report));
  return is_posted ? s.next.movements : 0;
}

std::uint64_t number_of_arrival(step& s, timestamp occurred_at, const std::string& posting_date) {
  if ((!occurred_at.given() && posting_date.empty()) || !has_no_lot(s)) return 0;
  const auto at = stated_time(s, occurred_at, posting_date);
  return at.given() && at <= s.next.last_left ? 0 : s.next.movements + 1;
}

timestamp stated_time(step& s, timestamp occurred_at, const std::string& posting_date) {
  if (occurred_at.given() || posting_date.empty() || posting_date >= plant_date(s.ctx))
    return occurred_at;
  const auto day = start_of_day(posting_date, plant_time_zone(s.ctx));
  return day ? *day : timestamp();
}

timestamp start_of_shelf_life(step& s, timestamp occurred_at, const std::string& posting_date) {
  const auto stated =
      in_force(s.ctx, feature::scopes) ? stated_time(s, occurred_at, posting_date) : occurred_at;
  return stated.given() ? stated : s.ctx.now();
}

}  // namespace millrace::actors::batches
