// The process of a plant's ERP migration: dual run, comparison, cut-over and back, and the
// catalogue of what the legacy ERP was connected with.
#pragma once

#include <string_view>

#include "cluster/decision.hpp"
#include "schemas/platform/erp_migration_kind.hpp"

namespace millrace::actors {

struct erp_migration {
  using schema = millrace::erp_migration::schema;
  /// The one id that it has in each plant.
  static constexpr std::string_view its_id = "erp";
  static decision<schema> decide(const schema::state& state, const schema::command& command,
                                 context& ctx);
  static result<void> evolve(schema::state& state, const schema::event& event, evolution& evo);
  /// Of the two who are asked for their ERP's stock.
  static decision<schema> on_answer(const schema::state& state, const answer& a, context& ctx);
};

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
