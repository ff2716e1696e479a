// Carrying a decision out. Inspection stock leaves by usage decision only, so the inspections are
// asked, and they ask the batch; what is free and has to stay is held; a retest is a new inspection
// lot. Whoever signed is answered when it is done.
#include <algorithm>
#include <optional>

#include "actors/common/by_whom.hpp"
#include "actors/common/requests.hpp"
#include "actors/inventory/batch.hpp"
#include "actors/quality/batch_release_parts.hpp"
#include "actors/quality/inspection.hpp"
#include "cluster/base/sha256.hpp"
#include "cluster/feature_level.hpp"

namespace millrace::actors::release_of_batch {

namespace {

namespace lot = millrace::batch;
namespace lots = millrace::inspection;

constexpr std::string_view usage = "usage~", again = "retest~", hold_task = "hold",
                           unhold_task = "unhold";

/// "<prefix><id>~<number>", with the id's hash in its place when that would be too long for an id.
std::string derived_id(std::string_view prefix, std::string_view id, std::string_view mark,
                       std::uint32_t number) {
  const auto tail = std::string(mark) + std::to_string(number);
  auto middle = std::string(id);
  if (prefix.size() + middle.size() + tail.size() > 80) middle = sha256_hex(id).substr(0, 16);
  return std::string(prefix) + middle + tail;
}

rel::TaskT task_of(std::string tag, std::string actor) {
  rel::TaskT out;
  out.tag = std::move(tag);
  out.actor = std::move(actor);
  return out;
}

std::string reason_of(const rel::StateT& state) {
  if (!state.cancelling.empty()) return state.cancelling;
  const auto& decision = *state.decision;
  if (!decision.sign_reason.empty()) return decision.sign_reason;
  for (const auto& one : decision.findings)
    if (one.verdict != rel::Verdict::pass) return one.reason;
  return "batch release, decision " + std::to_string(decision.number);
}

std::string decided_by(const step& work) {
  if (!work.next.decision || !work.next.cancelling.empty()) return by_whom(work.ctx);
  const auto& by = work.next.decision->signed_by;
  return by.empty() ? "batch_release/" + std::string(work.ctx.id()) : by;
}

std::string inspection_of(const rel::TaskT& task) {
  return std::string(split_local(task.actor).second);
}

rel::TaskT usage_task(const std::string& inspection) {
  return task_of(std::string(usage) + inspection, "inspection/" + inspection);
}

rel::TaskT retest_task(const step& work, const std::string& failed) {
  return task_of(std::string(again) + failed,
                 "inspection/" + derived_id("", failed, "~R", work.next.retests + 1));
}

rel::TaskT lot_task(const step& work, std::string_view tag) {
  return task_of(std::string(tag), "batch/" + std::string(work.ctx.id()));
}

lots::DecideUsageT usage_of(const step& work) {
  const bool accept = work.next.decision->decision == rel::Decision::release;
  lots::DecideUsageT ask;
  ask.decision = accept ? lot::Decision::accept : lot::Decision::reject;
  ask.code = accept ? "released" : "rejected";
  ask.reason = reason_of(work.next);
  ask.person = decided_by(work);
  return ask;
}

lots::CreateT retest_of(step& work, const std::string& failed) {
  const auto* inspected = work.ctx.look_up<inspection>(failed);
  lots::CreateT ask;
  ask.batch = work.ctx.id();
  ask.retest_of = failed;
  ask.origin = "batch_release";
  if (inspected != nullptr) {
    ask.plan = inspected->plan;
    ask.revision = inspected->revision;
    ask.sample_size = inspected->sample_size;
    for (const auto& one : inspected->characteristics) {
      auto& wanted = ask.characteristics.emplace_back();
      wanted.name = one.name;
      if (one.lower) wanted.lower = std::make_unique<decimal>(*one.lower);
      if (one.upper) wanted.upper = std::make_unique<decimal>(*one.upper);
      if (one.target) wanted.target = std::make_unique<decimal>(*one.target);
      wanted.unit = one.unit;
      wanted.text = one.text;
      wanted.optional = one.optional;
    }
  }
  return ask;
}

bool keeps_batch(rel::Decision decision) {
  return decision == rel::Decision::quarantine || decision == rel::Decision::reject;
}

bool lacks_signature(const rel::VerdictsT& decision) {
  return decision.signature_needed && decision.signed_by.empty();
}

bool is_free(const lot::StateT& batch) {
  return batch.quality == lot::Quality::released ||
         batch.quality == lot::Quality::conditionally_released;
}

lot::PlaceHoldT hold_of(const step& work) {
  lot::PlaceHoldT ask;
  ask.hold = work.next.hold;
  ask.type = lot::HoldType::quality;
  ask.reason = reason_of(work.next);
  ask.source = "batch_release/" + std::string(work.ctx.id());
  ask.person = decided_by(work);
  return ask;
}

lot::ReleaseHoldT release_of(const step& work) {
  lot::ReleaseHoldT ask;
  ask.hold = work.next.hold;
  ask.reason = reason_of(work.next);
  ask.person = decided_by(work);
  return ask;
}

void send(step& work, const rel::TaskT& task) {
  const requests::request what{task.tag, {}, work.next.request};
  if (task.tag == hold_task)
    requests::ask<lot::schema>(work, what, work.ctx.id(), hold_of(work), Lane::hold);
  else if (task.tag == unhold_task)
    requests::ask<lot::schema>(work, what, work.ctx.id(), release_of(work), Lane::hold);
  else if (task.tag.starts_with(usage))
    requests::ask<lots::schema>(work, what, inspection_of(task), usage_of(work), Lane::hold);
  else
    requests::ask<lots::schema>(work, what, inspection_of(task),
                                retest_of(work, task.tag.substr(again.size())), Lane::release);
}

/// A batch that has to stay and could otherwise be used or shipped is held.
void add_hold(rel::ActionBegunT& action, const step& work, const lot::StateT& batch) {
  if (!keeps_batch(work.next.decision->decision) || !work.next.hold.empty() || !is_free(batch))
    return;
  action.hold = derived_id("release~", work.ctx.id(), "~", work.next.round);
  action.tasks.push_back(lot_task(work, hold_task));
}

/// The tasks of the last decision.
rel::ActionBegunT action_of(step& work, const lot::StateT& batch) {
  rel::ActionBegunT out;
  const auto decision = work.next.decision->decision;
  for (const auto& one : last_lots(batch)) {
    const auto* state = work.ctx.look_up<inspection>(one.inspection);
    if (state == nullptr || state->status == lots::Status::cancelled) continue;
    const bool open = state->status != lots::Status::usage_decided;
    if (decision == rel::Decision::release && open) out.tasks.push_back(usage_task(one.inspection));
    if (decision == rel::Decision::reject && open && state->status != lots::Status::created)
      out.tasks.push_back(usage_task(one.inspection));
    if (decision == rel::Decision::retest && has_failed(*state))
      out.tasks.push_back(open ? usage_task(one.inspection) : retest_task(work, one.inspection));
  }
  if (decision == rel::Decision::release && !work.next.hold.empty())
    out.tasks.push_back(lot_task(work, unhold_task));
  if (out.tasks.empty()) add_hold(out, work, batch);
  return out;
}

void settle(step& work, bool done, std::string_view code = {}, std::string_view detail = {}) {
  if (!work.next.command.given()) return;
  if (done)
    work.d.settle(work.next.command);
  else
    work.d.settle_refused(work.next.command, code, detail);
}

/// Below feature level 4, the requests of unsigned decisions have neither a number nor a command.
bool contradicts_decision(const rel::StateT& state, const answer& a) {
  const auto decided = a.event<lots::schema, lots::UsageDecidedT>();
  return decided && (decided->decision == lot::Decision::accept) !=
                        (state.decision->decision == rel::Decision::release);
}

std::optional<requests::awaited> awaited_for(const rel::StateT& state,
                                             const requests::request& asked, const answer& a) {
  if (std::ranges::count(state.tasks, asked.purpose, &rel::TaskT::tag) == 0) return std::nullopt;
  if (asked.number == requests::unnumbered && asked.purpose.starts_with(usage) &&
      contradicts_decision(state, a))
    return std::nullopt;
  return requests::awaited{state.request, state.command};
}

/// Nothing is under way any more.
void finish(step& work) {
  settle(work, true);
  rel::EndedT event;
  if (!work.next.cancelling.empty()) {
    event.status = rel::Status::cancelled;
    work.emit(std::move(event));
    work.d.cancel_timer(recheck_timer);
    return;
  }
  switch (work.next.decision->decision) {
    case rel::Decision::release:
      event.status = rel::Status::released;
      break;
    case rel::Decision::reject:
      event.status = rel::Status::rejected;
      break;
    case rel::Decision::retest:
      event.status = rel::Status::retesting;
      break;
    case rel::Decision::quarantine:
    case rel::Decision::none:
      event.status = rel::Status::quarantined;
      break;
  }
  if (lacks_signature(*work.next.decision)) event.status = rel::Status::awaiting_signature;
  const bool over = event.status == rel::Status::released || event.status == rel::Status::rejected;
  work.emit(std::move(event));
  if (over) work.d.cancel_timer(recheck_timer);
}

void begin(step& work, rel::ActionBegunT event) {
  if (event.tasks.empty()) return finish(work);
  requests::open_if_in_force(work, std::move(event));
  for (const auto& task : work.next.tasks) send(work, task);
}

/// An earlier decision failed after it had released the hold. A newer decision that keeps the batch
/// relied on that hold, so it is carried out again.
void hold_again(step& work) {
  if (std::ranges::count(work.next.tasks, unhold_task, &rel::TaskT::tag) != 0) return;
  rel::TaskDoneT event;
  event.tag = unhold_task;
  work.emit(std::move(event));
  const auto status = work.next.status;
  if ((status == rel::Status::quarantined || status == rel::Status::rejected ||
       status == rel::Status::awaiting_signature) &&
      keeps_batch(work.next.decision->decision))
    act(work);
}

}  // namespace

void act(step& work) {
  const auto* lot_state = work.ctx.look_up<batch>(work.ctx.id());
  if (lacks_signature(*work.next.decision)) {
    rel::ActionBegunT meanwhile;
    if (lot_state != nullptr && in_force(work.ctx, feature::stock_facts))
      add_hold(meanwhile, work, *lot_state);
    if (!meanwhile.tasks.empty()) begin(work, std::move(meanwhile));
    return;
  }
  if (lot_state == nullptr) return finish(work);
  begin(work, action_of(work, *lot_state));
}

void give_up(step& work) {
  rel::ActionBegunT event;
  if (!work.next.hold.empty()) event.tasks.push_back(lot_task(work, unhold_task));
  begin(work, std::move(event));
}

void on_task(step& work, const answer& a) {
  const auto asked = requests::parse(a.tag);
  const auto& tag = asked.purpose;
  // Somebody else has let the hold go: that is what was wanted.
  const bool gone = tag == unhold_task && (a.granted() || a.code == "batch.hold_unknown");
  // A usage decision or a retest cannot be taken back; the next round sees it as evidence.
  if (requests::match(asked, a, awaited_for(work.next, asked, a), requests::nothing_to_give_back) ==
      requests::standing::superseded) {
    if (gone) hold_again(work);
    return;
  }
  if (!a.granted() && !gone) {
    rel::TaskFailedT event;
    event.tag = tag;
    event.code = a.code;
    event.detail = a.detail;
    settle(work, false, a.code, a.detail);
    work.emit(std::move(event));
    work.d.timer(recheck_timer, work.ctx.now().plus_ms(60'000));
    return;
  }
  rel::TaskDoneT event;
  event.tag = tag;
  const bool rejected_for_retest =
      tag.starts_with(usage) && work.next.decision->decision == rel::Decision::retest;
  if (rejected_for_retest)
    event.next = std::make_unique<rel::TaskT>(retest_task(work, tag.substr(usage.size())));
  work.emit(std::move(event));
  if (rejected_for_retest) send(work, work.next.tasks.back());
  if (work.next.tasks.empty()) finish(work);
}

}  // namespace millrace::actors::release_of_batch
