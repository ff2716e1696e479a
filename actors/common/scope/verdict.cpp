// Three-valued logic: the alternatives of a field give their best finding, and the fields together
// their worst.
#include "actors/common/scope/verdict.hpp"

namespace millrace::actors::scopes {
namespace {

using millrace::batch::WorkEvidence;

constexpr finding matches{verdict::in};

finding undecided(std::string_view because) { return {verdict::undecided, because}; }
finding if_so(bool condition) { return condition ? matches : finding(); }

/// `is_exact`: the fact lasted for all of `when`. Otherwise it happened at some point of it.
/// The periods after the first `stated` ones are those of `scope::add_wrong_dates`.
finding within(const std::vector<span>& periods, const span& when, bool is_exact,
               std::string_view because, std::size_t stated = SIZE_MAX) {
  auto best = if_so(periods.empty());
  for (std::size_t n = 0; n < periods.size(); ++n) {
    const auto& period = periods[n];
    const bool has_end = period.until.given();
    if (when.until < period.from || (has_end && when.from > period.until)) continue;
    if (n >= stated) return undecided("a wrong clock may have given its date");
    if (is_exact || (when.from >= period.from && (!has_end || when.until <= period.until)))
      return matches;
    best = undecided(because);
  }
  return best;
}

finding judge_receipt(const scope& asked, const receipt& one) {
  const auto source = judge_source(asked, one);
  if (!one.when) return asked.received.empty() ? source : finding();
  return std::min(source,
                  within(asked.received, *one.when, false, "the time of its receipt is not exact",
                         asked.given.received.size()));
}

/// Stock that came by a receipt was made before it, at a time that nobody has reported. That
/// matters only for a named product; otherwise every raw material would be in doubt.
finding judge_received_product(const scope& asked, const receipt& one) {
  if (!one.when || asked.given.material.empty() || !asked.given.equipment.empty()) return {};
  const auto made = span_of(one.is_bought ? timestamp() : one.when->from, one.when->until);
  const auto unknown = undecided("it came by a receipt, which does not say when it was made");
  return std::min(unknown, within(asked.made, made, false, {}));
}

finding judge_making(const scope& asked, const lot_evidence& lot) {
  auto best = if_so(!asked.asks_work());
  if (best.is == verdict::in) return best;
  for (const auto& one : lot.work) best = std::max(best, judge_work(asked, one));
  for (const auto& one : lot.receipts) best = std::max(best, judge_received_product(asked, one));
  return best;
}

finding judge_expiry(const scope& asked, const lot_evidence& lot) {
  if (asked.expires.empty()) return matches;
  constexpr std::string_view changed = "its packs may bear another expiry date";
  auto best = lot.expiries.empty() ? undecided("it has no expiry date") : finding();
  for (const auto& one : lot.expiries)
    best = std::max(best, within(asked.expires, one, false, changed));
  for (const auto at : lot.likely_expiries)
    best = std::max(best,
                    std::min(undecided(changed), within(asked.expires, span_of(at, at), true, {})));
  return best;
}

judgement judge_fields(const scope& asked, const lot_evidence& lot) {
  auto received = if_so(!asked.asks_receipts());
  for (const auto& one : lot.receipts) received = std::max(received, judge_receipt(asked, one));
  auto origin = std::min(received, judge_making(asked, lot));
  if (const auto before = span_of({}, lot.unread_source_at); before.until.given()) {
    constexpr std::string_view because = "it is a part of a lot whose records were not read";
    origin =
        std::max(origin, std::min({undecided(because), within(asked.made, before, false, because),
                                   within(asked.received, before, false, because)}));
  }
  const auto found = std::min(origin, judge_expiry(asked, lot));
  const bool by_unit = !asked.given.serial.empty();
  if (found.is == verdict::out || (by_unit && lot.units.empty())) return {};

  const auto whole = asked.given.contains.empty() ? verdict::in : lot.has.whole;
  if (whole == verdict::in && !by_unit) return {found};
  names units;
  for (const auto& unit : by_unit ? lot.units : lot.has.units)
    if (whole == verdict::in || lot.has.units.contains(unit)) units.push_back(unit);
  const auto rest =
      whole == verdict::undecided ? undecided("not all of its inputs are reported") : finding();
  if (found.is == verdict::in) return {rest, std::move(units)};
  return {units.empty() ? rest : found};
}

}  // namespace

bool may_name(const scope& asked, std::string_view id, std::string_view erp_id,
              std::string_view material) {
  const auto& given = asked.given;
  return allows(given.material, material) &&
         (allows(given.batch, id) || has(given.batch, asked.plant + '/' + std::string(id)) ||
          (!given.material.empty() && has(given.batch, erp_id)));
}

finding judge_source(const scope& asked, const receipt& one) {
  const auto& given = asked.given;
  if (!allows(given.supplier_lot, one.supplier_lot)) return {};
  if (allows(given.supplier, one.supplier)) return matches;
  if (!one.supplier.empty()) return {};
  // The supplier's own lot number identifies a delivery well enough.
  if (!given.supplier_lot.empty()) return matches;
  return one.when ? undecided("one of its receipts names no supplier") : finding();
}

finding judge_work(const scope& asked, const millrace::batch::WorkT& work) {
  const auto& wanted = asked.given.equipment;
  if (work.shows == (wanted.empty() ? WorkEvidence::equipment : WorkEvidence::time)) return {};
  auto place = if_so(allows(wanted, work.equipment));
  if (!wanted.empty() && work.equipment.empty())
    place = undecided("no report says on which equipment it was made");
  if (!wanted.empty() && work.presumed)
    place = std::min(place, undecided("the scope and its report may name a line and its machine"));
  const auto time =
      within(asked.made, span_of(work.from, work.until), work.exact,
             "no report says exactly when the work on it was done", asked.given.made.size());
  const auto lot =
      work.shared ? undecided("its order has such work, which no posted report assigns to a lot")
                  : matches;
  return std::min({place, time, lot});
}

judgement judge(const scope& asked, const lot_evidence& lot) {
  if (lot.material.empty() || !may_name(asked, lot.id, lot.erp_id, lot.material)) return {};
  auto out = judge_fields(asked, lot);
  out.named_units.assign(lot.units.begin(), lot.units.end());
  for (const auto& one : lot.receipts)
    if (!asked.given.supplier_lot.empty() && judge_source(asked, one).is == verdict::in)
      out.supplier_lots.push_back(one.supplier_lot);
  return out;
}

}  // namespace millrace::actors::scopes
