// After the checks: the MES gets the order in its own form, the ERP its release
// call; and the way back when it is cancelled. Both are deliveries under the
// order's key, so that a change or a cancellation cannot overtake the dispatch.
#include <algorithm>
#include <set>

#include "actors/production/order_release_parts.hpp"
#include "cluster/feature_level.hpp"
#include "schemas/masterdata/material_kind.hpp"

namespace millrace::actors::release_parts {

namespace {

std::string key_of(const context& ctx) { return "order/" + std::string(ctx.id()); }

bool selected(const pr::StateT& state, const std::string& operation) {
  if (state.operations.empty() || operation.empty()) return true;
  for (const auto& one : state.operations)
    if (one == operation) return true;
  return false;
}

/// The order in the MES's form: operations with labour standards, material
/// requirements with the lots set aside.
pr::DispatchT dispatch_of(const pr::StateT& state, const po::SnapshotT& order, const context& ctx) {
  pr::DispatchT out;
  out.order = ctx.id();
  out.erp_id = order.erp_id;
  out.mes_id = order.mes_id;
  out.batch = order.batch;
  out.serials = order.serials;
  out.custom_fields = order.custom_fields;
  out.type = order.type;
  out.material = order.material;
  out.revision = order.revision;
  out.quantity = state.quantity.is_positive() ? state.quantity : order.quantity;
  out.unit = order.unit;
  out.due = order.due;
  out.start = order.start;
  for (const auto& one : order.operations) {
    if (!selected(state, one.operation)) continue;
    auto& operation = out.operations.emplace_back();
    operation.operation = one.operation;
    operation.work_center = one.work_center;
    operation.description = one.description;
    operation.setup_time = one.setup_time;
    operation.machine_time = one.machine_time;
    operation.labour_time = one.labour_time;
    operation.confirmation_required = one.confirmation_required;
    operation.milestone = one.milestone;
    operation.quantity = out.quantity;
  }
  const auto lines = reservations_by_line(state, order, false);
  for (std::size_t i = 0; i < lines.size(); ++i) {
    const auto& one = order.components[i];
    if (one.unplanned || one.planned.is_zero() || !selected(state, one.operation)) continue;
    auto& required = out.materials.emplace_back();
    required.material = one.material;
    required.quantity =
        state.quantity.is_positive() && order.quantity.is_positive()
            ? decimal::proportion(one.planned, state.quantity, order.quantity).value_or(one.planned)
            : one.planned;
    required.unit = one.unit;
    required.operation = one.operation;
    required.issue = one.issue;
    for (const auto position : lines[i]) {
      const auto& reserved = state.reservations[position];
      auto& lot = required.lots.emplace_back();
      lot.batch = reserved.batch;
      lot.quantity = reserved.quantity;
      lot.unit = reserved.unit;
      if (reserved.material != one.material) lot.material = reserved.material;
    }
  }
  return out;
}

/// Lots of this run's reservations that the order's confirmations will use up.
std::vector<po::SetAsideT> to_backflush(const pr::StateT& state) {
  std::vector<po::SetAsideT> out;
  const auto lines = reservations_by_line(state, *state.order, false);
  for (std::size_t i = 0; i < lines.size(); ++i)
    for (const auto position : lines[i])
      add_set_aside(out, state.order->components[i], state.reservations[position]);
  return out;
}

void call_erp(draft& work) {
  const auto& order = *work.next.order;
  pr::ReleaseOrderT call;
  call.order = work.ctx.id();
  call.erp_id = order.erp_id;
  call.operations = work.next.operations;
  call.quantity = work.next.quantity.is_positive() ? work.next.quantity : order.quantity;
  call.unit = order.unit;
  work.d.deliver(System::erp, key_of(work.ctx), call, "erp_release", Lane::release);
}

void complete_when_acknowledged(draft& work) {
  if (work.next.status == pr::Status::dispatching && work.next.mes == pr::Call::acknowledged &&
      work.next.erp == pr::Call::acknowledged)
    work.emit(pr::CompletedT());
}

pr::Call call_end(engine::DeliveryEnd end) {
  switch (end) {
    case engine::DeliveryEnd::acknowledged:
      return pr::Call::acknowledged;
    case engine::DeliveryEnd::dead:
      return pr::Call::dead;
    case engine::DeliveryEnd::discarded:
      return pr::Call::discarded;
    case engine::DeliveryEnd::retried:
    case engine::DeliveryEnd::edited:
      break;
  }
  return pr::Call::sent;
}

void deliver_cancel(draft& work, const std::string& reason, std::string_view tag) {
  pr::CancelOrderT call;
  call.order = work.ctx.id();
  call.mes_id = work.next.order ? work.next.order->mes_id : std::string();
  call.reason = reason;
  work.d.deliver(System::mes, key_of(work.ctx), call, tag, Lane::release);
}

void deliver_change(draft& work, const pr::ChangeT& c, std::string_view tag) {
  pr::ChangeOrderT call;
  call.order = work.ctx.id();
  call.mes_id = c.order->mes_id;
  call.quantity = c.order->quantity;
  call.unit = c.order->unit;
  call.due = c.order->due;
  call.start = c.order->start;
  call.batch = c.order->batch;
  call.serials = c.order->serials;
  call.custom_fields = c.order->custom_fields;
  if (c.replanned) {
    auto plan = dispatch_of({}, *c.order, work.ctx);
    call.operations = std::move(plan.operations);
    call.materials = std::move(plan.materials);
  }
  work.d.deliver(System::mes, key_of(work.ctx), call, tag, Lane::release);
}

void deliver_holds(draft& work, const std::string& reason) {
  pr::HoldOrderT call;
  call.order = work.ctx.id();
  call.mes_id = work.next.order ? work.next.order->mes_id : std::string();
  call.held = !work.next.holds.empty();
  call.holds = work.next.holds;
  call.reason = reason;
  work.d.deliver(System::mes, key_of(work.ctx), call, "hold", Lane::hold);
}

bool is_dispatched(const pr::StateT& state) {
  return state.mes == pr::Call::sent || state.mes == pr::Call::acknowledged;
}

void block(draft& work, const char* check, const std::string& reason) {
  po::BlockerT blocker;
  blocker.check = check;
  blocker.reason = reason;
  tell_blocked(work, {blocker});
}

template <class Conclude>
void conclude_question(draft& work, bool agreed, std::string_view reason) {
  Conclude tell;
  tell.agreed = agreed;
  tell.reason = reason;
  work.d.tell<po::schema>(work.ctx.id(), tell, Lane::release);
}

}  // namespace

void pass(draft& work, std::vector<pr::CheckT> checks) {
  const bool to_mes = work.ctx.bound(System::mes);
  const bool to_erp = work.next.mode == po::Mode::gate && work.ctx.bound(System::erp);
  po::MarkReleasedT tell;
  tell.operations = work.next.order->operations;
  tell.components = work.next.order->components;
  tell.released_operations = work.next.operations;
  tell.quantity = work.next.quantity;
  tell.revision = work.next.order->revision;
  tell.dispatched = !to_mes;
  tell.set_aside = to_backflush(work.next);
  work.d.tell<po::schema>(work.ctx.id(), tell, Lane::release);
  if (to_mes) {
    auto dispatch = dispatch_of(work.next, *work.next.order, work.ctx);
    if (const auto* product = work.ctx.look_up_state<millrace::material::schema>(dispatch.material))
      dispatch.material_fields = product->custom_fields;
    work.d.deliver(System::mes, key_of(work.ctx), dispatch, "dispatch", Lane::release);
  }
  if (to_erp) call_erp(work);
  work.d.cancel_timer(timeout_timer);
  pr::PassedT event;
  event.checks = std::move(checks);
  event.mes = to_mes ? pr::Call::sent : pr::Call::acknowledged;
  event.erp = to_erp ? pr::Call::sent : pr::Call::acknowledged;
  work.emit(std::move(event));
  complete_when_acknowledged(work);
}

void give_back(draft& work) {
  if (work.next.adjusting) work.emit(pr::ReservationsAdjustedT());
  if (work.next.reservations.empty() && work.next.held.empty()) return;
  std::set<std::string> batches;
  for (const auto& one : work.next.reservations) batches.insert(one.batch);
  for (const auto& batch : batches) {
    millrace::batch::UnreserveT back;
    back.order = work.ctx.id();
    work.d.tell<millrace::batch::schema>(batch, back, Lane::release);
  }
  work.emit(pr::ReservationsReturnedT());
}

void ask_change(draft& work, const pr::ChangeT& c) {
  // Reservations follow the order in force, so a change counts here only once the MES has agreed.
  const bool proposed = c.ask_mes && in_force(work.ctx, feature::plant_data);
  if (!proposed && c.order->start != work.next.order->start &&
      in_force(work.ctx, feature::time_of_need)) {
    millrace::batch::ReserveT moved;
    moved.order = work.ctx.id();
    moved.needed_at = c.order->start;
    for (std::set<std::string_view> told; const auto& one : work.next.reservations)
      if (told.insert(one.batch).second)
        work.d.tell<millrace::batch::schema>(one.batch, moved, Lane::release);
  }
  pr::OrderUpdatedT event;
  event.order = std::make_unique<po::SnapshotT>(proposed ? *work.next.order : *c.order);
  event.change = c.ask_mes ? pr::Call::sent : work.next.change;
  event.adjust = c.adjust;
  event.operations = c.operations;
  event.quantity = c.quantity;
  work.emit(std::move(event));
  if (c.ask_mes) return deliver_change(work, c, "change");
  if (work.next.mes == pr::Call::sent && !c.restock)
    deliver_change(work, c, "change_notice");  // it follows the dispatch
  check_again(work, "order changed");
}

void cancel(draft& work, const pr::CancelT& c) {
  if (c.ask_mes) {
    deliver_cancel(work, c.reason, "cancel");
    pr::CancelAskedT event;
    event.reason = c.reason;
    return work.emit(std::move(event));
  }
  if (work.next.status == pr::Status::cancelled) return;
  if (work.next.status == pr::Status::parked) work.d.cancel_timer(recheck_timer);
  if (work.next.status <= pr::Status::parked) work.d.cancel_timer(timeout_timer);
  const bool unseen_by_order =
      c.dispatch_pending && work.ctx.bound(System::mes) &&
      (work.next.mes == pr::Call::acknowledged || work.next.mes == pr::Call::dead);
  if (work.next.mes == pr::Call::sent || unseen_by_order)
    deliver_cancel(work, c.reason, "cancel_notice");  // it follows the dispatch
  give_back(work);
  pr::ReleaseCancelledT event;
  event.reason = c.reason;
  work.emit(std::move(event));
}

void note_holds(draft& work, const pr::NoteHoldsT& c) {
  const bool turned = work.next.holds.empty() != c.holds.empty();
  // A dead dispatch may be retried. The stop waits behind it.
  const bool with_mes =
      c.with_mes || is_dispatched(work.next) ||
      (work.next.mes == pr::Call::dead && in_force(work.ctx, feature::whole_holds));
  pr::HoldsNotedT event;
  event.holds = c.holds;
  event.reason = c.reason;
  const bool sends = turned && with_mes && work.ctx.bound(System::mes);
  event.sent = sends && in_force(work.ctx, feature::whole_holds);
  work.emit(std::move(event));
  if (sends) deliver_holds(work, c.reason);
  if (work.next.status == pr::Status::parked) begin_round(work);
}

void send_hold_again(draft& work, const std::string& reason) {
  const auto& from = work.ctx.from();
  // The state forgets the dispatch of an earlier partial release, but the MES knows it.
  const bool with_mes =
      is_dispatched(work.next) || (work.next.runs > 1 && from.speaks_for(System::mes));
  if (work.next.holds.empty() || from.is_actor || !with_mes || !work.ctx.bound(System::mes) ||
      work.next.status == pr::Status::cancelled || !in_force(work.ctx, feature::stock_facts))
    return;
  pr::HoldsNotedT event;
  event.holds = work.next.holds;
  event.reason = reason;
  event.sent = in_force(work.ctx, feature::whole_holds);
  work.emit(std::move(event));
  deliver_holds(work, reason);
}

made on_call(const pr::StateT& state, const delivered& in, context& ctx) {
  draft work{ctx, state, {}};
  pr::CallEndedT event;
  event.call = in.tag;
  event.end = call_end(in.end);
  event.document = in.document;
  event.not_sent = in.not_sent && in_force(ctx, feature::whole_holds);
  event.reason = event.end == pr::Call::acknowledged ? std::string() : std::string(in.detail);
  const bool agreed = event.end == pr::Call::acknowledged;
  const auto reason = event.reason;
  const auto document = event.document;
  work.emit(std::move(event));
  if (in.tag == "dispatch") {
    po::MarkDispatchedT tell;
    tell.document = document;
    if (agreed)
      work.d.tell<po::schema>(ctx.id(), tell, Lane::release);
    else
      block(work, "dispatch", "The MES did not take the order: " + reason);
    complete_when_acknowledged(work);
  } else if (in.tag == "erp_release") {
    if (!agreed) block(work, "erp_release", "The ERP did not release the order: " + reason);
    complete_when_acknowledged(work);
  } else if (in.tag == "change") {
    conclude_question<po::ConcludeChangeT>(work, agreed, reason);
  } else if (in.tag == "cancel") {
    conclude_question<po::ConcludeCancelT>(work, agreed, reason);
  } else if (in.tag == "hold" && !agreed) {
    block(work, "hold", "The hold was not delivered to the MES: " + reason);
  }
  return work.done();
}

}  // namespace millrace::actors::release_parts
