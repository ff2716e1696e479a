// A shipment's life is what its allocations amount to: the least of them says
// how far it is.
#include "actors/logistics/shipment_state.hpp"

#include <algorithm>
#include <map>
#include <optional>

namespace millrace::actors::shipments {

namespace {

using goods::AllocationStatus;
using goods::Life;

goods::AllocationT* allocation(goods::StateT& state, std::string_view item,
                               std::string_view batch) {
  for (auto& one : state.items)
    if (one.item == item)
      for (auto& part : one.allocations)
        if (part.batch == batch) return &part;
  return nullptr;
}

void drop(goods::StateT& state, std::string_view item, std::string_view batch) {
  for (auto& one : state.items)
    if (one.item == item)
      std::erase_if(one.allocations, [&](const auto& part) { return part.batch == batch; });
}

/// An asked-for step does not count until the batch has granted it.
AllocationStatus granted(AllocationStatus status) {
  switch (status) {
    case AllocationStatus::requested:
      return AllocationStatus::requested;
    case AllocationStatus::returning:
    case AllocationStatus::allocated:
    case AllocationStatus::picking:
      return AllocationStatus::allocated;
    case AllocationStatus::picked:
    case AllocationStatus::shipping:
      return AllocationStatus::picked;
    case AllocationStatus::shipped:
      return AllocationStatus::shipped;
  }
  return AllocationStatus::requested;
}

Life life_of(const goods::StateT& state) {
  if (all_reached(state, AllocationStatus::shipped) && !awaits_departure(state))
    return Life::shipped;
  if (all_reached(state, AllocationStatus::picked)) return Life::picked;
  if (all_reached(state, AllocationStatus::allocated)) return Life::allocated;
  return Life::planned;
}

void planned(goods::StateT& state, const goods::PlannedT& e, timestamp at) {
  state.life = {};  // a removed import may have had the number
  state.customer = e.customer;
  state.due = e.due;
  state.carrier = e.carrier;
  state.erp_id = e.erp_id;
  state.planned_at = at;
  for (const auto& one : e.items) {
    goods::ItemStateT item;
    item.item = one.item;
    item.material = one.material;
    item.quantity = one.quantity;
    item.unit = one.unit;
    state.items.push_back(std::move(item));
  }
}

void allocation_requested(goods::StateT& state, const goods::AllocationRequestedT& e,
                          timestamp at) {
  for (auto& one : state.items) {
    if (one.item != e.item) continue;
    goods::AllocationT part;
    part.batch = e.batch;
    part.quantity = e.quantity;
    part.unit = e.unit;
    part.status = AllocationStatus::requested;
    part.at = at;
    part.command = e.command;
    part.request = e.request;
    part.location = e.location;
    one.allocations.push_back(std::move(part));
  }
}

void set_status(goods::StateT& state, std::string_view item, std::string_view batch,
                AllocationStatus status) {
  if (auto* part = allocation(state, item, batch)) part->status = status;
}

void operation_started(goods::StateT& state, const goods::OperationStartedT& e) {
  state.operation = std::make_unique<goods::OperationT>();
  state.operation->what = e.what;
  state.operation->command = e.command;
  state.operation->occurred_at = e.occurred_at;
  state.operation->request = e.request;
  state.operation->post_to_erp = e.post_to_erp;
  state.operation->by = e.by;
  if (!e.carrier.empty()) state.carrier = e.carrier;
  if (e.as_allocated) {
    for (auto& item : state.items) item.quantity = claimed(item);
    std::erase_if(state.items, [](const auto& item) {
      return item.allocations.empty() && item.departed.is_zero();
    });
  }
  const auto before =
      e.what == AllocationStatus::picking ? AllocationStatus::allocated : AllocationStatus::picked;
  for (auto& item : state.items)
    for (auto& part : item.allocations)
      if (part.status == before) part.status = e.what;
}

void operation_refused(goods::StateT& state, const goods::OperationRefusedT& e) {
  if (state.operation && state.operation->code.empty()) {
    state.operation->code = e.code;
    state.operation->detail = e.detail;
  }
  if (auto* part = allocation(state, e.item, e.batch)) part->status = granted(part->status);
}

void forget_revoked(goods::StateT& state, std::string_view item, std::string_view batch) {
  std::erase_if(state.revoked, [&](const auto& one) {
    return one.item == item && one.allocation->batch == batch;
  });
}

void revoked(goods::StateT& state, const goods::AllocationRevokedT& e) {
  if (const auto* part = allocation(state, e.item, e.batch); part && e.held_at.given()) {
    forget_revoked(state, e.item, e.batch);
    auto& kept = state.revoked.emplace_back();
    kept.item = e.item;
    kept.allocation = std::make_unique<goods::AllocationT>(*part);
    kept.allocation->status = granted(part->status);
    kept.hold = e.hold;
    kept.at = e.held_at;
  }
  drop(state, e.item, e.batch);
  if (!e.hold.empty() &&
      std::find(state.stopped.begin(), state.stopped.end(), e.hold) == state.stopped.end())
    state.stopped.push_back(e.hold);
}

void deallocation_requested(goods::StateT& state, const goods::DeallocationRequestedT& e) {
  auto* part = allocation(state, e.item, e.batch);
  if (part == nullptr) return;
  part->status = AllocationStatus::returning;
  part->command = e.command;
  part->request = e.request;
}

void add_departed(goods::StateT& state, std::string_view item, decimal quantity) {
  for (auto& one : state.items)
    if (one.item == item) one.departed += quantity;
}

/// A report that no longer stands is no evidence that more of an unplanned item is to leave. An
/// item of which nothing stands keeps its quantity, so that it can be allocated.
void fit_unplanned_items(goods::StateT& state) {
  for (auto& item : state.items)
    if (item.unplanned && item.departed.is_positive())
      item.quantity = std::min<decimal>(item.quantity, item.departed);
}

/// Whoever allocates to an item means to ship its quantity.
void take_as_planned(goods::StateT& state, std::string_view item) {
  for (auto& one : state.items)
    if (one.item == item) one.unplanned = false;
}

void departure_reported(goods::StateT& state, const goods::DepartureReportedT& e) {
  auto& gone = state.departures.emplace_back(*e.departure);
  gone.request = e.request;
  if (!e.carrier.empty()) state.carrier = e.carrier;
  if (state.life == Life::cancelled) {  // the plan has ended, so the departure is all there is
    state.items.clear();
    state.life = Life::planned;
  }
  const auto known = std::ranges::find(state.items, gone.item, &goods::ItemStateT::item);
  if (known == state.items.end() || e.adds_item) {  // it may take the place of a withdrawn one
    auto& item = known == state.items.end() ? state.items.emplace_back() : *known;
    item.item = gone.item;
    item.material = e.material;
    item.quantity = gone.quantity;
    item.unit = gone.unit;
    item.unplanned = e.adds_item;
  }
  add_departed(state, gone.item, gone.of_item);
  forget_revoked(state, gone.item, gone.batch);
  const auto* part = allocation(state, gone.item, gone.batch);
  if (part && part->status != AllocationStatus::shipped) drop(state, gone.item, gone.batch);
}

/// A line that no longer stands is withdrawn as a whole, also its part that others had reported.
void forget_known_part(goods::StateT& state, const goods::DepartureT& gone) {
  if (!gone.reported.is_positive()) return;
  for (auto& one : state.departures)
    if (is_echo(one) && one.report == gone.report && one.line == gone.line) one.quantity = {};
}

void departure_answered(goods::StateT& state, const goods::DepartureAnsweredT& e) {
  auto& gone = state.departures.at(e.number);
  gone.status = e.status;
  gone.code = e.code;
  gone.detail = e.detail;
  gone.exception = e.exception;
  if (stands(gone)) return;
  forget_known_part(state, gone);
  add_departed(state, gone.item, -gone.of_item);
  if (!state.reversal) fit_unplanned_items(state);  // else the reversal's end does
}

void reversal_requested(goods::StateT& state, const goods::ReversalRequestedT& e) {
  state.reversal = std::make_unique<goods::ReversalT>(*e.reversal);
  state.reversal->request = e.request;
  for (const auto number : e.departures) state.departures.at(number).reversing = true;
  state.departures.insert(state.departures.end(), e.shipped.begin(), e.shipped.end());
}

void end_reversing(goods::StateT& state, goods::DepartureT& gone) {
  gone.reversing = false;
  if (std::ranges::any_of(state.departures, &goods::DepartureT::reversing)) return;
  state.reversal.reset();
  if (std::ranges::none_of(state.items, &goods::ItemStateT::unplanned)) return;
  fit_unplanned_items(state);
  if (life_of(state) != Life::shipped) state.shipped_at = {};
}

bool is_same_truck(const goods::DepartureT& a, const goods::DepartureT& b) {
  return !a.document.empty() && !b.document.empty() ? a.document == b.document
                                                    : a.occurred_at == b.occurred_at;
}

/// How much more the echo's sender has reported of its truck than still stands. A sender may repeat
/// several trucks as one. So there is no surplus if its repeats add up to all that stands, and this
/// truck's excess is too small to be the reversed quantity.
decimal surplus_of(const goods::StateT& state, const goods::DepartureT& echo, decimal reversed) {
  decimal of_truck, of_all;
  for (const auto& one : state.departures) {
    if (one.item != echo.item || one.batch != echo.batch) continue;
    decimal part;
    if (one.by == echo.by && is_echo(one)) part += one.quantity;
    if (one.by != echo.by && stands(one)) part -= one.of_item;
    of_all += part;
    if (is_same_truck(one, echo)) of_truck += part;
  }
  return of_all == decimal() && of_truck < reversed ? decimal() : std::max(of_truck, decimal());
}

void item_reversed(goods::StateT& state, const goods::ItemReversedT& e) {
  auto& gone = state.departures.at(e.number);
  if (gone.report.empty()) drop(state, gone.item, gone.batch);
  if (stands(gone)) add_departed(state, gone.item, -gone.of_item);
  gone.status = goods::DepartureStatus::reversed;
  forget_known_part(state, gone);
  const auto* item = find_item(state, gone.item);
  const bool is_unplanned = item != nullptr && item->unplanned;
  // Other senders' reports of these goods must not count against the next departure.
  std::map<std::string_view, decimal> forgotten;  // by sender
  for (const bool of_this_truck : {true, false})
    for (auto& one : state.departures) {
      if (!is_echo(one) || one.item != gone.item || one.batch != gone.batch || one.by == gone.by ||
          is_same_truck(one, gone) != of_this_truck)
        continue;
      const auto rest = gone.of_item - forgotten[one.by];
      auto part = std::min(one.quantity, rest);
      if (is_unplanned && !of_this_truck) part = std::min(part, surplus_of(state, one, rest));
      one.quantity -= part;
      forgotten[one.by] += part;
    }
  if (!is_unplanned) state.shipped_at = {};
  end_reversing(state, gone);
}

void reversal_refused(goods::StateT& state, const goods::ReversalRefusedT& e) {
  if (state.reversal && state.reversal->code.empty()) {
    state.reversal->code = e.code;
    state.reversal->detail = e.detail;
  }
  end_reversing(state, state.departures.at(e.number));
}

void addition_answered(goods::AdditionT& addition, const goods::AdditionAnsweredT& e) {
  if (!e.revoked) --addition.waiting;
  if (!addition.code.empty()) return;
  addition.code = e.code;
  addition.detail = e.detail;
}

/// What is added has not been picked yet.
void add_allocated(goods::StateT& state, const goods::AddedStockT& added, timestamp at) {
  auto& item = *std::ranges::find(state.items, added.item, &goods::ItemStateT::item);
  auto* part = allocation(state, added.item, added.batch);
  if (part == nullptr) {
    part = &item.allocations.emplace_back();
    part->batch = added.batch;
    part->unit = item.unit;
    part->at = at;
    part->location = added.location;
  }
  if (part->pieces.empty() && part->quantity.is_positive()) {
    auto& first = part->pieces.emplace_back();
    first.quantity = part->quantity;
    first.location = part->location;
  }
  part->pieces.emplace_back(added).serials.clear();
  if (part->location != added.location) part->location.clear();
  part->quantity += added.quantity;
  part->status = AllocationStatus::allocated;
  take_as_planned(state, added.item);
}

void unloaded(goods::StateT& state, const goods::UnloadedT& e) {
  const auto is_on_it = [&](const auto& piece) { return piece.handling_unit == e.handling_unit; };
  for (const auto& one : e.stock) {
    auto* part = allocation(state, one.item, one.batch);
    part->quantity -= one.quantity;
    std::erase_if(part->pieces, is_on_it);
    if (part->quantity.is_zero()) drop(state, one.item, one.batch);
  }
}

void apply_addition(goods::StateT& state, const goods::EventUnion& event, timestamp at) {
  if (const auto* e = event.AsAdditionRequested()) {
    state.addition = std::make_unique<goods::AdditionT>(*e->addition);
    state.addition->request = e->request;
  }
  if (const auto* e = event.AsAdditionAnswered()) addition_answered(*state.addition, *e);
  if (const auto* e = event.AsAdditionEnded()) {
    for (const auto& one : e->stock) add_allocated(state, one, at);
    state.addition.reset();
  }
  if (const auto* e = event.AsUnloaded()) unloaded(state, *e);
}

void past_recorded(goods::StateT& state, const goods::PastRecordedT& e) {
  auto fields = std::move(state.custom_fields);
  state = {};
  state.custom_fields = std::move(fields);
  state.from_history = true;
  state.departures = e.departures;
  state.life = e.departures.empty() ? Life::cancelled : Life::shipped;
  for (const auto& one : e.departures) {
    if (find_item(state, one.item) == nullptr) {
      auto& item = state.items.emplace_back();
      item.item = item.material = one.item;
      item.unit = one.unit;
    }
    add_departed(state, one.item, one.quantity);
    state.customer = one.customer;
    state.shipped_at = std::max<timestamp>(state.shipped_at, one.occurred_at);
  }
  for (auto& item : state.items) item.quantity = item.departed;
}

void apply_departure(goods::StateT& state, const goods::EventUnion& event) {
  if (const auto* e = event.AsDepartureReported()) departure_reported(state, *e);
  if (const auto* e = event.AsDepartureAnswered()) departure_answered(state, *e);
  if (const auto* e = event.AsReversalRequested()) reversal_requested(state, *e);
  if (const auto* e = event.AsItemReversed()) item_reversed(state, *e);
  if (const auto* e = event.AsReversalRefused()) reversal_refused(state, *e);
}

}  // namespace

bool stands(const goods::DepartureT& departure) {
  return !departure.report.empty() && departure.status != goods::DepartureStatus::refused &&
         departure.status != goods::DepartureStatus::reversed;
}

bool is_echo(const goods::DepartureT& departure) {
  return departure.status == goods::DepartureStatus::refused && departure.code.empty();
}

bool awaits_departure(const goods::StateT& state, hash128 command) {
  return std::ranges::any_of(state.departures, [&](const auto& one) {
    return one.status == goods::DepartureStatus::asked &&
           (!command.given() || one.command == command);
  });
}

const goods::ItemStateT* find_item(const goods::StateT& state, std::string_view item) {
  for (const auto& one : state.items)
    if (one.item == item) return &one;
  return nullptr;
}

const goods::AllocationT* find_allocation(const goods::StateT& state, std::string_view item,
                                          std::string_view batch) {
  const auto* found = find_item(state, item);
  if (!found) return nullptr;
  for (const auto& part : found->allocations)
    if (part.batch == batch) return &part;
  return nullptr;
}

decimal claimed(const goods::ItemStateT& item) {
  auto sum = item.departed;
  for (const auto& part : item.allocations) sum += part.quantity;
  return sum;
}

bool is_withdrawn(const goods::ItemStateT& item) {
  return item.unplanned && claimed(item).is_zero();
}

bool any_at(const goods::StateT& state, goods::AllocationStatus status) {
  return std::any_of(state.items.begin(), state.items.end(), [&](const auto& item) {
    return std::any_of(item.allocations.begin(), item.allocations.end(),
                       [&](const auto& part) { return part.status == status; });
  });
}

bool any_granted(const goods::StateT& state) {
  return std::any_of(state.items.begin(), state.items.end(), [](const auto& item) {
    return item.departed.is_positive() ||
           std::any_of(item.allocations.begin(), item.allocations.end(), [](const auto& part) {
             return granted(part.status) >= AllocationStatus::allocated;
           });
  });
}

bool all_reached(const goods::StateT& state, goods::AllocationStatus status) {
  const auto has_reached = [&](const auto& part) { return granted(part.status) >= status; };
  return !std::ranges::all_of(state.items, is_withdrawn) &&
         std::ranges::all_of(state.items, [&](const auto& item) {
           return is_withdrawn(item) || (claimed(item) >= item.quantity &&
                                         std::ranges::all_of(item.allocations, has_reached));
         });
}

static void allocated(goods::StateT& state, const goods::AllocatedT& e) {
  if (auto* part = allocation(state, e.item, e.batch)) {
    part->status = AllocationStatus::allocated;
    part->quantity = e.quantity;
    take_as_planned(state, e.item);
  }
}

static void apply_to_goods(goods::StateT& state, const goods::EventUnion& event, timestamp at) {
  switch (event.type) {
    case goods::Event::NONE:
    case goods::Event::FieldsSet:
      return;
    case goods::Event::PastRecorded:
      return past_recorded(state, *event.AsPastRecorded());
    case goods::Event::Planned:
      planned(state, *event.AsPlanned(), at);
      break;
    case goods::Event::AllocationRequested:
      allocation_requested(state, *event.AsAllocationRequested(), at);
      break;
    case goods::Event::Allocated:
      allocated(state, *event.AsAllocated());
      break;
    case goods::Event::AllocationRefused:
      drop(state, event.AsAllocationRefused()->item, event.AsAllocationRefused()->batch);
      break;
    case goods::Event::DeallocationRequested:
      deallocation_requested(state, *event.AsDeallocationRequested());
      break;
    case goods::Event::Deallocated:
      drop(state, event.AsDeallocated()->item, event.AsDeallocated()->batch);
      break;
    case goods::Event::AllocationRevoked:
      revoked(state, *event.AsAllocationRevoked());
      break;
    case goods::Event::OperationStarted:
      operation_started(state, *event.AsOperationStarted());
      break;
    case goods::Event::ItemPicked:
      set_status(state, event.AsItemPicked()->item, event.AsItemPicked()->batch,
                 AllocationStatus::picked);
      break;
    case goods::Event::ItemShipped:
      set_status(state, event.AsItemShipped()->item, event.AsItemShipped()->batch,
                 AllocationStatus::shipped);
      break;
    case goods::Event::OperationRefused:
      operation_refused(state, *event.AsOperationRefused());
      break;
    case goods::Event::Picked:
    case goods::Event::OperationFailed:
      state.operation.reset();
      break;
    case goods::Event::Shipped:
      state.operation.reset();
      state.shipped_at = event.AsShipped()->at;
      break;
    case goods::Event::DepartureReported:
    case goods::Event::DepartureAnswered:
    case goods::Event::ReversalRequested:
    case goods::Event::ItemReversed:
    case goods::Event::ReversalRefused:
      apply_departure(state, event);
      break;
    case goods::Event::AdditionRequested:
    case goods::Event::AdditionAnswered:
    case goods::Event::AdditionEnded:
    case goods::Event::Unloaded:
      apply_addition(state, event, at);
      break;
    case goods::Event::Cancelled:
      state.reason = event.AsCancelled()->reason;
      for (auto& item : state.items) item.allocations.clear();
      state.life = Life::cancelled;
      return;
  }
  if (state.life != Life::cancelled) state.life = life_of(state);
}

void apply(goods::StateT& state, const goods::EventUnion& event, timestamp at) {
  if (const auto* set = event.AsFieldsSet())
    state.custom_fields = set->custom_fields;
  else
    state.from_history = false;
  apply_to_goods(state, event, at);
}

}  // namespace millrace::actors::shipments
