// An actor's notes arrive in their order, so the rows follow its fields.
#include "actors/platform/field_index.hpp"

#include "actors/common/row_keys.hpp"

namespace millrace::actors {

decision<field_index::schema> field_index::decide(const schema::state&,
                                                  const schema::command& command, context&) {
  const auto* c = command.AsNote();
  if (c == nullptr) return decision<schema>::fault("an index has no such command");
  millrace::field_index::NotedT event;
  event.kind = c->kind;
  event.id = c->id;
  event.added = c->added;
  event.removed = c->removed;
  return std::move(decision<schema>().emit(std::move(event)));
}

result<void> field_index::evolve(schema::state& state, const schema::event& event, evolution& evo) {
  const auto* e = event.AsNoted();
  if (e == nullptr) return error{"kind.fault", "an event without a type"};
  ++state.notes;
  millrace::field_index::ValueRowT row;
  row.kind = e->kind;
  row.id = e->id;
  for (const auto& value : e->added) evo.put_row("values", key_of(value, e->kind, e->id), row);
  for (const auto& value : e->removed) evo.erase_row("values", key_of(value, e->kind, e->id));
  return {};
}

}  // namespace millrace::actors
