// Maps a hold's state to the progress that a supplier containment waits for.
#include "actors/quality/containment_report.hpp"

#include <algorithm>

#include "actors/masterdata/supplier.hpp"
#include "actors/policy/rules.hpp"
#include "actors/quality/hold_step.hpp"
#include "cluster/feature_level.hpp"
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

/// The plant of the containment that follows this hold; empty if there is none.
std::string containment_plant(const millrace::hold::StateT& state, context& ctx) {
  if (!in_force(ctx, feature::plant_data)) return {};
  const auto home_at = [&](std::string_view id) -> std::string {
    if (const auto* copy = ctx.look_up<supplier>(id))
      for (const auto& one : copy->containments)
        if (one.containment == ctx.id())
          return one.hold ? one.hold->home : std::string(enterprise_plant);
    return {};
  };
  // A hold on a supplier lot may have been placed on one of its receipts first.
  auto home = in_force(ctx, feature::supplier_lot_holds) ? home_at(any_supplier) : std::string();
  if (home.empty() && state.source.starts_with("supplier/"))
    home = home_at(split_local(state.source).second);
  return home;
}

}  // namespace

void report_to_containment(decision<millrace::hold::schema>& d, context& ctx,
                           const millrace::hold::StateT& before,
                           const millrace::hold::StateT& after, std::uint32_t query) {
  millrace::supplier_containment::BatchesReportedT progress;
  progress.plant = ctx.plant();
  progress.hold = containment_progress(after);
  progress.held = query;
  if (in_force(ctx, feature::supplier_lot_holds)) progress.escapes = after.escapes;
  // While the hold spreads, its next change of progress brings the count.
  const bool escaped = (progress.escapes > before.escapes || after.escapes < before.escapes) &&
                       progress.hold != HoldProgress::placing;
  if (query == 0 && !escaped && progress.hold == containment_progress(before)) return;
  const auto home = containment_plant(after, ctx);
  if (query != 0 || !home.empty())
    d.tell<millrace::supplier_containment::schema>(ctx.id(), progress, Lane::hold,
                                                   home.empty() ? enterprise_plant : home);
}

}  // namespace millrace::actors::holds
