// What a serial-numbered unit is built of, and which holds apply to it. Pure.
#pragma once

#include "actors/inventory/genealogy.hpp"

namespace millrace::actors {

struct built_part {
  const genealogy_edge* edge;   // points into the genealogy
  std::size_t level;            // 0 = a direct part of the root
  bool expanded = false;        // its own parts follow, one level deeper
  bool expanded_above = false;  // its parts are listed under an earlier occurrence
};

/// The as-built tree of an upward genealogy's root, depth first. Splits and transfers move the same
/// goods, so they add no level.
[[nodiscard]] std::vector<built_part> as_built(const genealogy_result& inputs);

/// How a hold applies to a unit: "unit" (by name), "lot", or "part of lot" (possibly). Empty if it
/// does not apply.
[[nodiscard]] std::string_view hold_scope(const millrace::batch::HoldEntryT& entry,
                                          std::string_view serial);

}  // namespace millrace::actors
