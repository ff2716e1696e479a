// What a lot grants: reservations to orders (as much as there is), allocations
// to shipments (all or nothing). Nothing is granted of what is held, expired,
// not released, or waits for its inputs' holds.
#include <algorithm>

#include "actors/inventory/batch_step.hpp"
#include "actors/inventory/units.hpp"

namespace millrace::actors::batches {

namespace {

constexpr std::size_t grants_max = 1000;  // below feature level 3
// Open allocations are in the state; these limits leave room there for holds.
constexpr std::size_t allocations_max = 5'000;
constexpr std::size_t named_units_max = 4000;  // over all allocations, below feature level 3
constexpr std::size_t allocated_serial_bytes_max = 1'000'000;

const lot::AllocationT* find_allocation(const lot::StateT& state, std::string_view shipment,
                                        std::string_view item) {
  for (const auto& one : state.allocations)
    if (one.shipment == shipment && one.item == item) return &one;
  return nullptr;
}

/// An event about that allocation.
template <class EventT>
EventT about(const lot::AllocationT& one) {
  EventT event;
  event.shipment = one.shipment;
  event.item = one.item;
  event.quantity = one.quantity;
  return event;
}

made no_allocation(const std::string& shipment, const std::string& item) {
  return made::refuse(
      lot::Refusal::allocation_unknown,
      "Shipment " + shipment + " has nothing allocated here for item " + item + ".");
}

}  // namespace

std::optional<obstacle> obstacle_of(const lot::StateT& state) {
  if (held_whole(state)) {
    std::string names;
    for (const auto& hold : state.holds)
      if (hold.status != lot::HoldStatus::future) names += (names.empty() ? "" : ", ") + hold.hold;
    if (state.more_holds) names += " and " + std::to_string(state.more_holds->in_force) + " more";
    return obstacle{lot::Refusal::held, "Open holds: " + names + '.'};
  }
  if (state.quality != lot::Quality::released &&
      state.quality != lot::Quality::conditionally_released)
    return obstacle{lot::Refusal::not_released,
                    std::string("The quality is ") + EnumNameQuality(state.quality) + '.'};
  if (state.expired && fresh_unrestricted(state).is_zero())
    return obstacle{lot::Refusal::expired, "It expired at " + state.expires.to_string() + '.'};
  if (const auto* input = blocking_wait(state))
    return obstacle{lot::Refusal::genealogy_pending,
                    "The holds of " + *input + " are not known here yet."};
  return std::nullopt;
}

std::optional<obstacle> outside_concession(const step& s, const use& wanted) {
  const auto& state = s.next;
  if (state.quality != lot::Quality::conditionally_released || !state.concession)
    return std::nullopt;
  const auto& c = *state.concession;
  const auto no = [&](const std::string& what) {
    return obstacle{lot::Refusal::concession, "Concession " + c.concession + what};
  };
  if (c.until.given() && c.until <= s.ctx.now())
    return no(" ended at " + c.until.to_string() + '.');
  const bool to_customer = !c.customer.empty() && c.customer == wanted.customer;
  const bool for_order = !c.order.empty() && c.order == wanted.order;
  if ((!c.customer.empty() || !c.order.empty()) && !to_customer && !for_order)
    return no(" is for " + (c.customer.empty() ? "order " + c.order : "customer " + c.customer) +
              " only.");
  if (c.quantity && state.conceded + wanted.quantity > *c.quantity)
    return no(" is for " + text_of(*c.quantity, state) + ", used are " +
              text_of(state.conceded, state) + '.');
  return std::nullopt;
}

/// For a quantity that there is not: held when only a hold keeps it back, else
/// short.
static obstacle shortage(const lot::StateT& state, decimal wanted) {
  const auto without_holds = stock_of(state, lot::StockType::unrestricted) - reserved_total(state) -
                             allocated_total(state);
  if (!any_hold(state))
    if (auto why = why_not_recognised(state, without_holds, wanted)) return *std::move(why);
  if (without_holds >= wanted && state.expired)
    return {lot::Refusal::expired,
            "Only " + text_of(state.allocatable, state) + " are free and in date."};
  if (without_holds >= wanted)
    return {lot::Refusal::held,
            "Only " + text_of(state.allocatable, state) + " are free of holds."};
  return {lot::Refusal::short_stock, "Wanted " + text_of(wanted, state) + ", allocatable are " +
                                         text_of(state.allocatable, state) + '.'};
}

made reserve(step& s, const lot::ReserveT& c) {
  if (!c.material.empty() && c.material != s.next.material)
    return made::refuse(lot::Refusal::material_mismatch,
                        "The lot is of material " + s.next.material + ".");
  const auto claimed = s.next.consumed + (stock_total(s.next) - s.next.allocatable);
  const auto quantity = issue_in_lot_unit(s, claimed, c.quantity, c.unit);
  if (!quantity)
    return made::refuse(lot::Refusal::unit_mismatch,
                        "Unit " + c.unit + " has no conversion to " + s.next.unit + ".");
  if (!quantity->is_positive())
    return made::refuse(lot::Refusal::quantity_range, "A reservation is more than nothing.");
  if (const auto why = obstacle_of(s.next)) return made::refuse(why->why, why->detail);
  if (const auto why = outside_concession(s, {c.order, {}, decimal()}))
    return made::refuse(why->why, why->detail);
  const auto granted = std::min(*quantity, s.next.allocatable);
  if (!granted.is_positive()) {
    const auto why = shortage(s.next, *quantity);
    return made::refuse(why.why, why.detail);
  }
  if (!s.any_size && s.next.reservations.size() >= grants_max && reserved_for(s, c.order).is_zero())
    return made::refuse(lot::Refusal::too_many, "Too many reservations.");
  lot::ReservedT event;
  event.order = c.order;
  event.requested = *quantity;
  event.quantity = granted;
  event.unit = s.next.unit;
  s.emit(std::move(event));
  return s.done();
}

made unreserve(step& s, const lot::UnreserveT& c) {
  lot::UnreservedT event;
  event.order = c.order;
  event.quantity = reserved_for(s, c.order);
  if (c.quantity) {
    const auto part = in_lot_unit(s, *c.quantity, c.unit);
    if (!part)
      return made::refuse(lot::Refusal::unit_mismatch,
                          "Unit " + c.unit + " has no conversion to " + s.next.unit + ".");
    if (!same_quantity(s, *part, event.quantity, c.unit))
      event.quantity = std::min(*part, event.quantity);
  }
  if (event.quantity.is_positive()) s.emit(std::move(event));
  return s.done();  // used up, revoked or given back before: there is nothing to do
}

/// Why these units cannot be promised; nullopt when they can.
static std::optional<obstacle> units_not_free(step& s, const std::vector<std::string>& serials,
                                              decimal quantity) {
  if (serials.empty()) return std::nullopt;
  if (decimal::from_units(static_cast<std::int64_t>(serials.size())) != quantity)
    return obstacle{lot::Refusal::serials_mismatch, "The serial numbers are not as many."};
  auto named = serials.size();
  std::size_t size = 0;
  serial_set promised;
  for (const auto& one : s.next.allocations) {
    named += one.serials.size();
    promised.insert(one.serials.begin(), one.serials.end());
    for (const auto& serial : one.serials) size += bytes_of(serial);
  }
  if (s.any_size ? size > allocated_serial_bytes_max : named > named_units_max)
    return obstacle{
        lot::Refusal::too_many,
        "Too many units of the lot are allocated by serial number. Ship or deallocate some first."};
  for (const auto& serial : serials) {
    const auto row = s.ctx.row<lot::SerialRowT>("serials", serial);
    if (!row || !row->order.empty() || !row->gone.empty())
      return obstacle{lot::Refusal::serials_mismatch, serial + " is not in the lot."};
    if (promised.contains(serial))
      return obstacle{lot::Refusal::serials_mismatch,
                      serial + " is allocated to shipment " + promised_to(s.next, serial) + '.'};
  }
  return held_unit(s, serials);
}

made allocate(step& s, const lot::AllocateT& c) {
  if (!c.material.empty() && c.material != s.next.material)
    return made::refuse(lot::Refusal::material_mismatch,
                        "The lot is of material " + s.next.material + ".");
  const auto quantity =
      issue_in_lot_unit(s, s.next.shipped + allocated_total(s.next), c.quantity, c.unit);
  if (!quantity)
    return made::refuse(lot::Refusal::unit_mismatch,
                        "Unit " + c.unit + " has no conversion to " + s.next.unit + ".");
  if (!quantity->is_positive())
    return made::refuse(lot::Refusal::quantity_range, "An allocation is more than nothing.");
  if (find_allocation(s.next, c.shipment, c.item)) return s.done();  // granted before
  if (const auto why = obstacle_of(s.next)) return made::refuse(why->why, why->detail);
  if (const auto why = units_not_free(s, c.serials, *quantity))
    return made::refuse(why->why, why->detail);
  if (const auto why = outside_concession(s, {{}, c.customer, decimal()}))
    return made::refuse(why->why, why->detail);
  const bool some = c.partial && c.serials.empty() && s.next.allocatable.is_positive();
  if (s.next.allocatable < *quantity && !some) {
    const auto why = shortage(s.next, *quantity);
    return made::refuse(why.why, why.detail);
  }
  if (s.next.allocations.size() >= (s.any_size ? allocations_max : grants_max))
    return made::refuse(
        lot::Refusal::too_many,
        "The lot has " + std::to_string(s.next.allocations.size()) +
            " open allocations, which is the limit. Ship or deallocate some first.");
  lot::AllocatedT event;
  event.shipment = c.shipment;
  event.item = c.item;
  event.quantity = std::min(*quantity, s.next.allocatable);
  event.unit = s.next.unit;
  if (event.quantity != *quantity) event.requested = std::make_unique<decimal>(*quantity);
  event.material = s.next.material;
  event.serials = c.serials;
  s.emit(std::move(event));
  return s.done();
}

made deallocate(step& s, const lot::DeallocateT& c) {
  const auto* found = find_allocation(s.next, c.shipment, c.item);
  if (!found) return s.done();  // revoked or given back before
  auto event = about<lot::DeallocatedT>(*found);
  s.emit(std::move(event));
  return s.done();
}

made pick(step& s, const lot::PickT& c) {
  const auto* found = find_allocation(s.next, c.shipment, c.item);
  if (!found) return no_allocation(c.shipment, c.item);
  if (const auto why = obstacle_of(s.next)) return made::refuse(why->why, why->detail);
  if (const auto why = held_unit(s, found->serials)) return made::refuse(why->why, why->detail);
  if (found->status == lot::AllocationStatus::picked) return s.done();
  auto event = about<lot::PickedT>(*found);
  s.emit(std::move(event));
  return s.done();
}

made ship(step& s, const lot::ShipT& c) {
  const auto* found = find_allocation(s.next, c.shipment, c.item);
  if (!found) return no_allocation(c.shipment, c.item);
  if (const auto why = obstacle_of(s.next)) return made::refuse(why->why, why->detail);
  if (const auto why = held_unit(s, found->serials)) return made::refuse(why->why, why->detail);
  if (found->status != lot::AllocationStatus::picked)
    return made::refuse(lot::Refusal::not_picked, "Nothing has been picked.");
  if (const auto why = outside_concession(s, {{}, c.customer, found->quantity}))
    return made::refuse(why->why, why->detail);
  // Stock that was allocated before the expiry may be the expired stock.
  if (s.next.expired &&
      (found->at < s.next.expires || fresh_unrestricted(s.next) < found->quantity))
    return made::refuse(lot::Refusal::expired, "Stock of the lot expired at " +
                                                   s.next.expires.to_string() +
                                                   ". Scrap it, or allocate again.");
  if (free_unrestricted(s.next) < found->quantity)
    return made::refuse(lot::Refusal::short_stock, "The stock is no longer there.");
  auto taken = take(s.next, lot::StockType::unrestricted, {}, found->quantity);
  if (!taken) return made::refuse(lot::Refusal::short_stock, "The stock is no longer there.");
  auto event = about<lot::ShippedT>(*found);
  event.customer = c.customer;
  event.erp_id = s.next.erp_id;
  event.serials = found->serials;
  event.taken = std::move(*taken);
  const auto quantity = event.quantity;
  s.emit(std::move(event));
  issue_fresher(s, quantity, s.ctx.now());
  return s.done();
}

}  // namespace millrace::actors::batches
