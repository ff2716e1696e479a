// Settings, validation and connection check of the mqtt connector.
#include "nodes/adapters/mqtt/mqtt_connector.hpp"

#include <random>

#include "nodes/adapters/exchange/sender_output.hpp"
#include "nodes/adapters/exchange/session.hpp"
#include "nodes/adapters/mapping/machine_input.hpp"
#include "nodes/adapters/mqtt/mqtt_transport.hpp"

namespace millrace::connectors {
namespace {

std::vector<setting> mqtt_settings() {
  constexpr auto list = setting_type::list;
  auto all = server_settings("8883");
  all.front().required = true;
  all.insert(
      all.end(),
      {{.name = "client_id",
        .help =
            "Client id of the input, and start of the others; millrace-PLANT-ENDPOINT if not set"},
       {.name = "mapping", .type = setting_type::file, .help = "Mapping file; an input needs one"},
       {.name = "topics", .type = list, .help = "Filters of the topics to read"},
       {.name = "command_topic",
        .help = "Topic under which deliveries are published",
        .names_target = true},
       {.name = "reply_topic", .help = "Topic on which the receiver acknowledges them"},
       {.name = "trust_broker",
        .type = setting_type::boolean,
        .help = "Instead of reply_topic: count the broker's acknowledgement as the receiver's"},
       {.name = "status_topic", .help = "Topic under which order and lot status is retained"},
       {.name = "sparkplug_group", .help = "Sparkplug B group to read, instead of topics"},
       {.name = "edge_nodes",
        .type = list,
        .default_value = "+",
        .help = "Its edge nodes; + is all"},
       {.name = "host_id", .help = "Sparkplug host id under which STATE is published"},
       {.name = "counters", .type = list, .help = "Metrics that are running totals"},
       machines::counter_step_setting(),
       {.name = "states", .type = list, .help = "Metrics whose changes matter, such as the order"},
       {.name = "values", .type = list, .help = "Metrics whose every sample is a record"}});
  std::ranges::move(machines::source_time_settings(), std::back_inserter(all));
  std::ranges::move(inbound_mapping_settings(), std::back_inserter(all));
  all.push_back(exchange::mapping_secrets_setting());
  std::ranges::move(exchange::output_settings(mqtt::command_transport()), std::back_inserter(all));
  return all;
}

/// Whether an inbound rule reads the results of deliveries.
bool settles_deliveries(const setting_values& given) {
  const auto file = json_value::parse(given.text("mapping"));
  const auto* rules = file ? file->at("/inbound/rules") : nullptr;
  return rules != nullptr &&
         std::ranges::any_of(rules->items(), [](const auto& rule) { return rule.has("settle"); });
}

std::string topics_problem(const setting_values& given) {
  for (const std::string name :
       {"command_topic", "reply_topic", "status_topic", "sparkplug_group", "host_id"})
    if (given.has(name) && (!mqtt::is_topic(given.text(name)) || given.text(name).ends_with('/')))
      return name + " must not be empty, contain + or #, or end with /.";
  for (const auto& filter : given.list("topics")) {
    if (!mqtt::is_topic_filter(filter) || filter.starts_with("$share/"))
      return filter + " is not a plain topic filter.";
    for (const std::string name : {"command_topic", "status_topic"})
      if (given.has(name) && mqtt::topic_matches(filter, given.text(name) + "/online"))
        return filter + " would read Millrace's own messages under " + name + '.';
  }
  if (given.has("command_topic") && given.has("reply_topic") == given.boolean("trust_broker") &&
      (given.has("reply_topic") || !settles_deliveries(given)))
    return "Set reply_topic, or trust_broker if a hold may count as enforced once the broker has "
           "it.";
  if (!given.has("sparkplug_group")) return {};
  if (given.has("topics") || given.has("status_topic"))
    return "Use separate endpoints for sparkplug_group and for topics or status_topic.";
  if (!given.has("counters") && !given.has("states") && !given.has("values"))
    return "Name the metrics to read in counters, states or values.";
  return {};
}

result<std::shared_ptr<endpoint_mapping>> validate_mqtt(const endpoint_context& context) {
  const auto& given = context.settings;
  if (auto problem = topics_problem(given); !problem.empty())
    return error{"config.invalid", std::move(problem)};
  auto rules = endpoint_mapping::load(context, mqtt::default_command_rule());
  if (!rules) return rules;
  const auto* inbound = (*rules)->inbound();
  if (inbound == nullptr && (given.has("topics") || given.has("sparkplug_group")))
    return error{"config.invalid", "An input needs a mapping with an \"inbound\" section."};
  if (inbound != nullptr && given.has("topics") && inbound->file().at("/inbound/key") == nullptr)
    return error{"config.invalid", "The mapping needs a \"key\" to recognise repeated messages."};
  return rules;
}

/// A session of its own, which takes no messages from the running input.
std::vector<check_result> check_mqtt(const endpoint_context& context) {
  auto topics = context.settings.list("topics");
  if (context.settings.has("reply_topic")) topics.push_back(context.settings.text("reply_topic"));
  const auto id = mqtt::client_id_of(context) + "-test-" + std::to_string(std::random_device()());
  const auto opened = mqtt::connection::open(context, {.client_id = id, .topics = topics});
  return {checked("connect and subscribe", opened ? result<void>() : opened.error())};
}

}  // namespace

connector mqtt_connector() {
  connector out{"mqtt", "Reads topics or Sparkplug B, and publishes commands and status.",
                mqtt_settings()};
  out.enabled = [](const setting_values& given) {
    return directions{
        given.has("topics") || given.has("sparkplug_group") || given.has("status_topic"),
        given.has("command_topic")};
  };
  out.open_output = [](const endpoint_context& context) -> result<std::unique_ptr<output>> {
    const auto rules = validate_mqtt(context);
    if (!rules) return rules.error();
    return mqtt::open_command_output(context);
  };
  out.open_input = [](const endpoint_context& context) -> result<std::unique_ptr<input>> {
    const auto rules = validate_mqtt(context);
    if (!rules) return rules.error();
    if (context.settings.has("sparkplug_group")) return mqtt::make_sparkplug_input(context, *rules);
    return mqtt::open_topic_input(context, (*rules)->inbound() != nullptr);
  };
  out.check = check_mqtt;
  out.is_live_input = [](const setting_values& given) { return given.has("sparkplug_group"); };
  return out;
}

}  // namespace millrace::connectors
