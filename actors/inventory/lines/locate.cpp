// A person has looked, and states where some pieces are.
#include "actors/inventory/lines/searches.hpp"
#include "actors/inventory/stock_rules.hpp"

namespace millrace::actors::batches {
namespace {

std::optional<std::string> fault_of_search(const lot::LocateT& c, const stock_names& names) {
  if (names.empty() && c.stock == lot::Into::by_plan)
    return "Name a receipt, an inspection, a concession or a stock type.";
  if (c.found.empty()) return "`found` needs at least one place.";
  for (std::set<std::pair<bool, std::string>> seen; const auto& one : c.found)
    if (const auto& place = one.handling_unit.empty() ? one.location : one.handling_unit;
        !seen.emplace(one.handling_unit.empty(), place).second)
      return "`found` names \"" + place + "\" twice.";
  return std::nullopt;
}

/// The lot expects that an order leaves pieces alone that are not conceded to it. A count may show
/// that up to `used` were taken.
bool state_places(marked::ledger& all, const searched_marks& named,
                  const std::vector<std::pair<marked::line_test, decimal>>& found, decimal used) {
  auto before = all;
  if (all.locate(named.which, found, named.perhaps)) return true;
  all = std::move(before);
  const auto is_listed = [&](const marked::line& one) {
    return std::ranges::any_of(found, [&](const auto& place) { return place.first(one); });
  };
  all.divide_between(
      {}, used, named.which, [](marked::mark& one) { one.portion = 0; }, is_listed);
  return all.locate(named.which, found, named.perhaps);
}

std::string possible_places(const step& s, const marked::stock_list& places) {
  std::map<std::string, decimal> by_location;
  for (const auto& one : places) by_location[one.location] += one.quantity;
  std::string out;
  for (const auto& [location, quantity] : by_location)
    out += (out.empty() ? "" : ", ") + text_of(quantity, s.next) + " at \"" + location + '"';
  return out;
}

}  // namespace

made locate(step& s, const lot::LocateT& c) {
  if (auto no = needs(s, feature::stock_lines, "locate")) return std::move(*no);
  const stock_names names{{}, c.receipt, c.inspection, c.concession};
  if (auto fault = fault_of_search(c, names))
    return made::refuse_with("request.invalid", std::move(*fault));
  lot::SearchT search;
  search.receipt = c.receipt;
  search.inspection = c.inspection;
  search.concession = c.concession;
  search.stock = c.stock;
  const auto named = searched_stock(s, search);
  if (named.why_not) return refusal(*named.why_not);
  const auto& which = named.which;
  auto& all = ledger_of(s);
  const auto total = all.at_most(which);
  const auto places = all.places(which);
  if (total.is_zero())
    return made::refuse(lot::Refusal::short_stock,
                        "The lot has no such stock. Its availability lists what is in doubt.");

  // A location's quantity includes its handling units, so those that are listed go first.
  auto listed = c.found;
  std::ranges::stable_partition(listed, [](const auto& one) { return !one.handling_unit.empty(); });
  std::map<std::string, decimal> packed;
  std::vector<std::pair<marked::line_test, decimal>> found;
  for (const auto& one : listed) {
    auto quantity = in_lot_unit(s, one.quantity, one.unit);
    if (!quantity) return unit_refusal(s, one.unit);
    auto place = find_named(s, {one.handling_unit}, one.location);
    if (place.why_not) return refusal(*place.why_not);
    if (one.handling_unit.empty()) {
      place.where = [&](const marked::line& there) {
        return there.location == one.location && !marked::in_groups(all.apart)(there);
      };
      auto& count = search.found.emplace_back();
      count.location = one.location;
      count.quantity = *quantity;
      *quantity -= packed[one.location];
    } else if (const auto there = all.places(marked::any_mark, place.where); !there.empty()) {
      packed[there.front().location] += *quantity;
    }
    found.emplace_back(std::move(place.where), *quantity);
  }
  if (c.receipt.empty())
    all.unify([&](const marked::mark& one) { return which(one) && !one.is_untested(); });
  if (!state_places(all, named, found, c.concession.empty() ? decimal() : s.next.consumed))
    return made::refuse(lot::Refusal::quantities_mismatch,
                        "The quantities do not fit the reported movements. The lot has up to " +
                            text_of(total, s.next) + " of that stock: at most " +
                            possible_places(s, places) +
                            ". Report missing movements or count differences first.");
  combine_searches(s, std::move(search));
  lot::LocatedT event;
  event.receipt = c.receipt;
  event.inspection = c.inspection;
  event.concession = c.concession;
  event.stock = c.stock;
  event.found = c.found;
  event.reason = c.reason;
  event.by = by_whom(s.ctx);
  s.emit(std::move(event));
  return s.done();
}

}  // namespace millrace::actors::batches
