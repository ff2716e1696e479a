// Queries on a plant's replicated endpoints, shared by the engine, the actor and the connectors'
// runtime. A system is bound if an endpoint or a node's file delivers to it.
#pragma once

#include <algorithm>
#include <string_view>

#include "schemas/platform/endpoint_set_generated.h"

namespace millrace::bindings {

inline constexpr const char* set_kind = "endpoint_set";
inline constexpr const char* set_id = "all";
inline constexpr const char* input_kind = "endpoint_input";
inline constexpr const char* upgrade_advice =
    "Replicated endpoints need feature level 3. Run `millrace cluster upgrade --finish`.";

[[nodiscard]] inline const endpoint_set::EndpointT* named(const endpoint_set::StateT& set,
                                                          std::string_view name) {
  for (const auto& one : set.endpoints)
    if (one.definition->name == name) return &one;
  return nullptr;
}

[[nodiscard]] inline const endpoint_set::EndpointT* output_for(const endpoint_set::StateT& set,
                                                               System system) {
  for (const auto& one : set.endpoints)
    if (one.definition->output && one.definition->system == system) return &one;
  return nullptr;
}

[[nodiscard]] inline const endpoint_set::FileEntryT* file_entry(
    const endpoint_set::NodeReportT& node, System system) {
  const auto found = std::ranges::find(node.entries, system, &endpoint_set::FileEntryT::system);
  return found == node.entries.end() ? nullptr : &*found;
}

/// The entries of a node's whole file that apply to one plant. A named plant overrides "*".
[[nodiscard]] inline endpoint_set::NodeReportT for_plant(const endpoint_set::NodeReportT& file,
                                                         std::string_view name) {
  endpoint_set::NodeReportT out;
  out.node = file.node;
  for (const auto scope : {name, std::string_view("*")})
    for (const auto& one : file.entries)
      if (one.plant == scope && file_entry(out, one.system) == nullptr)
        out.entries.emplace_back(one).plant.clear();
  return out;
}

[[nodiscard]] inline bool bound_by_file(const endpoint_set::StateT& set, System system) {
  return std::ranges::count(set.file_systems, system) > 0;
}

[[nodiscard]] inline bool is_bound(const endpoint_set::StateT& set, System system) {
  return bound_by_file(set, system) || output_for(set, system) != nullptr;
}

/// Deliveries are queued for the system: it is bound, or was and has not been abandoned.
[[nodiscard]] inline bool is_expected(const endpoint_set::StateT& set, System system) {
  return is_bound(set, system) || std::ranges::any_of(set.missing, [system](const auto& one) {
           return one.output && one.system == system;
         });
}

}  // namespace millrace::bindings
