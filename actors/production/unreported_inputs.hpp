// Finds the outputs of an order whose planned components were not reported. No link leads to such
// an output, so a recall of the component would omit it. Pure.
#pragma once

#include <set>
#include <string>
#include <vector>

#include "schemas/production/order_kind.hpp"

namespace millrace::actors {

inline constexpr std::string_view input_tolerance_rule = "recall.input_tolerance_percent";
inline constexpr std::string_view backflush_doubt_rule = "recall.doubt_backflush";

/// True if the order belongs in the index `unreported`. It covers every order for which
/// unreported_inputs can find something, at any tolerance that the rule allows.
[[nodiscard]] bool may_lack_inputs(const millrace::order::StateT& state);

/// True if the order has an output, and a component whose lot a backflush chooses.
[[nodiscard]] bool has_chosen_lots(const millrace::order::StateT& state);
/// Ends a value of the index `unreported` once a backflush has named its location, or predates its
/// lot. Most recalls need only those orders, and not every order that ever backflushed.
inline constexpr std::string_view at_named_location = " at a location";
/// The order's value in the index `unreported`: none, "inputs", or "inputs" or "lots" followed by
/// `at_named_location`.
[[nodiscard]] std::string unreported_value(const millrace::order::StateT& state,
                                           bool names_location = false);

struct unreported_input {
  std::string output;               // the lot
  std::set<std::string> materials;  // the planned one and its alternatives
  std::string planned_material;
  decimal quantity;  // planned for what was produced, but not reported
  std::string unit;
};

/// Judges the components that plan `material_id` or allow it as an alternative. `state.inputs` and
/// `state.outputs` must include the order's rows. `unposted` lists the consumptions that are parked
/// or under way: they are reported, although the components do not count them yet.
[[nodiscard]] std::vector<unreported_input> unreported_inputs(
    const millrace::order::StateT& state, const std::vector<millrace::order::InputLotT>& unposted,
    const std::string& material_id, decimal tolerance_percent);

/// Whether the product that the order has delivered may contain `pending`, its consumptions for
/// outputs that it has not reported. It may if the order is fully delivered, or if the other
/// reports of `material_id` are too little for that product.
[[nodiscard]] bool may_have_used(const millrace::order::StateT& state,
                                 const std::vector<millrace::order::InputLotT>& pending,
                                 const std::string& material_id, decimal tolerance_percent);

/// An order was issued more of a material than it needs. The rest may still lie on the shop floor.
struct over_issue {
  std::string material;
  decimal needed, consumed;
};
/// An unfinished order needs what it plans, and a finished one what it has made.
[[nodiscard]] std::vector<over_issue> over_issues(const millrace::order::StateT& state,
                                                  bool finished);

/// A period of time. Without `to` it has not ended.
struct period {
  timestamp from, to;

  [[nodiscard]] bool overlaps(const period& other) const {
    return (!to.given() || other.from <= to) && (!other.to.given() || from <= other.to);
  }
  /// Grows to include `other` and the time between the two.
  void extend(const period& other) {
    from = std::min(from, other.from);
    to = to.given() && other.to.given() ? std::max(to, other.to) : timestamp();
  }
};

/// When the components can have gone into a reported production.
[[nodiscard]] period production_period(const millrace::order::StateT& state,
                                       const millrace::order::MovementT& production);

/// The reason for `incomplete`, with the action that removes it.
[[nodiscard]] std::string reason_for(const unreported_input& gap, const std::string& site,
                                     const std::string& order_id, const std::string& material_id);

}  // namespace millrace::actors
