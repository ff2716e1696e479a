// Identifies a `ship` command in the keys of its goods issues. A person repeats it under a new
// idempotency key, so its document counts first.
#pragma once

#include "actors/common/fact_key.hpp"

namespace millrace::actors::shipments {

[[nodiscard]] inline hash128 ship_identity(const context& ctx, std::string_view document,
                                           hash128 command) {
  return document.empty() ? command : fact_key(ctx, "document").add(document).hash();
}

}  // namespace millrace::actors::shipments
