// Subscriptions over MQTT 3.1.1, at QoS 1. One connection keeps the messages in their order. It
// stays open, because only its end shows that the broker may have restarted with older states.
#include <random>

#include "nodes/adapters/exchange/session.hpp"
#include "nodes/adapters/kit/endpoint_guard.hpp"
#include "nodes/adapters/kit/servers/server_settings.hpp"
#include "nodes/adapters/mqtt/mqtt_transport.hpp"
#include "nodes/adapters/subscriptions/transport_feed.hpp"
#include "nodes/http/http_client.hpp"

namespace millrace::connectors {
namespace subscriptions {
namespace {

/// Takes over no other session, such as that of the running subscription or of another cluster.
std::string unique_client_id(const endpoint_context& context, const std::string& purpose) {
  return mqtt::client_id_of(context) + purpose + '-' + std::to_string(std::random_device()());
}

mqtt::session_options feed_session(const endpoint_context& context) {
  const auto& given = context.settings;
  return {.client_id =
              given.has("client_id") ? given.text("client_id") : unique_client_id(context, "")};
}

result<std::unique_ptr<transport>> open_publisher(const endpoint_context& context,
                                                  const event_rules& rules) {
  if (const auto topic = context.settings.text("topic");
      !mqtt::is_topic(topic) || topic.ends_with('/'))
    return error{"config.invalid", "topic must not contain + or #, or end with /."};
  if (const auto guard = endpoint_guard(context); !guard) return guard.error();
  feed_preset preset;
  preset.target = [start = context.settings.text("topic")](const message& one,
                                                           bool is_mapped) -> result<std::string> {
    const auto& actor = one.event->meta;
    auto topic = start + (is_mapped ? one.path : '/' + actor.kind + '/' + percent_encode(actor.id));
    if (!mqtt::is_topic(topic)) return error{"mapping.bad_value", topic + " is no valid topic."};
    return topic;
  };
  preset.test = [context] {
    const auto opened =
        mqtt::connection::open(context, {.client_id = unique_client_id(context, "-test")});
    return opened ? result<void>() : opened.error();
  };
  return open_over(mqtt::publishing_transport(feed_session), context, rules, std::move(preset));
}

}  // namespace
}  // namespace subscriptions

connector mqtt_feed_connector() {
  auto own = server_settings("8883");
  own.front().required = true;
  own.insert(
      own.begin() + 1,
      {.name = "topic", .required = true, .help = "Start of every topic, such as acme/hamburg"});
  own.push_back(
      {.name = "client_id", .help = "Client id; millrace-PLANT-ENDPOINT and a number if not set"});
  own.push_back(exchange::mapping_secrets_setting());
  return subscriptions::describe("mqtt_feed", "Publishes the plant's events on an MQTT broker.",
                                 std::move(own), subscriptions::open_publisher);
}

feed_connector mqtt_topic_feed() { return subscriptions::feed_over(subscriptions::open_publisher); }

}  // namespace millrace::connectors
