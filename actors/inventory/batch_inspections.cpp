// Inspections of a lot: testing begins, ends, and the usage decision moves
// inspection stock and places or releases the hold that carries the
// inspection's id.
#include <algorithm>

#include "actors/inventory/facts/facts.hpp"
#include "actors/inventory/units.hpp"

namespace millrace::actors::batches {

namespace {

constexpr std::size_t lots_max = 5'000;

const lot::LotT* find_lot(const lot::StateT& state, std::string_view inspection) {
  for (const auto& one : state.lots)
    if (one.inspection == inspection) return &one;
  return nullptr;
}

/// Inspection stock; for a retest also what the first lot's rejection has
/// blocked.
std::vector<lot::StockLineT> decided_stock(const lot::StateT& state, const lot::LotT& inspected,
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

/// Checks the units that a part of the decision names, and adds them to `named`.
std::optional<made> check_units(step& s, const lot::QuantityT& part, decimal quantity,
                                serial_set& named) {
  const auto wrong = [](std::string why) {
    return made::refuse(lot::Refusal::serials_mismatch, std::move(why));
  };
  if (!part.serials.empty() && count_of(part.serials) != quantity)
    return wrong("A quantity of " + text_of(quantity, s.next) + " names " +
                 std::to_string(part.serials.size()) + " units.");
  for (const auto& unit : part.serials) {
    const auto row = s.ctx.row<lot::SerialRowT>("serials", unit);
    if (!row || !row->order.empty() || !row->gone.empty())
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
                               lot::UsageDecidedT& event, lot::HoldEntryT& kept) {
  auto pool = decided_stock(with_unmade_stock_last(s), inspected, c.decision);
  const auto outside = stock_of(s.next, lot::StockType::quality_inspection) - quantity_in(pool);
  auto parts = c.quantities;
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
    if (!part.serials.empty() && part.stock != lot::StockType::unrestricted) {
      add_serials(kept.serials, part.serials);
      for (auto line : taken) {
        line.type = part.stock;
        deposit(kept.places, line);
      }
    }
    if (!move(taken, *quantity, usable_type(s.next, part.stock), event.moves))
      return made::refuse(lot::Refusal::quantities_mismatch,
                          "The quantities exceed the stock under inspection" +
                              (part.location.empty() ? "" : " at " + part.location) + '.');
  }
  const auto usual =
      c.decision == lot::Decision::reject ? lot::StockType::blocked : lot::StockType::unrestricted;
  if (!move(pool, quantity_in(pool), usable_type(s.next, usual), event.moves))
    return made::fault("the rest of the pool is not in the pool");
  pass_on(s.next, inspected, event);
  return std::nullopt;
}

/// Holds of the lots that this one retests, back to the first.
void release_retested(step& s, const lot::LotT& inspected, const lot::DecideUsageT& c) {
  std::size_t steps = 0;
  for (std::string id = inspected.retest_of; !id.empty() && steps++ < lots_max;) {
    // A rejection leaves the units where they are, so their hold stays too.
    for (const auto& hold : {id, c.decision == lot::Decision::reject ? id : units_hold(id)})
      if (const auto* open = find_hold(s, hold); open && comes_from(*open, s.ctx.id(), {}))
        drop_hold(s, hold, "decided by inspection " + c.inspection, c.decided_by, {});
    const auto* before = find_lot(s.next, id);
    id = before ? before->retest_of : std::string();
  }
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
  for (const auto& other : state.lots)
    if (other.open && other.inspection != inspected.inspection)
      return other.retest_of.empty() ? lot::Quality::under_test : lot::Quality::retest;
  return decision == lot::Decision::conditional ? lot::Quality::conditionally_released
                                                : lot::Quality::released;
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

made start_inspection(step& s, const lot::StartInspectionT& c) {
  if (find_lot(s.next, c.inspection))
    return made::refuse(lot::Refusal::inspection_exists,
                        "Inspection " + c.inspection + " was started before.");
  if (!c.retest_of.empty() && !find_lot(s.next, c.retest_of))
    return made::refuse(lot::Refusal::inspection_unknown,
                        "There is no inspection " + c.retest_of + " of this lot to retest.");
  if (s.next.lots.size() >= lots_max)
    return made::refuse(
        lot::Refusal::too_many,
        "The lot has 5,000 inspections, which is the limit. Receive further stock into a new lot.");
  lot::InspectionStartedT event;
  event.inspection = c.inspection;
  event.retest_of = c.retest_of;
  event.material = s.next.material;
  event.quantity = stock_of(s.next, lot::StockType::quality_inspection);
  if (!c.retest_of.empty()) event.quantity += stock_of(s.next, lot::StockType::blocked);
  event.unit = s.next.unit;
  if (s.any_size) {
    const auto wanted = c.quantity ? in_lot_unit(s, *c.quantity, c.unit) : std::nullopt;
    if (c.quantity && !wanted) return unit_refusal(s, c.unit);
    event.scope = std::make_unique<lot::InspectionScopeT>(
        scope_for(s.next, wanted, find_lot(s.next, c.retest_of)));
    if (!event.scope->shared) event.quantity = event.scope->quantity + event.scope->blocked;
  }
  s.emit(std::move(event));
  return s.done();
}

made cancel_inspection(step& s, const lot::CancelInspectionT& c) {
  const auto* inspected = find_lot(s.next, c.inspection);
  if (!inspected || !inspected->open) return s.done();
  lot::InspectionCancelledT event;
  event.inspection = c.inspection;
  event.reason = c.reason;
  s.emit(std::move(event));
  return s.done();
}

made decide_usage(step& s, const lot::DecideUsageT& c) {
  const auto* found = find_lot(s.next, c.inspection);
  if (!found || !found->open)
    return made::refuse(lot::Refusal::inspection_unknown,
                        "Inspection " + c.inspection + " is not open on this lot.");
  const lot::LotT inspected = *found;
  lot::UsageDecidedT event;
  lot::HoldEntryT kept;
  if (auto no = plan_moves(s, inspected, c, event, kept)) return std::move(*no);
  event.inspection = c.inspection;
  event.decision = c.decision;
  event.quality = quality_after(s.next, inspected, c.decision);
  event.code = c.code;
  event.reason = c.reason;
  event.by = c.decided_by;
  if (auto no = add_concession(s, c.concession.get(), event)) return std::move(*no);
  s.emit(std::move(event));
  watch_concession(s);
  if (c.decision == lot::Decision::reject && !s.ctx.has_row("holds", c.inspection)) {
    lot::HoldEntryT entry;
    entry.hold = c.inspection;
    entry.type = lot::HoldType::quality;
    entry.source = "inspection/" + c.inspection;
    entry.reason = c.reason.empty() ? "rejected by inspection " + c.inspection : c.reason;
    entry.placed_by = c.decided_by;
    entry.placed_at = s.ctx.now();
    raise_hold(s, std::move(entry));
  }
  // A stock type does not know its units, so only a hold keeps them from being shipped by name.
  if (!kept.serials.empty() && c.decision != lot::Decision::reject) {
    kept.hold = units_hold(c.inspection);
    kept.source = "inspection/" + c.inspection;
    kept.reason = "not released by inspection " + c.inspection;
    kept.placed_by = c.decided_by;
    raise_hold(s, std::move(kept));
  }
  release_retested(s, inspected, c);
  return s.done();
}

}  // namespace millrace::actors::batches
