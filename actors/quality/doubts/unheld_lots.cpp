// The named lot may not exist, so the doubt is signed at the hold's first lot.
#include "actors/quality/doubts/unheld_lots.hpp"

#include "actors/quality/doubts/signatures.hpp"
#include "schemas/quality/hold_generated.h"
#include "schemas/quality/nonconformance_generated.h"

namespace millrace::actors::doubts {

reasons unheld_lots(records& known, const std::string& plant, const std::string& hold) {
  namespace nc = millrace::nonconformance;
  const auto* process = known.actor({plant, "hold", hold});
  if (process == nullptr) return {};
  const auto& placed = process->as<millrace::hold::StateT>();
  // A client may have used the nonconformance's id for a hold before it was raised.
  const auto [kind, source] = split_local(placed.source);
  const std::string id(kind == "nonconformance" && is_actor_id(source) ? source : hold);
  const auto* raised = known.actor({plant, "nonconformance", id});
  if (raised == nullptr || placed.batch.empty()) return {};
  const auto& state = raised->as<nc::StateT>();
  reasons out;
  for (const auto& one : state.affected) {
    if (state.hold != hold || one.hold != nc::HoldState::failed) continue;
    bool is_held = false;  // by a client's own command
    for (const auto& row : known.rows({plant, "batch", one.batch}, "holds"))
      is_held |= row.key == hold && !row.as<millrace::batch::HoldRowT>().released_at.given();
    if (is_held) continue;
    out.push_back({.why = "listed_lot_not_held",
                   .plant = plant,
                   .batch = placed.batch,
                   .order = id,
                   .subject = one.batch,
                   .words = {{"code", one.reason}}});
  }
  return without_signed(known, std::move(out));
}

}  // namespace millrace::actors::doubts
