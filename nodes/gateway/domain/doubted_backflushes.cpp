// Compares the time and location of each backflush with the places of the recalled lots.
#include "nodes/gateway/domain/doubted_backflushes.hpp"

#include <algorithm>

namespace millrace::gateway {
namespace {

std::string backflush_doubt(const std::string& output, const std::string& material_id,
                            const std::string& order_id, const order::MovementT& m,
                            const std::string& beside) {
  return "lot " + output + " may contain recalled " + material_id + ": order " + order_id +
         " backflushed lot " + m.batch + (m.location.empty() ? "" : " at " + m.location) +
         " while lot " + beside +
         " was there too; reverse the backflush and report the lot that was used, or sign "
         "explain-difference with material " +
         material_id + " at that lot";
}

}  // namespace

bool doubted_backflushes::read_order(const std::string& id, const order::StateT& state) {
  if (query_.doubt_backflush == "nowhere" || !actors::has_chosen_lots(state)) return false;
  std::set<std::string> untraced;
  for (const auto& one : state.outputs)
    if (!one.removed && !query_.traced.contains({query_.plant, one.batch}))
      untraced.insert(one.batch);
  if (untraced.empty()) return false;
  auto& kept = orders_[id] = {&state, std::move(untraced), {}};
  reads_.rows({query_.plant, "order", id}, "consumptions", {},
              [this, &kept](const row_view& r) { take_consumption(kept, r); });
  return true;
}

void doubted_backflushes::take_consumption(doubted_order& of, const row_view& r) const {
  const auto m = unpack_table<order::ConsumptionRowT>(r.row).movement;
  if (!m || !m->backflush || m->status >= order::MovementStatus::refused ||
      (m->location.empty() && query_.doubt_backflush != "everywhere"))
    return;
  const auto& lines = of.state->components;
  const bool prescribed =
      m->line != 0 && m->line <= lines.size() && lines[m->line - 1].batch == m->batch;
  if (!prescribed && !m->batch.empty()) of.backflushes.push_back(*m);
}

std::set<std::string> doubted_backflushes::stand_ins(const order::StateT& state,
                                                     const order::MovementT& m) const {
  std::set<std::string> out{m.material};
  if (m.line != 0 && m.line <= state.components.size()) {
    const auto& line = state.components[m.line - 1];
    out.insert(line.material);
    out.insert(line.alternatives.begin(), line.alternatives.end());
  }
  const auto when = actors::production_period(state, m);
  std::erase_if(out, [&](const std::string& id) {
    return !query_.materials.contains(id) || !query_.materials.at(id).overlaps(when);
  });
  return out;
}

void doubted_backflushes::read_places() {
  std::set<std::string> materials, lots;
  for (const auto& [id, one] : orders_)
    for (const auto& m : one.backflushes) materials.merge(stand_ins(*one.state, m));
  for (const auto& node : query_.recalled)
    if (node.plant == query_.plant && materials.contains(node.material) &&
        lots.insert(node.batch).second)
      read_place_history(reads_, {node.plant, "batch", node.batch}, places_[node.material]);
}

void doubted_backflushes::add_suspects(std::vector<suspect_output>& out) {
  for (const auto& [id, one] : orders_) {
    std::set<std::string> doubted;
    for (const auto& m : one.backflushes) {
      const auto when = actors::production_period(*one.state, m);
      for (const auto& material_id : stand_ins(*one.state, m)) {
        const auto& lots = places_[material_id];
        const auto beside = std::ranges::find_if(
            lots, [&](const auto& lot) { return lot.second.may_have_been_at(m.location, when); });
        if (beside == lots.end() || !doubted.insert(material_id).second) continue;
        for (const auto& output : one.outputs)
          out.push_back(
              {{output, {}, material_id, m.quantity, m.unit},
               id,
               material_id,
               {},
               backflush_doubt(query_.plant + '/' + output, material_id, id, m, beside->first)});
      }
    }
  }
}

}  // namespace millrace::gateway
