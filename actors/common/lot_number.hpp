// Lots of two materials can have one number. The second lot's id is then "<number>@<material>".
#pragma once

#include <string>

namespace millrace::actors {

/// The number under which external systems know the lot.
[[nodiscard]] inline std::string number_of_lot(std::string id, const std::string& material_id) {
  while (!material_id.empty() && id.ends_with('@' + material_id))
    id.resize(id.size() - material_id.size() - 1);
  return id;
}

}  // namespace millrace::actors
