// An endpoint is checked by the factory that checks it when it is stored. Its plant need not exist.
#include "nodes/gateway/admin/config_routes.hpp"

#include "nodes/gateway/endpoints/endpoint_handlers.hpp"

namespace millrace::gateway {
namespace {

result<endpoints::definition> previewed_definition(const json_value& body) {
  constexpr std::size_t values_max = 1'000;
  endpoints::definition out;
  out.name = body.text("name");
  out.system = static_cast<System>(system_number(body.text("system")).value_or(0));
  out.connector = body.text("connector");
  out.direction = body.text("direction");
  for (const auto* field : {"plant", "name"})
    if (!is_plant_name(body.text(field)))
      return invalid_field(field, "must be 1-40 letters, digits, '.', '_' and '-'");
  if (out.system == System::none) return invalid_field("system", "must name a system");
  if (const auto& d = out.direction; !d.empty() && d != "in" && d != "out" && d != "both")
    return invalid_field("direction", "must be in, out or both");
  const auto* settings = body.find("settings");
  if (settings == nullptr || !settings->is_object())
    return invalid_field("settings", "must be an object");
  connectors::setting_values given;
  for (const auto& [name, list] : settings->members()) {
    if (!list.is_array() || list.items().size() > values_max ||
        !std::ranges::all_of(list.items(), &json_value::is_string))
      return invalid_field("settings/" + name, "must be a list of at most 1000 texts");
    for (const auto& one : list.items()) given.values[name].push_back(one.text());
  }
  endpoints::set_values(out, given);
  return out;
}

endpoint_response preview_definition(const endpoint_call& in) {
  const auto body = in.body({"plant", "name", "system", "connector", "direction", "settings"});
  if (!body) return body;
  auto endpoint = previewed_definition(*body);
  if (!endpoint) return endpoint.error();
  const auto& factory = in.inputs().factory;
  const auto valid = factory.validate(body->text("plant"), *endpoint);
  if (!valid && valid.error().code == "node.not_ready") return valid.error();
  const auto missing = factory.missing_secrets(*endpoint);
  auto problems = json_value::make_array();
  if (!valid) {
    if (valid.error().findings.empty())
      problems.push(endpoints::display_text(valid.error().detail));
    for (const auto& one : valid.error().findings)
      if (missing.empty() || !one.detail.starts_with(endpoints::missing_secret_start))
        problems.push(endpoints::display_text(valid.error().detail + ' ' + one.pointer +
                                              (one.pointer.empty() ? "" : ": ") + one.detail));
  }
  return json_value::make_object(
      {{"valid", valid.has_value()},
       {"delivers", valid && endpoint->output},
       {"missing_secrets", json_value::array(missing.begin(), missing.end())},
       {"problems", problems},
       {"warnings", valid ? mapping_warnings(*endpoint) : json_value::make_array()}});
}

void post_definition_preview(core& g, const call_ptr& c) {
  if (g.endpoint_runtime == nullptr)
    return c->fail({"route.unknown", "This node runs no connectors."});
  if (!g.endpoint_runtime->enabled())
    return c->fail({"endpoint_set.upgrade_needed", bindings::upgrade_advice});
  const auto started = g.endpoint_runtime->run(endpoints::job_class::operations, [&g, c] {
    c->later([c, response = preview_definition({g, c, {}, {}, {}})] {
      response ? c->json(200, response->dump()) : c->fail(response.error());
    });
  });
  if (!started) c->fail(started.error(), {}, 1);
}

void get_node_rules(core& g, const call_ptr& c) {
  auto rules = json_value::make_object();
  for (const auto& [name, value] : g.options.rules) rules.set(name, value);
  c->json(200, json_value::make_object({{"rules", rules}}).dump());
}

}  // namespace

void add_config_routes(route_table& routes) {
  routes.add(
      {.route = "POST /v1/config/endpoint/preview",
       .summary = "Check an endpoint's definition without storing it or contacting its system",
       .needs = api::access::operator_read,
       .request =
           "{plant, name, system, connector, direction?: Direction, settings: map<string[]>}",
       .response = R"({valid: boolean, delivers: boolean, missing_secrets: string[],
           problems: string[], warnings: MappingFinding[]})",
       .tag = "endpoints"},
      post_definition_preview);
  routes.add({.route = "GET /v1/config/node-rules",
              .summary = "Show the [rules] of this node's file",
              .needs = api::access::operator_read,
              .plants = api::scope::none,
              .response = "{rules: map<string>}"},
             get_node_rules);
}

}  // namespace millrace::gateway
