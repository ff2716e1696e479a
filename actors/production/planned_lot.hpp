// Remembers which order is to make a lot, so that quality can hold or inspect the lot before it
// exists, while a mistyped lot number is still rejected.
#pragma once

#include "cluster/decision.hpp"
#include "schemas/production/planned_lot_kind.hpp"

namespace millrace::actors {

struct planned_lot {
  using schema = millrace::planned_lot::schema;

  static decision<schema> decide(const schema::state&, const schema::command& command, context&) {
    const auto* c = command.AsAssign();
    if (c == nullptr) return decision<schema>::fault("a planned lot has no such command");
    millrace::planned_lot::AssignedT event;
    event.order = c->order;
    event.material = c->material;
    decision<schema> d;
    d.emit(std::move(event));
    return d;
  }

  static result<void> evolve(schema::state& state, const schema::event& event, evolution&) {
    const auto* e = event.AsAssigned();
    if (e == nullptr) return error{"kind.fault", "an event without a type"};
    state.order = e->order;
    state.material = e->material;
    return {};
  }
};

}  // namespace millrace::actors
