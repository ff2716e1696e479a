// A loss and a gain match within a day, if two of location, document and quantity are the same.
// A lot whose events are not all there may have had its counts at any time.
#include "actors/quality/doubts/counts.hpp"

#include "actors/quality/doubts/wrong_clock.hpp"

#include <algorithm>
#include <array>

namespace millrace::actors::doubts {
namespace {

using count = place_history::count;
constexpr std::int64_t matching_counts_ms_max = 86'400'000;

period around(const count& one) {
  return {one.at.plus_ms(-matching_counts_ms_max), one.at.plus_ms(matching_counts_ms_max)};
}

/// Two of the three signs suffice. One document covers a whole inventory, and one place many
/// counts.
bool counts_match(const count& loss, const count& gain) {
  const std::array signs{
      loss.location == gain.location || loss.location.empty() || gain.location.empty(),
      loss.document == gain.document, gain.quantity == -loss.quantity};
  return loss.quantity.is_negative() && gain.quantity.is_positive() &&
         around(loss).overlaps({gain.at, gain.at}) && std::ranges::count(signs, true) >= 2;
}

bool may_have_gained(records& known, const std::string& plant, const place_history& loser,
                     const records::item& lot) {
  const lot_past past(lot.packed<millrace::batch::State>());
  if (!loser.is_whole()) return past.has_found_stock;
  const auto booked_at = time_bounds_in(known, plant).earliest(past.booked_at);
  return std::ranges::any_of(loser.counts(), [&](const count& loss) {
    if (!loss.quantity.is_negative() || !around(loss).overlaps({booked_at, lot.stamp}))
      return false;
    const auto* gainer = known.history(plant, lot.key);
    if (gainer == nullptr) return false;
    if (!gainer->is_whole()) return past.has_found_stock;
    return std::ranges::any_of(gainer->counts(),
                               [&](const count& gain) { return counts_match(loss, gain); });
  });
}

}  // namespace

timestamp last_count(records& known, const std::string& plant, const std::string& batch) {
  const auto* history = known.history(plant, batch);
  if (history == nullptr) return {};
  const auto times = time_bounds_in(known, plant);
  if (history->is_whole())
    return history->counts().empty() ? timestamp() : times.latest(history->counts().back().at);
  const auto* lot = known.actor({plant, "batch", batch});
  return lot ? times.latest(lot->stamp) : timestamp();
}

reasons held_losses(records& known, const genealogy_index& traced, const recall_ledger& ledger) {
  reasons out;
  traced.for_each_lot([&](genealogy_index::positions nodes) {
    const auto& node = traced.nodes()[nodes[0]];
    const decimal missing = ledger.entries[nodes[0]].balance.unexplained;
    if (!node.serial.empty() || !missing.is_positive()) return;
    const auto* history = known.history(node.plant, node.batch);
    if (history == nullptr) return;
    const auto is_held_loss = [](const count& one) {
      return one.was_held && one.quantity.is_negative();
    };
    if (history->is_whole() ? std::ranges::any_of(history->counts(), is_held_loss) : node.held)
      out.push_back(reason_of({stock_gap::cause::count, missing}, node));
  });
  return out;
}

reasons count_gains(records& known, const genealogy_index& traced, const recall_ledger& ledger) {
  reasons out;
  traced.for_each_lot([&](genealogy_index::positions nodes) {
    const auto& node = traced.nodes()[nodes[0]];
    const auto& entry = ledger.entries[nodes[0]];
    if (!node.serial.empty() || !entry.balance.unexplained.is_positive()) return;
    const auto* loser = known.history(node.plant, node.batch);
    if (loser == nullptr) return;
    const auto arrived_at = time_bounds_in(known, node.plant).earliest(entry.past.arrived_at);
    reason found{.why = "count_gain",
                 .plant = node.plant,
                 .batch = node.batch,
                 .material = node.material,
                 .quantity = entry.balance.unexplained,
                 .unit = node.unit,
                 .when = {arrived_at, last_count(known, node.plant, node.batch)}};
    for (const auto& lot : known.list(node.plant, "batch", "material", node.material))
      if (lot.stamp >= arrived_at && !traced.contains({node.plant, lot.key}) &&
          may_have_gained(known, node.plant, *loser, lot)) {
        found.lots.push_back({node.plant, lot.key});
        found.when.to = std::max(found.when.to, last_count(known, node.plant, lot.key));
        found.subject += lot.key + '\n';  // a further lot is a new doubt
      }
    if (!found.lots.empty()) out.push_back(std::move(found));
  });
  return out;
}

}  // namespace millrace::actors::doubts
