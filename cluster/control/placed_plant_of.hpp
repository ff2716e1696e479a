// The state of a placement actor, as the placement controller sees it.
#pragma once

#include "cluster/api/placement.hpp"
#include "schemas/system/placement_kind.hpp"

namespace millrace {

[[nodiscard]] inline placed_plant placed_plant_of(const placement::State& s) {
  placed_plant p;
  p.region = flatbuffers::GetString(s.region());
  p.serving = s.life() != placement::Life::founding;
  p.moving = s.life() == placement::Life::moving;
  p.reason = flatbuffers::GetString(s.reason());
  p.moves = s.moves();
  p.grows = s.grows();
  p.settled = {s.settled_term(), s.settled_index()};
  const auto take = [](const flatbuffers::Vector<std::uint64_t>* from, auto& to) {
    if (from != nullptr) to.assign(from->begin(), from->end());
  };
  take(s.voters(), p.voters);
  take(s.standbys(), p.standbys);
  take(s.leaving(), p.leaving);
  take(s.founders(), p.founders);
  return p;
}

}  // namespace millrace
