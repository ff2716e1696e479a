// Decisions of an inspection lot. Results are facts: what cannot be recorded
// now is parked; the rest are requests.
#include "actors/quality/inspection.hpp"

#include <algorithm>
#include <set>

#include "actors/common/draft.hpp"
#include "actors/common/stock_names.hpp"
#include "actors/inventory/batch.hpp"
#include "actors/masterdata/material.hpp"
#include "actors/policy/rules.hpp"
#include "actors/policy/wrong_times.hpp"
#include "actors/quality/batch_release.hpp"
#include "actors/quality/inspection_parts.hpp"
#include "cluster/base/uuid.hpp"
#include "cluster/feature_level.hpp"

namespace millrace::actors {

namespace {

namespace lots = millrace::inspection;
namespace lot = millrace::batch;
using inspections::made;
using inspections::not_testing;
using lots::Refusal;
using lots::Status;
using lots::Verdict;

constexpr std::string_view ask_start = "start", ask_usage = "usage", ask_cancel = "cancel",
                           ask_hold = "hold", ask_namesakes = "namesakes";

constexpr std::uint32_t namesakes_per_page = 100;

bool exists(const lots::StateT& state) { return !state.batch.empty() && state.refused.empty(); }

const lots::CharacteristicT* find(const lots::StateT& state, std::string_view name) {
  for (const auto& one : state.characteristics)
    if (one.name == name) return &one;
  return nullptr;
}

/// The lot's last decided inspection with that `qms_id`; empty if there is none.
std::string verdict_before(const lot::StateT& known, const std::string& qms_id, context& ctx) {
  for (auto left = known.lots.size(); left > 0; --left) {
    const auto& one = known.lots[left - 1];
    if (one.open || !one.via.empty()) continue;
    const auto* earlier = ctx.look_up<inspection>(one.inspection);
    if (earlier != nullptr && earlier->qms_id == qms_id && earlier->status != Status::cancelled)
      return one.inspection;
  }
  return {};
}

bool later_verdict_corrects(const std::string& qms_id, context& ctx) {
  return !qms_id.empty() && rule_of(ctx, "inspection.later_verdict") == "retest";
}

/// An earlier verdict that was never decided would keep its stock from the corrected one. The lot
/// is told directly, so that it knows before the new inspection starts. That start may fail, so an
/// inspection stays open if its end would make the lot usable again.
void cancel_undecided(made& d, const lots::CreateT& c, context& ctx) {
  const auto* known = ctx.look_up<batch>(c.batch);
  if (known == nullptr || !later_verdict_corrects(c.qms_id, ctx)) return;
  for (const auto& one : known->lots) {
    const auto* earlier =
        one.open && one.via.empty() ? ctx.look_up<inspection>(one.inspection) : nullptr;
    if (earlier == nullptr || earlier->qms_id != c.qms_id || earlier->pending ||
        one.quality_before == lot::Quality::released ||
        one.quality_before == lot::Quality::conditionally_released)
      continue;
    lots::CancelT cancel;
    cancel.reason = "Replaced by inspection " + std::string(ctx.id());
    lot::CancelInspectionT tell;
    tell.inspection = one.inspection;
    tell.reason = cancel.reason;
    d.tell<lot::schema>(c.batch, tell, Lane::release);
    d.ask<lots::schema>(one.inspection, cancel, ask_cancel, Lane::release);
  }
}

/// The inspection that a new one retests; empty if none.
std::string retested_inspection(const lots::CreateT& c, context& ctx) {
  if (!c.retest_of.empty() || !later_verdict_corrects(c.qms_id, ctx)) return c.retest_of;
  const auto* known = ctx.look_up<batch>(c.batch);
  return known != nullptr ? verdict_before(*known, c.qms_id, ctx) : std::string();
}

made create(const lots::StateT& state, const lots::CreateT& c, context& ctx) {
  if (state.pending) return made::refuse(Refusal::busy, "The lot waits for its batch.");
  if (exists(state))
    return made::refuse(Refusal::exists, "Inspection " + std::string(ctx.id()) + " exists.");
  if (c.quantity && !in_force(ctx, feature::plant_data))
    return made::refuse_with("request.invalid",
                             "A quantity needs feature level 3. Finish the upgrade first.");
  const auto retested = retested_inspection(c, ctx);
  const bool is_correction = retested != c.retest_of;
  made d;
  lots::RequestedT event;
  event.batch = c.batch;
  event.plan = c.plan;
  event.revision = c.revision;
  event.retest_of = retested;
  event.characteristics = c.characteristics;
  event.sample_size = c.sample_size;
  event.origin = c.origin;
  event.erp_id = c.erp_id;
  event.qms_id = c.qms_id;
  event.command = ctx.command_id();
  d.emit(std::move(event));
  lot::StartInspectionT start;
  start.inspection = ctx.id();
  start.retest_of = retested;
  // A corrected verdict is about the stock of the earlier one, and must not reach a later receipt.
  if (c.quantity && !is_correction) start.quantity = std::make_unique<decimal>(*c.quantity);
  start.unit = c.unit;
  if (in_force(ctx, feature::quality_portions)) {
    start.plan = c.plan;
    start.own_characteristics = !c.characteristics.empty();
    if (!is_correction) start.location = c.location;
  } else if (!c.location.empty()) {
    return made::refuse_with("command.unknown",
                             "The field location needs feature level 5. Finish the upgrade first.");
  }
  if (names_stock(c) && !in_force(ctx, feature::stock_lines)) return names_need_upgrade<made>();
  if (!is_correction) {
    start.handling_unit = c.handling_unit;
    start.receipt = c.receipt;
  }
  cancel_undecided(d, c, ctx);
  d.ask<lot::schema>(c.batch, start, ask_start, Lane::release);
  return std::move(d.wait());
}

/// The characteristics to test: the lot's own, else those of the plan in
/// effect. False when there is no plan.
bool resolve(lots::ReleasedT& event, const std::string& material_id, context& ctx) {
  if (!event.characteristics.empty()) return true;
  const auto* known = ctx.look_up<material>(material_id);
  const auto* plan =
      known ? effective_plan(*known, known->revision, time_for_plans(ctx, *known), event.plan)
            : nullptr;
  if (!plan) return false;
  event.plan = plan->plan;
  event.revision = plan->revision;
  event.characteristics = plan->characteristics;
  if (event.sample_size == 0) event.sample_size = plan->sample_size;
  return true;
}

made release(const lots::StateT& state, const lots::ReleaseT& c, context& ctx) {
  if (state.pending) return made::refuse(Refusal::busy, "The lot waits for its batch.");
  if (state.status == Status::cancelled)
    return made::refuse(Refusal::cancelled, "The lot is cancelled.");
  if (state.status != Status::created) return made::refuse(Refusal::exists, "The lot is released.");
  lots::ReleasedT event;
  event.plan = c.plan.empty() ? state.plan : c.plan;
  event.revision = state.revision;
  event.characteristics = c.characteristics;
  event.sample_size = state.sample_size;
  if (!resolve(event, state.material, ctx))
    return made::refuse(
        Refusal::plan_not_effective,
        "Material " + state.material + " has no effective inspection plan " + event.plan + '.');
  made d;
  d.emit(std::move(event));
  return d;
}

bool frees_stock(lot::Decision usage, const std::vector<lot::QuantityT>& quantities) {
  return usage == lot::Decision::accept || usage == lot::Decision::conditional ||
         std::ranges::count(quantities, lot::StockType::unrestricted, &lot::QuantityT::stock) != 0;
}

bool was_released(const std::string& batch_id, const std::string& hold, context& ctx) {
  const auto* known = ctx.look_up<batch>(batch_id);
  return known && std::ranges::count(known->holds, hold, &lot::HoldEntryT::hold) == 0 &&
         ctx.look_up_row<lot::schema, lot::HoldRowT>(batch_id, "holds", hold);
}

/// Whether the quality system's earlier verdict on this inspection has freed the stock.
bool corrects_release(const lots::StateT& state, context& ctx) {
  const auto* known = state.qms_id.empty() ? nullptr : ctx.look_up<batch>(state.batch);
  if (known == nullptr || !in_force(ctx, feature::whole_holds)) return false;
  const auto before = verdict_before(*known, state.qms_id, ctx);
  const auto* earlier = before.empty() ? nullptr : ctx.look_up<inspection>(before);
  return earlier != nullptr && frees_stock(earlier->decision, earlier->quantities);
}

/// A hold as soon as a result fails, where the rule wants it; the usage
/// decision then finds it in place. A failure that a release did not see always holds.
void hold_on_failure(made& d, const lots::StateT& state, const lots::ResultT& r, context& ctx) {
  if (r.verdict != Verdict::fail) return;
  const auto rule = rule_of(ctx, "inspection.hold_on_failed_result");
  const bool required = std::ranges::any_of(state.characteristics, [&](const auto& one) {
    return one.name == r.characteristic && !one.optional;
  });
  const bool unseen = frees_stock(state.decision, state.quantities);
  const bool is_wanted =
      rule == "yes" || (required && (rule == "required" || corrects_release(state, ctx)));
  if (!unseen && !is_wanted) return;
  lot::PlaceHoldT hold;
  hold.hold = ctx.id();
  // A lot takes a hold id only once, and any decision but `accept` may have used this one.
  if (unseen &&
      (state.decision != lot::Decision::accept || was_released(state.batch, hold.hold, ctx)))
    hold.hold = "late~" + to_hex(ctx.command_id());
  hold.type = lot::HoldType::quality;
  hold.reason = "result of " + r.characteristic + " failed";
  hold.source = "inspection/" + std::string(ctx.id());
  hold.person = r.by;
  d.ask<lot::schema>(state.batch, hold, ask_hold, Lane::hold);
}

/// A release of the batch that waits looks again.
void wake_release(made& d, const lots::StateT& state, context& ctx) {
  const auto* waiting = ctx.look_up<batch_release>(state.batch);
  using millrace::batch_release::Status;
  if (waiting == nullptr || waiting->status == Status::released ||
      waiting->status == Status::rejected || waiting->status == Status::cancelled)
    return;
  millrace::batch_release::RecheckT recheck;
  recheck.cause = "inspection/" + std::string(ctx.id());
  d.tell<millrace::batch_release::schema>(state.batch, recheck, Lane::release);
}

lots::ResultT result_of(const lots::StateT& state, const lots::RecordResultT& c, context& ctx) {
  lots::ResultT out;
  out.characteristic = c.characteristic;
  if (c.value) out.value = std::make_unique<decimal>(*c.value);
  out.unit = c.unit;
  if (const auto* limits = find(state, c.characteristic))
    out.verdict = verdict_of(*limits, c.value.get());
  if (out.verdict == Verdict::none) out.verdict = c.verdict;
  out.sample = c.sample;
  out.serial = c.serial;
  out.text = c.text;
  out.instrument = c.instrument;
  out.at = c.occurred_at.given() ? c.occurred_at : ctx.now();
  out.by = who_of(ctx);
  out.person = c.person;
  out.result = c.result;
  return out;
}

std::optional<lots::ResultT> recorded_result(const lots::StateT& state, const std::string& id,
                                             context& ctx) {
  const auto by_id = id.empty() ? std::nullopt : ctx.row<lots::ResultRowT>("results", id);
  if (!by_id) return std::nullopt;
  if (const auto more = ctx.row<lots::MoreResultRowT>("more_results", by_id->row))
    return *more->result;
  const auto it = std::ranges::find(state.results, id, &lots::ResultT::result);
  return it == state.results.end() ? std::nullopt : std::optional(*it);
}

/// A repeat must agree in everything that was measured. Who resends it, and when, may differ.
made repeated(const lots::ResultT& first, lots::ResultT again) {
  again.at = first.at;
  again.by = first.by;
  again.person = first.person;
  if (pack_table(again) == pack_table(first)) return {};
  return made::refuse(Refusal::result_differs,
                      "Result " + first.result + " was recorded for " + first.characteristic +
                          (first.value ? " with value " + first.value->to_string() : "") +
                          ", and this report differs. Send a new measurement under a new id.");
}

made record_result(const lots::StateT& state, const lots::RecordResultT& c, context& ctx) {
  auto result = std::make_unique<lots::ResultT>(result_of(state, c, ctx));
  if (const auto first = recorded_result(state, c.result, ctx)) return repeated(*first, *result);
  const auto* characteristic = find(state, c.characteristic);
  if (characteristic && !c.unit.empty() && c.unit != characteristic->unit)
    return made::refuse(Refusal::unit_mismatch,
                        "The value is in " + c.unit + ", the characteristic in " +
                            (characteristic->unit.empty() ? "no unit" : characteristic->unit) +
                            '.');
  if (!c.value && c.text.empty() && c.verdict == Verdict::none)
    return made::refuse(Refusal::value_missing, "A result is a value, a text or a verdict.");
  if (const auto why = not_testing(state)) {
    auto d = made::park(why->first, why->second);
    if (frees_stock(state.decision, state.quantities) && ctx.parked_as() != d.code)
      hold_on_failure(d, state, *result, ctx);
    return d;
  }
  if (!characteristic)
    return made::park(Refusal::characteristic_unknown,
                      "The plan has no characteristic " + c.characteristic + '.');
  const bool measured = characteristic->lower || characteristic->upper;
  if (measured && !c.value)
    return made::refuse(Refusal::value_missing,
                        "The characteristic has limits: a value is needed.");
  if (measured && c.unit.empty() && !characteristic->unit.empty())
    return made::refuse(Refusal::unit_mismatch,
                        "The value needs its unit, " + characteristic->unit + '.');
  if (state.results.size() >= inspections::results_in_state && !in_force(ctx, feature::plant_data))
    return made::park(Refusal::results_full, "The lot has its most results.");
  made d;
  hold_on_failure(d, state, *result, ctx);
  wake_release(d, state, ctx);
  lots::ResultRecordedT event;
  event.result = std::move(result);
  d.emit(std::move(event));
  return d;
}

std::set<std::string> failed_units(const lots::StateT& state, context& ctx) {
  std::set<std::string> out;
  if (state.verdict != Verdict::fail) return out;
  const auto add = [&](const lots::ResultT& one) {
    if (one.verdict == Verdict::fail && !one.serial.empty()) out.insert(one.serial);
  };
  std::ranges::for_each(state.results, add);
  for (const auto& [key, row] :
       ctx.rows<lots::MoreResultRowT>("more_results", {}, {}, state.more_results))
    add(*row.result);
  return out;
}

/// A stock type does not know its units, so a unit stays back only if the decision names it.
std::optional<std::string> unclear_units(const lots::StateT& state, const lots::DecideUsageT& c,
                                         context& ctx) {
  const auto keeps = [](const auto& one) { return one.stock != lot::StockType::unrestricted; };
  if (c.decision == lot::Decision::reject || std::ranges::none_of(c.quantities, keeps) ||
      !in_force(ctx, feature::holds_follow_stock))
    return std::nullopt;
  auto undecided = failed_units(state, ctx);
  bool frees_by_name = false, keeps_unnamed = false;
  for (const auto& part : c.quantities) {
    for (const auto& unit : part.serials) undecided.erase(unit);
    frees_by_name |= !keeps(part) && !part.serials.empty();
    keeps_unnamed |= keeps(part) && part.serials.empty();
  }
  for (const auto& unit : undecided)
    if (const auto row =
            ctx.look_up_row<lot::schema, lot::SerialRowT>(state.batch, "serials", unit);
        row && row->order.empty() && (row->gone.empty() || row->in_part))
      return "Unit " + unit + " has failed. Name it in the `serials` of one of the quantities.";
  if (frees_by_name && keeps_unnamed)
    return "Name the `serials` of the stock that is not released, or any unit could be shipped.";
  return std::nullopt;
}

bool has_limits(const lot::ConcessionT& terms) {
  return !terms.customer.empty() || !terms.order.empty() || terms.quantity || terms.until.given();
}

/// A field that the decision would not apply, although its sender relies on it.
std::optional<std::string> fault_of(const lots::StateT& state, const lots::DecideUsageT& c,
                                    context& ctx) {
  if (c.decision == lot::Decision::undecided) return "A decision is accept, reject or conditional.";
  if (c.concession && has_limits(*c.concession) && c.decision == lot::Decision::accept)
    return "An acceptance has no limits. A `concession` needs the decision conditional.";
  return unclear_units(state, c, ctx);
}

/// An inspection that is no retest would call a rejected lot released, and free the stock of
/// another delivery on the corrected results of the first.
std::optional<std::string> overruled_rejection(const lots::StateT& state,
                                               const lots::DecideUsageT& c, context& ctx) {
  if (state.qms_id.empty() || !state.retest_of.empty() || !frees_stock(c.decision, c.quantities))
    return std::nullopt;
  const auto* known = ctx.look_up<batch>(state.batch);
  if (known == nullptr) return std::nullopt;
  const bool is_rejected = known->quality == lot::Quality::rejected ||
                           std::ranges::any_of(known->lots, [](const lot::LotT& one) {
                             return one.open && one.quality_before == lot::Quality::rejected;
                           });
  if (!is_rejected && known->holds.empty()) return std::nullopt;
  const auto earlier = verdict_before(*known, state.qms_id, ctx);
  const auto* verdict = earlier.empty() ? nullptr : ctx.look_up<inspection>(earlier);
  if (verdict == nullptr || verdict->decision != lot::Decision::reject ||
      (!is_rejected && std::ranges::count(known->holds, earlier, &lot::HoldEntryT::hold) == 0))
    return std::nullopt;
  return "Inspection " + earlier +
         " has the same qms_id and has rejected the lot. Cancel this inspection, and create one "
         "that names it in retest_of. To make later verdicts retests, set the rule "
         "inspection.later_verdict to retest.";
}

made decide_usage(const lots::StateT& state, const lots::DecideUsageT& c, context& ctx) {
  if (state.pending) return made::refuse(Refusal::busy, "The lot waits for its batch.");
  if (const auto why = not_testing(state)) return made::refuse(why->first, why->second);
  if (auto fault = fault_of(state, c, ctx))
    return made::refuse_with("request.invalid", std::move(*fault));
  if (auto why = overruled_rejection(state, c, ctx))
    return made::refuse(Refusal::retest_needed, std::move(*why));
  if (std::ranges::any_of(c.quantities, names_stock<lot::QuantityT>) &&
      !in_force(ctx, feature::stock_lines))
    return names_need_upgrade<made>();
  const auto is_placed = [](const auto& one) {
    return !one.location.empty() || !one.serials.empty();
  };
  if (std::ranges::any_of(c.quantities, is_placed) && !in_force(ctx, feature::holds_follow_stock))
    return made::refuse_with("command.unknown",
                             "A quantity's location and serials need feature level 4. Finish the "
                             "cluster upgrade first.");
  if (const auto waiting = ctx.parked<lots::schema, lots::RecordResultT>(1);
      frees_stock(c.decision, c.quantities) && !waiting.empty())
    return made::refuse(Refusal::results_parked,
                        "Reported results are parked: " +
                            std::to_string(ctx.parked_count<lots::schema, lots::RecordResultT>()) +
                            ", the oldest as " + waiting.front().exception + " (" +
                            waiting.front().code + "). Correct or discard them first.");
  if (c.decision == lot::Decision::accept) {
    for (const auto& one : state.characteristics) {
      if (one.results == 0 && !one.optional)
        return made::refuse(Refusal::results_missing,
                            "There is no result of " + one.name + " yet.");
      if (one.failed != 0)
        return made::refuse(Refusal::results_failed, "Results of " + one.name + " have failed.");
    }
  }
  made d;
  lots::UsageRequestedT event;
  event.decision = c.decision;
  event.quantities = c.quantities;
  event.code = c.code;
  event.reason = c.reason;
  event.by = who_of(ctx, c.person);
  event.command = ctx.command_id();
  if (c.concession) event.concession = std::make_unique<lot::ConcessionT>(*c.concession);
  lot::DecideUsageT ask;
  ask.inspection = ctx.id();
  ask.decision = c.decision;
  ask.quantities = c.quantities;
  ask.code = c.code;
  ask.reason = c.reason;
  ask.decided_by = event.by;
  if (c.concession) ask.concession = std::make_unique<lot::ConcessionT>(*c.concession);
  d.emit(std::move(event));
  d.ask<lot::schema>(state.batch, ask, ask_usage, Lane::hold);
  return std::move(d.wait());
}

made cancel(const lots::StateT& state, const lots::CancelT& c, context& ctx) {
  if (state.pending) return made::refuse(Refusal::busy, "The lot waits for its batch.");
  if (state.status == Status::usage_decided)
    return made::refuse(Refusal::decided, "The usage has been decided.");
  if (state.status == Status::cancelled)
    return made::refuse(Refusal::cancelled, "The lot is cancelled.");
  made d;
  lots::CancelledT event;
  event.reason = c.reason;
  event.by = who_of(ctx);
  d.emit(std::move(event));
  lot::CancelInspectionT tell;
  tell.inspection = ctx.id();
  tell.reason = c.reason;
  d.tell<lot::schema>(state.batch, tell, Lane::release);
  return d;
}

void find_namesakes(made& d, const lots::StateT& state, std::string_view after) {
  d.find_page("inspection", {{"qms_id", state.qms_id}}, ask_namesakes, after, namesakes_per_page);
}

made started(const lots::StateT& state, const answer& a, context& ctx) {
  made d;
  const auto command = state.pending ? state.pending->id : a.origin;
  if (!a.granted()) {
    lots::RequestRefusedT event;
    event.code = a.code;
    event.detail = a.detail;
    d.emit(std::move(event));
    d.settle_refused(command, a.code, a.detail);
    return d;
  }
  lots::CreatedT created;
  if (const auto begun = a.event<lot::schema, lot::InspectionStartedT>()) {
    created.material = begun->material;
    created.quantity = begun->quantity;
    created.unit = begun->unit;
  }
  lots::ReleasedT released;
  released.plan = state.plan;
  released.revision = state.revision;
  for (const auto& one : state.characteristics) {
    millrace::material::CharacteristicT wanted;
    wanted.name = one.name;
    if (one.lower) wanted.lower = std::make_unique<decimal>(*one.lower);
    if (one.upper) wanted.upper = std::make_unique<decimal>(*one.upper);
    if (one.target) wanted.target = std::make_unique<decimal>(*one.target);
    wanted.unit = one.unit;
    wanted.text = one.text;
    wanted.optional = one.optional;
    released.characteristics.push_back(std::move(wanted));
  }
  released.sample_size = state.sample_size;
  const bool planned = resolve(released, created.material, ctx);
  d.emit(std::move(created));
  if (planned) d.emit(std::move(released));
  if (later_verdict_corrects(state.qms_id, ctx)) find_namesakes(d, state, {});
  d.settle(command);
  return d;
}

/// If the quality system's inspection now names another lot, the first lot was freed untested.
made hold_former_lots(const lots::StateT& state, const answer& a, context& ctx) {
  made d;
  for (const auto id : a.found) {
    const auto* earlier = ctx.look_up<inspection>(id);
    if (earlier == nullptr || earlier->batch == state.batch ||
        earlier->status != Status::usage_decided ||
        certainly_before(ctx, state.created_at, earlier->created_at) ||
        !frees_stock(earlier->decision, earlier->quantities))
      continue;
    const auto* known = ctx.look_up<batch>(earlier->batch);
    if (known == nullptr || verdict_before(*known, state.qms_id, ctx) != id) continue;
    lot::PlaceHoldT hold;
    hold.hold = id;
    if (earlier->decision != lot::Decision::accept || was_released(earlier->batch, hold.hold, ctx))
      hold.hold = "moved~" + to_hex(ctx.command_id());  // a lot takes a hold id only once
    hold.type = lot::HoldType::quality;
    hold.reason =
        "inspection " + state.qms_id + " of the quality system now names lot " + state.batch;
    hold.reason += hold.hold == id
                       ? "; retest this lot"
                       : "; retest this lot, and then release this hold, which no retest ends";
    hold.source = "inspection/" + std::string(id);
    d.ask<lot::schema>(earlier->batch, hold, ask_hold, Lane::hold);
  }
  if (a.truncated && !a.found.empty()) find_namesakes(d, state, a.found.back());
  return d;
}

made decided(const lots::StateT& state, const answer& a, context& ctx) {
  made d;
  const auto command = state.pending ? state.pending->id : a.origin;
  if (!a.granted()) {
    lots::UsageRefusedT event;
    event.code = a.code;
    event.detail = a.detail;
    d.emit(std::move(event));
    d.settle_refused(command, a.code, a.detail);
    return d;
  }
  lots::UsageDecidedT event;
  event.batch = state.batch;
  event.decision = state.decision;
  event.quantities = state.quantities;
  event.code = state.code;
  event.reason = state.reason;
  event.by = state.decided_by;
  d.emit(std::move(event));
  if (ctx.bound(System::mes)) {
    lots::UsageDecisionT usage;
    usage.inspection = ctx.id();
    usage.batch = state.batch;
    usage.material = state.material;
    usage.decision = state.decision;
    usage.code = state.code;
    usage.reason = state.reason;
    d.deliver(System::mes, "usage/" + state.batch, usage, "usage", Lane::release);
  }
  d.settle(command);
  return d;
}

}  // namespace

millrace::inspection::Verdict verdict_of(const lots::CharacteristicT& characteristic,
                                         const decimal* value) {
  if (!value || (!characteristic.lower && !characteristic.upper)) return Verdict::none;
  if (characteristic.lower && *value < *characteristic.lower) return Verdict::fail;
  if (characteristic.upper && *value > *characteristic.upper) return Verdict::fail;
  return Verdict::pass;
}

decision<inspection::schema> inspection::decide(const schema::state& state,
                                                const schema::command& command, context& ctx) {
  switch (command.type) {
    case lots::Command::NONE:
      break;
    case lots::Command::Create:
      return create(state, *command.AsCreate(), ctx);
    case lots::Command::Release:
      return release(state, *command.AsRelease(), ctx);
    case lots::Command::RecordResult:
      return record_result(state, *command.AsRecordResult(), ctx);
    case lots::Command::DecideUsage:
      return decide_usage(state, *command.AsDecideUsage(), ctx);
    case lots::Command::Cancel:
      return cancel(state, *command.AsCancel(), ctx);
    case lots::Command::DrawSample:
      return inspections::draw_sample(state, *command.AsDrawSample(), ctx);
  }
  return made::fault("an inspection has no such command");
}

decision<inspection::schema> inspection::on_answer(const schema::state& state, const answer& a,
                                                   context& ctx) {
  if (a.tag == ask_start) return started(state, a, ctx);
  if (a.tag == ask_namesakes) return hold_former_lots(state, a, ctx);
  if (a.tag == ask_usage) return decided(state, a, ctx);
  if (a.tag == inspections::ask_sample) return inspections::drawn(state, a);
  return {};  // a hold that is there already is as good as one that was placed
}

decision<inspection::schema> inspection::on_discarded(const schema::state& state,
                                                      const schema::command&, context& ctx) {
  made d;
  wake_release(d, state, ctx);
  return d;
}

}  // namespace millrace::actors
