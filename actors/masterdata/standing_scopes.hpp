// The scopes of a plant's standing holds, for the lots and orders that must heed them.
#pragma once

#include "actors/common/scope/scope.hpp"
#include "actors/masterdata/supplier.hpp"

namespace millrace::actors {

struct scope_hold {
  const millrace::supplier::ContainmentT* hold;  // valid for this decision
  std::vector<scopes::definition> scopes;
};

/// The holds that are in force. With `for_order`, only those that need an order's reports.
[[nodiscard]] inline std::vector<scope_hold> holds_with_scopes(context& ctx, bool for_order) {
  std::vector<scope_hold> out;
  const auto* keeper = ctx.look_up<supplier>(any_supplier);
  if (keeper == nullptr) return out;
  for (const auto& one : keeper->containments) {
    if (!one.search || one.lifting || (for_order && !one.search->asks_orders)) continue;
    if (auto row = ctx.look_up_row<supplier::schema, millrace::supplier::ScopesRowT>(
            any_supplier, "scopes", one.containment))
      out.push_back({&one, std::move(row->scopes)});
  }
  return out;
}

}  // namespace millrace::actors
