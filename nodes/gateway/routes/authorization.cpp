// Authorization precedes every lookup,
// so a rejection does not reveal whether another plant or its data exists.
#include "nodes/gateway/routes/authorization.hpp"

#include "nodes/gateway/core.hpp"
#include "nodes/ingress/object_rights.hpp"
#include "schemas/api/operation.hpp"

namespace millrace::gateway {
namespace {

error route_denied(std::string why) { return {"command.not_authorised", std::move(why)}; }

result<void> authorize_plant(const call& c, std::string_view name) {
  if (c.who.may_access(name)) return {};
  if (name.empty())
    return route_denied("This client is limited to some plants. Name one with ?plant=.");
  return route_denied("This client has no access to plant " + std::string(name) + '.');
}

/// ?plant= may be repeated and may hold a comma-separated list.
result<void> authorize_query(const call& c) {
  for (const auto& [name, value] : c.target.query)
    for (std::string_view rest = value; name == "plant" && !rest.empty();) {
      const auto one = rest.substr(0, rest.find(','));
      if (auto allowed = authorize_plant(c, one); !allowed) return allowed;
      rest.remove_prefix(std::min(one.size() + 1, rest.size()));
    }
  return {};
}

result<void> authorize_scope(const call& c) {
  switch (c.matched->plants) {
    case api::scope::none:
      return {};
    case api::scope::path:
      return authorize_plant(c, c.param("plant"));
    case api::scope::query:
      return c.target.get("plant").empty() ? authorize_plant(c, {}) : authorize_query(c);
    case api::scope::id:
      if (const auto owner = split_public(c.param("id")).first; !c.who.may_access(owner))
        return route_denied("The id must start with one of this client's plants: <plant>~...");
      return authorize_query(c);
    case api::scope::filtered:
      return authorize_query(c);
    case api::scope::cluster:
      break;
  }
  return route_denied("This operation concerns every plant, but this client is limited to some.");
}

/// For an actor's rows or events.
bool asks_for_details(const call& c) {
  const auto& op = *c.matched;
  if (op.kind == nullptr || op.table == nullptr || op.is_command) return false;
  return op.table != &op.kind->state || c.target.get("history") == "true";
}

}  // namespace

result<void> authorize_route(const call& c) {
  if (asks_for_details(c) && api::keeps_raw_records(*c.matched->kind) &&
      !may_correct_records(c.who))
    return route_denied(
        "An input's rows and events can hold secrets, so they need an operator who is not "
        "read-only. `millrace endpoint rejected` shows the records without secrets.");
  const auto needs = c.matched->needs;
  const bool writes = needs == api::access::write || needs == api::access::operator_write;
  const bool operates = needs == api::access::operator_read || needs == api::access::operator_write;
  if (writes && c.who.read_only) return route_denied("This client is read-only.");
  if (operates && (c.who.who.systems & (1u << static_cast<unsigned>(System::ops))) == 0)
    return route_denied("only platform operations (ops) may do this");
  if (c.who.plants.empty()) return {};
  if (const auto* kind = c.matched->kind; operates && !may_read(c.who, kind))
    return route_denied(kind->collection +
                        " concern every plant, but this client is limited to some.");
  if (asks_for_details(c) && c.matched->kind->name == "recall_drill" &&
      !may_read_details(c.who, c.matched->kind))
    return route_denied(
        "A drill's report may concern every plant, but this client is limited to some.");
  return authorize_scope(c);
}

}  // namespace millrace::gateway
