// An order repeats its note with each output, so only a change is journaled.
#include "actors/quality/held_orders.hpp"

#include <algorithm>

namespace millrace::actors {

decision<held_orders::schema> held_orders::decide(const schema::state& state,
                                                  const schema::command& command, context&) {
  const auto* c = command.AsNote();
  if (c == nullptr || !c->entry) return decision<schema>::fault("held orders have no such command");
  decision<schema> d;
  if (std::ranges::any_of(state.orders, [&](const auto& one) {
        return one.order == c->entry->order && one.placed_at == c->entry->placed_at &&
               one.released_at == c->entry->released_at;
      }))
    return d;
  millrace::held_orders::NotedT event;
  event.entry = std::make_unique<millrace::held_orders::EntryT>(*c->entry);
  d.emit(std::move(event));
  return d;
}

result<void> held_orders::evolve(schema::state& state, const schema::event& event, evolution&) {
  using millrace::held_orders::Status;
  const auto* e = event.AsNoted();
  if (e == nullptr || !e->entry) return error{"kind.fault", "an event without its content"};
  const auto is_open = [](const auto& one) { return !one.released_at.given(); };
  std::erase_if(state.orders, [&](const auto& one) {
    return one.order == e->entry->order || (is_open(*e->entry) && !is_open(one));
  });
  state.orders.push_back(*e->entry);
  state.status = std::ranges::any_of(state.orders, is_open) ? Status::held : Status::released;
  return {};
}

}  // namespace millrace::actors
