// An inspection's usage decision: it moves the stock that the inspection covers, here and in the
// lot's parts, and places or releases the hold that carries the inspection's id.
#include <algorithm>

#include "actors/inventory/facts/facts.hpp"
#include "actors/inventory/portions/decisions.hpp"
#include "actors/inventory/units.hpp"

namespace millrace::actors::batches {

namespace {

/// Inspection stock; for a retest also what the first lot's rejection has
/// blocked.
std::vector<lot::StockLineT> stock_to_decide(const lot::StateT& state, const lot::LotT& inspected,
                                             lot::Decision decision) {
  if (inspected.scope) return stock_in_scope(state, inspected, decision);
  std::vector<lot::StockLineT> pool;
  for (const auto& line : state.stock) {
    const bool blocked = line.type == lot::StockType::blocked && !inspected.retest_of.empty() &&
                         decision != lot::Decision::reject;
    if (line.type == lot::StockType::quality_inspection || blocked) pool.push_back(line);
  }
  return pool;
}

/// The state with the stock of parked reversals last, so that a decision on a part of the
/// inspection stock takes pieces that exist.
lot::StateT with_unmade_stock_last(step& s) {
  auto state = s.next;
  for (const auto& unmade : unmade_stock(s))
    for (auto& line : withdraw(state.stock, unmade)) state.stock.push_back(std::move(line));
  return state;
}

/// Moves `quantity` of the pool to `to`; what is there already stays without a
/// movement. False when the pool runs out.
bool move(std::vector<lot::StockLineT>& pool, decimal quantity, lot::StockType to,
          std::vector<lot::StockMoveT>& moves) {
  for (auto& line : pool) {
    const auto part = std::min(line.quantity, quantity);
    if (!part.is_positive()) continue;
    line.quantity -= part;
    quantity -= part;
    if (line.type == to) continue;
    lot::StockMoveT one;
    one.location = line.location;
    one.from = line.type;
    one.to = to;
    one.quantity = part;
    one.movement = movement_between(line.type, to);
    moves.push_back(std::move(one));
  }
  return !quantity.is_positive();
}

/// Stock that another open inspection covers as well is not freed yet: that one decides last.
void pass_on(const lot::StateT& state, const lot::LotT& inspected, lot::UsageDecidedT& event) {
  const auto* heir = inspected.scope ? sharing_inspection(state, inspected.inspection) : nullptr;
  if (!heir) return;
  const auto frees = [&](const lot::StockMoveT& one) {
    return one.from == lot::StockType::quality_inspection &&
           one.to == usable_type(state, lot::StockType::unrestricted);
  };
  event.passed_to = heir->inspection;
  for (const auto& one : event.moves)
    if (frees(one)) event.passed += one.quantity;
  std::erase_if(event.moves, frees);
}

std::string units_hold(const std::string& inspection) { return inspection + "~units"; }

decimal in_parts(const lot::LotT& inspected) {
  return inspected.scope ? decimal(inspected.scope->elsewhere) : decimal();
}

/// Checks the units that a part of the decision names, and adds them to `named`. Those that are in
/// a part of the lot are taken out of `quantity`.
std::optional<made> check_units(step& s, const lot::QuantityT& part, decimal& quantity,
                                serial_set& named) {
  const auto wrong = [](std::string why) {
    return made::refuse(lot::Refusal::serials_mismatch, std::move(why));
  };
  if (!part.serials.empty() && count_of(part.serials) != quantity)
    return wrong("A quantity of " + text_of(quantity, s.next) + " names " +
                 std::to_string(part.serials.size()) + " units.");
  for (const auto& unit : part.serials) {
    const auto row = s.ctx.row<lot::SerialRowT>("serials", unit);
    if (row && row->in_part) quantity -= decimal::from_units(1);
    if (!row || !row->order.empty() || (!row->gone.empty() && !row->in_part))
      return wrong(unit + " is not in the lot.");
    if (!named.insert(unit).second) return wrong(unit + " is named twice.");
  }
  return std::nullopt;
}

/// Removes the stock of one part from the pool: at its location, then without one. It is less than
/// `quantity` if the pool runs out.
std::vector<lot::StockLineT> take_part(std::vector<lot::StockLineT>& pool,
                                       const std::string& location, decimal quantity) {
  std::vector<lot::StockLineT> out;
  for (const bool named : {!location.empty(), false})
    for (auto& line : pool) {
      if (named ? line.location != location : !is_reachable(line, location)) continue;
      auto part = line;
      part.quantity = std::min(line.quantity, quantity);
      line.quantity -= part.quantity;
      quantity -= part.quantity;
      deposit(out, part);
    }
  return out;
}

/// Fills in the event's moves, or returns the rejection. `kept` gets the named units that are not
/// freed, and their places.
std::optional<made> plan_moves(step& s, const lot::LotT& inspected, const lot::DecideUsageT& c,
                               std::vector<lot::StockLineT> pool, lot::UsageDecidedT& event,
                               lot::HoldEntryT& kept) {
  const auto usual =
      c.decision == lot::Decision::reject ? lot::StockType::blocked : lot::StockType::unrestricted;
  auto elsewhere = in_parts(inspected);
  const auto outside = stock_of(s.next, lot::StockType::quality_inspection) - quantity_in(pool);
  auto parts = c.quantities;
  if (elsewhere.is_positive())
    std::ranges::stable_partition(parts, [&](const auto& one) { return one.stock != usual; });
  std::ranges::stable_partition(parts, [](const auto& one) { return !one.location.empty(); });
  serial_set named;
  for (const auto& part : parts) {
    auto quantity = in_lot_unit(s, part.quantity, part.unit);
    if (!quantity) return unit_refusal(s, part.unit);
    if (auto no = check_units(s, part, *quantity, named)) return no;
    // The sender may name later receipts as staying in inspection, which they do anyway.
    if (part.stock == lot::StockType::quality_inspection && *quantity > quantity_in(pool))
      *quantity -= outside;
    auto taken = take_part(pool, part.location, *quantity);
    if (part.stock == usual) {  // which is what the parts of the lot do with all their stock
      const auto there = std::min(elsewhere, *quantity - quantity_in(taken));
      elsewhere -= there;
      *quantity -= there;
    }
    if (!part.serials.empty() && part.stock != lot::StockType::unrestricted) {
      add_serials(kept.serials, part.serials);
      for (auto line : taken) {
        line.type = part.stock;
        deposit(kept.places, line);
      }
    }
    if (!move(taken, *quantity, usable_type(s.next, part.stock), event.moves))
      return made::refuse(
          lot::Refusal::quantities_mismatch,
          "The quantities exceed the stock under inspection" +
              (part.location.empty() ? "" : " at " + part.location) + '.' +
              (in_parts(inspected).is_zero()
                   ? ""
                   : ' ' + text_of(in_parts(inspected), s.next) +
                         " are in other lots or plants, and follow the decision as a whole. To "
                         "keep some of that back, hold it there first."));
  }
  if (!move(pool, quantity_in(pool), usable_type(s.next, usual), event.moves))
    return made::fault("the rest of the pool is not in the pool");
  pass_on(s.next, inspected, event);
  return std::nullopt;
}

/// Holds of the lots that this one retests, back to the first.
void release_retested(step& s, const lot::LotT& inspected, const lot::DecideUsageT& c) {
  for (const auto& id : retested_by(s.next, inspected))
    // A rejection leaves the units where they are, so their hold stays too.
    for (const auto& hold : {id, c.decision == lot::Decision::reject ? id : units_hold(id)})
      if (const auto* open = find_hold(s, hold); open && comes_from(*open, s.ctx.id(), {}))
        drop_hold(s, hold, "decided by inspection " + c.inspection, c.decided_by, {});
}

/// Whether a rejection holds only the stock that it blocks. Stock in the lot's parts is reached
/// only by a hold on the whole lot.
bool rejects_own_stock(const lot::StateT& state, const lot::LotT& inspected,
                       const std::vector<lot::StockLineT>& pool) {
  return inspected.own_stock_only && inspected.via.empty() && !pool.empty() &&
         in_parts(inspected).is_zero() &&
         (is_released(state) || quantity_in(pool) < stock_total(state));
}

/// `own_stock` is empty to hold the whole lot.
void hold_rejected(step& s, const lot::DecideUsageT& c, std::vector<lot::StockLineT> own_stock) {
  lot::HoldEntryT entry;
  entry.hold = c.inspection;
  entry.type = lot::HoldType::quality;
  entry.source = "inspection/" + c.inspection;
  entry.reason = c.reason.empty() ? "rejected by inspection " + c.inspection : c.reason;
  entry.placed_by = c.decided_by;
  entry.placed_at = s.ctx.now();
  entry.own_stock_only = !own_stock.empty();
  if (entry.own_stock_only) entry.quantity = std::make_unique<decimal>(quantity_in(own_stock));
  for (auto& line : own_stock) {
    line.type = lot::StockType::blocked;
    deposit(entry.places, line);
  }
  raise_hold(s, std::move(entry));
}

/// A stock type does not know its units, so only a hold keeps them from being shipped by name.
void hold_kept_units(step& s, const lot::DecideUsageT& c, lot::HoldEntryT kept) {
  if (kept.serials.empty() || c.decision == lot::Decision::reject) return;
  kept.hold = units_hold(c.inspection);
  kept.source = "inspection/" + c.inspection;
  kept.reason = "not released by inspection " + c.inspection;
  kept.placed_by = c.decided_by;
  raise_hold(s, std::move(kept));
}

/// An inspection that shares the stock of earlier ones decides on all of it.
decided_stock covered_by(step& s, const lot::LotT& inspected, std::vector<lot::StockLineT> pool,
                         const lot::FollowQualityT* followed) {
  decided_stock out{std::move(pool), retested_by(s.next, inspected)};
  if (followed)
    for (const auto& id : followed->retested) out.retested.push_back(as_seen_here(s, id));
  if (out.lines.empty() && inspected.scope && inspected.scope->shared)
    for (const auto& line : s.next.stock)
      if (line.type == lot::StockType::quality_inspection) out.lines.push_back(line);
  const auto is_retested = [&](const lot::PortionT& portion) {
    return !out.retested.empty() && std::ranges::any_of(portion.limits, [&](const auto& limit) {
      return limit.inspection.empty() || std::ranges::count(out.retested, limit.inspection) != 0;
    });
  };
  out.has_portion = std::ranges::any_of(portions_of(s.next), is_retested);
  const bool has_stock_in_parts =
      in_parts(inspected).is_positive() && !inspected.scope->left_before;
  out.whole_lot = out.lines.empty() && !has_stock_in_parts && !out.has_portion;
  out.takes_output = inspected.in_process || (out.whole_lot && !s.next.order.empty());
  return out;
}

/// No decision on the lot's source overrules the lot's own inspection.
bool has_own_rejection(step& s) {
  return std::ranges::any_of(s.next.lots, [&](const lot::LotT& one) {
    const auto* hold = one.via.empty() ? find_hold(s, one.inspection) : nullptr;
    return hold && is_rejection(*hold) && is_active(*hold);
  });
}

void settle_quality(step& s, const lot::LotT& inspected, lot::Quality settled,
                    lot::UsageDecidedT& event) {
  if (in_force(s.ctx, feature::quality_portions)) event.settled = settled;
  event.quality = event.decision == lot::Decision::reject
                      ? settled
                      : quality_without(s.next, inspected.inspection, settled);
}

/// `followed`: the notice by which the decision has reached this part; else nullptr.
made apply_decision(step& s, const lot::LotT inspected, const lot::DecideUsageT& c,
                    const lot::FollowQualityT* followed) {
  auto notice = notice_of(s, lot::QualityChange::usage_decided, followed);
  const auto pool = stock_to_decide(with_unmade_stock_last(s), inspected, c.decision);
  auto covered = covered_by(s, inspected, pool, followed);
  if (followed && covered.whole_lot && !followed->reaches_stock) {
    close_inspection(s, inspected, std::move(notice));
    return s.done();
  }
  lot::UsageDecidedT event;
  lot::HoldEntryT kept;
  if (auto no = plan_moves(s, inspected, c, pool, event, kept)) return std::move(*no);
  const bool rejects = c.decision == lot::Decision::reject;
  const bool own_stock = rejects && rejects_own_stock(s.next, inspected, pool);
  event.inspection = c.inspection;
  event.decision = c.decision;
  auto settled = quality_after({}, {}, c.decision);
  if (own_stock && is_released(s.next)) settled = s.next.quality;
  if (followed && inspected.quality_before == lot::Quality::rejected && has_own_rejection(s))
    settled = lot::Quality::rejected;
  settle_quality(s, inspected, settled, event);
  event.code = notice.code = c.code;
  event.reason = notice.reason = c.reason;
  event.by = notice.by = c.decided_by;
  if (auto no = add_concession(s, c.concession.get(), event)) return std::move(*no);
  if (followed && event.concession && event.concession->quantity)
    covered.allowance = in_lot_unit(s, followed->allowance, c.concession->unit);
  notice.decision = c.decision;
  notice.inspection = for_parts(s, inspected);
  if (!followed)
    for (const auto& id : covered.retested) notice.retested.push_back(with_plant(s, id));
  // A retest of a rejected lot is about all that the rejection has reached.
  notice.reaches_stock =
      followed  ? followed->reaches_stock
      : rejects ? !own_stock
                : covered.whole_lot || inspected.quality_before == lot::Quality::rejected;
  notice.concession =
      event.concession ? std::make_unique<lot::ConcessionT>(*event.concession) : nullptr;
  notice.allowance = decide_portions(s, std::move(covered), event);
  s.emit(std::move(event));
  watch_concession(s);
  if (rejects && !followed && !s.ctx.has_row("holds", c.inspection))
    hold_rejected(s, c, own_stock ? pool : std::vector<lot::StockLineT>());
  hold_kept_units(s, c, std::move(kept));
  release_retested(s, inspected, c);
  tell_parts(s, std::move(notice));
  return s.done();
}

}  // namespace

std::string_view movement_between(lot::StockType from, lot::StockType to) {
  using enum lot::StockType;
  if (from == quality_inspection && to == unrestricted) return "321";
  if (from == unrestricted && to == quality_inspection) return "322";
  if (from == quality_inspection && to == blocked) return "350";
  if (from == blocked && to == quality_inspection) return "349";
  if (from == blocked && to == unrestricted) return "343";
  if (from == unrestricted && to == blocked) return "344";
  if (from == returns && to == unrestricted) return "453";
  if (from == unrestricted && to == returns) return "454";
  if (from == returns && to == quality_inspection) return "457";
  if (from == quality_inspection && to == returns) return "458";
  if (from == returns && to == blocked) return "459";
  if (from == blocked && to == returns) return "460";
  return {};
}

lot::Quality quality_after(const lot::StateT& state, const lot::LotT& inspected,
                           lot::Decision decision) {
  if (decision == lot::Decision::reject) return lot::Quality::rejected;
  return quality_without(state, inspected.inspection,
                         decision == lot::Decision::conditional
                             ? lot::Quality::conditionally_released
                             : lot::Quality::released);
}

std::optional<made> add_concession(step& s, const lot::ConcessionT* concession,
                                   lot::UsageDecidedT& event) {
  if (event.decision != lot::Decision::conditional || !concession) return std::nullopt;
  event.concession = std::make_unique<lot::ConcessionT>(*concession);
  if (auto& limit = event.concession->quantity) {
    const auto quantity = in_lot_unit(s, *limit, concession->unit);
    if (!quantity) return unit_refusal(s, concession->unit);
    *limit = *quantity;
    event.concession->unit = s.next.unit;
  }
  return std::nullopt;
}

made decide_usage(step& s, const lot::DecideUsageT& c) {
  const auto* found = find_inspection(s.next, c.inspection);
  if (!found || !found->open)
    return made::refuse(lot::Refusal::inspection_unknown,
                        "Inspection " + c.inspection + " is not open on this lot.");
  return apply_decision(s, *found, c, nullptr);
}

made follow_end(step& s, const lot::FollowQualityT& c) {
  const auto* found = find_inspection(s.next, as_seen_here(s, c.inspection->inspection));
  if (!found || !found->open || found->via.empty()) return s.done();
  if (c.change == lot::QualityChange::inspection_cancelled) {
    close_inspection(s, *found, c);
    return s.done();
  }
  lot::DecideUsageT decision;
  decision.inspection = found->inspection;
  decision.decision = c.decision;
  decision.code = c.code;
  decision.reason = c.reason;
  decision.decided_by = c.by;
  if (c.concession) decision.concession = std::make_unique<lot::ConcessionT>(*c.concession);
  return apply_decision(s, *found, decision, &c);
}

std::optional<made> release_rejected_lot(step& s, lot::FollowQualityT notice) {
  const bool follows = notice.origin != awaited_name(s.ctx.plant(), s.ctx.id());
  if (s.next.quality != lot::Quality::rejected || (follows && has_own_rejection(s)))
    return std::nullopt;
  lot::UsageDecidedT event;
  event.decision = notice.concession ? lot::Decision::conditional : lot::Decision::accept;
  settle_quality(s, {}, quality_after({}, {}, event.decision), event);
  event.reason = notice.reason;
  event.by = notice.by;
  if (auto no = add_concession(s, notice.concession.get(), event)) return no;
  // The board has seen the last test, and so decides on what that has retested.
  decided_stock covered{.whole_lot = true};
  const auto last =
      std::ranges::find(s.next.lots.rbegin(), s.next.lots.rend(), false, &lot::LotT::open);
  if (last != s.next.lots.rend()) covered.retested = retested_by(s.next, *last);
  static_cast<void>(decide_portions(s, std::move(covered), event));
  s.emit(std::move(event));
  watch_concession(s);
  tell_parts(s, std::move(notice));
  return std::nullopt;
}

}  // namespace millrace::actors::batches
