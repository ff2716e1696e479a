// Messages wait in librdkafka's queue until `send` flushes it, so that they leave as whole batches.
#include "nodes/adapters/kafka/producer.hpp"

#include <librdkafka/rdkafka.h>

#include "nodes/adapters/kafka/client.hpp"
#include "nodes/adapters/kit/endpoint_guard.hpp"

namespace millrace::connectors::kafka {
namespace {

constexpr int linger_ms = 1000;
constexpr const char* structured_json = "application/cloudevents+json; charset=UTF-8";

std::map<std::string, std::string> producer_options(const setting_values& given) {
  return {{"enable.idempotence", "true"},  // implies acks=all
          {"enable.gapless.guarantee", "true"},
          {"partitioner", "murmur2_random"},  // as Java's producer
          {"compression.codec", given.text("compression")},
          {"message.max.bytes", given.text("max_message_bytes")},
          {"batch.size", given.text("max_message_bytes")},
          {"linger.ms", std::to_string(linger_ms)},
          {"message.timeout.ms", std::to_string(given.integer("timeout_ms") + linger_ms)}};
}

void note_outcome(rd_kafka_t*, const rd_kafka_message_t* sent, void*) {
  auto& one = *static_cast<message*>(sent->_private);
  one.outcome = sent->err;
  one.may_be_stored = rd_kafka_message_status(sent) != RD_KAFKA_MSG_STATUS_NOT_PERSISTED;
}

int enqueue(rd_kafka_t* handle, const std::string& topic, message& one) {
  auto* headers = rd_kafka_headers_new(1);
  if (!one.headers) rd_kafka_header_add(headers, "content-type", -1, structured_json, -1);
  if (one.headers)
    for (const auto& [name, value] : *one.headers)
      rd_kafka_header_add(headers, name.data(), std::ssize(name), value.data(), std::ssize(value));
  const int code = rd_kafka_producev(
      handle, RD_KAFKA_VTYPE_TOPIC, topic.c_str(), RD_KAFKA_VTYPE_MSGFLAGS, RD_KAFKA_MSG_F_COPY,
      RD_KAFKA_VTYPE_KEY, one.key.empty() ? nullptr : one.key.data(), one.key.size(),
      RD_KAFKA_VTYPE_VALUE, one.value.data(), one.value.size(), RD_KAFKA_VTYPE_HEADERS, headers,
      RD_KAFKA_VTYPE_OPAQUE, &one, RD_KAFKA_VTYPE_END);
  one.may_be_stored = code == 0;
  if (code != 0) rd_kafka_headers_destroy(headers);  // else the message owns them
  return code;
}

}  // namespace

result<std::unique_ptr<producer>> producer::connect(const endpoint_context& context) {
  auto guard = endpoint_guard(context);
  if (!guard) return guard.error();
  auto made = std::make_unique<producer>(context, std::move(*guard));
  auto outcome = made->client_->start(
      producer_options(context.settings),
      [](rd_kafka_conf_t* conf) { rd_kafka_conf_set_dr_msg_cb(conf, note_outcome); });
  if (outcome) outcome = made->find_topic();
  if (!outcome) return outcome.error();
  return made;
}

producer::producer(const endpoint_context& context, address_guard guard)
    : topic_(context.settings.text("topic")),
      client_(std::make_unique<client>(context, std::move(guard), client_role::producer)) {}

producer::~producer() = default;

result<void> producer::find_topic() { return find_topic(topic_); }

result<void> producer::find_topic(const std::string& topic) {
  const auto found = client_->find_topics({&topic, 1});
  return found ? result<void>() : found.error();
}

result<void> producer::send(std::span<message> messages) { return send(messages, topic_); }

result<void> producer::send(std::span<message> messages, const std::string& topic) {
  auto* handle = client_->handle();
  int code = 0;
  for (auto& one : messages)
    if (code = enqueue(handle, topic, one); code != 0) break;
  if (code == 0) code = rd_kafka_flush(handle, client_->timeout_ms());
  for (const auto& one : messages)
    if (one.outcome > 0 || (code == 0 && one.outcome != 0)) code = one.outcome;  // a broker's first
  if (code == 0) return {};
  // A refusal of the producer itself fails its messages with a local code.
  if (const int fatal = rd_kafka_fatal_error(handle, nullptr, 0); code < 0 && fatal > 0)
    code = fatal;
  return client_->failure("Cannot write to the topic " + topic, code);
}

void producer::poll() { client_->poll(); }

std::string producer::cluster_id() const { return client_->cluster_id(); }

}  // namespace millrace::connectors::kafka
