// What other domains need to know about a plant's ERP migration.
#pragma once

#include <string_view>

#include "schemas/platform/erp_migration_kind.hpp"

namespace millrace::actors {

/// The id of the one erp_migration actor of each plant.
inline constexpr std::string_view erp_migration_id = "erp";

/// The other ERP gets copies.
[[nodiscard]] inline bool runs_dual(const millrace::erp_migration::StateT* state) {
  using millrace::erp_migration::Status;
  return state != nullptr &&
         (state->status == Status::dual_run || state->status == Status::cut_over);
}
/// What both ERPs have been sent is compared, also when the dual run has ended meanwhile.
[[nodiscard]] inline bool awaits_answers(const millrace::erp_migration::StateT* state) {
  return runs_dual(state) || (state != nullptr && state->pending != 0);
}

}  // namespace millrace::actors
