// What the engine itself tells decisions, under reserved rule and table names: the plants of the
// cluster, and whether a referenced actor has parked facts.
#pragma once

#include <optional>
#include <sstream>
#include <string>
#include <vector>

#include "cluster/decision.hpp"

namespace millrace {

inline constexpr std::string_view plants_rule = "~plants";  // names separated by spaces
inline constexpr std::string_view oldest_parked_table = "~parked";

/// All plants that this node knows of, wherever they are hosted.
[[nodiscard]] inline std::vector<std::string> cluster_plants(const context& ctx) {
  std::istringstream names(ctx.rule(plants_rule, {}));
  std::vector<std::string> out;
  for (std::string name; names >> name;) out.push_back(name);
  return out;
}

/// The oldest parked fact of a referenced actor. Commands that wait for approval do not count.
template <class Schema>
[[nodiscard]] std::optional<engine::ParkedT> oldest_parked(context& ctx, std::string_view id) {
  return ctx.look_up_row<Schema, engine::ParkedT>(id, oldest_parked_table, {});
}

}  // namespace millrace
