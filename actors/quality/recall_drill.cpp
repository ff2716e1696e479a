// A report can be larger than a command, so it arrives in parts.
#include "actors/quality/recall_drill.hpp"

#include "actors/common/row_keys.hpp"
#include "cluster/feature_level.hpp"

namespace millrace::actors {

decision<recall_drill::schema> recall_drill::decide(const schema::state& state,
                                                    const schema::command& command, context& ctx) {
  using made = decision<schema>;
  if (!in_force(ctx, feature::recall_records))
    return made::refuse_with("command.unknown",
                             "Keeping a drill needs feature level 5. Finish the upgrade first.");
  const auto* c = command.AsKeep();
  if (c == nullptr) return made::fault("a drill has no such command");
  if (state.parts != 0)
    return made::refuse(millrace::recall_drill::Refusal::exists,
                        "A drill with this correlation id is kept already.");
  millrace::recall_drill::KeptT event;
  event.part = c->part;
  event.text = c->text;
  if (c->summary) event.summary = std::make_unique<schema::state>(*c->summary);
  return std::move(made().emit(std::move(event)));
}

result<void> recall_drill::evolve(schema::state& state, const schema::event& event,
                                  evolution& evo) {
  const auto* e = event.AsKept();
  if (e == nullptr) return error{"kind.fault", "an event without a type"};
  millrace::recall_drill::FileRowT row;
  row.text = e->text;
  evo.put_row("file", number_key(e->part), row);
  if (e->summary) state = *e->summary;
  return {};
}

}  // namespace millrace::actors
