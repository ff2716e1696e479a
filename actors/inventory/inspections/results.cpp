// A usage decision renames marks. Where it does not say which pieces it blocks, they may be
// wherever its stock may be.
#include "actors/inventory/inspections/inspections.hpp"
#include "actors/inventory/lines/names.hpp"
#include "actors/inventory/packing/groups.hpp"
#include "actors/inventory/records/movement_keys.hpp"
#include "actors/inventory/stock_rules.hpp"
#include "actors/inventory/unit_places.hpp"

namespace millrace::actors::batches {
namespace {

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

/// A decision on a whole handling unit is one on its units, also after they are unpacked.
void name_packed_units(step& s, lot::QuantityT& part, decimal quantity) {
  if (part.handling_unit.empty() || !part.serials.empty()) return;
  for (const auto& id : with_inner_units(s, part.handling_unit))
    add_serials(part.serials, packed_in(s, id).row.serials);
  if (count_of(part.serials) != quantity) part.serials.clear();
}

class result_giver {
 public:
  result_giver(step& s, const lot::LotT& inspected, const lot::DecideUsageT& c, std::string hold)
      : s_(s),
        all_(ledger_of(s)),
        inspected_(inspected),
        hold_(std::move(hold)),
        usual_(c.decision == lot::Decision::reject ? lot::StockType::blocked
                                                   : lot::StockType::unrestricted),
        elsewhere_(in_parts(inspected)),
        outside_(stock_of(s.next, lot::StockType::quality_inspection) -
                 all_.at_most(&marked::mark::picked)) {
    if (const auto* heir =
            inspected.scope ? sharing_inspection(s.next, inspected.inspection) : nullptr)
      heir_ = heir->inspection;
    decimal listed;
    for (const auto& part : c.quantities)
      listed =
          decimal::checked_add(listed, in_lot_unit(s, part.quantity, part.unit).value_or(decimal()))
              .value_or(listed);
    // Among several quantities of inspection stock, any may be meant to stay behind.
    constexpr auto tested = lot::StockType::quality_inspection;
    lists_all_stock_ = listed == stock_of(s.next, tested) + elsewhere_ &&
                       std::ranges::count(c.quantities, tested, &lot::QuantityT::stock) == 1;
  }

  [[nodiscard]] lot::StockType usual() const { return usual_; }
  [[nodiscard]] const std::string& heir() const { return heir_; }
  [[nodiscard]] const std::vector<lot::QuantityT>& kept_back() const { return kept_back_; }

  /// Call for the named parts first, and for those with the usual result last.
  std::optional<made> give(const lot::QuantityT& part, decimal quantity,
                           const std::string& unit_hold) {
    const stock_names names{part.handling_unit, part.receipt};
    auto named = find_named(s_, names, part.location);
    if (named.why_not)
      return in_parts(inspected_).is_positive() ? too_much(part, names) : refusal(*named.why_not);
    const auto which = [&](const marked::mark& one) { return one.picked && named.which(one); };
    if (names.empty() && all_.at_most(which, named.where) < quantity)
      named.where = [&part](const marked::line& one) {
        return is_reachable(one.stock(), part.location);
      };
    const auto change = result(part.stock, unit_hold);
    quantity -= give_units(part.serials, which, named.where, change);
    const auto there = all_.at_most(which, named.where) - claimed_;
    const auto away = may_be_in_parts(part) ? away_at_most(part.receipt) : decimal();
    // The sender may name later receipts as staying in inspection, which they do anyway.
    const bool follows = !inspected_.via.empty();
    if (part.stock == lot::StockType::quality_inspection && !follows &&
        (quantity > there + away ||
         (lists_all_stock_ && names.empty() && away.is_positive() && quantity >= outside_))) {
      const auto later = std::min(quantity, outside_);
      quantity -= later;
      outside_ -= later;
    }
    if (follows || (away.is_positive() && quantity.is_positive() && quantity <= there + away)) {
      all_.unify(which);
      all_.divide_between(follows ? decimal() : std::max(decimal(), quantity - away), quantity,
                          which, change);
      kept_back_.emplace_back(part).quantity = quantity;
      kept_back_.back().unit = s_.next.unit;
      return std::nullopt;
    }
    if (part.stock == usual_) {  // which is what the parts of the lot do with all their stock
      const auto in_part = std::clamp(quantity - there, decimal(), elsewhere_);
      elsewhere_ -= in_part;
      quantity -= in_part;
    }
    if (quantity > there) return too_much(part, names);
    if (part.stock == usual_ && names.empty() && part.location.empty())
      claimed_ += quantity;
    else
      divide(quantity, which, named.where, change);
    return std::nullopt;
  }

