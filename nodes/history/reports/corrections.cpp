// The overlap is found in a first ledger, in which answers, repeats and reversals are settled. The
// second one then finds losses and suspects without it.
#include "nodes/history/reports/corrections.hpp"

#include <limits>
#include <utility>

#include "actors/inventory/history/live_overlap.hpp"
#include "actors/inventory/stock_lines.hpp"

namespace millrace::past {
namespace {

// No import has these numbers, and an upload has the highest.
constexpr auto dropped_row_source = std::numeric_limits<std::uint32_t>::max() - 1;
constexpr auto reflected_sum_source = dropped_row_source - 1;
constexpr auto further_stock_source = dropped_row_source - 2;
constexpr auto reported_origin_source = dropped_row_source - 3;
constexpr auto no_gain_source = dropped_row_source - 4;
constexpr auto overlap_doubt_source = dropped_row_source - 5;  // the lowest

}  // namespace

void report_corrections::add_to(movements& all, const plant_reports& reported) {
  if (reported.lots.empty()) return;
  const ledger history(all, false);
  std::set<std::string_view> stopped;
  for (const auto* rows : {&std::as_const(all), &history.all()})  // before and after the answers
    for (const auto& m : *rows)
      if (m.type != batch::StockType::unrestricted || is_block_or_mark(m.what))
        stopped.insert(m.lot);
  for (const auto& [id, lot] : history.lots())
    if (actors::stopped_in(lot.totals.stock).is_positive()) stopped.insert(id);
  for (const auto& one : overlaps_of(history, reported)) {
    for (const auto* m : one.repeats) all.emplace_back(*m).source = dropped_row_source;
    if (one.is_only_listed && !one.is_doubted && !stopped.contains(one.lot)) {
      for (const auto& m : one.moved)
        if (m.what == action::stock) all.emplace_back(m).source = dropped_row_source;
      continue;
    }
    const auto add = [&](std::uint32_t source, decimal quantity, timestamp at) {
      all.push_back({.source = source,
                     .quantity = quantity,
                     .at = at,
                     .lot = one.lot,
                     .material = one.material});
    };
    add(reflected_sum_source, one.reflected + one.further, {});
    add(further_stock_source, one.further, one.further_from);
    if (one.created_at.given()) add(reported_origin_source, {}, one.created_at);
    // The report that created a lot may be the same goods as the files' stock, unless a later count
    // has both.
    if (!reported.lots.find(one.lot)->second.past.carries &&
        !(one.created_at.given() && one.reflected.is_positive()))
      add(no_gain_source, {}, {});
    if (one.is_doubted) add(overlap_doubt_source, {}, {});
  }
}

report_corrections::report_corrections(movements& all) {
  for (; !all.empty(); all.pop_back()) {
    const auto& m = all.back();
    if (m.source == dropped_row_source)
      dropped_.emplace(m.lot, m);
    else if (m.source >= overlap_doubt_source && m.source < dropped_row_source)
      others_[{m.lot, m.source}] = m;
    else
      break;
  }
}

void report_corrections::drop_reported_rows(movements& all) {
  if (dropped_.empty()) return;
  const auto facts = [](const movement& m) {
    return std::tie(m.what, m.quantity, m.at, m.reference, m.partner, m.supplier_lot, m.output);
  };
  std::erase_if(all, [&](const movement& m) {
    for (auto [at, end] = dropped_.equal_range(m.lot); at != end; ++at)
      if (facts(at->second) == facts(m)) {
        dropped_.erase(at);
        return true;
      }
    return false;
  });
}

const movement* report_corrections::find(std::string_view id, std::uint32_t source) const {
  const auto found = others_.find({id, source});
  return found == others_.end() ? nullptr : &found->second;
}

void report_corrections::add_lots(lot_map& lots) const {
  for (const auto& [key, m] : others_) lots.try_emplace(m.lot, lot_history{m.material, {}});
}

movement report_corrections::further_stock(std::string_view id) const {
  const auto* found = find(id, further_stock_source);
  return found == nullptr || found->quantity.is_zero() ? movement() : *found;
}

void report_corrections::set_carried(std::string_view id, batch::PastT& totals) const {
  const auto* reflected = find(id, reflected_sum_source);
  if (reflected == nullptr) return;
  const auto carried = actors::quantity_in(totals.stock) - reflected->quantity;
  totals.carried = find(id, no_gain_source) == nullptr ? carried : std::min(carried, decimal());
  totals.carries = true;
  if (const auto* origin = find(id, reported_origin_source)) {
    totals.has_origin = true;
    totals.first_at = origin->at;
  }
}

void report_corrections::add_doubts(lot_map& lots) const {
  for (const auto& [key, m] : others_)
    if (m.source == overlap_doubt_source) lots.at(m.lot).totals.overlap_doubt = true;
}

}  // namespace millrace::past
