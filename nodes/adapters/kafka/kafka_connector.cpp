// Settings and sink of the kafka connector. Messages use the structured mode of the CloudEvents
// Kafka binding (section 3.3). Their key names the actor, so its events share a partition.
#include "nodes/adapters/kafka/kafka_connector.hpp"

#include <chrono>

#include "nodes/adapters/feed/feed_settings.hpp"
#include "nodes/adapters/kafka/client.hpp"
#include "nodes/adapters/kafka/producer.hpp"
#include "nodes/adapters/kit/outcomes.hpp"

namespace millrace::connectors {
namespace {

class kafka_sink final : public feed_sink {
 public:
  explicit kafka_sink(endpoint_context context)
      : context_(std::move(context)),
        batch_bytes_max_(static_cast<std::size_t>(context_.settings.integer("max_message_bytes")) -
                         kafka::batch_overhead_bytes) {}

  result<receiver_state> open(const feed_identity&, std::uint32_t) override {
    producer_.reset();
    auto connected = kafka::producer::connect(context_);
    if (!connected) return connected.error();
    producer_ = std::move(*connected);
    contacted_at_ = steady::now();
    const auto name = producer_->cluster_id() + '/' + context_.settings.text("topic");
    if (std::exchange(receiver_, name) != name) acknowledged_.clear();
    return receiver_state{.name = name};
  }

  result<void> write(const feed_batch& batch) override {
    for (const auto* list : {&batch.notices, &batch.events})
      for (const auto& event : *list)
        if (!acknowledged_.contains(event.id))
          if (auto added = add(event); !added) return added;
    auto sent = flush();
    if (sent) acknowledged_.clear();
    return sent;
  }

  /// An idle feed would otherwise not notice that its brokers or its topic are gone.
  result<copy_state> maintain() override {
    producer_->poll();
    const std::chrono::milliseconds idle_max(context_.settings.integer("timeout_ms"));
    if (steady::now() - contacted_at_ < idle_max) return copy_state();
    if (const auto found = producer_->find_topic(); !found) return found.error();
    contacted_at_ = steady::now();
    return copy_state();
  }

 private:
  using steady = std::chrono::steady_clock;

  result<void> add(const feed_event& event) {
    const auto& meta = event.meta;
    kafka::message next{context_.plant + '/' + meta.kind + '/' + meta.id, event.json};
    // A message that no broker takes would stop the feed for ever.
    if (next.bytes() > batch_bytes_max_)
      next.value = event.json_with_reference("/v1/events?plant=" + context_.plant +
                                             "&limit=1&after=" + std::to_string(meta.generation) +
                                             '.' + std::to_string(meta.index) + '.' +
                                             std::to_string(meta.ordinal - 1));
    if (waiting_bytes_ + next.bytes() > batch_bytes_max_)
      if (auto sent = flush(); !sent) return sent;
    waiting_bytes_ += next.bytes();
    waiting_.push_back(std::move(next));
    waiting_ids_.push_back(event.id);
    return {};
  }

  result<void> flush() {
    auto messages = std::exchange(waiting_, {});
    auto ids = std::exchange(waiting_ids_, {});
    waiting_bytes_ = 0;
    if (messages.empty()) return {};
    auto sent = producer_->send(messages);
    contacted_at_ = steady::now();
    if (!sent) producer_.reset();
    for (std::size_t i = 0; i < ids.size(); ++i)
      if (messages[i].outcome == 0) acknowledged_.insert(std::move(ids[i]));
    return sent;
  }

  endpoint_context context_;
  std::size_t batch_bytes_max_;
  std::unique_ptr<kafka::producer> producer_;
  steady::time_point contacted_at_;
  std::string receiver_;
  std::vector<kafka::message> waiting_;
  std::vector<std::string> waiting_ids_;
  std::size_t waiting_bytes_ = 0;
  /// Of the current batch. While one partition is down, each retry would repeat the others' events.
  std::set<std::string> acknowledged_;
};

std::vector<setting> kafka_settings() {
  auto all = kafka::connection_settings();
  all.insert(all.begin() + 1, {.name = "topic", .required = true, .help = "An existing topic"});
  all.push_back(kafka::compression_setting());
  all.push_back({.name = "max_message_bytes",
                 .type = setting_type::integer,
                 .default_value = "1000000",
                 .help = "The topic's limit; a larger event is sent with a link to its data",
                 .min = 4096,
                 .max = 100'000'000});
  return with_feed_settings(std::move(all));
}

result<void> validate_kafka(const endpoint_context& context) {
  const auto valid = kafka::validate_connection(context);
  return valid ? kafka::validate_topic("topic", context.settings.text("topic")) : valid;
}

std::vector<check_result> check_kafka(const endpoint_context& context) {
  const auto connected = kafka::producer::connect(context);
  return {checked("find the topic " + context.settings.text("topic"),
                  connected ? result<void>() : connected.error())};
}

}  // namespace

connector kafka_connector() {
  return {.name = "kafka",
          .summary = "Sends the plant's events to a Kafka topic as CloudEvents.",
          .settings = kafka_settings(),
          .check = check_kafka};
}

feed_connector kafka_feed() {
  return {validate_kafka, [](const endpoint_context& context, feed_source&) {
            return std::make_unique<kafka_sink>(context);
          }};
}

}  // namespace millrace::connectors
