// One round of a release's checks: what needs no stock at once, then each component's stock,
// searched and reserved in parallel. The lots decide alone what they grant; a round that fails
// parks the release until something it missed changes.
#include <algorithm>
#include <set>

#include "actors/maintenance/work_center.hpp"
#include "actors/masterdata/material.hpp"
#include "actors/masterdata/supplier.hpp"
#include "actors/policy/plant.hpp"
#include "actors/policy/rules.hpp"
#include "actors/production/order_plan.hpp"
#include "actors/production/order_release_parts.hpp"
#include "actors/production/release_checks.hpp"

namespace millrace::actors::release_parts {

namespace {

struct lot_reference {
  using schema = millrace::batch::schema;
};

release_rules rules_of(context& ctx) { return {rule_of(ctx, "references.must_exist") == "true"}; }

supplier_states suppliers_of(draft& work, const std::vector<component_stock>& stock) {
  supplier_states out;
  for (const auto& one : stock)
    for (const auto& id : one.suppliers)
      if (const auto* known = id.empty() ? nullptr : work.ctx.look_up<supplier>(id))
        out[id] = known;
  return out;
}

void await_suppliers(draft& work) {
  for (const auto& check : work.next.checks) {
    if (check.check != "supplier" || check.verdict != pr::Verdict::fail) continue;
    millrace::supplier::AwaitChangeT await;
    await.process = work.ctx.id();
    work.d.tell<millrace::supplier::schema>(check.subject, await, Lane::release);
  }
}

void await_changes(draft& work) {
  await_suppliers(work);
  std::set<std::string> materials;
  std::set<std::string> work_centers;
  bool plant_fails = false;
  for (const auto& check : work.next.checks) {
    if (check.verdict != pr::Verdict::fail) continue;
    if (check.check == "plant")
      plant_fails = true;
    else if (check.check == "work_center")
      work_centers.insert(check.subject);
    else if (check.check != "component" && check.check != "supplier")
      materials.insert(work.next.order->material);
  }
  for (const auto& need : work.next.needs)
    if (need.reserved < need.quantity)
      materials.insert(need.materials.begin(), need.materials.end());
  for (const auto& one : materials) {
    millrace::material::AwaitChangeT await;
    await.process = work.ctx.id();
    work.d.tell<millrace::material::schema>(one, await, Lane::release);
  }
  for (const auto& one : work_centers) {
    millrace::work_center::AwaitChangeT await;
    await.process = work.ctx.id();
    work.d.tell<millrace::work_center::schema>(one, await, Lane::release);
  }
  if (plant_fails) {
    millrace::plant::AwaitChangeT await;
    await.process = work.ctx.id();
    work.d.tell<millrace::plant::schema>(work.ctx.plant(), await, Lane::release);
  }
}

/// Checks of what the needs have got, and of the suppliers of the reserved lots.
std::vector<pr::CheckT> check_stock(draft& work) {
  std::vector<component_need> needs;
  std::vector<component_stock> stock;
  for (const auto& one : work.next.needs) {
    const auto number = static_cast<std::uint32_t>(needs.size()) + 1;
    needs.push_back({one.material, one.operation, one.quantity, one.unit, {}, number});
    stock.push_back({one.material, one.operation, one.reserved, {}, one.reason, number});
    if (one.reserved < one.quantity)
      explain_unit(stock.back(), work.ctx.look_up<material>(one.material), one.unit);
  }
  if (stock.empty()) return {};
  for (const auto& one : work.next.reservations)
    if (const auto* source = work.ctx.look_up<lot_reference>(one.batch))
      add_suppliers(stock.front().suppliers, *source);  // suppliers are checked for the whole order
  return check_components(needs, stock, suppliers_of(work, stock), rules_of(work.ctx));
}

/// A material that does not exist cannot notify its waiters, so the release checks sooner at first.
std::int64_t recheck_delay_ms(draft& work) {
  const auto is_unknown = [&](const std::string& id) {
    return work.ctx.look_up<material>(id) == nullptr;
  };
  const auto lacks_material = [&](const auto& need) {
    return need.reserved < need.quantity && is_unknown(need.material);
  };
  if (!is_unknown(work.next.order->material) &&
      std::ranges::none_of(work.next.needs, lacks_material))
    return recheck_ms;
  const auto waited_ms = (work.ctx.now().micros() - work.next.requested_at.micros()) / 1'000;
  return std::clamp<std::int64_t>(waited_ms / 2, 1'000, recheck_ms);
}

/// An adjustment shows its blockers in the same way, but the order stays released.
void park(draft& work, std::vector<pr::CheckT> checks) {
  constexpr std::size_t reasons_max = 20;  // in the summary; the checks have them all
  std::vector<po::BlockerT> blockers;
  pr::ParkedT event;
  for (const auto& check : checks) {
    if (check.verdict != pr::Verdict::fail) continue;
    auto& blocker = blockers.emplace_back();
    blocker.check = check.check;
    blocker.reason = check.reason;
    if (blockers.size() <= reasons_max)
      event.reason += (event.reason.empty() ? "" : " ") + check.reason;
  }
  if (blockers.size() > reasons_max)
    event.reason += " (" + std::to_string(blockers.size() - reasons_max) + " more checks failed)";
  event.checks = std::move(checks);
  if (!work.next.adjusting) work.emit(std::move(event));
  tell_blocked(work, std::move(blockers));
  await_changes(work);
  work.d.timer(recheck_timer, work.ctx.now().plus_ms(recheck_delay_ms(work)));
}

void end_adjustment(draft& work) {
  work.emit(pr::ReservationsAdjustedT());
  po::MarkReleasedT tell;
  tell.adjusts = true;
  work.d.tell<po::schema>(work.ctx.id(), tell, Lane::release);
}

}  // namespace

void conclude(draft& work) {
  if (std::ranges::any_of(work.next.needs, is_busy)) return;
  const bool adjusting = work.next.adjusting;
  if (work.next.recheck) return adjusting ? begin_adjustment(work) : begin_round(work);
  std::vector<pr::CheckT> checks;
  if (!adjusting) {
    checks = work.next.checks;
    for (const auto& hold : work.next.holds) checks.push_back(check_hold(hold));
  }
  for (auto& check : check_stock(work)) checks.push_back(std::move(check));
  if (!passes(checks))
    park(work, std::move(checks));
  else if (adjusting)
    end_adjustment(work);
  else
    pass(work, std::move(checks));
}

void begin_round(draft& work) {
  auto& state = work.next;
  const auto* known = work.ctx.look_up<material>(state.order->material);
  pr::ChecksBegunT event;
  event.order = std::make_unique<po::SnapshotT>(*state.order);
  if (known != nullptr)
    static_cast<void>(resolve_plan(*event.order, *known, work.ctx));  // else its check fails
  fit_to_level(*event.order, work.ctx);
  event.checks = check_references(
      *event.order, work.ctx.look_up<plant>(work.ctx.plant()), known,
      [&](const std::string& id) { return work.ctx.look_up<work_center>(id); }, work.ctx.now(),
      rules_of(work.ctx));
  event.needs = match_reservations(work, *event.order, false);
  if (state.status == pr::Status::parked) work.d.cancel_timer(recheck_timer);
  work.emit(std::move(event));
  start_searches(work.d, state, {}, work.ctx);
  conclude(work);
}

void begin_adjustment(draft& work) {
  pr::ReservationsAdjustedT event;
  event.needs = match_reservations(work, *work.next.order, true);
  if (event.needs.empty()) return end_adjustment(work);
  work.emit(std::move(event));
  start_searches(work.d, work.next, {}, work.ctx);
  conclude(work);
}

void check_again(draft& work, const std::string& cause) {
  const auto& state = work.next;
  if (state.status == pr::Status::parked) return begin_round(work);
  if (state.adjusting && std::ranges::none_of(state.needs, is_busy)) return begin_adjustment(work);
  if (state.recheck || (state.status != pr::Status::checking && !state.adjusting)) return;
  pr::RecheckNotedT event;
  event.cause = cause;
  work.emit(std::move(event));
}

}  // namespace millrace::actors::release_parts
