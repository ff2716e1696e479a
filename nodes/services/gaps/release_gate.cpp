// Other deliveries pass without a read.
#include "nodes/services/gaps/release_gate.hpp"

#include <algorithm>

#include "actors/inventory/stock.hpp"
#include "cluster/decision.hpp"
#include "nodes/adapters/kit/gap_wait.hpp"
#include "nodes/adapters/kit/outcomes.hpp"
#include "nodes/common/wall_clock.hpp"
#include "nodes/services/gaps/plant_gaps.hpp"
#include "schemas/quality/hold_generated.h"

namespace millrace::endpoints {
namespace {

bool lifts_last_hold(const attempt& a) {
  return a.kind == "hold" &&
         a.member == static_cast<std::uint8_t>(millrace::hold::Delivery::Lift) &&
         flatbuffers::GetRoot<millrace::hold::Lift>(a.body->data())->last();
}

attempt keeping_other_holds(attempt a) {
  auto lift = millrace::unpack_table<millrace::hold::LiftT>(*a.body);
  lift.last = false;
  a.body = std::make_shared<const bytes>(pack_table(lift));
  return a;
}

bool was_closed_before(const plant_gap& gap, timestamp time) {
  if (gap.is_open()) return false;
  const auto closed_at = timestamp::parse(gap.closed.text("at"));
  // A time in the future comes from a wrong clock, and may stand for any earlier moment.
  return closed_at && *closed_at < time && time <= gateway::wall_clock().plus_ms(60'000);
}

}  // namespace

void release_gate::attempt_delivery(attempt a, std::function<void(attempt_result)> cb) {
  if (a.accepted || !lifts_last_hold(a)) return next_.attempt_delivery(std::move(a), std::move(cb));
  auto* source = engine_.load();
  if (source == nullptr) return cb(connectors::attempt_deferred("The node is starting."));
  read_possible_gaps(*source, a.plant, [this, a, cb](const result<plant_gaps>& all) {
    if (!all) return cb(connectors::attempt_deferred(all.error().detail));
    // Such a release has never waited, and its retries must have the same body.
    if (std::ranges::all_of(*all,
                            [&](const auto& gap) { return was_closed_before(gap, a.filed_at); }))
      return next_.attempt_delivery(a, cb);
    check_lot(a, std::ranges::any_of(*all, &plant_gap::is_open), cb);
  });
}

/// The lost hold may have been placed again while the release waited, also if the gap is closed by
/// now. That hold is queued behind the release, which must neither delay it nor end its block.
void release_gate::check_lot(const attempt& a, bool has_open_gap,
                             const std::function<void(attempt_result)>& cb) {
  const auto decide = [this, a, has_open_gap, cb](const result<actor_view>& view) {
    if (!view) return cb(connectors::attempt_deferred(view.error().detail));
    if (actors::any_hold(millrace::unpack_table<millrace::batch::StateT>(view->state)))
      return next_.attempt_delivery(keeping_other_holds(a), cb);
    if (!has_open_gap) return next_.attempt_delivery(a, cb);
    cb(connectors::attempt_awaiting_gaps(a.plant, "The released lot may have a lost hold."));
  };
  const auto lift = millrace::unpack_table<millrace::hold::LiftT>(*a.body);
  engine_.load()->read({a.plant, "batch", lift.batch}, consistency::local, decide);
}

}  // namespace millrace::endpoints
