// Maps a hold's state to the progress that a supplier containment waits for.
#include "actors/quality/containment_report.hpp"

#include <algorithm>

#include "actors/policy/rules.hpp"
#include "actors/quality/hold_step.hpp"
#include "cluster/feature_level.hpp"
#include "schemas/masterdata/supplier_kind.hpp"
#include "schemas/quality/supplier_containment_kind.hpp"

namespace millrace::actors::holds {

namespace {

using millrace::supplier_containment::HoldProgress;

/// A hold that its authority has released on every lot leaves nothing to wait for.
HoldProgress containment_progress(const millrace::hold::StateT& state) {
  if (state.lots == 0 || !all_reached(state)) return HoldProgress::placing;
  return is_enforced(state.status) || given_up(state) ? HoldProgress::enforced
                                                      : HoldProgress::contained;
}

bool has_containment(const millrace::hold::StateT& state, context& ctx) {
  if (!state.source.starts_with("supplier/") || !in_force(ctx, feature::plant_data)) return false;
  const auto* copy =
      ctx.look_up_state<millrace::supplier::schema>(split_local(state.source).second);
  return copy && std::ranges::any_of(copy->containments,
                                     [&](const auto& one) { return one.containment == ctx.id(); });
}

}  // namespace

void report_to_containment(decision<millrace::hold::schema>& d, context& ctx,
                           const millrace::hold::StateT& before,
                           const millrace::hold::StateT& after, std::uint32_t query) {
  millrace::supplier_containment::BatchesReportedT progress;
  progress.plant = ctx.plant();
  progress.hold = containment_progress(after);
  progress.held = query;
  if (query != 0 || (progress.hold != containment_progress(before) && has_containment(after, ctx)))
    d.tell<millrace::supplier_containment::schema>(ctx.id(), progress, Lane::hold,
                                                   enterprise_plant);
}

}  // namespace millrace::actors::holds
