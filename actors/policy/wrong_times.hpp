// After `set-time-back`, a stored time may be later than the times of what followed it. A rule
// compares the bound that errs on its safe side: `earliest_time` or `latest_time`.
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

/// Bounds for the stamps of one plant.
struct time_bounds {
  wrong_times all = {};
  timestamp now = {};  // no correct stamp is later

  [[nodiscard]] timestamp earliest(timestamp stamp) const { return earliest_time(all, stamp); }

  /// `stamp`, or the moment of the correction if only a wrong clock can have given it. Apply it
  /// before taking a maximum, because a wrong stamp hides the stamps that followed it.
  [[nodiscard]] timestamp latest(timestamp stamp) const {
    auto out = stamp;
    for (const auto& one : all)
      if (now < stamp && one.from <= stamp && stamp <= one.until) out = one.set_back_to;
    return out;
  }

  /// Up to when a signature covers evidence. One with a wrong stamp covers nothing that has a date.
  template <class Signature>
  [[nodiscard]] timestamp covered_by(const Signature& given) const {
    for (std::size_t n = given.set_backs; n < all.size(); ++n)
      if (all[n].from <= given.at && given.at <= all[n].until) return timestamp::from_micros(1);
    return given.at;
  }
};

[[nodiscard]] inline time_bounds time_bounds_of(context& ctx) {
  const auto* site = ctx.look_up_state<millrace::plant::schema>(ctx.plant());
  return {site == nullptr ? wrong_times() : site->wrong_times, ctx.now()};
}

[[nodiscard]] inline timestamp latest_time(context& ctx, timestamp stamp) {
  return stamp <= ctx.now() ? stamp : time_bounds_of(ctx).latest(stamp);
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
