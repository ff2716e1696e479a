// An order stops by its own commit, so its part is enforced at once.
#include "nodes/gateway/quality/order_hold_parts.hpp"

#include <algorithm>

#include "cluster/decision.hpp"
#include "schemas/quality/held_orders_generated.h"

namespace millrace::gateway {

std::vector<hold_part> order_hold_parts(const actor_view& view) {
  using millrace::hold::Status;
  std::vector<hold_part> out;
  for (const auto& one : unpack_table<millrace::held_orders::StateT>(view.state).orders) {
    auto& part = out.emplace_back();
    part.covers = hold_part::role::order;
    part.plant = view.where.plant;
    part.id = view.where.id;
    part.order = one.order;
    part.status = one.released_at.given() ? Status::released : Status::enforced;
    part.type = one.type;
    part.reason = one.reason;
    part.placed_by = one.placed_by;
    part.placed_at = part.enforced_at = one.placed_at;
    part.released_at = one.released_at;
  }
  return out;
}

void drop_earlier_order_holds(std::vector<hold_part>& with_one_id) {
  std::optional<timestamp> first;
  for (const auto& one : with_one_id)
    if (one.covers != hold_part::role::order || one.in_force())
      first = std::min(first.value_or(one.placed_at), one.placed_at);
  std::erase_if(with_one_id, [&](const hold_part& one) {
    return one.covers == hold_part::role::order && !one.in_force() && first &&
           one.released_at < *first;
  });
}

}  // namespace millrace::gateway
