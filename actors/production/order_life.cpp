// An order's creation, changes, cancellation and the end of its life.
// After dispatch the MES has a say: a change or a cancellation waits for its agreement.
#include <memory>
#include <string>
#include <utility>

#include "actors/common/custom_fields.hpp"
#include "actors/masterdata/material.hpp"
#include "actors/policy/rules.hpp"
#include "actors/production/order_parts.hpp"
#include "actors/production/order_plan.hpp"
#include "cluster/feature_level.hpp"
#include "schemas/production/order_release_kind.hpp"

namespace millrace::actors::order_parts {

namespace {

namespace release_process = millrace::order_release;

made wrong_life(const po::StateT& state, std::string_view what) {
  return made::refuse(po::Refusal::wrong_life, "The order is " +
                                                   std::string(po::EnumNameLife(state.life)) +
                                                   " and cannot be " + std::string(what) + '.');
}

std::unique_ptr<decimal> copy(const std::unique_ptr<decimal>& value) {
  return value ? std::make_unique<decimal>(*value) : nullptr;
}

bool has_reports(const po::StateT& state) {
  if (state.confirmations > 0 || state.movements_open > 0 || state.more_in_force > 0) return true;
  for (const auto& lot : state.inputs)
    if (!lot.removed && !lot.parked) return true;
  for (const auto& lot : state.outputs)
    if (!lot.removed) return true;
  return false;
}

bool has_begun(po::Dispatch status) {
  return status == po::Dispatch::running || status == po::Dispatch::suspended ||
         status == po::Dispatch::completed || status == po::Dispatch::aborted ||
         status == po::Dispatch::closed;
}

void tell_release_cancelled(made& d, const po::StateT& state, context& ctx,
                            const std::string& reason, bool ask_mes) {
  release_process::CancelT cancel;
  cancel.reason = reason;
  cancel.ask_mes = ask_mes;
  cancel.dispatch_pending = state.dispatch == po::Dispatch::pending;
  d.tell<release_process::schema>(ctx.id(), cancel, Lane::release);
}

void emit_cancelled(made& d, const std::string& reason) {
  po::OrderCancelledT event;
  event.reason = reason;
  d.emit(std::move(event));
}

po::SnapshotT planned(const po::CreateT& c) {
  po::SnapshotT out;
  out.type = c.type;
  out.material = c.material;
  out.revision = c.revision;
  out.quantity = c.quantity;
  out.unit = c.unit;
  out.due = c.due;
  out.start = c.start;
  out.erp_id = c.erp_id;
  out.mes_id = c.mes_id;
  out.batch = c.batch;
  out.serials = c.serials;
  const auto one = decimal::from_units(1);
  out.operations = plan_operations(c.operations, c.quantity, one);
  out.components = plan_components(c.components, c.quantity, one);
  return out;
}

/// Orders from below feature level 3 do not say which lines are fixed; their revision does.
void recall_fixed(po::SnapshotT& plan, context& ctx) {
  const auto* product = ctx.look_up<material>(plan.material);
  auto fresh = plan;
  fresh.components.clear();
  if (product == nullptr || !resolve_plan(fresh, *product, ctx)) return;
  for (std::size_t i = 0; i < std::min(plan.components.size(), fresh.components.size()); ++i) {
    auto& line = plan.components[i];
    const auto& defined = fresh.components[i];
    if (line.usage_per.is_zero() && line.material == defined.material &&
        line.planned == defined.planned)
      line.fixed |= defined.fixed;
  }
}

/// Limits an adjustment of the reservations to what is released.
void limit_to_released(release_process::ChangeT& tell, const po::StateT& state) {
  if (state.life != po::Life::partially_released) return;
  if (state.released_quantity < std::min(state.quantity, tell.order->quantity))
    tell.quantity = state.released_quantity;
  for (const auto& one : tell.order->operations)
    if (one.status != po::OperationStatus::waiting) tell.operations.push_back(one.operation);
}

template <class Command>
std::optional<made> unknown_fields(const Command& c, const context& ctx) {
  if ((!c.batch.empty() || !c.serials.empty()) && !in_force(ctx, feature::corrections))
    return needs_upgrade("giving an order a batch or serial numbers");
  for (const auto& one : c.components)
    if ((!one.batch.empty() || !one.location.empty()) && !in_force(ctx, feature::corrections))
      return needs_upgrade("giving a component a batch or a location");
  return std::nullopt;
}

/// Puts the change in force and has the release adjust the reservations of what is released.
made apply_change(const po::StateT& state, release_process::ChangeT tell, const std::string& reason,
                  context& ctx) {
  made d;
  tell.adjust = in_force(ctx, feature::plant_data);
  if (tell.adjust) limit_to_released(tell, state);
  if (state.release_waits || (tell.adjust && state.life != po::Life::created))
    d.tell<release_process::schema>(ctx.id(), tell, Lane::release);
  index_fields(d, state.custom_fields, tell.order->custom_fields, ctx);
  po::OrderChangedT event;
  event.order = std::move(tell.order);
  event.reason = reason;
  event.whole_plan = tell.adjust;
  event.indexed = in_force(ctx, feature::mass_balance);
  d.emit(std::move(event));
  return d;
}

}  // namespace

bool with_mes(const po::StateT& state) {
  switch (state.dispatch) {
    case po::Dispatch::dispatched:
    case po::Dispatch::ready:
    case po::Dispatch::running:
    case po::Dispatch::held:
    case po::Dispatch::suspended:
      return true;
    case po::Dispatch::waiting:
    case po::Dispatch::pending:
    case po::Dispatch::completed:
    case po::Dispatch::aborted:
    case po::Dispatch::closed:
    case po::Dispatch::cancelled:
      break;
  }
  return false;
}

void restock(made& d, const po::StateT& state, context& ctx) {
  if (is_final(state)) return;
  release_process::ChangeT tell;
  tell.order = std::make_unique<po::SnapshotT>(snapshot_of(state));
  tell.adjust = tell.restock = true;
  limit_to_released(tell, state);
  d.tell<release_process::schema>(ctx.id(), tell, Lane::release);
}

made create(const po::StateT&, const po::CreateT& c, context& ctx) {
  if (ctx.sequence() != 0) return made::refuse(po::Refusal::exists, "The order exists already.");
  if (auto why = unknown_fields(c, ctx)) return std::move(*why);
  auto fields = with_fields({}, c.custom_fields, ctx);
  if (!fields) return made::refuse_with(fields.error().code, fields.error().detail);
  auto plan = planned(c);
  plan.custom_fields = *std::move(fields);
  po::OrderCreatedT event;
  event.dated = in_force(ctx, feature::scopes);
  event.over_delivery_percent = copy(c.over_delivery_percent);
  event.under_delivery_percent = copy(c.under_delivery_percent);
  if (const auto* m = ctx.look_up<material>(c.material)) {
    if (!convert(*m, c.quantity, c.unit, m->base_unit))
      return made::refuse(po::Refusal::unit_not_convertible,
                          "Material " + c.material + " knows no conversion from " + c.unit +
                              " to " + m->base_unit + '.');
    if (!resolve_plan(plan, *m, ctx))
      return made::refuse(po::Refusal::revision_unknown,
                          "Material " + c.material + " has no revision " + c.revision + '.');
    if (!event.over_delivery_percent) event.over_delivery_percent = copy(m->over_delivery_percent);
    if (!event.under_delivery_percent)
      event.under_delivery_percent = copy(m->under_delivery_percent);
  } else if (rule_of(ctx, "references.must_exist") == "true") {
    return made::refuse(po::Refusal::material_unknown,
                        "Material " + c.material + " is not known here.");
  }
  if (!event.under_delivery_percent)
    if (const auto rule = decimal::parse(rule_of(ctx, "tolerance.under_delivery_percent")))
      event.under_delivery_percent = std::make_unique<decimal>(*rule);
  fit_to_level(plan, ctx);
  made d;
  index_fields(d, {}, plan.custom_fields, ctx);
  event.order = std::make_unique<po::SnapshotT>(std::move(plan));
  d.emit(std::move(event));
  return d;
}

made change(const po::StateT& state, const po::ChangeT& c, context& ctx) {
  if (state.life > po::Life::released) return wrong_life(state, "changed");
  if (state.change_command.given() || state.cancel_command.given())
    return made::refuse(po::Refusal::answer_pending,
                        "The MES has not responded to the previous request yet. Retry later.");
  if (auto why = unknown_fields(c, ctx)) return std::move(*why);
  auto fields = with_fields(state.custom_fields, c.custom_fields, ctx);
  if (!fields) return made::refuse_with(fields.error().code, fields.error().detail);
  auto wanted = snapshot_of(state);
  wanted.custom_fields = *std::move(fields);
  if (c.due.given()) wanted.due = c.due;
  if (c.start.given()) wanted.start = c.start;
  if (!c.batch.empty()) wanted.batch = c.batch;
  if (!c.serials.empty()) wanted.serials = c.serials;
  if (c.quantity.is_positive()) {
    auto quantity = std::optional(c.quantity);
    if (!c.unit.empty() && c.unit != state.unit) {
      const auto* m = ctx.look_up<material>(state.material);
      quantity = m ? convert(*m, c.quantity, c.unit, state.unit) : std::nullopt;
    }
    if (!quantity)
      return made::refuse(po::Refusal::unit_not_convertible,
                          c.unit + " cannot be converted to " + state.unit + '.');
    if (const auto delivered = state.delivered + state.delivering; *quantity < delivered)
      return made::refuse(po::Refusal::quantity_too_small,
                          delivered.to_string() + ' ' + state.unit + " are delivered.");
    if (*quantity != state.quantity) {
      recall_fixed(wanted, ctx);
      rescale(wanted, *quantity);
    }
  }
  const bool replanned = !c.operations.empty() || !c.components.empty();
  if (replanned && !in_force(ctx, feature::plant_data))
    return made::refuse_with(
        "request.invalid", "Finish the cluster upgrade before changing operations or components.");
  const auto one = decimal::from_units(1);
  if (!c.operations.empty())
    wanted.operations = plan_operations(c.operations, wanted.quantity, one);
  if (!c.components.empty())
    wanted.components = plan_components(c.components, wanted.quantity, one);
  if (replanned) keep_progress(wanted, state);
  fit_to_level(wanted, ctx);
  made d;
  if (pack_table(wanted) == pack_table(snapshot_of(state))) return d;
  release_process::ChangeT tell;
  tell.order = std::make_unique<po::SnapshotT>(std::move(wanted));
  tell.replanned = replanned;
  tell.ask_mes = with_mes(state) && ctx.bound(System::mes);
  if (!tell.ask_mes) return apply_change(state, std::move(tell), c.reason, ctx);
  d.tell<release_process::schema>(ctx.id(), tell, Lane::release);
  po::ChangeRequestedT event;
  event.order = std::move(tell.order);
  event.reason = c.reason;
  event.command = ctx.command_id();
  return std::move(d.emit(std::move(event)).wait());
}

made reschedule(const po::StateT& state, const po::RescheduleT& c, context& ctx) {
  if (!in_force(ctx, feature::subscriptions)) return needs_upgrade("rescheduling an order");
  if (state.life > po::Life::released) return wrong_life(state, "rescheduled");
  if (has_reports(state) || has_begun(state.dispatch))
    return made::refuse(po::Refusal::started,
                        "The MES has reported work on the order, so only the ERP can change it.");
  const timestamp start = c.start.given() ? c.start : state.start;
  const timestamp due = c.due.given() ? c.due : state.due;
  if (!c.start.given() && !c.due.given())
    return made::refuse_with("request.invalid", "Give start, due or both.");
  if (due.given() && start > due)
    return made::refuse_with("request.invalid", "The order would start at " + start.to_string() +
                                                    ", after it is due at " + due.to_string() +
                                                    '.');
  po::ChangeT dates;
  dates.start = c.start;
  dates.due = c.due;
  dates.reason = c.reason;
  return change(state, dates, ctx);
}

made conclude_change(const po::StateT& state, const po::ConcludeChangeT& c, context& ctx) {
  made d;
  if (!state.change) return d;
  if (c.agreed) {
    release_process::ChangeT tell;
    tell.order = std::make_unique<po::SnapshotT>(*state.change);
    keep_progress(*tell.order, state);
    d = apply_change(state, std::move(tell), c.reason, ctx);
    d.settle(state.change_command);
  } else {
    po::ChangeRefusedT event;
    event.reason = c.reason;
    d.emit(std::move(event))
        .settle_refused(state.change_command, code_of(po::Refusal::mes_disagreed), c.reason);
  }
  return d;
}

made cancel(const po::StateT& state, const po::CancelT& c, context& ctx) {
  made d;
  if (state.life > po::Life::released) return wrong_life(state, "cancelled");
  if (state.change_command.given() || state.cancel_command.given())
    return made::refuse(po::Refusal::answer_pending,
                        "The MES has not responded to the previous request yet. Retry later.");
  if (has_reports(state))
    return made::refuse(
        po::Refusal::has_reports,
        "Reverse the confirmations and postings first, or complete the order technically.");
  const bool ask = with_mes(state) && ctx.bound(System::mes);
  if (ask) {
    tell_release_cancelled(d, state, ctx, c.reason, true);
    po::CancelRequestedT event;
    event.reason = c.reason;
    event.command = ctx.command_id();
    return std::move(d.emit(std::move(event)).wait());
  }
  if (state.life != po::Life::created || state.release_waits)
    tell_release_cancelled(d, state, ctx, c.reason, false);
  emit_cancelled(d, c.reason);
  if (state.release_command.given())
    d.settle_refused(state.release_command, code_of(po::Refusal::release_cancelled),
                     "The order was cancelled.");
  return d;
}

made conclude_cancel(const po::StateT& state, const po::ConcludeCancelT& c, context& ctx) {
  made d;
  if (!state.cancel_command.given()) return d;
  if (c.agreed && !has_reports(state)) {
    emit_cancelled(d, c.reason.empty() ? state.cancelling : c.reason);
    tell_release_cancelled(d, state, ctx, state.cancelling, false);
    d.settle(state.cancel_command);
    return d;
  }
  const auto why = c.agreed ? std::string("The MES reported something meanwhile.") : c.reason;
  po::CancelRefusedT event;
  event.reason = why;
  d.emit(std::move(event))
      .settle_refused(state.cancel_command, code_of(po::Refusal::mes_disagreed), why);
  return d;
}

made complete_technically(const po::StateT& state, const po::CompleteTechnicallyT& c,
                          context& ctx) {
  if (state.life != po::Life::released && state.life != po::Life::partially_released)
    return wrong_life(state, "technically completed");
  if (state.change_command.given() || state.cancel_command.given())
    return made::refuse(po::Refusal::answer_pending,
                        "The MES has not responded to the previous request yet. Retry later.");
  made d;
  po::TechnicallyCompletedT event;
  event.reason = c.reason;
  d.emit(std::move(event));
  recognise_outputs(d, state, ctx);
  link_remaining_inputs(d, state, ctx);
  if (needs_presumption(state, ctx)) request_presumption(d, {.cause = "completion"}, ctx);
  if (with_mes(state) && ctx.bound(System::mes))
    tell_release(d, state, {"technically-completed"}, "The order is technically completed.", ctx);
  if (!state.release_waits) {
    d.tell<release_process::schema>(ctx.id(), release_process::GiveBackT(), Lane::release);
    return d;
  }
  tell_release_cancelled(d, state, ctx, "technically completed", false);  // of the rest
  if (state.release_command.given())
    d.settle_refused(state.release_command, code_of(po::Refusal::release_cancelled),
                     "The order was technically completed.");
  return d;
}

made revoke(const po::StateT& state, const po::RevokeT& c, context& ctx) {
  if (state.life != po::Life::technically_completed)
    return wrong_life(state, "taken back from technical completion");
  made d;
  po::CompletionRevokedT event;
  event.reason = c.reason;
  d.emit(std::move(event));
  tell_release(d, state, hold_names(state), c.reason, ctx);
  if (in_force(ctx, feature::time_of_need)) {
    auto revoked = state;
    revoked.life = state.life_before;
    restock(d, revoked, ctx);
  }
  return d;
}

made close(const po::StateT& state, const po::CloseT& c, context& ctx) {
  made d;
  if (state.life == po::Life::released || state.life == po::Life::partially_released) {
    po::CompleteTechnicallyT first;
    first.reason = c.reason;
    d = complete_technically(state, first, ctx);
    if (d.outcome == engine::Outcome::refused) return d;
  } else if (state.life != po::Life::technically_completed) {
    return wrong_life(state, "closed");
  } else if (needs_presumption(state, ctx)) {
    request_presumption(d, {.cause = "completion"}, ctx);
  }
  po::OrderClosedT event;
  event.reason = c.reason;
  d.emit(std::move(event));
  return d;
}

made reopen(const po::StateT& state, const po::ReopenT& c) {
  if (state.life != po::Life::closed) return wrong_life(state, "reopened");
  made d;
  po::OrderReopenedT event;
  event.reason = c.reason;
  d.emit(std::move(event));
  return d;
}

}  // namespace millrace::actors::order_parts
