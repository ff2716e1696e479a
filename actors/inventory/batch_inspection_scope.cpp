// Binds each inspection to the stock that it was started for, so that its usage decision moves
// nothing that arrived later.
#include <algorithm>

#include "actors/inventory/batch_step.hpp"
#include "actors/inventory/portions/portions.hpp"

namespace millrace::actors::batches {

namespace {

bool is_bound(const lot::LotT& inspection) { return inspection.open && inspection.scope; }

/// Appends `quantity` of that type, after the first `skipped`.
void add_slice(std::vector<lot::StockLineT>& out, const lot::StateT& state, lot::StockType type,
               decimal skipped, decimal quantity) {
  for (auto line : state.stock) {
    if (line.type != type) continue;
    const auto passed_over = std::min(skipped, line.quantity);
    skipped -= passed_over;
    line.quantity = std::min(line.quantity - passed_over, quantity);
    quantity -= line.quantity;
    if (line.quantity.is_positive()) out.push_back(std::move(line));
  }
}

void scope_decided(lot::StateT& state, const lot::UsageDecidedT& e) {
  for (auto& one : state.lots) {
    if (!one.scope) continue;
    auto& scope = *one.scope;
    if (one.inspection == e.passed_to) scope.quantity += e.passed;
    if (one.inspection != e.inspection) continue;
    scope.quantity -= e.passed;
    if (e.decision == lot::Decision::accept) scope.elsewhere = {};
    for (const auto& moved : e.moves) {
      (moved.from == lot::StockType::blocked ? scope.blocked : scope.quantity) -= moved.quantity;
      if (moved.to == lot::StockType::blocked) scope.blocked += moved.quantity;
    }
    scope.quantity = std::max(scope.quantity, decimal());
  }
}

/// A sample counts against the inspection that drew it, else against the oldest open one.
void count_sample(lot::StateT& state, const std::string& by, decimal change) {
  auto found = std::ranges::find_if(state.lots, [&](const auto& one) {
    return is_bound(one) && !one.scope->shared && by.ends_with("inspection/" + one.inspection);
  });
  if (found == state.lots.end()) found = std::ranges::find_if(state.lots, is_bound);
  if (found != state.lots.end())
    found->scope->quantity = std::max(decimal(), found->scope->quantity + change);
}

/// The inspection that shares a cancelled one's stock now decides on it.
void scope_cancelled(lot::StateT& state, const std::string& inspection) {
  const auto cancelled = std::ranges::find(state.lots, inspection, &lot::LotT::inspection);
  if (cancelled == state.lots.end() || !cancelled->scope) return;
  const auto* heir = sharing_inspection(state, inspection);
  if (heir) heir->scope->quantity += std::exchange(cancelled->scope->quantity, decimal());
  if (cancelled->retest_of.empty())
    (heir ? heir->scope->elsewhere : state.uninspected_parts) += cancelled->scope->elsewhere;
}

decimal inspection_stock_in(const std::vector<lot::StockLineT>& lines) {
  decimal sum;
  for (const auto& line : lines)
    if (line.type == lot::StockType::quality_inspection) sum += line.quantity;
  return sum;
}

/// Inspection stock stays under its inspection when it goes to a part of the lot.
void scope_sent(lot::StateT& state, const lot::TransitT& transit) {
  state.uninspected_parts += inspection_stock_in(transit.taken);
  for (const auto& sent : transit.inspections) {
    auto& scope = *std::ranges::find(state.lots, sent.inspection, &lot::LotT::inspection)->scope;
    scope.quantity -= sent.scope->quantity;
    scope.elsewhere += sent.scope->quantity;
    state.uninspected_parts -= sent.scope->quantity;
  }
}

/// A transfer of that much inspection stock was refused or reversed.
void scope_returned(lot::StateT& state, decimal quantity) {
  for (auto& one : state.lots) {
    if (!is_bound(one)) continue;
    const auto part = std::min<decimal>(quantity, one.scope->elsewhere);
    one.scope->elsewhere -= part;
    one.scope->quantity += part;
    quantity -= part;
  }
  state.uninspected_parts -= std::min<decimal>(quantity, state.uninspected_parts);
}

/// Stock that goes to parts of the lot, comes back from them, or is produced under an inspection.
void evolve_moved_scopes(lot::StateT& state, const lot::EventUnion& event) {
  if (const auto* e = event.AsStockSent(); e && e->transit->is_part) scope_sent(state, *e->transit);
  if (const auto* e = event.AsSendingRefused()) scope_returned(state, e->inspection_stock);
  if (const auto* e = event.AsMovementReversed(); e && e->from_part)
    scope_returned(state, inspection_stock_in(e->put));
  if (const auto* e = event.AsTakenIn();
      e && e->comes_back && e->stock == lot::StockType::quality_inspection)
    state.uninspected_parts -= std::min(state.uninspected_parts, e->quantity);
  if (const auto* e = event.AsInspectionStarted(); e && e->entry)
    state.uninspected_parts -= std::min(state.uninspected_parts, e->scope->elsewhere);
  if (const auto* e = event.AsProduced(); e && !e->inspection.empty())
    std::ranges::find(state.lots, e->inspection, &lot::LotT::inspection)->scope->quantity +=
        e->quantity;
}

/// Inspections that were started below feature level 3 cover what is in the lot now.
void bind_open_inspections(lot::StateT& state) {
  for (auto& one : state.lots) {
    if (!one.open) continue;
    const auto retested = std::ranges::find(state.lots, one.retest_of, &lot::LotT::inspection);
    one.scope = std::make_unique<lot::InspectionScopeT>(
        scope_for(state, {}, retested == state.lots.end() ? nullptr : &*retested));
  }
}

}  // namespace

lot::InspectionScopeT scope_for(const lot::StateT& state, std::optional<decimal> wanted,
                                const lot::LotT* retested) {
  const auto present = stock_of(state, lot::StockType::quality_inspection);
  lot::InspectionScopeT scope;
  scope.quantity = present;
  for (const auto& one : state.lots)
    if (is_bound(one)) scope.quantity -= one.scope->quantity;
  if (retested) {
    scope.blocked = stock_of(state, lot::StockType::blocked);
    if (is_bound(*retested)) {
      scope.quantity = {};
    } else if (retested->scope && retested->scope->blocked.is_positive()) {
      scope.blocked = std::min(scope.blocked, retested->scope->blocked);
      scope.quantity = std::min(scope.quantity, retested->scope->quantity);
      return scope;
    }
  }
  scope.shared = scope.quantity.is_zero() && present.is_positive();
  if (wanted) scope.quantity = std::min(scope.quantity, *wanted);
  return scope;
}

std::vector<lot::StockLineT> stock_in_scope(const lot::StateT& state, const lot::LotT& inspected,
                                            lot::Decision decision) {
  const bool rejected = decision == lot::Decision::reject;
  std::vector<lot::StockLineT> out;
  decimal earlier;  // without places, stock lines are in order of arrival, like the inspections
  for (const auto& one : state.lots) {
    const bool is_own = one.inspection == inspected.inspection;
    if (!is_own && !is_bound(one)) continue;
    auto lines = one.scope->places;
    if (!one.scope->placed)
      add_slice(lines, state, lot::StockType::quality_inspection, earlier, one.scope->quantity);
    earlier += one.scope->quantity;
    if (is_own || (rejected && inspected.scope->shared))
      for (const auto& line : lines) deposit(out, line);
    if (is_own) break;
  }
  if (!rejected) add_slice(out, state, lot::StockType::blocked, {}, inspected.scope->blocked);
  return out;
}

const lot::LotT* sharing_inspection(const lot::StateT& state, const std::string& inspection) {
  bool later = false;
  for (const auto& one : state.lots) {
    if (later && is_bound(one) && one.scope->shared) return &one;
    later |= one.inspection == inspection;
  }
  return nullptr;
}

void evolve_scopes(lot::StateT& state, const std::vector<lot::StockLineT>& stock_before,
                   const lot::EventUnion& event) {
  if (event.type == lot::Event::Reindexed) bind_open_inspections(state);
  evolve_moved_scopes(state, event);
  if (const auto* e = event.AsUsageDecided()) {
    scope_decided(state, *e);
    const auto decided = std::ranges::find(state.lots, e->inspection, &lot::LotT::inspection);
    if (decided != state.lots.end() && decided->scope && decided->scope->shared &&
        e->decision == lot::Decision::reject)
      for (auto earlier = state.lots.begin(); earlier != decided; ++earlier)
        if (is_bound(*earlier)) earlier->scope->quantity = {};
  }
  if (const auto* e = event.AsInspectionCancelled()) scope_cancelled(state, e->inspection);
  if (const auto* e = event.AsMovementPosted(); e && e->movement == "331")
    count_sample(state, e->by, -e->quantity);
  if (const auto* e = event.AsMovementReversed(); e && e->movement == "332")
    count_sample(state, e->by, e->quantity);
  const auto* started = event.AsInspectionStarted();
  if ((started && started->entry) || event.AsPackingChanged())  // both need feature level 5
    for (auto& one : state.lots)
      if (is_bound(one)) one.scope->placed = true;
  if (!state.lots.empty()) follow_inspected_stock(state, stock_before);
  auto left = stock_of(state, lot::StockType::quality_inspection);
  for (auto& one : state.lots) {
    if (!is_bound(one)) continue;
    one.scope->quantity = std::min(one.scope->quantity, left);
    left -= one.scope->quantity;
  }
}

}  // namespace millrace::actors::batches
