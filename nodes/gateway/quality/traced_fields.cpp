// Each kind has the same two members, so they are read by reflection.
#include "nodes/gateway/quality/traced_fields.hpp"

#include <flatbuffers/reflection.h>

namespace millrace::gateway {

void traced_fields::read(core& g, read_group& reads, const address& actor) {
  if (is_actor_id(actor.id) && actors_.try_emplace(actor).second)
    reads.actor(actor, [this, &g](const actor_view& view) { add(g, view); });
}

void traced_fields::add(core& g, const actor_view& view) {
  const auto& members = *g.model.kind(view.where.kind)->state.object->fields();
  const auto& state = *flatbuffers::GetAnyRoot(view.state.data());
  auto& known = actors_[view.where];
  if (const auto* name = members.LookupByKey("name"))
    known.name = flatbuffers::GetString(flatbuffers::GetFieldS(state, *name));
  if (const auto* fields = flatbuffers::GetFieldV<flatbuffers::Offset<CustomField>>(
          state, *members.LookupByKey("custom_fields")))
    for (const auto* one : *fields)
      known.fields[one->name()->str()] = flatbuffers::GetString(one->value());
}

std::string traced_fields::name_of(const address& actor) const {
  const auto found = actors_.find(actor);
  return found == actors_.end() ? "" : found->second.name;
}

std::string traced_fields::value(const address& actor, std::string_view field) const {
  const auto found = actors_.find(actor);
  if (found == actors_.end()) return {};
  const auto one = found->second.fields.find(field);
  return one == found->second.fields.end() ? "" : one->second;
}

json_value::array traced_fields::all() const {
  json_value::array out;
  for (const auto& [actor, known] : actors_)
    for (const auto& [name, text] : known.fields)
      out.push_back(json_value::make_object({{"plant", actor.plant},
                                             {"kind", actor.kind},
                                             {"id", actor.id},
                                             {"name", name},
                                             {"value", text}}));
  return out;
}

}  // namespace millrace::gateway