  /// What no quantity has named, as far as it is certainly in this lot.
  [[nodiscard]] decimal rest() const {
    return quantity_in(all_.places()) - all_.at_most(std::not_fn(&marked::mark::picked)) - claimed_;
  }

  void give_rest() { all_.relabel(&marked::mark::picked, result(usual_, {})); }

 private:
  /// Pieces that an acceptance keeps back without a place may be in any lot that has its stock.
  [[nodiscard]] bool may_be_in_parts(const lot::QuantityT& part) const {
    return usual_ == lot::StockType::unrestricted && part.stock != usual_ &&
           part.location.empty() && part.handling_unit.empty() && part.serials.empty() &&
           stores_lines(s_);
  }

  /// How much of the inspected stock, or of one of its receipts, the parts may have.
  [[nodiscard]] decimal away_at_most(const std::string& receipt) const {
    const auto row = s_.ctx.row<lot::MovementRowT>("movements", movement_key::receipt(receipt));
    const auto is_other = [&](const marked::mark& one) { return one.from.receipt != receipt; };
    if (receipt.empty() || !row) return in_parts(inspected_);
    const auto here = stock_total(s_.next) - all_.at_most(is_other);
    return std::clamp(row->quantity - here, decimal(), in_parts(inspected_));
  }

  /// Stock that another open inspection covers as well is not freed yet: that one decides last.
  [[nodiscard]] marked::mark_change result(lot::StockType type,
                                           const std::string& unit_hold) const {
    return [this, type, unit_hold](marked::mark& one) {
      one.picked = false;
      if (type == lot::StockType::unrestricted && one.type == lot::StockType::quality_inspection &&
          !heir_.empty()) {
        one.inspection = heir_;
        return;
      }
      one.type = usable_type(s_.next, type);
      one.decided = !marked::is_usable(type);
      one.inspection = one.decided ? inspected_.inspection : std::string();
      if (!unit_hold.empty()) one.holds.insert(unit_hold);
      if (!hold_.empty() && type == lot::StockType::blocked) one.holds.insert(hold_);
    };
  }

  void divide(decimal quantity, const marked::mark_test& which, const marked::line_test& where,
              const marked::mark_change& change) {
    const auto has_it = [&](const marked::line& one) {
      return where(one) && one.at_most(which).is_positive();
    };
    if (quantity.is_positive() && quantity < quantity_in(all_.places(marked::any_mark, has_it)))
      all_.unify(which, where);
    all_.divide(std::min(quantity, all_.at_most(which, where)), which, change, where);
  }

  /// Units are where they were packed or last reported. Returns how many the lot has found there.
  decimal give_units(const serials& units, const marked::mark_test& which,
                     const marked::line_test& where, const marked::mark_change& change) {
    std::map<std::pair<std::string, std::string>, decimal> places;
    for (const auto& unit : units)
      if (const auto row = s_.ctx.row<lot::SerialRowT>("serials", unit); row && !row->in_part)
        places[{row->packed_in,
                row->packed_in.empty() ? place_of(s_, {&unit, 1}).location.value_or("") : ""}] +=
            decimal::from_units(1);
    places.erase({"", ""});
    decimal found;
    for (const auto& [place, count] : places) {
      const auto there = [&where, own = find_named(s_, {place.first}, place.second).where](
                             const marked::line& one) { return where(one) && own(one); };
      if (all_.at_most(which, there) < count) continue;
      divide(count, which, there, change);
      found += count;
    }
    return found;
  }

