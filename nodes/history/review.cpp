// A supplier lot is accounted for if neither it nor anything made from it has a gap. The gaps are
// those that make a recall incomplete, so they are followed upwards once, for all supplier lots.
#include "nodes/history/review.hpp"

#include <algorithm>

#include "actors/common/percent.hpp"
#include "actors/inventory/history/past.hpp"
#include "nodes/adapters/kit/erp_commands.hpp"
#include "schemas/time_zone.hpp"

namespace millrace::past {
namespace {

struct gap {
  std::string_view cause, lot;
  decimal quantity, percent;  // of what entered the lot
};

std::optional<gap> gap_of(std::string_view id, const lot_history& lot, const plant_picture& site,
                          const review_terms& terms) {
  auto past = lot.totals;
  if (const auto known = site.lots.find(id); known != site.lots.end()) {
    past.opening = known->second.opening;
    past.carried = known->second.carried;
  }
  const actors::past_totals totals(past);
  const auto entered = past.has_origin
                           ? decimal(past.entered)
                           : totals.arrived + past.opening - std::min(totals.counted, decimal());
  const auto tolerance = actors::percent_of(entered, terms.tolerance_percent);
  decimal elsewhere;
  for (const auto& m : lot.moved)
    if (m.what == action::departure && m.partner.starts_with(connectors::other_site_prefix))
      elsewhere += m.quantity;
  const auto found = [&](std::string_view cause, decimal quantity) {
    return gap{
        cause, id, quantity,
        decimal::proportion(quantity, decimal::from_units(100), entered).value_or(decimal())};
  };
  if (-totals.counted > tolerance) return found("missing", -totals.counted);
  if (past.untraced.is_positive()) return found("untraced", past.untraced);
  if (totals.excess > tolerance) return found("excess", totals.excess);
  if (elsewhere.is_positive()) return found("other_plant", elsewhere);
  if (past.carried > tolerance && !past.may_be_in.empty())
    return found("unconfirmed", past.carried);
  if (!past.returned_as.empty()) return found("returned", {});
  if (terms.unread_materials.contains("") ||
      terms.unread_materials.contains(std::string(lot.material)))
    return found("unread", {});
  return std::nullopt;
}

/// By lot: the worst gap of it or of its products. `gaps` has the worst first.
std::map<std::string_view, const gap*> spread_upwards(const std::vector<gap>& gaps,
                                                      const ledger& history) {
  std::map<std::string_view, std::vector<std::string_view>> inputs;
  for (const auto& m : history.all())
    if (m.what == action::issue)
      for (const auto output : history.outputs_of(m)) inputs[output].push_back(m.lot);
  std::map<std::string_view, const gap*> out;
  for (const auto& one : gaps)
    for (std::vector open{one.lot}; !open.empty();) {
      const auto lot = open.back();
      open.pop_back();
      if (out.emplace(lot, &one).second) std::ranges::copy(inputs[lot], std::back_inserter(open));
    }
  return out;
}

struct delivery {
  const movement* receipt = nullptr;  // the first
  const gap* worst = nullptr;
};

std::vector<delivery> supplier_lots_of(const ledger& history,
                                       const std::map<std::string_view, const gap*>& gaps) {
  std::map<std::array<std::string_view, 3>, delivery> all;
  for (const auto& m : history.all()) {
    if (m.what != action::receipt || m.lot == m.material) continue;
    auto& one = all[{m.partner, m.supplier_lot, m.supplier_lot.empty() ? m.lot : ""}];
    if (one.receipt == nullptr || m.at < one.receipt->at) one.receipt = &m;
    if (const auto found = gaps.find(m.lot);
        found != gaps.end() && (one.worst == nullptr || found->second < one.worst))
      one.worst = found->second;
  }
  std::vector<delivery> out;
  out.reserve(all.size());
  for (const auto& one : all) out.push_back(one.second);
  std::ranges::stable_sort(
      out, {}, [](const delivery& one) { return std::pair(one.worst == nullptr, one.worst); });
  return out;
}

json_value gap_json(const delivery& one, const ledger& history, const plant_picture& site) {
  const auto& [cause, lot, quantity, percent] = *one.worst;
  auto where = json_value::make_object({{"batch", lot},
                                        {"quantity", quantity.to_string()},
                                        {"percent", percent.micros() / decimal::scale}});
  auto out = json_value::make_object(
      {{"supplier", one.receipt->partner},
       {"supplier_lot", one.receipt->supplier_lot},
       {"batch", one.receipt->lot},
       {"cause", cause},
       {"where", with_material(where, site, history.lots().at(lot).material)}});
  if (one.receipt->at.given()) out.set("received_at", one.receipt->at.to_string());
  return with_material(out, site, one.receipt->material);
}

}  // namespace

json_value& with_material(json_value& entry, const plant_picture& site,
                          std::string_view material_id) {
  const auto known = site.materials.find(material_id);
  const bool exists = known != site.materials.end();
  return entry.set("material", material_id)
      .set("description", exists ? known->second.description : "")
      .set("unit", exists ? known->second.base_unit : "");
}

json_value review_of(const ledger& history, const plant_picture& site, const review_terms& terms) {
  std::vector<gap> gaps;
  std::size_t older = 0;
  for (const auto& [id, lot] : history.lots()) {
    if (const auto found = gap_of(id, lot, site, terms)) gaps.push_back(*found);
    older += lot.totals.has_origin || id == lot.material ? 0 : 1;
  }
  std::ranges::stable_sort(gaps, std::greater(), &gap::percent);
  const auto deliveries = supplier_lots_of(history, spread_upwards(gaps, history));
  std::map<std::string, std::array<std::size_t, 2>> by_month;  // all, and accounted for
  std::map<std::string_view, std::size_t> by_cause;
  json_value::array worst, months, causes;
  for (const auto& one : deliveries) {
    auto& month =
        by_month[one.receipt->at.given() ? local_date(one.receipt->at, site.zone).substr(0, 7)
                                         : ""];
    ++month[0];
    ++(one.worst == nullptr ? month[1] : by_cause[one.worst->cause]);
    if (one.worst != nullptr && worst.size() < terms.limit)
      worst.push_back(gap_json(one, history, site));
  }
  for (const auto& [month, counts] : by_month)
    months.push_back(json_value::make_object(
        {{"month", month}, {"supplier_lots", counts[0]}, {"accounted", counts[1]}}));
  for (const auto& [cause, count] : by_cause)
    causes.push_back(json_value::make_object({{"cause", cause}, {"supplier_lots", count}}));
  auto out = json_value::make_object(
      {{"lots", history.lots().size()},
       {"older_lots", older},
       {"stock_confirmed", history.is_counted()},
       {"supplier_lots", deliveries.size()},
       {"accounted", std::ranges::count(deliveries, nullptr, &delivery::worst)},
       {"months", std::move(months)},
       {"causes", std::move(causes)},
       {"gaps", std::move(worst)}});
  if (const auto [first, last] = span_of(history.all()); first.given())
    out.set("first_at", first.to_string()).set("last_at", last.to_string());
  add_incidents(out, history, site, terms.limit);
  return out;
}

}  // namespace millrace::past
