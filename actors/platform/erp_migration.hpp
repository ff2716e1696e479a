// The process of a plant's ERP migration: dual run, comparison, cut-over and back, and the
// catalogue of what the legacy ERP was connected with.
#pragma once

#include <string_view>

#include "actors/policy/dual_run.hpp"
#include "cluster/decision.hpp"
#include "schemas/platform/erp_migration_kind.hpp"

namespace millrace::actors {

struct erp_migration {
  using schema = millrace::erp_migration::schema;
  /// The one id that it has in each plant.
  static constexpr std::string_view its_id = erp_migration_id;
  static decision<schema> decide(const schema::state& state, const schema::command& command,
                                 context& ctx);
  static result<void> evolve(schema::state& state, const schema::event& event, evolution& evo);
  /// Of the two who are asked for their ERP's stock.
  static decision<schema> on_answer(const schema::state& state, const answer& a, context& ctx);
};

}  // namespace millrace::actors
