// Adding, updating, removing and testing an endpoint.
// A definition reaches the journal only after this node has resolved its secrets and opened it.
#include <spdlog/spdlog.h>

#include "cluster/api/custom_kinds.hpp"
#include "nodes/adapters/authoring/mapping_review.hpp"
#include "nodes/adapters/kit/contract_checks.hpp"
#include "nodes/adapters/kit/servers/logon_pause.hpp"
#include "nodes/adapters/mapping/delivery_rules.hpp"
#include "nodes/adapters/mapping/mapping_rules.hpp"
#include "nodes/adapters/subscriptions/subscription.hpp"
#include "nodes/gateway/command_parts.hpp"
#include "nodes/gateway/endpoint_state/last_test.hpp"
#include "nodes/gateway/endpoints/endpoint_handlers.hpp"
#include "nodes/gateway/endpoints/level_4_settings.hpp"
#include "nodes/gateway/endpoints/level_7_settings.hpp"
#include "nodes/gateway/holds/acknowledgers.hpp"
#include "nodes/gateway/operator_request.hpp"
#include "nodes/ingress/endpoint_rights.hpp"
#include "nodes/services/endpoints/target_changes.hpp"
#include "nodes/services/engine/next_readable_page.hpp"
#include "schemas/platform/endpoint_set_kind.hpp"
#include "schemas/system/upgrade_kind.hpp"

