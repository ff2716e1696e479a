// Keeps one row for each value of a custom field, so that the search needs no scan.
#pragma once

#include "cluster/decision.hpp"
#include "schemas/platform/field_index_kind.hpp"

namespace millrace::actors {

struct field_index {
  using schema = millrace::field_index::schema;
  static decision<schema> decide(const schema::state& state, const schema::command& command,
                                 context& ctx);
  static result<void> evolve(schema::state& state, const schema::event& event, evolution& evo);
};

}  // namespace millrace::actors
