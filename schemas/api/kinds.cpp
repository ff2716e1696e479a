// Operations derived from the schemas: each kind's lists, state, child rows and commands.
// Their types are named actor.<kind>, event.<kind> and result.<kind>.
#include <algorithm>

#include "schemas/api/areas.hpp"
#include "schemas/api/kind_rights.hpp"
#include "schemas/api/list_problems.hpp"
#include "schemas/openapi_schemas.hpp"
#include "schemas/plan.hpp"

namespace millrace::api {
namespace {

void add_kind_types(const kind_model& kind, type_map& types) {
  const auto state = component_name(*kind.state.object);
  std::string events;
  for (const auto& event : kind.events)
    if (event.object != nullptr)
      events += "{type: `" + event.wire_name + "`, data: " + component_name(*event.object) + "}|";
  types["event." + kind.name] = events + "{type: `unknown`}";
  types["actor." + kind.name] = "{...Actor, state: " + state + '}';
  types["result." + kind.name] =
      "{...CommandResult, events: event." + kind.name + "[], state?: " + state + '}';
}

/// An indexed field of the same name takes a parameter's place.
std::string scan_parameters(const kind_model& kind) {
  std::string problems = ": `any`|`exception`", out;
  for (const auto& one : list_problems)
    if (one.kind == kind.name) problems.append("|`").append(one.name) += '`';
  const auto add = [&](const std::string& name, const std::string& type) {
    if (std::ranges::count(kind.indexes, name, &index_model::field) == 0)
      out += name + '?' + type + ", ";
  };
  add("problem", problems);
  add("changed_from", ": Time");
  add("changed_before", ": Time");
  add("sort", R"( "id, plant, changed_at or a field of the state; a leading - reverses it")");
  return out;
}

std::string list_filters(const kind_model& kind) {
  std::string out;
  for (const auto& index : kind.indexes) {
    out += index.field + '?';
    const char* separator = ": `";
    if (index.enumeration != nullptr)
      for (const auto* value : *index.enumeration->values())
        out += std::exchange(separator, "|`") + value->name()->str() + '`';
    out += ", ";
  }
  return out + scan_parameters(kind) + "...Paging, consistency?: Consistency";
}

access read_access(const kind_model& kind) {
  return readers_of(kind) == readers::all ? access::read : access::operator_read;
}

operation list_operation(const kind_model& kind, const std::string& path, scope plants) {
  return {
      .route = "GET " + path,
      .summary = "List " + kind.collection,
      .needs = read_access(kind),
      .plants = plants,
      .query = list_filters(kind),
      .response = "{items: actor." + kind.name + "[], next: string|null, unreadable?: string[]}",
      .other_responses = {{200, "actor." + kind.name, "application/x-ndjson"}},
      .tag = kind.domain,
      .label = "list",
      .id = kind.name + (plants == scope::path ? ".list" : ".list-everywhere"),
      .kind = &kind};
}

operation state_operation(const kind_model& kind, const std::string& actor) {
  return {.route = "GET " + actor,
          .summary = kind.state.doc.empty() ? "State of one " + kind.name : kind.state.doc,
          .needs = read_access(kind),
          .plants = scope::path,
          .query = R"(consistency?: Consistency,
            history?: boolean "Return the actor's events instead of its state",
            until? "Wait for FIELD or FIELD:VALUE|VALUE in the state; 202 on timeout", ...Paging)",
          .response = "actor." + kind.name + "|History",
          .other_responses = {{202, "actor." + kind.name}, {304}},
          .tag = kind.domain,
          .label = "read",
          .id = kind.name + ".get",
          .kind = &kind,
          .table = &kind.state};
}

operation rows_operation(const kind_model& kind, const table_model& rows,
                         const std::string& actor) {
  auto segment = rows.wire_name;
  std::ranges::replace(segment, '_', '-');
  return {.route = "GET " + actor + '/' + segment,
          .summary = rows.doc.empty() ? "List the " + segment + " rows by key" : rows.doc,
          .needs = keeps_raw_records(kind) ? access::operator_write : read_access(kind),
          .plants = scope::path,
          .query = "...Paging",
          .response = "page<{key, row: " + component_name(*rows.object) + "}>",
          .tag = kind.domain,
          .label = "list",
          .id = kind.name + ".rows." + segment,
          .kind = &kind,
          .table = &rows};
}

operation command_operation(const kind_model& kind, const table_model& command,
                            const std::string& actor) {
  const auto attribute = [&](const char* name) {
    const auto* value = find_attribute(*command.object, name);
    return value == nullptr ? std::string() : value->str();
  };
  auto words = command.wire_name;
  std::ranges::replace(words, '-', ' ');
  words.front() = command.name.front();
  return {.route = "POST " + actor + '/' + command.wire_name,
          .summary = command.doc.empty() ? words : command.doc,
          .needs = access::write,
          .plants = scope::path,
          .request = component_name(*command.object),
          .response = "result." + kind.name,
          .tag = kind.domain,
          .label = "command",
          .deprecated = {attribute("deprecated_since"), attribute("sunset")},
          .is_command = true,
          .documented = !is_runtime_command(kind.name, command),  // the route only says why not
          .id = kind.name + '.' + command.wire_name,
          .kind = &kind,
          .table = &command};
}

void add_actor_operations(const kind_model& kind, const std::string& actor, description& out) {
  out.add(state_operation(kind, actor));
  for (const auto& command : kind.commands)
    if (command.object != nullptr && !command.internal)
      out.add(command_operation(kind, command, actor));
}

void add_kind(const kind_model& kind, description& out) {
  const auto list = "/v1/plants/{plant}/" + kind.collection;
  const auto first = out.operations.size();
  out.add(list_operation(kind, list, scope::path));
  out.add(list_operation(kind, "/v1/" + kind.collection, scope::filtered));
  add_actor_operations(kind, list + "/{id}", out);
  if (kind.name == "plant") {  // the long paths work, but only the short ones are documented
    for (auto& op : std::span(out.operations).subspan(first)) op.documented = false;
    add_actor_operations(kind, "/v1/plants/{plant}", out);
  }
  for (const auto& rows : kind.rows) out.add(rows_operation(kind, rows, list + "/{id}"));
}

}  // namespace

void describe_kinds(description& out, const schema_model& model) {
  for (const auto& kind : model.kinds()) {
    add_kind_types(kind, out.types);
    add_kind(kind, out);
  }
  if (const auto* kind = model.collection("stock-reconciliations")) {
    auto alias = list_operation(*kind, "/v1/reconciliation", scope::filtered);
    alias.id.clear();
    alias.deprecated = {"2026-12-25", "2028-12-31", "/v1/stock-reconciliations"};
    out.add(std::move(alias));
  }
}

}  // namespace millrace::api
