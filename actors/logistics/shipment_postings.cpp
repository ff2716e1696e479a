// What a shipment posts to the ERP: the stock that its lots have issued, or have taken back.
#include <algorithm>

#include "actors/common/fact_key.hpp"
#include "actors/logistics/shipment_parts.hpp"
#include "actors/policy/plant_time.hpp"
#include "schemas/masterdata/customer_kind.hpp"

namespace millrace::actors::shipments {

namespace {

/// The fields that a goods issue and its reversal share. `moved` is the lot's event.
template <class PostingT, class EventT>
PostingT posting_of(step& s, const goods::DepartureT& gone, const EventT& moved,
                    const std::vector<lot::StockLineT>& lines) {
  const auto* item = find_item(s.next, gone.item);
  PostingT out;
  out.shipment = s.ctx.id();
  out.item = gone.item;
  out.customer = gone.customer;
  out.material = item ? item->material : std::string();
  out.batch = gone.batch;
  out.quantity = gone.quantity;
  out.unit = gone.unit;
  out.at = s.ctx.now();
  out.erp_batch = moved.erp_id.empty() ? gone.batch : moved.erp_id;
  out.serials = moved.serials;
  if (lines.empty() || !in_force(s.ctx, feature::stock_facts)) return out;
  out.lines = lines;
  if (std::ranges::count(lines, lines.front().location, &lot::StockLineT::location) ==
      std::ssize(lines))
    out.location = lines.front().location;
  return out;
}

/// States the posting in the lot's own terms, because the lot may have had only a part of the line.
template <class PostingT>
void use_lot_quantity(step& s, PostingT& posting) {
  posting.quantity = {};
  for (const auto& line : posting.lines) posting.quantity += line.quantity;
  if (const auto* known = s.ctx.look_up_state<lot::schema>(posting.batch)) {
    posting.unit = known->unit;
    posting.material = known->material;
  }
}

std::string delivery_key(const step& s) { return "shipment/" + std::string(s.ctx.id()); }

/// Sets the key of the posting that was just enqueued. The lot's `cause` is unique for that lot.
template <class PostingT, class EventT>
void name_departure(step& s, const PostingT& posting, const EventT& moved) {
  if (!moved.cause) return;
  fact_key key(s.ctx, "shipment");
  key.add(moved.cause->id, moved.cause->earlier, posting.customer, posting.serials);
  s.d.effects.back().AsDelivery()->fact = key.add_lines(posting.lines).to_string();
}

}  // namespace

void post_goods_issue(step& s, const goods::DepartureT& gone, const lot::ShippedT& left) {
  const bool is_fact = left.rest || left.departed.is_positive();
  if (!gone.post_to_erp || !s.ctx.bound(System::erp) || (is_fact && left.taken.empty())) {
    s.d.close_booking(System::erp, left.booking);
    return;
  }
  auto issue = posting_of<goods::GoodsIssueT>(s, gone, left, left.taken);
  if (is_fact) use_lot_quantity(s, issue);
  issue.custom_fields = s.next.custom_fields;
  if (in_force(s.ctx, feature::custom_fields))
    if (const auto* known = s.ctx.look_up_state<millrace::customer::schema>(issue.customer))
      issue.customer_fields = known->custom_fields;
  issue.posting_date = plant_date(s.ctx, gone.occurred_at);
  s.d.deliver(System::erp, delivery_key(s), issue, "issue~" + gone.item + '~' + gone.batch)
      .booking(left.booking);
  name_departure(s, issue, left);
}

made post_later_issue(step& s, const std::string& batch, const lot::ShippedT& left) {
  const auto& all = s.next.departures;
  const auto found = std::find_if(all.rbegin(), all.rend(), [&](const auto& one) {
    return one.item == left.item && one.batch == batch && report_at_lot(one) == left.report;
  });
  goods::AllocationT part;  // of a `ship` that the lot took as a fact
  part.batch = batch;
  auto gone = found == all.rend() ? departure_of(s.next, left.item, part) : *found;
  gone.occurred_at = left.occurred_at.given() ? left.occurred_at : gone.occurred_at;
  post_goods_issue(s, gone, left);
  return s.done();
}

void post_reversal(step& s, const goods::DepartureT& gone, const lot::ShipmentReversedT& back,
                   const goods::ReversalT& reversal) {
  if (!reversal.post_to_erp || !s.ctx.bound(System::erp) || back.returned.empty()) {
    s.d.close_booking(System::erp, back.booking);
    return;
  }
  auto posting = posting_of<goods::GoodsIssueReversalT>(s, gone, back, back.returned);
  use_lot_quantity(s, posting);
  posting.posting_date = plant_date(s.ctx, reversal.occurred_at);
  posting.reason = reversal.reason;
  s.d.deliver(System::erp, delivery_key(s), posting, "reversal~" + gone.item + '~' + gone.batch)
      .booking(back.booking);
  name_departure(s, posting, back);
}

}  // namespace millrace::actors::shipments
