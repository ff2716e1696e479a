// One look at everything: what the searches have found and what the lot names is looked up; then
// the rules decide, and the decision keeps what it rests on.
#include <algorithm>
#include <charconv>

#include "actors/common/print_of.hpp"
#include "actors/inventory/batch.hpp"
#include "actors/policy/rules.hpp"
#include "actors/policy/wrong_times.hpp"
#include "actors/production/batch_run.hpp"
#include "actors/production/recipe.hpp"
#include "actors/quality/batch_release_parts.hpp"
#include "actors/quality/inspection.hpp"
#include "actors/quality/nonconformance.hpp"
#include "cluster/feature_level.hpp"
#include "cluster/lookups.hpp"

namespace millrace::actors::release_of_batch {

namespace {

constexpr std::int64_t recheck_ms = 300'000;  // the fallback when nobody tells of a change

/// Looks an actor up and notes what it was like.
template <class Kind>
const typename Kind::schema::state* look(rel::VerdictsT& out, context& ctx, const std::string& id) {
  const auto* state = ctx.look_up<Kind>(id);
  auto& one = out.evidence.emplace_back();
  one.actor = std::string(Kind::schema::name) + '/' + id;
  if (state == nullptr)
    one.note = "not known here";
  else
    one.print = print_of(*state);
  return state;
}

std::string seen(rel::VerdictsT& out, context& ctx, std::string_view rule) {
  auto in_force = rule_seen(ctx, rule);
  auto& used = out.rules.emplace_back();
  used.name = rule;
  used.value = in_force.value;
  used.level = in_force.level;
  used.version = in_force.version;
  return in_force.value;
}

batch_release_policy policy_of(rel::VerdictsT& out, context& ctx) {
  batch_release_policy policy;
  policy.run_required = seen(out, ctx, "batch_release.run_required") == "yes";
  policy.historian_required = seen(out, ctx, "batch_release.historian_required") == "yes";
  policy.open_deviations_stop = seen(out, ctx, "batch_release.open_deviations") == "quarantine";
  policy.failed_test = seen(out, ctx, "batch_release.failed_test");
  const auto most = seen(out, ctx, "batch_release.retests_max");
  std::from_chars(most.data(), most.data() + most.size(), policy.retests_max);
  return policy;
}

void gather_run(rel::VerdictsT& out, batch_evidence& e, const std::string& id, context& ctx) {
  auto& one = e.runs.emplace_back(run_evidence{id, look<batch_run>(out, ctx, id)});
  if (one.run == nullptr) return;
  out.evidence.back().note =
      "record " + std::to_string(one.run->record_version) + ' ' + one.run->record_hash;
  one.recipe = look<recipe>(out, ctx, one.run->recipe);
  if (one.recipe != nullptr) out.evidence.back().note = "revision " + one.run->revision;
  for (const auto& input : one.run->inputs)
    if (!input.batch.empty() && input.batch != e.batch_id &&
        std::ranges::none_of(e.inputs,
                             [&](const auto& known) { return known.first == input.batch; }))
      e.inputs.emplace_back(input.batch, look<batch>(out, ctx, input.batch));
}

std::string note_of(const millrace::inspection::StateT& state) {
  return std::string(millrace::inspection::EnumNameStatus(state.status)) + ", " +
         millrace::inspection::EnumNameVerdict(state.verdict);
}

bool is_open(const millrace::nonconformance::StateT& state) {
  using millrace::nonconformance::Status;
  return state.status != Status::closed && state.status != Status::cancelled;
}

/// When the nonconformance made the rejected batch usable; zero if it did not.
timestamp overruled_at(const millrace::nonconformance::StateT& state, std::string_view batch) {
  using namespace millrace::nonconformance;
  for (const auto& task : state.tasks)
    if (task.kind == TaskKind::accept && task.batch == batch && task.status == TaskStatus::done &&
        task.by.starts_with("batch/"))
      return task.at;
  return {};
}

/// Stock that arrives after the searches may come from an order that they have not seen. This note
/// then changes, so the decision cannot be signed.
std::string note_of_further_stock(const millrace::batch::StateT& lot, context& ctx) {
  if (!in_force(ctx, feature::stock_facts)) return {};
  const auto further = lot.arrived - lot.counted - made_by(lot.order, ctx);
  return further.is_zero() ? "" : further.to_string() + " not from its first order";
}

/// A parked deviation or result is in no state yet, but it was reported.
template <class Kind>
void wait_for_parked(rel::VerdictsT& out, context& ctx, const std::string& id) {
  const auto fact = oldest_parked<typename Kind::schema>(ctx, id);
  if (!fact) return;
  auto& finding = out.findings.emplace_back();
  finding.what = "exception";
  finding.subject = std::string(Kind::schema::name) + '/' + id;
  finding.verdict = rel::Verdict::wait;
  finding.reason = "Exception " + fact->exception + " is open: " + fact->code + '.';
}

}  // namespace

bool same_grounds(const rel::VerdictsT& a, const rel::VerdictsT& b) {
  return std::ranges::equal(a.findings, b.findings,
                            [](const auto& x, const auto& y) {
                              return x.what == y.what && x.subject == y.subject &&
                                     x.verdict == y.verdict && x.reason == y.reason;
                            }) &&
         std::ranges::equal(a.evidence, b.evidence, [](const auto& x, const auto& y) {
           return x.actor == y.actor && x.note == y.note;
         });
}

rel::VerdictsT verdicts_now(const rel::StateT& state, context& ctx) {
  rel::VerdictsT out;
  batch_evidence e;
  e.batch_id = std::string(ctx.id());
  e.own_hold = state.hold;
  for (const auto& id : state.nonconformances) {
    const auto* known = look<nonconformance>(out, ctx, id);
    if (known != nullptr) out.evidence.back().note = EnumNameStatus(known->status);
    if (known == nullptr || is_open(*known)) e.open_nonconformances.push_back(id);
    if (known != nullptr)
      e.overruled_at = std::max(e.overruled_at, earliest_time(ctx, overruled_at(*known, ctx.id())));
  }
  e.batch = look<batch>(out, ctx, e.batch_id);
  if (e.batch != nullptr) out.evidence.back().note = note_of_further_stock(*e.batch, ctx);
  const auto policy = policy_of(out, ctx);
  if (e.batch == nullptr) {
    auto& gone = out.findings.emplace_back();
    gone.what = "batch";
    gone.subject = "batch/" + e.batch_id;
    gone.verdict = rel::Verdict::wait;
    gone.reason = "The batch is not known here.";
  } else {
    if (!state.run.empty()) gather_run(out, e, state.run, ctx);
    for (const auto& id : state.further_runs)
      if (id.starts_with(order_without_run))
        e.orders_without_run.push_back(id.substr(order_without_run.size()));
      else
        gather_run(out, e, id, ctx);
    for (const auto& lot : e.batch->lots) {
      if (!lot.via.empty()) continue;
      const auto* inspected = look<inspection>(out, ctx, lot.inspection);
      if (inspected != nullptr) out.evidence.back().note = note_of(*inspected);
      e.inspections.emplace_back(lot.inspection, inspected);
    }
    out.findings = judge(e, policy);
    for (const auto& one : e.runs)
      if (one.run != nullptr) wait_for_parked<batch_run>(out, ctx, one.id);
    for (const auto& last : last_lots(*e.batch))
      wait_for_parked<inspection>(out, ctx, last.inspection);
  }
  out.decision = decision_of(out.findings);
  const bool final =
      out.decision == rel::Decision::release || out.decision == rel::Decision::reject;
  out.signature_needed = seen(out, ctx, "batch_release.signature") == "yes" && final;
  return out;
}

void conclude(step& work) {
  if (!work.next.searching.empty()) return;
  if (work.next.recheck) return begin_round(work);
  auto now = verdicts_now(work.next, work.ctx);
  if (work.next.decision && !work.next.decision->findings.empty() &&
      same_grounds(*work.next.decision, now)) {
    work.emit(rel::ConfirmedT());
  } else {
    now.number = work.next.decisions + 1;
    now.at = work.ctx.now();
    rel::DecidedT event;
    event.decision = std::make_unique<rel::VerdictsT>(std::move(now));
    work.emit(std::move(event));
  }
  act(work);
  const bool ended =
      work.next.status == rel::Status::released || work.next.status == rel::Status::rejected;
  if (ended)
    work.d.cancel_timer(recheck_timer);
  else
    work.d.timer(recheck_timer, work.ctx.now().plus_ms(recheck_ms));
}

}  // namespace millrace::actors::release_of_batch
