// Reversal of goods issues that were booked in error. Each lot takes its stock back, and the
// shipment can then be allocated again or cancelled.
#include <algorithm>
#include <charconv>

#include "actors/logistics/shipment_parts.hpp"

namespace millrace::actors::shipments {

bool is_selected(const goods::ReverseT& c, const goods::DepartureT& gone) {
  return (c.item.empty() || c.item == gone.item) && (c.batch.empty() || c.batch == gone.batch) &&
         (c.report.empty() || c.report == gone.report);
}

namespace {

goods::ReversalRequestedT select(const goods::StateT& state, const goods::ReverseT& c) {
  goods::ReversalRequestedT out;
  for (std::uint32_t i = 0; i < state.departures.size(); ++i)
    if (stands(state.departures[i]) && is_selected(c, state.departures[i]))
      out.departures.push_back(i);
  for (const auto& item : state.items)
    for (const auto& part : item.allocations) {
      auto gone = departure_of(state, item.item, part);
      if (part.status != AllocationStatus::shipped || !is_selected(c, gone)) continue;
      gone.status = DepartureStatus::recorded;
      gone.reversing = true;
      out.shipped.push_back(std::move(gone));
    }
  return out;
}

/// A departure that stays, and of which only the rest beyond a selected departure was booked.
/// Reversing the selected one would also take back goods that this sender still reports as gone.
const goods::DepartureT* dependent_departure(const goods::StateT& state, const goods::ReverseT& c,
                                             const goods::ReversalRequestedT& selected) {
  for (const auto first : selected.departures) {
    const auto& gone = state.departures[first];
    for (auto i = first + 1; i < state.departures.size(); ++i) {
      const auto& later = state.departures[i];
      if (stands(later) && later.reported.is_positive() && !is_selected(c, later) &&
          later.by != gone.by && later.item == gone.item && later.batch == gone.batch)
        return &later;
    }
  }
  return nullptr;
}

}  // namespace

made reverse(step& s, const goods::ReverseT& c) {
  if (!in_force(s.ctx, feature::corrections)) return needs_upgrade("reverse");
  if (is_busy(s.next)) return made::refuse(Refusal::busy, "An operation waits for its batches.");
  auto event = select(s.next, c);
  if (const auto* later = dependent_departure(s.next, c, event))
    return made::refuse(Refusal::report_differs,
                        "Report " + later->report +
                            " of another client includes these goods. Reverse that report first. "
                            "If it is right, send it again afterwards under a new id.");
  const bool were_discarded = reverse_discarded(s, c);
  if (event.departures.empty() && event.shipped.empty())
    return were_discarded
               ? s.done()
               : made::refuse(Refusal::not_shipped,
                              "No such goods have left, or their departure is already reversed.");
  event.reversal = std::make_unique<goods::ReversalT>();
  event.reversal->command = s.ctx.command_id();
  event.reversal->reason = c.reason;
  event.reversal->occurred_at = c.occurred_at;
  event.reversal->post_to_erp = is_news_to_erp(s.ctx);
  event.by = who_of(s.ctx);
  const auto number = requests::open(s, std::move(event));
  for (std::size_t i = 0; i < s.next.departures.size(); ++i) {
    const auto& gone = s.next.departures[i];
    if (!gone.reversing) continue;
    lot::ReverseShipT ask;
    ask.shipment = s.ctx.id();
    ask.item = gone.item;
    ask.report = report_at_lot(gone);
    ask.reason = c.reason;
    if (in_force(s.ctx, feature::fact_keys)) ask.command = s.ctx.command_id();
    requests::ask<lot::schema>(s, {"reverse", std::to_string(i), number}, gone.batch, ask);
  }
  s.d.wait();
  return s.done();
}

made reversal_answered(step& s, const requests::request& asked, const answer& a) {
  std::uint32_t number = 0;
  std::from_chars(asked.subject.data(), asked.subject.data() + asked.subject.size(), number);
  const auto gone = s.next.departures.at(number);
  std::optional<requests::awaited> waiting;
  if (gone.reversing) waiting = requests::awaited{s.next.reversal->request};
  if (requests::match(asked, a, waiting, requests::nothing_to_give_back) ==
      requests::standing::superseded)
    return s.done();
  auto reversal = *s.next.reversal;
  if (a.granted()) {
    goods::ItemReversedT event;
    event.number = number;
    event.item = gone.item;
    event.batch = gone.batch;
    event.quantity = gone.quantity;
    s.emit(std::move(event));
    if (const auto back = a.event<lot::schema, lot::ShipmentReversedT>())
      post_reversal(s, gone, *back, reversal);
  } else {
    goods::ReversalRefusedT event;
    event.number = number;
    event.code = a.code;
    event.detail = "Lot " + gone.batch + ": " + std::string(a.detail);
    if (reversal.code.empty()) {
      reversal.code = event.code;
      reversal.detail = event.detail;
    }
    s.emit(std::move(event));
  }
  if (s.next.reversal) return s.done();
  if (reversal.code.empty())
    s.d.settle(reversal.command);
  else
    s.d.settle_refused(reversal.command, reversal.code, reversal.detail);
  return s.done();
}

}  // namespace millrace::actors::shipments
