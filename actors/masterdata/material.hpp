// The material actor: a plant's copy of the item master by revision, with its inspection plans,
// units and waiters. Referenced by orders, batches and inspections; the look-ups below are how they
// read it.
#pragma once

#include <optional>
#include <string_view>

#include "cluster/decision.hpp"
#include "schemas/masterdata/material_kind.hpp"

namespace millrace::actors {

struct material {
  using schema = millrace::material::schema;
  static decision<schema> decide(const schema::state& state, const schema::command& command,
                                 context& ctx);
  static result<void> evolve(schema::state& state, const schema::event& event, evolution& evo);
  static decision<schema> on_answer(const schema::state& state, const answer& a, context& ctx);
};

/// The revision of that name, nullptr when it is not defined; an empty name is the current one.
[[nodiscard]] const millrace::material::RevisionT* find_revision(
    const millrace::material::StateT& state, std::string_view revision);

/// The newest inspection plan in effect at `at` for that revision of the material, nullptr when
/// there is none. With `plan`, only the plan of that name counts.
[[nodiscard]] const millrace::material::InspectionPlanT* effective_plan(
    const millrace::material::StateT& state, std::string_view material_revision, timestamp at,
    std::string_view plan = {});

/// `quantity` of unit `from` in unit `to`, by the material's conversions over its base unit.
/// nullopt when one of the units is not known to the material, or the result is out of range. Equal
/// units need no conversion.
[[nodiscard]] std::optional<decimal> convert(const millrace::material::StateT& state,
                                             decimal quantity, std::string_view from,
                                             std::string_view to);

/// The same for a quantity that is added to `total`, which is in unit `to`. The new total is
/// rounded instead of the increment, so six times 2 EA are exactly one dozen.
[[nodiscard]] std::optional<decimal> convert_increment(const millrace::material::StateT& state,
                                                       decimal total, decimal quantity,
                                                       std::string_view from, std::string_view to);

/// The row table of revisions whose routing and components are not in the state.
inline constexpr std::string_view archived_revisions = "archived_revisions";

}  // namespace millrace::actors

/// A material that was removed with its imports is unknown to other actors.
template <>
inline const millrace::material::StateT* millrace::context::look_up<millrace::actors::material>(
    std::string_view id) {
  const auto* found = look_up_state<material::schema>(id);
  return found != nullptr && found->removed ? nullptr : found;
}
