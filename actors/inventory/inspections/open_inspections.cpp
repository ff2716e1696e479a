// An inspection from its start to its end without a decision. The lot and each of its parts have an
// entry for it, with the stock that it covers there.
#include <algorithm>

#include "actors/inventory/facts/facts.hpp"
#include "actors/inventory/inspections/inspections.hpp"
#include "actors/inventory/lines/names.hpp"
#include "actors/inventory/portions/decisions.hpp"
#include "actors/inventory/records/movement_keys.hpp"
#include "actors/policy/rules.hpp"
#include "actors/policy/wrong_times.hpp"

namespace millrace::actors::batches {

namespace {

constexpr std::size_t inspections_max = 5'000;

lot::InspectionStartedT start_of(const step& s, const lot::LotT& entry) {
  lot::InspectionStartedT event;
  event.inspection = entry.inspection;
  event.retest_of = entry.retest_of;
  event.material = s.next.material;
  event.unit = s.next.unit;
  event.quantity = stock_of(s.next, lot::StockType::quality_inspection);
  if (!entry.retest_of.empty()) event.quantity += stock_of(s.next, lot::StockType::blocked);
  if (!entry.scope) return event;
  event.scope = std::make_unique<lot::InspectionScopeT>(*entry.scope);
  if (!entry.scope->shared) event.quantity = entry.scope->quantity + entry.scope->blocked;
  event.quantity += entry.scope->elsewhere;
  if (!in_force(s.ctx, feature::quality_portions)) return event;
  event.entry = std::make_unique<lot::LotT>(entry);
  event.entry->quality_before = quality_before_inspections(s.next);
  return event;
}

/// `with_parts`: the inspection also covers what went to the parts without one.
void begin_inspection(step& s, lot::LotT entry, bool with_parts, decimal counted_twice,
                      lot::FollowQualityT notice) {
  const auto* retested = find_inspection(s.next, entry.retest_of);
  const auto is_elsewhere = [](const lot::LotT& one) {
    return one.open && one.scope && one.scope->elsewhere.is_positive();
  };
  if (entry.scope && with_parts) {
    entry.scope->elsewhere =
        std::max(entry.scope->elsewhere, retested && retested->scope ? retested->scope->elsewhere
                                                                     : s.next.uninspected_parts);
  }
  if (entry.scope) entry.scope->left_before = entry.scope->elsewhere.is_positive();
  const bool shares = entry.scope && entry.scope->quantity.is_zero() &&
                      std::ranges::any_of(s.next.lots, is_elsewhere);

  notice.reaches_stock =
      with_parts && (shares || (entry.scope && entry.scope->elsewhere > decimal()));
  notice.inspection = for_parts(s, entry);
  entry.arrivals.clear();
  entry.possible_arrivals.clear();
  auto event = start_of(s, entry);
  event.quantity -= std::min(counted_twice, event.quantity);
  s.emit(std::move(event));
  if (!entry.retest_of.empty() || is_batch_managed(s)) tell_parts(s, std::move(notice));
}

/// Output that the material's plan puts into inspection stock needs that plan's inspection.
bool decides_on_output(step& s, const lot::StartInspectionT& c) {
  const auto* known = s.ctx.look_up<material>(s.next.material);
  const auto* plan =
      known ? effective_plan(*known, known->revision, time_for_plans(s.ctx, *known)) : nullptr;
  return plan == nullptr || (!c.own_characteristics && (c.plan.empty() || c.plan == plan->plan));
}

marked::mark_test is_among(const std::vector<lot::ArrivalT>& arrivals) {
  return [&arrivals](const marked::mark& one) {
    return std::ranges::any_of(arrivals, [&](const auto& from) {
      return from.batch == one.from.batch &&
             (from.movement == 0 ? from.receipt == one.from.receipt
                                 : from.movement == one.from.movement);
    });
  };
}

lot::LotT entry_from(const step& s, lot::LotT sent, const std::string& via) {
  sent.inspection = as_seen_here(s, sent.inspection);
  sent.retest_of = as_seen_here(s, sent.retest_of);
  sent.via = via;
  sent.arrivals.clear();
  sent.possible_arrivals.clear();
  sent.in_process = sent.takes_output = false;
  sent.scope->elsewhere = {};
  sent.scope->places.clear();
  return sent;
}

/// Below feature level 6, a scope without places gets the oldest stock lines. The stock of a
/// production whose reversal is parked was never made, so a part of the stock needs places that
/// avoid it.
void place_on_made_stock(step& s, lot::InspectionScopeT& scope, bool is_part) {
  scope.places.clear();
  const auto unmade = unmade_stock(s);
  if (unmade.empty() || !is_part || !in_force(s.ctx, feature::quality_portions)) return;
  decimal rest = scope.quantity;
  for (auto line : surplus_of(uncovered_stock(s.next), unmade)) {
    line.quantity = std::min<decimal>(line.quantity, rest);
    rest -= line.quantity;
    deposit(scope.places, line);
  }
}

/// A receipt whose stock has all gone to parts of the lot has no mark here. The parts know it by
/// its id.
void cover_in_parts(step& s, const std::string& receipt, lot::LotT& entry) {
  const auto row = s.ctx.row<lot::MovementRowT>("movements", movement_key::receipt(receipt));
  if (!row || row->reversed) return;
  entry.arrivals.push_back(
      marked::stored_form({.batch = awaited_name(s.ctx.plant(), s.ctx.id()), .receipt = receipt}));
  entry.scope->elsewhere = std::min(row->quantity, s.next.uninspected_parts);
}

/// Covers only the stock that the command names; the rejection, or nullopt.
std::optional<made> cover_named(step& s, const lot::StartInspectionT& c,
                                std::optional<decimal> wanted, lot::LotT& entry,
                                decimal& counted_twice) {
  const stock_names names{c.handling_unit, c.receipt};
  const auto named = find_named(s, names, c.location);
  if (named.why_not) return refusal(*named.why_not);
  const bool by_place = !c.location.empty() || !c.handling_unit.empty();
  // Stock without the receipt's mark may be of any receipt, so its test must not free it.
  const auto is_meant = [&c](const marked::mark& one) {
    return c.receipt.empty() || one.from.receipt == c.receipt;
  };
  const bool is_here = ledger_of(s).at_most(is_meant).is_positive();
  counted_twice = cover_stock(
      s, entry, {wanted, is_meant, by_place ? named.where : marked::line_test(), false});
  if (!by_place && !is_here) cover_in_parts(s, c.receipt, entry);
  auto& scope = *entry.scope;
  scope.shared = false;
  const auto is_unplaced = [](const lot::LotT& one) {
    return one.open && (!one.scope || !one.scope->placed);
  };
  const auto least = wanted && !c.location.empty() ? *wanted : decimal::from_micros(1);
  if (scope.quantity + scope.elsewhere >= least && scope.blocked.is_zero() &&
      (stores_lines(s) || std::ranges::none_of(s.next.lots, is_unplaced)))
    return std::nullopt;
  return made::refuse(lot::Refusal::short_stock,
                      "The lot knows too little untested stock" +
                          (names.empty() ? "" : " of " + names.text()) +
                          (c.location.empty() ? "" : " at " + c.location) +
                          " that no open inspection covers. To test returns or released stock, "
                          "first post movement 457 or 322. A retest names no stock.");
}

}  // namespace

const lot::LotT* find_inspection(const lot::StateT& state, std::string_view id) {
  const auto found = std::ranges::find(state.lots, id, &lot::LotT::inspection);
  return found == state.lots.end() ? nullptr : &*found;
}

std::vector<std::string> retested_by(const lot::StateT& state, const lot::LotT& inspected) {
  std::vector<std::string> out;
  for (const auto* one = &inspected; one && !one->retest_of.empty() && out.size() < inspections_max;
       one = find_inspection(state, one->retest_of))
    out.push_back(one->retest_of);
  return out;
}

lot::Quality quality_before_inspections(const lot::StateT& state) {
  const auto open = std::ranges::find(state.lots, true, &lot::LotT::open);
  const bool is_stopped =
      state.quality == lot::Quality::under_test || state.quality == lot::Quality::retest;
  return is_stopped && open != state.lots.end() ? open->quality_before : state.quality;
}

lot::Quality plain_quality(const lot::StateT& state) {
  const auto quality = quality_before_inspections(state);
  const bool by_portions = quality == lot::Quality::conditionally_released ||
                           (quality == lot::Quality::quarantine && state.concession);
  return by_portions && !state.portions.empty() ? lot::Quality::released : quality;
}

lot::Quality quality_without(const lot::StateT& state, std::string_view closed,
                             lot::Quality settled) {
  const bool usable =
      settled == lot::Quality::released || settled == lot::Quality::conditionally_released;
  for (const auto& other : state.lots)
    if (other.open && other.inspection != closed && !(usable && other.own_stock_only))
      return other.retest_of.empty() ? lot::Quality::under_test : lot::Quality::retest;
  return settled;
}

std::unique_ptr<lot::LotT> for_parts(const step& s, lot::LotT inspected) {
  inspected.inspection = with_plant(s, inspected.inspection);
  inspected.retest_of = with_plant(s, inspected.retest_of);
  if (!inspected.scope) inspected.scope = std::make_unique<lot::InspectionScopeT>();
  return std::make_unique<lot::LotT>(std::move(inspected));
}

made start_inspection(step& s, const lot::StartInspectionT& c) {
  if (find_inspection(s.next, c.inspection))
    return made::refuse(lot::Refusal::inspection_exists,
                        "Inspection " + c.inspection + " was started before.");
  const auto* retested = find_inspection(s.next, c.retest_of);
  if (!c.retest_of.empty() && !retested)
    return made::refuse(lot::Refusal::inspection_unknown,
                        "There is no inspection " + c.retest_of + " of this lot to retest.");
  if (s.next.lots.size() >= inspections_max)
    return made::refuse(
        lot::Refusal::too_many,
        "The lot has 5,000 inspections, which is the limit. Receive further stock into a new lot.");
  const auto wanted = c.quantity && s.any_size ? in_lot_unit(s, *c.quantity, c.unit) : std::nullopt;
  if (c.quantity && s.any_size && !wanted) return unit_refusal(s, c.unit);
  lot::LotT entry;
  entry.inspection = c.inspection;
  entry.retest_of = c.retest_of;
  const bool names_stock = !c.location.empty() || !c.handling_unit.empty() || !c.receipt.empty();
  decimal counted_twice;
  if (names_stock) {
    if (auto no = cover_named(s, c, wanted, entry, counted_twice)) return std::move(*no);
  } else if (s.any_size) {
    counted_twice = cover_stock(s, entry, {wanted});
    if (!stores_lines(s)) place_on_made_stock(s, *entry.scope, wanted.has_value());
  }
  entry.in_process = s.next.arrived.is_zero() && !s.next.order.empty();
  entry.takes_output = entry.in_process && decides_on_output(s, c);
  entry.own_stock_only = !entry.in_process && rule_of(s.ctx, "inspection.stops") == "covered_stock";
  if (wanted)
    counted_twice =
        std::max(counted_twice, entry.scope->quantity + entry.scope->elsewhere - *wanted);
  const bool with_parts =
      !names_stock && (!wanted || (entry.scope->elsewhere.is_zero() &&
                                   *wanted >= entry.scope->quantity + s.next.uninspected_parts));
  begin_inspection(s, std::move(entry), with_parts, counted_twice,
                   notice_of(s, lot::QualityChange::inspection_started));
  return s.done();
}

void follow_start(step& s, const std::string& via, const lot::FollowQualityT& c, bool only_source) {
  auto entry = entry_from(s, *c.inspection, via);
  if (find_inspection(s.next, entry.inspection)) return;
  const bool covers = c.reaches_stock && only_source;
  const bool shared = entry.scope->shared;
  const auto is_meant = covers ? marked::any_mark : is_among(c.inspection->arrivals);
  // A retest covers what a rejection has blocked, and not what the warehouse has.
  const bool was_rejected = !find_inspection(s.next, entry.retest_of) &&
                            s.next.quality == lot::Quality::rejected && only_source;
  const auto counted_twice = cover_stock(s, entry,
                                         {.which = is_meant,
                                          .retests_any_blocked = was_rejected,
                                          .possibly = is_among(c.inspection->possible_arrivals)});
  if (!stores_lines(s)) entry.scope->places.clear();
  // A retest of blocked stock has its own, and so decides on no other inspection's.
  const bool has_own_stock = stores_lines(s) && c.inspection->scope->blocked.is_positive();
  entry.scope->shared &= (covers && !has_own_stock) || shared;
  begin_inspection(s, std::move(entry), covers, counted_twice, notice_of(s, c.change, &c));
}

void close_inspection(step& s, lot::LotT inspected, lot::FollowQualityT notice) {
  const auto* heir = sharing_inspection(s.next, inspected.inspection);
  if (heir != nullptr && !heir->retest_of.empty() && heir->retest_of != inspected.inspection)
    heir = nullptr;
  ledger_of(s).relabel(
      [&](const marked::mark& one) {
        return heir != nullptr && one.awaits(inspected.inspection) &&
               one.type == lot::StockType::quality_inspection;
      },
      [heir](marked::mark& one) { one.inspection = heir->inspection; });
  lot::InspectionCancelledT event;
  event.inspection = inspected.inspection;
  event.reason = notice.reason;
  event.by_portion = in_force(s.ctx, feature::quality_portions);
  if (event.by_portion)
    event.quality =
        quality_without(s.next, inspected.inspection, quality_before_inspections(s.next));
  s.emit(std::move(event));
  watch_concession(s);
  notice.inspection = for_parts(s, std::move(inspected));
  tell_parts(s, std::move(notice));
}

made cancel_inspection(step& s, const lot::CancelInspectionT& c) {
  const auto* inspected = find_inspection(s.next, c.inspection);
  if (!inspected || !inspected->open) return s.done();
  auto notice = notice_of(s, lot::QualityChange::inspection_cancelled);
  notice.reason = c.reason;
  close_inspection(s, *inspected, std::move(notice));
  return s.done();
}

std::vector<lot::LotT> inspections_sent(step& s, std::vector<lot::StockLineT> leaving) {
  s.reindex();
  std::vector<lot::LotT> out;
  bool has_share = false;
  const auto* marks = s.lines && s.lines->leaving ? &*s.lines->leaving : nullptr;
  for (const auto& one : s.next.lots) {
    if (!one.open) continue;
    auto sent = one;
    auto& scope = *sent.scope;
    scope.quantity = scope.blocked = scope.elsewhere = {};
    for (const auto type : {lot::StockType::quality_inspection, lot::StockType::blocked})
      if (marks != nullptr)
        (type == lot::StockType::blocked ? scope.blocked : scope.quantity) =
            marks->at_most([&](const marked::mark& kind) {
              return kind.type == type && kind.awaits(one.inspection);
            });
    for (auto line : marks != nullptr ? marked::stock_list()
                                      : stock_in_scope(s.next, one, lot::Decision::accept)) {
      line.quantity = std::min(line.quantity, quantity_at(leaving, line.location, line.type));
      (line.type == lot::StockType::blocked ? scope.blocked : scope.quantity) +=
          quantity_in(withdraw(leaving, line));
    }
    scope.shared &= has_share;
    has_share |= scope.quantity.is_positive();
    if (scope.quantity.is_positive() || scope.blocked.is_positive() || scope.shared ||
        is_batch_managed(s))
      out.push_back(std::move(sent));
  }
  return out;
}

void take_inspections(step& s, const lot::TakeInT& c, const std::string& via,
                      const lot::StockLineT& arrived) {
  for (const auto& sent : c.inspections) {
    auto entry = entry_from(s, sent, via);
    for (auto* share : {&entry.scope->quantity, &entry.scope->blocked})
      *share = decimal::proportion(*share, arrived.quantity, c.quantity).value_or(*share);
    const auto there =
        quantity_at(uncovered_stock(s.next), arrived.location, lot::StockType::quality_inspection);
    deposit(entry.scope->places, stock_line_of(arrived.location, lot::StockType::quality_inspection,
                                               std::min(there, entry.scope->quantity)));
    const auto* known = find_inspection(s.next, entry.inspection);
    // The sender has it open, and so will tell this lot of its end, also for a second time.
    if (!known || (known->open ? entry.scope->quantity.is_positive() : !known->via.empty()))
      s.emit(start_of(s, entry));
  }
}

const lot::LotT* inspection_of_output(const lot::StateT& state, lot::StockType type) {
  if (type != lot::StockType::unrestricted && type != lot::StockType::quality_inspection)
    return nullptr;
  const auto found = std::ranges::find_if(
      state.lots, [](const auto& one) { return one.open && one.takes_output; });
  return found == state.lots.end() ? nullptr : &*found;
}

}  // namespace millrace::actors::batches
