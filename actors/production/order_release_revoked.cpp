// Reservations that a lot has taken back. Missing stock is replaced at once. Held stock is replaced
// only when the holds have ended: until then it may still be used at the line, so the backflush has
// to stay with it, or the hold would not reach the product.
#include <algorithm>

#include "actors/inventory/stock.hpp"
#include "actors/masterdata/material.hpp"
#include "actors/production/order_release_parts.hpp"
#include "cluster/feature_level.hpp"

namespace millrace::actors::release_parts {

namespace {

bool has_passed(const pr::StateT& state) {
  return state.status == pr::Status::dispatching || state.status == pr::Status::completed;
}

/// Takes lost stock out of the order's backflush. The order responds with an adjustment, because
/// only it knows what has been consumed.
void report_lost(draft& work, std::vector<pr::ReservationT> lost) {
  const auto& state = work.next;
  po::MarkReleasedT tell;
  tell.adjusts = true;
  tell.restock = has_passed(state);
  for (auto& one : lost) {
    one.quantity = -one.quantity;
    if (one.line != 0 && one.line <= state.order->components.size() &&
        (tell.restock || one.run != state.runs))
      add_set_aside(tell.set_aside, state.order->components[one.line - 1], one);
  }
  if (tell.restock || !tell.set_aside.empty())
    work.d.tell<po::schema>(work.ctx.id(), tell, Lane::release);
}

decimal in_reserved_unit(const pr::StateT& state, const pr::ReservationRevokedT& c, context& ctx) {
  for (const auto& one : state.reservations) {
    if (one.batch != c.batch || c.unit.empty() || one.unit == c.unit) continue;
    const auto* m = ctx.look_up<material>(one.material);
    return (m ? convert(*m, c.quantity, c.unit, one.unit) : std::nullopt).value_or(one.quantity);
  }
  return c.quantity;
}

/// A further hold can have taken the place of the one that revoked the reservation.
bool is_still_held(const pr::ReservationT& one, context& ctx) {
  const auto* source = ctx.look_up_state<millrace::batch::schema>(one.batch);
  if (source == nullptr) return true;
  if (!any_hold(*source)) return false;
  const auto found = std::ranges::find(source->holds, one.hold, &millrace::batch::HoldEntryT::hold);
  return (found != source->holds.end() && is_active(*found)) || source->allocatable.is_zero();
}

}  // namespace

std::vector<pr::ReservationT> take_lost(std::vector<pr::ReservationT>& reservations,
                                        const pr::ReservationLostT& lost) {
  std::vector<pr::ReservationT> out;
  auto left = lost.quantity;
  for (auto& one : reservations) {
    if (one.batch != lost.batch || !left.is_positive()) continue;
    auto& part = out.emplace_back(one);
    part.hold = lost.hold;
    part.quantity = std::min(left, one.quantity);
    one.quantity -= part.quantity;
    left -= part.quantity;
  }
  std::erase_if(reservations, [](const auto& one) { return !one.quantity.is_positive(); });
  return out;
}

void follow_holds(draft& work) {
  const auto& held = work.next.held;
  if (held.empty()) return;
  const auto waits =
      std::ranges::find_if(held, [&](const auto& one) { return is_still_held(one, work.ctx); });
  if (waits != held.end()) {
    millrace::material::AwaitChangeT await;
    await.process = work.ctx.id();
    work.d.tell<millrace::material::schema>(waits->material, await, Lane::release);
  }
  if (waits != held.end() || !has_passed(work.next)) {
    // A hold that ends without freeing stock notifies nobody.
    work.d.timer(held_timer, work.ctx.now().plus_ms(recheck_ms));
    return;
  }
  report_lost(work, held);
  while (!work.next.held.empty()) {
    pr::HoldEndedT event;
    event.batch = work.next.held.front().batch;
    event.hold = work.next.held.front().hold;
    work.emit(std::move(event));
  }
}

made revoked(const pr::StateT& state, const pr::ReservationRevokedT& c, context& ctx) {
  draft work{ctx, state, {}};
  const bool held = !c.hold.empty();
  pr::ReservationLostT event;
  event.batch = c.batch;
  event.hold = c.hold;
  event.quantity = in_reserved_unit(state, c, ctx);
  event.waits = held && has_passed(state) && in_force(ctx, feature::order_holds);
  if (auto reservations = state.reservations; !held)
    report_lost(work, take_lost(reservations, event));
  work.emit(std::move(event));
  if (held && has_passed(state)) {
    po::BlockerT blocker;
    blocker.check = "component";
    blocker.reason = "Reserved stock of lot " + c.batch + " is held by " + c.hold + '.';
    tell_blocked(work, {blocker});
    follow_holds(work);
  }
  if (!held && state.status == pr::Status::parked) begin_round(work);
  if (!is_searching(state)) return work.done();
  // A revocation has hold priority and can overtake the grant that it revokes. A new round does not
  // count the grants of this one, but gives them back.
  const auto asks_lot = [&](const pr::NeedT& need) { return need.asking == c.batch; };
  if (std::ranges::none_of(state.needs, asks_lot))
    check_again(work, held ? "hold " + c.hold : "stock of " + c.batch + " is missing");
  else if (state.adjusting)
    begin_adjustment(work);
  else
    begin_round(work);
  return work.done();
}

}  // namespace millrace::actors::release_parts
