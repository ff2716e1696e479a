// The two rounds of a cut.
#include "cluster/runtime/plant_cut.hpp"

#include <algorithm>

#include "cluster/base/entropy.hpp"

namespace millrace {

namespace {

/// The first of the plants that is not in the answer; empty when all are.
std::string missing(const std::vector<std::string>& plants,
                    const std::vector<plant_status>& answered) {
  for (const auto& name : plants)
    if (std::none_of(answered.begin(), answered.end(),
                     [&](const auto& p) { return p.plant == name; }))
      return name;
  return {};
}

}  // namespace

void cut_through(const ask_leaders& ask, std::vector<std::string> plants,
                 done<std::vector<plant_status>> cb) {
  const auto token = random_u64() | 1;
  ask(cut_round::hold, token,
      [ask, token, plants = std::move(plants), cb](const std::vector<plant_status>& holding) {
        if (const auto plant = missing(plants, holding); !plant.empty())
          return cb(error{"plant.not_leader", "plant " + plant + " has no reachable leader"});
        ask(cut_round::look, token, [plants, cb](std::vector<plant_status> all) {
          if (const auto plant = missing(plants, all); !plant.empty())
            return cb(error{"plant.not_leader", "the leader of plant " + plant + " has changed"});
          std::sort(all.begin(), all.end(),
                    [](const auto& a, const auto& b) { return a.plant < b.plant; });
          cb(std::move(all));
        });
      });
}

}  // namespace millrace
