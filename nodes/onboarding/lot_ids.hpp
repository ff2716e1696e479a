// Gives each lot of an import its id, by the rule of `connectors::match_plant_lot`.
#pragma once

#include <vector>

#include "nodes/onboarding/plan.hpp"

namespace millrace::onboarding_file {

class lot_ids {
 public:
  /// `p` must outlive it.
  explicit lot_ids(const plan& p) : existing_(p.existing_lots) {}

  /// The first material takes the number, and each other one gets "<number>@<material>". Stock
  /// without a number is the material's own lot.
  std::string assign(const std::string& number, const std::string& material) {
    auto id = number.empty() ? material : number;
    if (existing_.contains(id + '@' + material) && !existing_.contains(id)) id += '@' + material;
    for (;; id += '@' + material) {
      const auto there = existing_.find(id);
      if (there != existing_.end() && there->second != material) continue;
      if (assigned_.try_emplace(id, material).first->second == material) return id;
    }
  }

  /// The assigned lots with that number; without a material, all of them.
  [[nodiscard]] std::vector<std::string> find(const std::string& number,
                                              const std::string& material) const {
    std::vector<std::string> out;
    const auto add = [&](const auto& lot) {
      if (material.empty() || lot.second == material) out.push_back(lot.first);
    };
    if (const auto first = assigned_.find(number); first != assigned_.end()) add(*first);
    for (auto at = assigned_.lower_bound(number + '@');
         at != assigned_.end() && at->first.starts_with(number + '@'); ++at)
      if (at->first.starts_with(number + '@' + at->second)) add(*at);
    return out;
  }

 private:
  const word_table& existing_;
  word_table assigned_;  // the material of each lot
};

}  // namespace millrace::onboarding_file
