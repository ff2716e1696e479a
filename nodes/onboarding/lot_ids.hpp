// Gives each lot of an import its id.
#pragma once

#include <vector>

#include "actors/common/lot_number.hpp"
#include "nodes/onboarding/plan.hpp"

namespace millrace::onboarding_file {

class lot_ids {
 public:
  /// `p` must outlive it.
  explicit lot_ids(const plan& p) : existing_(p.existing_lots) {}

  /// The first material takes the number, and each other one gets "<number>@<material>". Stock
  /// without a number is the material's own lot.
  std::string assign(const std::string& number, const std::string& material) {
    auto id = actors::lot_id_for(number, material, [&](const std::string& candidate) {
      using enum actors::lot_id_use;
      const auto& lots = existing_.contains(candidate) ? existing_ : assigned_;
      const auto lot = lots.find(candidate);
      if (lot == lots.end()) return unused;
      return lot->second == material ? this_lot : other_lot;
    });
    assigned_.try_emplace(id, material);
    return id;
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
      if (at->first.starts_with(actors::qualified_lot(number, at->second))) add(*at);
    return out;
  }

 private:
  const word_table& existing_;
  word_table assigned_;  // the material of each lot
};

}  // namespace millrace::onboarding_file