  [[nodiscard]] made too_much(const lot::QuantityT& part, const stock_names& names) const {
    auto why = "The quantities exceed the stock under inspection" +
               (names.empty() ? "" : " of " + names.text()) +
               (part.location.empty() ? "" : " at " + part.location) + '.';
    if (const auto sent = in_parts(inspected_); sent.is_positive())
      why += ' ' + text_of(sent, s_.next) +
             " are in other lots or plants. To keep a pallet or a place back there, hold it there "
             "first.";
    return made::refuse(lot::Refusal::quantities_mismatch, std::move(why));
  }

  step& s_;
  marked::ledger& all_;
  const lot::LotT& inspected_;
  std::string hold_, heir_;
  lot::StockType usual_;
  decimal elsewhere_, outside_, claimed_;
  bool lists_all_stock_ = false;
  std::vector<lot::QuantityT> kept_back_;
};

}  // namespace

marked::stock_list pick_decided_stock(step& s, const lot::LotT& inspected, lot::Decision decision) {
  const bool rejects = decision == lot::Decision::reject;
  std::set<std::string_view> covered{inspected.inspection};
  if (rejects && inspected.scope && inspected.scope->shared)
    for (auto earlier = s.next.lots.begin(); earlier->inspection != inspected.inspection; ++earlier)
      covered.insert(earlier->inspection);
  auto& all = ledger_of(s);
  all.relabel(
      [&](const marked::mark& one) {
        const bool is_tested = one.type == lot::StockType::quality_inspection;
        if (!inspected.scope)
          return is_tested ||
                 (one.type == lot::StockType::blocked && !inspected.retest_of.empty() && !rejects);
        return one.awaits(inspected.inspection) ||
               (is_tested && !one.decided && covered.contains(one.inspection));
      },
      [](marked::mark& one) { one.picked = true; });
  return all.places(&marked::mark::picked);
}

std::optional<made> give_results(step& s, const lot::LotT& inspected, const lot::DecideUsageT& c,
                                 const std::string& hold, lot::UsageDecidedT& event,
                                 lot::HoldEntryT& kept, lot::FollowQualityT& notice) {
  result_giver giver(s, inspected, c, hold);
  const auto of_heir = [&] {
    return ledger_of(s).at_most(
        [&](const marked::mark& one) { return !giver.heir().empty() && one.awaits(giver.heir()); });
  };
  const auto heir_had = of_heir();
  auto parts = c.quantities;
  std::ranges::stable_sort(parts, {}, [&](const auto& one) {
    return std::tuple(one.receipt.empty(), one.serials.empty(), one.handling_unit.empty(),
                      one.location.empty(), one.stock == giver.usual());
  });
  serial_set named;
  for (auto& part : parts) {
    auto quantity = in_lot_unit(s, part.quantity, part.unit);
    if (!quantity) return unit_refusal(s, part.unit);
    name_packed_units(s, part, *quantity);
    if (auto no = check_units(s, part, *quantity, named)) return no;
    const bool keeps_units = !part.serials.empty() && part.stock != lot::StockType::unrestricted &&
                             c.decision != lot::Decision::reject;
    if (keeps_units) add_serials(kept.serials, part.serials);
    if (auto no = giver.give(part, *quantity, keeps_units ? kept.hold : std::string())) return no;
  }
  const auto frees = [&](const auto& one) {
    return one.stock == lot::StockType::unrestricted && one.stock == giver.usual();
  };
  if (!parts.empty() && std::ranges::all_of(parts, frees) && giver.rest().is_positive() &&
      stores_lines(s))
    return made::refuse(lot::Refusal::quantities_mismatch,
                        "The quantities free only a part of the stock. Also list the other " +
                            text_of(giver.rest(), s.next) +
                            ", as quality_inspection or blocked stock.");
  giver.give_rest();
  if (inspected.via.empty()) notice.kept_back = giver.kept_back();
  event.passed_to = giver.heir();
  event.passed = of_heir() - heir_had;
  event.moves = settle_moves(s);
  return std::nullopt;
}

}  // namespace millrace::actors::batches
