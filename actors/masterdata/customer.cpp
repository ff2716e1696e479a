// A description that changes nothing makes no event.
#include "actors/masterdata/customer.hpp"

#include "actors/common/custom_fields.hpp"
#include "cluster/feature_level.hpp"

namespace millrace::actors {

decision<customer::schema> customer::decide(const schema::state& state,
                                            const schema::command& command, context& ctx) {
  using made = decision<schema>;
  if (!in_force(ctx, feature::custom_fields))
    return made::refuse_with("command.unknown",
                             "Finish the cluster upgrade before describing a customer.");
  const auto* c = command.AsDescribe();
  if (c == nullptr) return made::fault("a customer has no such command");
  auto fields = with_fields(state.custom_fields, c->custom_fields, ctx);
  if (!fields) return made::refuse_with(fields.error().code, fields.error().detail);
  millrace::customer::DescribedT event;
  event.name = c->name.empty() ? state.name : c->name;
  made d;
  if (event.name == state.name && are_same_fields(*fields, state.custom_fields))
    return ctx.sequence() != 0
               ? std::move(d)
               : made::refuse(millrace::customer::Refusal::empty, "Give a name or custom_fields.");
  index_fields(d, state.custom_fields, *fields, ctx);
  event.custom_fields = *std::move(fields);
  return std::move(d.emit(std::move(event)));
}

result<void> customer::evolve(schema::state& state, const schema::event& event, evolution&) {
  const auto* e = event.AsDescribed();
  if (e == nullptr) return error{"kind.fault", "an event without a type"};
  state.name = e->name;
  state.custom_fields = e->custom_fields;
  return {};
}

}  // namespace millrace::actors
