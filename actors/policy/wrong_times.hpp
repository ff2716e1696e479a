// After `set-time-back`, a stored time may be later than the times of what followed it. A rule that
// frees stock or ends a doubt because one thing preceded another must ask here.
#pragma once

#include <vector>

#include "cluster/decision.hpp"
#include "schemas/platform/plant_kind.hpp"

namespace millrace::actors {

using wrong_times = std::vector<millrace::plant::WrongTimesT>;

/// `stamp`, or the moment of the correction if a wrong clock may have given it.
[[nodiscard]] inline timestamp earliest_time(const wrong_times& all, timestamp stamp) {
  for (const auto& one : all)
    if (one.from <= stamp && stamp <= one.until) return one.set_back_to;
  return stamp;
}

[[nodiscard]] inline timestamp earliest_time(context& ctx, timestamp stamp) {
  const auto* site = ctx.look_up_state<millrace::plant::schema>(ctx.plant());
  return site == nullptr ? stamp : earliest_time(site->wrong_times, stamp);
}

/// A wrong stamp may stand for any earlier moment, so nothing certainly precedes it.
[[nodiscard]] inline bool certainly_before(context& ctx, timestamp first, timestamp second) {
  return first < second && earliest_time(ctx, second) == second;
}

/// Whether a timer for that date has fired only because the plant's time was set back.
[[nodiscard]] inline bool has_fired_early(context& ctx, timestamp date) {
  if (date <= ctx.now()) return false;
  const auto* site = ctx.look_up_state<millrace::plant::schema>(ctx.plant());
  return site != nullptr && !site->wrong_times.empty();
}

/// The time at which to look for a material's inspection plan. A plan that was defined under a
/// wrong clock is in effect, although its start lies ahead.
template <class Material>
[[nodiscard]] timestamp time_for_plans(context& ctx, const Material& known) {
  auto at = ctx.now();
  for (const auto& one : known.plans)
    if (one.effective_from > at &&
        (!one.effective_to.given() || one.effective_from < one.effective_to) &&
        (one.material_revision.empty() || one.material_revision == known.revision) &&
        !certainly_before(ctx, ctx.now(), one.effective_from))
      at = one.effective_from;
  return at;
}

}  // namespace millrace::actors
