// Subscriptions over MQTT 3.1.1, at QoS 1. One connection keeps the messages in their order.
#include "nodes/adapters/kit/connector_support.hpp"
#include "nodes/adapters/kit/endpoint_guard.hpp"
#include "nodes/adapters/mqtt/connection.hpp"
#include "nodes/adapters/subscriptions/subscription.hpp"
#include "nodes/http/http_client.hpp"

namespace millrace::connectors {
namespace subscriptions {
namespace {

constexpr std::size_t unconfirmed_messages_max = 20;  // libmosquitto's window

class topic_publisher final : public transport {
 public:
  topic_publisher(endpoint_context context, bool is_mapped)
      : context_(std::move(context)), is_mapped_(is_mapped) {}

  result<void> probe() override {
    link_.reset();
    // Without a client id the broker assigns one, so a test takes over no running session.
    auto opened = mqtt::connection::open(context_, {});
    if (!opened) return opened.error();
    link_ = std::move(*opened);
    used_at_ = steady::now();
    return {};
  }

  [[nodiscard]] std::size_t group_size(std::span<const message> waiting) const override {
    return std::min(waiting.size(), unconfirmed_messages_max);
  }

  result<void> send(std::span<const message> group) override {
    constexpr std::chrono::seconds idle_max{10};  // nobody sends keep-alives in between
    if (!link_ || steady::now() - used_at_ > idle_max)
      if (auto connected = probe(); !connected) return connected;
    for (const auto& one : group) {
      const auto& actor = one.event->meta;
      const auto topic =
          context_.settings.text("topic") +
          (is_mapped_ ? one.path : '/' + actor.kind + '/' + percent_encode(actor.id));
      if (!mqtt::is_topic(topic)) return error{"mapping.bad_value", topic + " is no valid topic."};
      if (const auto queued = link_->publish({topic, one.body, one.is_latest}); !queued)
        return queued.error();
      transcript::note({"PUBLISH", topic, one.body});
    }
    const auto deadline =
        steady::now() + std::chrono::milliseconds(context_.settings.integer("timeout_ms"));
    while (!link_->unconfirmed().empty()) {
      if (steady::now() > deadline)
        return error{"client.timeout", "The MQTT broker does not acknowledge the messages."};
      if (const auto traffic = link_->receive(std::chrono::milliseconds(1)); !traffic)
        return traffic.error();
    }
    used_at_ = steady::now();
    return {};
  }

 private:
  using steady = std::chrono::steady_clock;

  endpoint_context context_;
  bool is_mapped_;
  std::unique_ptr<mqtt::connection> link_;
  steady::time_point used_at_;
};

result<std::unique_ptr<transport>> open_publisher(const endpoint_context& context,
                                                  const event_rules& rules) {
  if (const auto topic = context.settings.text("topic");
      !mqtt::is_topic(topic) || topic.ends_with('/'))
    return error{"config.invalid", "topic must not contain + or #, or end with /."};
  if (const auto guard = endpoint_guard(context); !guard) return guard.error();
  return std::unique_ptr<transport>(
      std::make_unique<topic_publisher>(context, rules.source() != nullptr));
}

}  // namespace
}  // namespace subscriptions

connector mqtt_feed_connector() {
  auto own = server_settings("8883");
  own.front().required = true;
  own.insert(
      own.begin() + 1,
      {.name = "topic", .required = true, .help = "Start of every topic, such as acme/hamburg"});
  return subscriptions::describe("mqtt_feed", "Publishes the plant's events on an MQTT broker.",
                                 std::move(own), subscriptions::open_publisher);
}

feed_connector mqtt_topic_feed() { return subscriptions::feed_over(subscriptions::open_publisher); }

}  // namespace millrace::connectors
