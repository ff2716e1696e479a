// Keeps a plant's discarded consumptions and departures until their senders reverse them.
#pragma once

#include "cluster/decision.hpp"
#include "schemas/quality/discard_log_kind.hpp"

namespace millrace::actors {

struct discard_log {
  using schema = millrace::discard_log::schema;
  static decision<schema> decide(const schema::state& state, const schema::command& command,
                                 context& ctx);
  static result<void> evolve(schema::state& state, const schema::event& event, evolution& evo);
};

}  // namespace millrace::actors
