// Queries on a plant's replicated endpoints, shared by the engine, the actor and the connectors'
// runtime. A system is bound if deliveries have to be queued for it.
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

[[nodiscard]] inline bool bound_by_file(const endpoint_set::StateT& set, System system) {
  return std::ranges::count(set.file_systems, system) > 0;
}

[[nodiscard]] inline bool is_bound(const endpoint_set::StateT& set, System system) {
  return bound_by_file(set, system) || output_for(set, system) != nullptr;
}

}  // namespace millrace::bindings