namespace millrace::gateway {
namespace {

constexpr std::size_t setting_values_max = 1'000;

/// JSON Merge Patch (RFC 7396): null removes a setting.
result<void> merge_settings(const json_value& patch, endpoints::definition& endpoint) {
  if (!patch.is_object()) return invalid_field("settings", "must be an object");
  auto merged = endpoints::values_of(endpoint);
  for (const auto& [key, value] : patch.members()) {
    merged.values.erase(key);
    if (value.is_null()) continue;
    if (value.items().size() > setting_values_max)
      return invalid_field("settings/" + key, "has more than 1000 values");
    for (const auto& item : value.is_array() ? value.items() : json_value::array(1, value)) {
      if (item.is_null() || item.is_array())
        return invalid_field("settings/" + key, "must be a value or a list of values");
      merged.values[key].push_back(item.is_object() ? item.dump() : item.text());
    }
  }
  endpoints::set_values(endpoint, merged);
  return {};
}

result<bool> flag_in(const json_value& body, const std::string& field) {
  const auto* value = body.find(field);
  if (value != nullptr && !value->is_bool()) return invalid_field(field, "must be true or false");
  return value != nullptr && value->truth();
}

template <class Command>
result<void> change_set(const endpoint_call& in, const Command& command) {
  auto r =
      operator_request<endpoint_set::schema>(in.g, in.c, endpoints::set_address(in.plant), command);
  // A repeated update changes nothing, but its command names a later version, so it takes no key.
  if (in.c->request().method != "PATCH") r.key = in.c->request().get("Idempotency-Key");
  if (const auto valid = check_key(r.key); !valid) return valid;
  const auto response = in.blocking().execute(std::move(r));
  if (!response) return response.error();
  in.g.endpoint_runtime->refresh();
  return {};
}

result<void> name_endpoint(const json_value& body, endpoints::definition& endpoint) {
  endpoint.name = body.text("name");
  endpoint.system = static_cast<System>(system_number(body.text("system")).value_or(0));
  if (!is_plant_name(endpoint.name))
    return invalid_field("name", "must be 1-40 letters, digits, '.', '_' and '-'");
  if (endpoint.name == endpoints::documents_endpoint ||
      endpoint.name.starts_with(endpoints::file_endpoint_prefix))
    return invalid_field("name", "`documents` and names that start with `config-` are reserved");
  if (endpoint.system == System::none)
    return invalid_field("system", "must be one of " + system_names(endpoints::every_system));
  return {};
}

/// Any node can become the plant's leader, so every node must have a custom connector.
result<void> check_connector_enabled(const endpoint_call& in, const std::string& name) {
  if (in.g.cluster == nullptr || std::ranges::count(custom_connector_names(), name) == 0) return {};
  const auto versions = in.blocking().state<millrace::upgrade::StateT>(
      {std::string(system_plant), "upgrade", "cluster"});
  if (!versions) return versions.error();
  if (std::ranges::count(versions->kinds, std::string(custom_connector_prefix) + name) != 0)
    return {};
  return error{"upgrade.kind_not_enabled",
               "The connector " + name +
                   " is not enabled. Install it on every node, then run `millrace cluster upgrade "
                   "--finish`."};
}

bool is_blocked_in(const millrace::hold::StateT& state, System system) {
  return std::ranges::any_of(state.acknowledgers, [&](const auto& one) {
    return one.system == system && one.plant.empty() && one.acknowledged_at.given() &&
           !one.released_at.given() && !was_not_notified(one);
  });
}

/// A system that has blocked a lot must still get the release of that hold.
result<void> check_releases_are_sent(const endpoint_call& in,
                                     const endpoints::definition& endpoint) {
  const auto map = mapping::load(endpoints::values_of(endpoint).text("mapping"));
  if (!endpoint.output || !map || !ignores_type((*map)->file(), hold_lift_type)) return {};
  for (const auto status : millrace::hold::EnumValuesStatus()) {
    if (status == millrace::hold::Status::released) continue;
    list_query query{in.plant, "hold", {{"status", EnumNameStatus(status)}}, {}, 200};
    do {
      const auto page = endpoints::next_readable_page(in.blocking(), query);
      if (!page) return page.error();
      for (const auto& one : page->items)
        if (is_blocked_in(endpoints::unpack_table<millrace::hold::StateT>(one.state),
                          endpoint.system))
          return invalid_field("settings/mapping",
                               "ignores " + std::string(hold_lift_type) +
                                   ", but the system has blocked stock for the hold " +
                                   one.where.id + ". Map that type until the hold is released");
      query.after = page->next;
    } while (!query.after.empty());
  }
  return {};
}

result<void> check_mapping_is_known(const endpoint_call& in,
                                    const endpoints::definition& endpoint) {
  if (!in.g.in_force || in.g.in_force(feature::whole_holds)) return {};
  const auto values = endpoints::values_of(endpoint);
  const auto map = mapping::load(values.text("mapping"));
  const bool is_new = map && needs_level_6((*map)->file());
  if (!is_new && (endpoint.connector != "rest" || !values.has("verify_interval_s"))) return {};
  return invalid_field(
      is_new ? "settings/mapping" : "settings/verify_interval_s",
      "older nodes cannot use a delivery's `when` or `requests`, `read_blocks`, `not_found`, or "
      "a poll's `body` or `error`; run `millrace cluster upgrade --finish` first");
}

result<void> complete_definition(const endpoint_call& in, const json_value& body,
                                 endpoints::definition& endpoint) {
  if (auto merged = merge_definition(body, endpoint); !merged) return merged;
  if (auto valid = in.inputs().factory.validate(in.plant, endpoint); !valid) return valid;
  if (auto sent = check_releases_are_sent(in, endpoint); !sent) return sent;
  if (auto known = check_mapping_is_known(in, endpoint); !known) return known;
  // Any feature of a level stands for the level here.
  if (in.g.in_force && !in.g.in_force(feature::gaps_stop_shipping))
    if (auto known = check_known_at_level_6(endpoint); !known) return known;
  if (in.g.in_force && !in.g.in_force(feature::scopes))
    if (const auto name = connectors::subscriptions::setting_of_level_6(
            endpoint.connector, endpoints::values_of(endpoint));
        !name.empty())
      return invalid_field(
          "settings/" + name,
          "older nodes cannot use this value; run `millrace cluster upgrade --finish` first");
  if (!in.g.in_force || in.g.in_force(feature::subscriptions)) return {};
  if (auto known = check_known_at_level_4(endpoint); !known || in.g.in_force(feature::secrets))
    return known;
  return check_known_at_level_3(endpoint);
}

/// The old cursor and keys would hide the records of another system. Only the operator can tell.
result<void> check_source_stays(const endpoint_call& in, const endpoints::definition& before,
                                const endpoints::definition& after) {
  if (!endpoints::may_change_custom_target(before, after)) return {};
  if (!before.input && !after.input) {  // an input that is turned off keeps its cursor and keys
    const auto ledger = endpoints::input_ledger(in.blocking(), in.plant, after.name).state();
    if (!ledger) return ledger.error();
    if (ledger->cursor.empty() && !ledger->last_received_at.given()) return {};
  }
  return invalid_field("reset_cursor",
                       "is required, because the change may lead to another system. For the same "
                       "system, send false (`millrace endpoint update --keep-cursor`). For another "
                       "one, add an endpoint with a new name: this one would skip records up to "
                       "its cursor, and those with a key that it knows");
}

endpoint_response put_definition(const endpoint_call& in, const json_value& body,
                                 endpoint_set::PutT command) {
  auto& endpoint = *command.definition;
  const auto before = endpoint;
  command.reason = body.text("reason");
  auto outcome = check_may_define_endpoints(in.c->who);
  if (outcome) outcome = complete_definition(in, body, endpoint);
  if (outcome) outcome = check_connector_enabled(in, endpoint.connector);
  if (outcome && command.replaces > 0 && !body.has("reset_cursor"))
    outcome = check_source_stays(in, before, endpoint);
  if (outcome) outcome = change_set(in, command);
  if (!outcome) return outcome.error();
  return show_endpoint({in.g, in.c, in.plant, endpoint.name, {}});
}

bool node_is_up(const core& g, std::uint64_t number) {
  return g.cluster == nullptr || std::ranges::any_of(g.cluster->around().nodes, [&](const auto& n) {
           return n.node == number && n.up;
         });
}

result<void> unbind_file_endpoint(const endpoint_call& in, const std::string& reason) {
  const auto set = in.read_set();
  if (!set) return set.error();
  for (const auto& report : set->nodes)
    if (bindings::file_entry(report, in.file_system()) != nullptr && node_is_up(in.g, report.node))
      return error{
          "endpoint_set.in_node_file",
          "Node " + std::to_string(report.node) +
              " still has this endpoint in its file. Delete the entry and restart the node first."};
  endpoint_set::UnbindT command;
  command.system = in.file_system();
  command.reason = reason;
  return change_set(in, command);
}

std::string_view verdict_name(connectors::check_result::verdict what) {
  switch (what) {
    case connectors::check_result::verdict::passed:
      return "passed";
    case connectors::check_result::verdict::skipped:
      return "skipped";
    case connectors::check_result::verdict::failed:
      break;
  }
  return "failed";
}

/// `options` is the body of POST .../test, with its flags checked.
json_value run_checks(const endpoints::resolved_endpoint& resolved, connectors::directions sides,
                      const json_value& options) {
  auto protocol = *resolved.protocol;
  protocol.enabled = [&](const auto&) { return sides; };
  connectors::logon_pause(resolved.context.settings).end();
  std::vector<connectors::check_result> results;
  if (options.text("set_up") == "true")
    results.push_back(connectors::set_up_system(protocol, resolved.context));
  for (auto& one : connectors::run_contract_checks(
           protocol, resolved.context, options.text("allow_writes") == "true",
           {options.text("batch"), options.text("material")}))
    results.push_back(std::move(one));
  auto checks = json_value::make_array();
  bool passed = true;
  for (const auto& one : results) {
    passed = passed && one.what != connectors::check_result::verdict::failed;
    checks.push(json_value::make_object(
        {{"name", one.name},
         {"result", verdict_name(one.what)},
         {"detail", endpoints::display_text(resolved.redact(one.detail))}}));
  }
  if (const auto map = mapping::load(resolved.context.settings.text("mapping")))
    for (const auto& one :
         authoring::review_mapping(**map, sides.out ? resolved.context.system : System::none))
      checks.push(json_value::make_object({{"name", "mapping"},
                                           {"result", "warning"},
                                           {"detail", one.pointer + ": " + one.detail}}));
  return json_value::make_object({{"passed", passed}, {"checks", std::move(checks)}});
}

}  // namespace

result<void> merge_definition(const json_value& body, endpoints::definition& endpoint) {
  if (body.has("connector")) endpoint.connector = body.text("connector");
  if (body.has("direction")) endpoint.direction = body.text("direction");
  if (const auto& d = endpoint.direction; !d.empty() && d != "in" && d != "out" && d != "both")
    return invalid_field("direction", "must be in, out or both");
  const auto* patch = body.find("settings");
  return patch == nullptr ? result<void>() : merge_settings(*patch, endpoint);
}

endpoint_response add_endpoint(const endpoint_call& in) {
  const auto body = in.body({"name", "system", "connector", "direction", "settings", "reason"});
  if (!body) return body;
  endpoint_set::PutT command;
  command.definition = std::make_unique<endpoints::definition>();
  auto& endpoint = *command.definition;
  if (const auto named = name_endpoint(*body, endpoint); !named) return named.error();
  return put_definition(in, *body, std::move(command));
}

endpoint_response update_endpoint(const endpoint_call& in) {
  const auto body =
      in.body({"connector", "direction", "settings", "reset_cursor", "version", "reason"});
  if (!body) return body;
  const auto reset = flag_in(*body, "reset_cursor");
  if (!reset) return reset.error();
  auto current = in.read_endpoint();
  if (!current) return current.error();
  if (current->version == 0)
    return invalid_field("name", "the built-in endpoint cannot be changed");
  if (body->has("version") && body->find("version")->integer() != current->version)
    return error{"command.precondition",
                 "The endpoint is now at version " + std::to_string(current->version) +
                     ", because " + current->by + " changed it at " + current->at.to_string() +
                     (current->reason.empty() ? "" : " (" + current->reason + ')') + '.'};
  endpoint_set::PutT command;
  command.definition = std::move(current->definition);
  command.replaces = current->version;
  command.reset_cursor = *reset;
  return put_definition(in, *body, std::move(command));
}

endpoint_response remove_endpoint(const endpoint_call& in) {
  const auto body = in.body({"reason"});
  if (!body) return body;
  endpoint_set::RemoveT command;
  command.name = in.name;
  command.reason = body->text("reason");
  const auto removed = in.file_system() == System::none ? change_set(in, command)
                                                        : unbind_file_endpoint(in, command.reason);
  if (!removed) return removed.error().code == "actor.unknown" ? in.not_found() : removed.error();
  return json_value::make_object({{"plant", in.plant}, {"name", in.name}, {"removed", true}});
}

endpoint_response test_endpoint(const endpoint_call& in) {
  const auto body = in.body({"allow_writes", "set_up", "batch", "material"});
  if (!body) return body;
  const auto writes = flag_in(*body, "allow_writes");
  if (!writes) return writes.error();
  const auto set_up = flag_in(*body, "set_up");
  if (!set_up) return set_up.error();
  connectors::directions sides{.out = true};
  std::uint32_t revision = 0;
  const auto resolved = [&]() -> result<endpoints::resolved_endpoint> {
    if (in.file_system() != System::none)
      return in.g.endpoint_runtime->resolve_file_entry(in.plant, in.file_system());
    const auto stored = in.read_endpoint();
    if (!stored) return stored.error();
    sides = {stored->definition->input, stored->definition->output};
    revision = stored->revision;
    return in.inputs().factory.resolve(in.plant, *stored->definition);
  }();
  if (!resolved) return error{resolved.error().code, endpoints::describe_error(resolved.error())};
  auto report = run_checks(*resolved, sides, *body);
  if (const auto saved = save_last_test(in, revision, report); !saved)
    spdlog::warn("plant={} the test of endpoint {} was not recorded: {}", in.plant, in.name,
                 saved.error().detail);
  return report;
}

endpoint_response test_unsaved_endpoint(const endpoint_call& in) {
  if (const auto allowed = check_may_define_endpoints(in.c->who); !allowed) return allowed.error();
  const auto body = in.body({"name", "system", "connector", "direction", "settings"});
  if (!body) return body;
  endpoints::definition endpoint;
  auto outcome = name_endpoint(*body, endpoint);
  if (outcome) outcome = complete_definition(in, *body, endpoint);
  if (!outcome) return outcome.error();
  const auto resolved = in.inputs().factory.resolve(in.plant, endpoint);
  if (!resolved) return resolved.error();
  // The journal has no record of this use of the secrets, so the node's log gets one.
  auto shown = json_value::make_object();
  for (const auto& one : endpoint.settings)
    if (one.name != "mapping")
      shown.set(one.name, json_value::array(one.values.begin(), one.values.end()));
  spdlog::info("plant={} {} tests an unsaved {} endpoint with {}", in.plant, in.person(),
               endpoint.connector, shown.dump());
  return run_checks(*resolved, {endpoint.input, endpoint.output}, json_value::make_object());
}

}  // namespace millrace::gateway
