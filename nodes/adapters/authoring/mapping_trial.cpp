// Records pass through the connectors' own inputs, and their commands are checked against the
// schemas.
#include "nodes/adapters/authoring/mapping_trial.hpp"

#include "nodes/adapters/authoring/delivery_types.hpp"
#include "nodes/adapters/authoring/sample_records.hpp"
#include "nodes/adapters/kit/unread_parts.hpp"
#include "nodes/adapters/mapping/delivery_rules.hpp"
#include "nodes/adapters/mapping/mapping_requests.hpp"
#include "nodes/adapters/mapping/request_details.hpp"
#include "nodes/adapters/mapping/script_allowance.hpp"
#include "nodes/adapters/rest/rest_blocks.hpp"
#include "schemas/json.hpp"
#include "schemas/text.hpp"

namespace millrace::authoring {
namespace {

bool is_delivery_envelope(const json_value& value) {
  return value.has("data") && find_delivery_type(value.text("type")) != nullptr;
}

json_value shown_request(const auto& request) {
  auto out = json_value::make_object({{"method", request.method}, {"path", request.path}});
  if (auto headers = shown_headers(request.details.get()); !headers.is_null())
    out.set("headers", std::move(headers));
  if (request.body.empty()) return out;
  const bool is_json =
      !request.details || !request.details->format || request.details->format->name() == "json";
  const auto body = json_value::parse('[' + request.body + ']', 128);
  return out.set("body", is_json && body ? body->items().front() : json_value(request.body));
}

/// The request for a late result, with the sample's "ticket". Null if the rule has none.
json_value shown_result(const json_value& file, const json_value& envelope,
                        const mapping_context& context) {
  const auto request = render_result(file, envelope, context,
                                     envelope.has("ticket") ? envelope.text("ticket") : "TICKET");
  if (request) return shown_request(*request);
  if (request.error().code == "mapping.no_delivery") return {};
  return json_value::make_object(
      {{"reason", request.error().code + ": " + request.error().detail}});
}

json_value shown_outcome(const result<mapped_request>& request) {
  if (!request && request.error().code == "mapping.ignored")
    return json_value::make_object({{"status", "ignored"}, {"reason", request.error().detail}});
  if (!request)
    return json_value::make_object(
        {{"status", "rejected"}, {"reason", request.error().code + ": " + request.error().detail}});
  auto out = shown_request(*request).set("status", "mapped");
  if (const auto& ticket = details_of(*request).late.ticket; !ticket.empty())
    out.set("ticket", ticket);
  return request->lookup.method.empty() ? out : out.set("lookup", shown_request(request->lookup));
}

/// The first of `names` whose response the request reads; empty if there is none.
std::string awaited_response(const json_value& file, const json_value& request,
                             const std::vector<std::string>& names) {
  const auto* lookup = request.find("lookup");
  for (const auto& name : names)
    for (const auto& pointer : {"/responses/" + name, "/documents/" + name})
      if (reads_pointer(file, request, pointer) ||
          (lookup != nullptr && reads_pointer(file, *lookup, pointer)))
        return name;
  return {};
}

/// The sample's "responses" stand for the system. They are not judged.
json_value shown_requests(const json_value& file, const json_value& rule,
                          const json_value& envelope, const mapping_context& context) {
  request_list list(file, rule, envelope, context);
  auto out = json_value::make_object({{"status", "mapped"}});
  json_value::array all;
  std::vector<std::string> unanswered;
  for (const auto& request : list.requests()) {
    const auto name = request.text("name");
    auto one = json_value::make_object({{"status", "skipped"}});
    if (const auto other = awaited_response(file, request, unanswered); !other.empty())
      one.set("status", "untried").set("reason", "The sample has no /responses/" + other + '.');
    else if (const auto rendered = list.render(request); !rendered)
      one = shown_outcome(rendered.error());
    else if (!rendered->empty()) {
      for (const auto& earlier : std::span(*rendered).first(rendered->size() - 1))
        all.push_back(shown_outcome(earlier).set("name", name));
      one = shown_outcome(rendered->back());
    }
    const auto status = one.text("status");
    all.push_back(one.set("name", name));
    if (status == "rejected") {
      out.set("status", status).set("reason", one.text("reason"));
      break;
    }
    if (status == "skipped") continue;
    if (const auto* response = envelope.at("/responses/" + name))
      list.take_response(request, response->dump());
    else
      unanswered.push_back(name);
  }
  return out.set("requests", std::move(all));
}

/// How the hold's lot is read back, and what the sample's /responses/read_blocks would mean.
json_value shown_block_reading(const json_value& file, const json_value& envelope) {
  const auto& data = *envelope.find("data");
  const auto lot = json_value::make_object(
      {{"batch", data.text("batch")},
       {"erp_batch", data.text(data.has("erp_batch") ? "erp_batch" : "batch")},
       {"material", data.text("material")}});
  const auto* given = envelope.at("/responses/read_blocks");
  json_value out;
  const auto readings = connectors::read_blocks_through(
      file, envelope.text("plant"), json_value::array(1, lot), [&](const lookup_request& request) {
        out = shown_request(request);
        http_outcome response;
        response.status = given != nullptr ? 200 : 204;
        if (given != nullptr) response.body = given->dump();
        return response;
      });
  out.set("name", "read_blocks").set("status", readings ? "mapped" : "rejected");
  if (!readings) return out.set("reason", readings.error().detail);
  if (given == nullptr) return out;
  const auto& reading = readings->front();
  return out.set("reason", reading.detail.empty() ? "The block is intact." : reading.detail);
}

json_value shown_commands(const std::vector<connectors::input_command>& commands,
                          std::string& problems) {
  const auto& model = schema_model::built_in();
  auto out = json_value::make_array();
  for (const auto& c : commands) {
    const auto note = [&](const std::string& what) {
      problems += (problems.empty() ? "" : "; ") + c.command + ": " + what;
    };
    if (!is_actor_id(c.id)) note("the id is not valid");
    if (const auto table =
            json_to_table(model, *model.kind(c.kind)->command(c.command), c.body.dump());
        !table) {
      if (table.error().findings.empty()) note(table.error().detail);
      for (const auto& f : table.error().findings) note(f.pointer + ' ' + f.detail);
    }
    auto one = json_value::make_object(
        {{"kind", c.kind}, {"id", c.id}, {"command", c.command}, {"body", c.body}});
    out.push(c.fallback.empty() ? one : one.set("fallback", shown_commands(c.fallback, problems)));
  }
  return out;
}

json_value shown_record(const connectors::input_record& record,
                        const connectors::mapped_record& mapped) {
  using action = connectors::mapped_record::action;
  auto out = json_value::make_object({{"source", record.source}, {"key", record.key}});
  std::string problems;
  out.set("status", mapped.what == action::submit   ? "mapped"
                    : mapped.what == action::filter ? "filtered"
                                                    : "rejected");
  if (!mapped.reason.empty()) out.set("reason", mapped.reason);
  if (mapped.what != action::submit) {
    auto stops = mapped.commands;
    std::erase_if(stops, [](const auto& command) { return !command.is_stop; });
    return stops.empty() ? out : out.set("stops", shown_commands(stops, problems));
  }
  out.set("commands", shown_commands(mapped.commands, problems));
  auto results = json_value::make_array();
  for (const auto& one : mapped.results)
    results.push(json_value::make_object(
        {{"reference", one.name},
         {"outcome", one.booked ? "booked" : "rejected"},
         {one.booked ? "document" : "reason", one.booked ? one.document : one.reason}}));
  if (!mapped.results.empty()) out.set("settles", std::move(results));
  return problems.empty() ? out : out.set("status", "rejected").set("reason", problems);
}

json_value untried_result(const error& why) {
  return json_value::make_object({{"status", "untried"}, {"reason", why.detail}});
}

/// Null unless `value` is an XML document.
json_value xml_tree_of(const json_value* value) {
  if (value == nullptr || !value->text().starts_with('<')) return {};
  const auto xml = formats::format_of("xml");
  const auto tree = xml ? (*xml)->decode_field(value->text()) : xml.error();
  return tree ? *tree : json_value();
}

void compare_values(const std::string& at, const json_value* before, const json_value* after,
                    json_value::array& out) {
  const bool has_both = before != nullptr && after != nullptr;
  if (has_both && before->is_object() && after->is_object()) {
    for (const auto& [key, value] : before->members())
      compare_values(at + pointer_step(key), &value, after->find(key), out);
    for (const auto& [key, value] : after->members())
      if (!before->has(key)) compare_values(at + pointer_step(key), nullptr, &value, out);
  } else if (has_both && before->is_array() && after->is_array()) {
    for (std::size_t i = 0; i < std::max(before->items().size(), after->items().size()); ++i) {
      const auto step = '/' + std::to_string(i);
      compare_values(at + step, before->at(step), after->at(step), out);
    }
  } else if (!has_both || *before != *after) {
    // A tree lacks namespaces and the order of elements, so only the whole texts show such a
    // change.
    const auto old_tree = xml_tree_of(before), new_tree = xml_tree_of(after);
    const auto count = out.size();
    if (!old_tree.is_null() && !new_tree.is_null()) compare_values(at, &old_tree, &new_tree, out);
    if (out.size() > count) return;
    out.push_back(json_value::make_object({{"pointer", at}}));
    if (before != nullptr) out.back().set("before", *before);
    if (after != nullptr) out.back().set("after", *after);
  }
}

}  // namespace

json_value try_delivery(const mapping& map, const json_value& envelope,
                        const mapping_context& context) {
  template_renderer render(map.file(), envelope, context_for(envelope, context));
  const auto rule = choose_rule(map.file(), envelope, render);
  if (!rule) return shown_outcome(rule.error());
  auto out = rule->node->has("requests")
                 ? shown_requests(map.file(), *rule->node, envelope, context)
                 : shown_outcome(render_request(map.file(), *rule->node, envelope, render));
  if (const auto asked = out.text("status") == "mapped"
                             ? shown_result(map.file(), envelope, context)
                             : json_value();
      asked.has("reason"))
    out.set("status", "rejected").set("reason", "result: " + asked.text("reason"));
  else if (!asked.is_null())
    out.set("result", asked);
  if (!map.file().has("read_blocks") || envelope.text("type") != hold_place_type ||
      !envelope.has("data") || out.text("status") != "mapped")
    return out;
  const auto reading = shown_block_reading(map.file(), envelope);
  if (reading.text("status") == "rejected")
    out.set("status", "rejected").set("reason", reading.text("reason"));
  auto all = out.has("requests") ? *out.find("requests") : json_value();
  return out.set("requests", all.push(reading));
}

result<json_value> try_record(connectors::input& reader, const connectors::input_record& record,
                              const connectors::setting_values& settings) {
  auto mapped = reader.map(record);
  if (!mapped) return mapped.error();
  connectors::report_unread(*mapped, settings);
  return shown_record(record, *mapped);
}

result<json_value::array> try_mapping(const mapping& map, const std::string& sample,
                                      const trial_setup& setup) {
  const auto json = json_value::parse(sample);
  auto messages = !json              ? json_value::array()
                  : json->is_array() ? json->items()
                                     : json_value::array(1, *json);
  json_value::array out;
  if (!map.file().has("inbound") || (!messages.empty() && is_delivery_envelope(messages.front()))) {
    if (!json)
      return error{json.error().code, setup.source + " is not valid JSON: " + json.error().detail};
    for (auto& envelope : messages) {
      if (!envelope.has("plant")) envelope.set("plant", setup.plant);
      if (!envelope.has("id")) envelope.set("id", "msg_" + envelope.text("plant") + "_1_1");
      const auto allowed = script_allowance::check();
      out.push_back(allowed ? try_delivery(map, envelope, {{}, setup.zone, {}})
                            : untried_result(allowed.error()));
    }
    return out;
  }
  const auto read = read_sample(map, sample, setup);
  if (!read) return read.error();
  for (const auto& record : read->records) {
    if (const auto allowed = script_allowance::check(); !allowed) {
      out.push_back(
          untried_result(allowed.error()).set("source", record.source).set("key", record.key));
      continue;
    }
    auto shown = try_record(*read->reader, record, setup.settings);
    if (!shown) return shown.error();
    out.push_back(*std::move(shown));
  }
  return out;
}

json_value::array differences(const json_value& before, const json_value& after) {
  json_value::array out;
  compare_values({}, &before, &after, out);
  return out;
}

}  // namespace millrace::authoring
