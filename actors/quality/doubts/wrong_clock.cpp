// The doubt is signed at the first traced lot of its plant.
#include "actors/quality/doubts/wrong_clock.hpp"

#include <algorithm>

#include "actors/policy/rules.hpp"

namespace millrace::actors::doubts {

time_bounds time_bounds_in(records& known, const std::string& site) {
  const auto* found = known.actor({site, "plant", site});
  return {found == nullptr ? wrong_times() : found->as<millrace::plant::StateT>().wrong_times,
          known.stamps_until};
}

reasons wrong_clocks(records& known, const recall_evidence& evidence) {
  const auto& lots = evidence.trace.index.nodes();
  reasons out;
  for (const auto& [site, start] : evidence.starts) {
    const auto all = time_bounds_in(known, site).all;
    if (all.empty()) continue;
    auto oldest = timestamp::from_micros(timestamp::last_us);
    std::string first;
    for (std::size_t n = 0; n < lots.size(); ++n) {
      if (lots[n].plant != site) continue;
      if (first.empty()) first = lots[n].batch;
      oldest =
          std::min(oldest, earliest_time(all, evidence.trace.ledger.entries[n].past.booked_at));
    }
    if (first.empty() && site == enterprise_plant) continue;  // it has only master data
    for (const auto& asked : evidence.periods)
      if (asked.plant == site) oldest = std::min(oldest, asked.from);
    for (const auto& one : all)
      // A search by period covers the range. It misses records only if they precede its start.
      if (oldest <= one.set_back_to && (!first.empty() || !one.happened_after.given()))
        out.push_back(
            {.why = "wrong_clock",
             .plant = site,
             .batch = first,
             .subject = one.set_back_to.to_string(),
             .words = {{"first", one.from.to_string()}, {"last", one.until.to_string()}}});
  }
  return out;
}

}  // namespace millrace::actors::doubts
