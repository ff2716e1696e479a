// Compares the time and location of each backflush with the places of the recalled lots.
#include "actors/quality/doubts/backflushes.hpp"

#include "actors/quality/doubts/wrong_clock.hpp"

#include <algorithm>

namespace millrace::actors::doubts {
namespace {

struct backflush {
  const std::string& order;
  const millrace::order::StateT& state;
  const millrace::order::MovementT& movement;
  period when;
};

/// Recalled stock that is booked out, but may still lie in its bin.
struct left_over {
  std::string lot, location;
  period when;
};

std::vector<backflush> guesses_of(records& known, const unreported_query& query,
                                  const orders_by_id& orders) {
  const auto chooses = [](const millrace::order::ComponentT& line) {
    return line.issue == millrace::material::Issue::backflush_platform && line.batch.empty();
  };
  std::vector<backflush> out;
  for (const auto& [id, state] : orders) {
    const auto& lines = state->components;
    if (std::ranges::none_of(lines, chooses)) continue;
    for (const auto& row : known.rows({query.plant, "order", id}, "consumptions")) {
      const auto& m = row.as<millrace::order::ConsumptionRowT>().movement;
      if (!m || !m->backflush || m->batch.empty() ||
          m->status >= millrace::order::MovementStatus::refused ||
          (m->location.empty() && query.doubt_backflush != "everywhere" && !m->predates_lot) ||
          (m->line != 0 && m->line <= lines.size() && lines[m->line - 1].batch == m->batch))
        continue;
      out.push_back({id, *state, *m, production_period(*state, *m)});
    }
  }
  return out;
}

/// The materials that the shop floor may have taken for a backflush.
std::set<std::string> stand_ins(const backflush& one) {
  std::set<std::string> out{one.movement.material};
  if (const auto n = one.movement.line; n != 0 && n <= one.state.components.size()) {
    const auto& line = one.state.components[n - 1];
    out.insert(line.material);
    out.insert(line.alternatives.begin(), line.alternatives.end());
  }
  return out;
}

std::set<std::string> untraced_outputs(const unreported_query& query,
                                       const millrace::order::StateT& state) {
  std::set<std::string> out;
  for (const auto& output : state.outputs)
    if (!output.removed && !query.traced.contains({query.plant, output.batch}))
      out.insert(output.batch);
  return out;
}

class bins {
 public:
  bins(records& known, const unreported_query& query, const std::string& material,
       const std::vector<backflush>& guesses)
      : known_(known), query_(query), material_(material) {
    for (const auto& node : query.recalled)
      if (node.plant == query.plant && node.material == material && !recalled_.contains(node.batch))
        recalled_[node.batch] = known.history(node.plant, node.batch);
    for (const auto& one : guesses)
      if (recalled_.contains(one.movement.batch)) note_left_over(one);
  }

  /// The cause, and the recalled lot that the backflush may have taken.
  std::optional<std::pair<cause, std::string>> doubt_about(const backflush& one) {
    const auto& location = one.movement.location;
    auto when = one.when;  // a stay that starts at a wrong stamp began before the correction
    const auto times = time_bounds_in(known_, query_.plant);
    for (const auto& wrong : times.all)
      if (wrong.set_back_to <= one.when.to) when.to = std::max<timestamp>(when.to, wrong.until);
    if (query_.materials.at(material_).overlaps(one.when))
      for (const auto& [lot, history] : recalled_)
        if (history != nullptr && history->may_have_been_at(location, when))
          return std::pair(cause("backflush"), lot);
    for (const auto& rest : left_over_)
      if ((location.empty() || rest.location.empty() || rest.location == location) &&
          rest.when.overlaps(one.when))
        return std::pair(cause("shared_bin"), rest.lot);
    return std::nullopt;
  }

 private:
  /// When the other lots of the material lay at a location, oldest first.
  const std::vector<period>& other_stays(const std::string& location) {
    const auto [entry, is_new] = other_stays_.try_emplace(location);
    if (!is_new) return entry->second;
    const auto since = query_.materials.at(material_).from;
    const records::filter only{"bins", [since](const records::item& lot) {
                                 const auto* stock = lot.packed<millrace::batch::State>().stock();
                                 return lot.stamp >= since || (stock && stock->size() != 0);
                               }};
    for (const auto& lot : known_.list(query_.plant, "batch", "material", material_, only))
      if (const auto* history =
              recalled_.contains(lot.key) ? nullptr : known_.history(query_.plant, lot.key))
        std::ranges::copy(history->stays_at(location, lot.stamp),
                          std::back_inserter(entry->second));
    std::ranges::sort(entry->second, {}, &period::from);
    return entry->second;
  }

  /// If the floor took another lot in its place, the recalled stock stayed until the bin was empty.
  void note_left_over(const backflush& one) {
    period rest = one.when;
    bool was_shared = false;
    for (const auto& stay : other_stays(one.movement.location)) {
      if (!stay.overlaps(rest)) continue;
      was_shared = true;
      rest.extend({rest.from, stay.to});
    }
    if (was_shared) left_over_.push_back({one.movement.batch, one.movement.location, rest});
  }

  records& known_;
  const unreported_query& query_;
  std::string material_;
  std::map<std::string, const place_history*> recalled_;
  std::map<std::string, std::vector<period>> other_stays_;  // by location
  std::vector<left_over> left_over_;
};

}  // namespace

std::vector<suspect_output> doubted_backflushes(records& known, const unreported_query& query,
                                                const orders_by_id& orders) {
  std::vector<suspect_output> out;
  if (query.doubt_backflush == "nowhere") return out;
  const auto guesses = guesses_of(known, query, orders);
  std::map<std::string, bins> by_material;
  std::set<std::pair<std::string, std::string>> doubted;  // orders and materials
  std::map<std::string, std::set<std::string>> untraced;  // outputs, by order
  for (const auto& one : guesses) {
    const auto& m = one.movement;
    for (const auto& material : stand_ins(one)) {
      if (!query.materials.contains(material) || doubted.contains({one.order, material})) continue;
      const auto [outputs, is_new] = untraced.try_emplace(one.order);
      if (is_new) outputs->second = untraced_outputs(query, one.state);
      if (outputs->second.empty()) continue;
      const auto found = by_material.try_emplace(material, known, query, material, guesses)
                             .first->second.doubt_about(one);
      if (!found) continue;
      doubted.emplace(one.order, material);
      for (const auto& output : outputs->second)
        out.push_back(
            {.gap = {output, {}, material, m.quantity, m.unit},
             .order_id = one.order,
             .material_id = material,
             .why = found->first,
             .when = one.when,
             .words = {{"input", m.batch}, {"location", m.location}, {"beside", found->second}}});
    }
  }
  return out;
}

}  // namespace millrace::actors::doubts
