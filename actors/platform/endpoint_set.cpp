// Decisions and events of a plant's endpoints.
// A file binding lasts while any node's last report has the entry, even if that node is down.
#include "actors/platform/endpoint_set.hpp"

#include "actors/common/by_whom.hpp"
#include "actors/common/row_keys.hpp"
#include "cluster/api/bindings.hpp"
#include "cluster/feature_level.hpp"

namespace millrace::actors {
namespace {

namespace eps = millrace::endpoint_set;
using set_decision = decision<eps::schema>;

set_decision no_such_endpoint(const std::string& name) {
  return set_decision::refuse_with("endpoint.unknown", "The plant has no endpoint " + name + '.');
}

set_decision put_endpoint(const eps::StateT& state, const eps::PutT& c, context& ctx) {
  if (!c.definition || c.definition->name.empty() || c.definition->system == System::none)
    return set_decision::refuse_with("request.invalid", "An endpoint needs a name and a system.");
  const auto& wanted = *c.definition;
  const auto* before = bindings::named(state, wanted.name);
  if (before == nullptr && c.replaces != 0) return no_such_endpoint(wanted.name);
  if (before != nullptr && c.replaces == 0)
    return set_decision::refuse(
        eps::Refusal::exists,
        "Endpoint " + wanted.name + " exists. Change it with `millrace endpoint update`.");
  if (before != nullptr && c.replaces != before->version)
    return set_decision::refuse_with(
        "command.precondition",
        "The endpoint is now at version " + std::to_string(before->version) + '.');
  if (const auto* other = bindings::output_for(state, wanted.system);
      wanted.output && other != nullptr && other != before)
    return set_decision::refuse(eps::Refusal::system_taken,
                                "Endpoint " + other->definition->name + " already delivers to " +
                                    EnumNameSystem(wanted.system) +
                                    ". Update it, or give this one the direction `in`.");
  set_decision d;
  if (before != nullptr && !c.reset_cursor && pack_table(*before->definition) == pack_table(wanted))
    return d;
  eps::ConfiguredT event;
  event.endpoint = std::make_unique<eps::EndpointT>();
  auto& next = *event.endpoint;
  next.definition = std::make_unique<eps::DefinitionT>(wanted);
  next.version = c.replaces + 1;
  next.revision = state.revision + 1;
  const bool continues =
      before != nullptr && !c.reset_cursor && before->definition->connector == wanted.connector;
  next.cursor_epoch = continues ? before->cursor_epoch : next.revision;
  next.reason = c.reason;
  next.by = by_whom(ctx);
  next.at = ctx.now();
  return std::move(d.emit(std::move(event)));
}

set_decision remove_endpoint(const eps::StateT& state, const eps::RemoveT& c, context& ctx) {
  if (bindings::named(state, c.name) == nullptr) return no_such_endpoint(c.name);
  eps::RemovedT event;
  event.name = c.name;
  event.reason = c.reason;
  event.by = by_whom(ctx);
  return std::move(set_decision().emit(std::move(event)));
}

set_decision unbind_file_system(const eps::StateT& state, const eps::UnbindT& c, context& ctx) {
  if (!bindings::bound_by_file(state, c.system))
    return no_such_endpoint(std::string("from a node's file for ") + EnumNameSystem(c.system));
  eps::UnboundT event;
  event.system = c.system;
  event.reason = c.reason;
  event.by = by_whom(ctx);
  return std::move(set_decision().emit(std::move(event)));
}

set_decision abandon_system(const eps::StateT& state, const eps::AbandonT& c, context& ctx) {
  if (c.system == System::none)
    return set_decision::refuse_with("request.invalid", "The system is missing.");
  if (std::ranges::count(state.missing, c.system, &eps::MissingConnectionT::system) == 0) {
    if (bindings::is_bound(state, c.system))
      return set_decision::refuse(eps::Refusal::still_bound, "Remove the system's endpoint first.");
    if (std::ranges::count(state.abandoned, c.system) > 0) return set_decision();
  }
  eps::AbandonedT event;
  event.system = c.system;
  event.reason = c.reason;
  event.by = by_whom(ctx);
  return std::move(set_decision().emit(std::move(event)));
}

set_decision report_node(const eps::StateT& state, const eps::ReportNodeT& c) {
  if (!c.report) return set_decision::refuse_with("request.invalid", "The report is missing.");
  if (c.if_absent && std::ranges::count(state.nodes, c.report->node, &eps::NodeReportT::node) > 0)
    return set_decision();
  eps::NodeReportedT event;
  event.report = std::make_unique<eps::NodeReportT>(*c.report);
  return std::move(set_decision().emit(std::move(event)));
}

void erase_endpoint(eps::StateT& state, const std::string& name) {
  std::erase_if(state.endpoints, [&](const auto& one) { return one.definition->name == name; });
}

/// A new input takes the place of a missing one with its name, or with its connector.
void store_endpoint(eps::StateT& state, const eps::EndpointT& endpoint) {
  const auto& now = *endpoint.definition;
  std::erase_if(state.missing, [&](const eps::MissingConnectionT& one) {
    return now.input && !one.output && one.system == now.system &&
           (one.endpoint == now.name || (endpoint.version == 1 && one.connector == now.connector));
  });
  state.revision = endpoint.revision;
  erase_endpoint(state, now.name);
  state.endpoints.push_back(endpoint);
}

void store_node_report(eps::StateT& state, const eps::NodeReportT& report) {
  std::erase_if(state.nodes, [&](const auto& one) { return one.node == report.node; });
  state.nodes.push_back(report);
  std::ranges::sort(state.nodes, {}, &eps::NodeReportT::node);
}

void derive_bindings(eps::StateT& state) {
  state.file_systems.clear();
  for (const auto& report : state.nodes)
    for (const auto& entry : report.entries)
      if (entry.plant.empty() && !bindings::bound_by_file(state, entry.system))
        state.file_systems.push_back(entry.system);
  std::erase_if(state.abandoned, [&](System system) { return bindings::is_bound(state, system); });
  std::erase_if(state.missing, [&](const eps::MissingConnectionT& one) {
    return one.output && bindings::is_bound(state, one.system);
  });
}

void apply_to_set(eps::StateT& state, const eps::EventUnion& event) {
  switch (event.type) {
    case eps::Event::Configured:
      store_endpoint(state, *event.AsConfigured()->endpoint);
      break;
    case eps::Event::Removed:
      erase_endpoint(state, event.AsRemoved()->name);
      break;
    case eps::Event::Unbound: {
      const auto system = event.AsUnbound()->system;
      for (auto& report : state.nodes)
        std::erase_if(report.entries, [&](const auto& entry) { return entry.system == system; });
      break;
    }
    case eps::Event::NodeReported:
      store_node_report(state, *event.AsNodeReported()->report);
      break;
    case eps::Event::Abandoned: {
      const auto system = event.AsAbandoned()->system;
      if (std::erase_if(state.missing, [system](const auto& one) { return one.system == system; }) >
          0)
        ++state.missing_abandoned;
      if (std::ranges::count(state.abandoned, system) == 0) state.abandoned.push_back(system);
      break;
    }
    case eps::Event::Disconnected:
      for (const auto& one : event.AsDisconnected()->connections) state.missing.push_back(one);
      break;
    case eps::Event::NONE:
      break;
  }
  derive_bindings(state);
}

/// Whatever ends a connection, the system still has the plant's stock and still moves it.
set_decision with_lost_connections(const eps::StateT& before, set_decision d, context& ctx) {
  if (d.events.empty() || !in_force(ctx, feature::expected_systems)) return d;
  auto after = before;
  for (const auto& event : d.events) apply_to_set(after, event);
  eps::DisconnectedT lost;
  const auto add = [&](System system) -> eps::MissingConnectionT& {
    auto& one = lost.connections.emplace_back();
    one.system = system;
    one.since = ctx.now();
    return one;
  };
  for (const auto system : EnumValuesSystem())
    if (bindings::is_bound(before, system) && !bindings::is_bound(after, system))
      add(system).output = true;
  for (const auto& one : before.endpoints) {
    const auto& was = *one.definition;
    const auto* now = bindings::named(after, was.name);
    if (!was.input || (now != nullptr && now->definition->input)) continue;
    auto& input = add(was.system);
    input.endpoint = was.name;
    input.connector = was.connector;
  }
  if (!lost.connections.empty()) d.emit(std::move(lost));
  return d;
}

set_decision change_set(const eps::StateT& state, const eps::CommandUnion& command, context& ctx) {
  switch (command.type) {
    case eps::Command::Put:
      return put_endpoint(state, *command.AsPut(), ctx);
    case eps::Command::Remove:
      return remove_endpoint(state, *command.AsRemove(), ctx);
    case eps::Command::Unbind:
      return unbind_file_system(state, *command.AsUnbind(), ctx);
    case eps::Command::ReportNode:
      return report_node(state, *command.AsReportNode());
    case eps::Command::Abandon:
      return abandon_system(state, *command.AsAbandon(), ctx);
    case eps::Command::NONE:
      break;
  }
  return set_decision::fault("a command without a type");
}

}  // namespace

decision<endpoint_set::schema> endpoint_set::decide(const schema::state& state,
                                                    const schema::command& command, context& ctx) {
  return with_lost_connections(state, change_set(state, command, ctx), ctx);
}

result<void> endpoint_set::evolve(schema::state& state, const schema::event& event,
                                  evolution& evo) {
  if (event.type == eps::Event::NONE) return error{"kind.fault", "an event without a type"};
  apply_to_set(state, event);
  if (const auto* configured = event.AsConfigured()) {
    const auto& endpoint = *configured->endpoint;
    eps::VersionRowT row;
    row.endpoint = std::make_unique<eps::EndpointT>(endpoint);
    evo.put_row("versions", endpoint.definition->name + '/' + actors::number_key(endpoint.revision),
                row);
  }
  return {};
}

}  // namespace millrace::actors
