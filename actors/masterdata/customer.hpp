// A customer's name and custom fields, for goods issues and recall reports.
#pragma once

#include "cluster/decision.hpp"
#include "schemas/masterdata/customer_kind.hpp"

namespace millrace::actors {

struct customer {
  using schema = millrace::customer::schema;
  static decision<schema> decide(const schema::state& state, const schema::command& command,
                                 context& ctx);
  static result<void> evolve(schema::state& state, const schema::event& event, evolution& evo);
};

}  // namespace millrace::actors
