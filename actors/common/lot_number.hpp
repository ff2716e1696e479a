// Lots of two materials can have one number. The second lot's id is then "<number>@<material>".
#pragma once

#include <cstdint>
#include <string>

namespace millrace::actors {

/// The id that a lot gets if another material's lot has `number` as its id.
[[nodiscard]] inline std::string qualified_lot(const std::string& number,
                                               const std::string& material_id) {
  return number + '@' + material_id;
}

enum class lot_id_use : std::uint8_t { unused, this_lot, other_lot };

/// The id that the lot has, or else the first unused one. `use_of(id)` returns a `lot_id_use`.
/// Stock without a number is named after its material.
template <class LookUp>
[[nodiscard]] std::string lot_id_for(const std::string& number, const std::string& material_id,
                                     LookUp use_of) {
  auto id = number.empty() ? material_id : number;
  auto use = use_of(id);
  // The lot that took the number may be only planned, or removed.
  if (use == lot_id_use::unused && use_of(qualified_lot(id, material_id)) == lot_id_use::this_lot)
    return qualified_lot(id, material_id);
  for (; use == lot_id_use::other_lot; use = use_of(id)) id = qualified_lot(id, material_id);
  return id;
}

/// The number under which external systems know the lot.
[[nodiscard]] inline std::string number_of_lot(std::string id, const std::string& material_id) {
  while (!material_id.empty() && id.ends_with('@' + material_id))
    id.resize(id.size() - material_id.size() - 1);
  return id;
}

}  // namespace millrace::actors
