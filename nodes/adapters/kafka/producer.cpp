// Messages wait in librdkafka's queue until `send` flushes it, so that they leave as whole batches.
#include "nodes/adapters/kafka/producer.hpp"

#include <librdkafka/rdkafka.h>
#include <netdb.h>

#include <array>
#include <cerrno>

#include "nodes/adapters/kit/endpoint_guard.hpp"
#include "nodes/adapters/kit/servers/logon_pause.hpp"

namespace millrace::connectors::kafka {
namespace {

constexpr int linger_ms = 1000;
constexpr const char* structured_json = "application/cloudevents+json; charset=UTF-8";

std::map<std::string, std::string> producer_options(const setting_values& given) {
  std::string brokers;
  for (const auto& one : given.list("brokers")) brokers += (brokers.empty() ? "" : ",") + one;
  const bool tls = given.boolean("tls"), signs_in = given.has("username");
  std::map<std::string, std::string> options{
      {"bootstrap.servers", brokers},
      {"client.id", "millrace"},
      {"allow.auto.create.topics", "false"},  // a deleted topic must fail, not start empty
      {"security.protocol", std::string(signs_in ? "sasl_" : "") + (tls ? "ssl" : "plaintext")},
      {"enable.idempotence", "true"},  // implies acks=all
      {"enable.gapless.guarantee", "true"},
      {"partitioner", "murmur2_random"},  // as Java's producer
      {"compression.codec", given.text("compression")},
      {"message.max.bytes", given.text("max_message_bytes")},
      {"batch.size", given.text("max_message_bytes")},
      {"linger.ms", std::to_string(linger_ms)},
      {"message.timeout.ms", std::to_string(given.integer("timeout_ms") + linger_ms)},
      {"socket.keepalive.enable", "true"},
      {"socket.nagle.disable", "true"},
      {"log_level", "0"}};
  const auto copy = [&](const char* option, const char* name) {
    if (given.has(name)) options[option] = given.text(name);
  };
  if (tls) {
    options["ssl.endpoint.identification.algorithm"] = "https";
    copy("ssl.ca.location", "ca_file");
    copy("ssl.certificate.location", "client_cert_file");
    copy("ssl.key.location", "client_key_file");
  }
  if (signs_in) {
    copy("sasl.mechanisms", "sasl_mechanism");
    copy("sasl.username", "username");
    copy("sasl.password", "password");
  }
  return options;
}

std::string remedy_for(int code) {
  switch (code) {
    case RD_KAFKA_RESP_ERR_MSG_SIZE_TOO_LARGE:
      return " Set max_message_bytes to the topic's max.message.bytes or less.";
    case RD_KAFKA_RESP_ERR_TOPIC_AUTHORIZATION_FAILED:
      return " Allow the user Describe and Write on the topic.";
    case RD_KAFKA_RESP_ERR_CLUSTER_AUTHORIZATION_FAILED:
      return " Allow the user Write on the topic and, before Kafka 2.8, IdempotentWrite on the "
             "cluster.";
    case RD_KAFKA_RESP_ERR_UNKNOWN_TOPIC_OR_PART:
      return " Create the topic.";
    default:
      return {};
  }
}

/// Before 2.6.1, librdkafka repeats its nonce, against RFC 5802.
std::string note_on_scram(const setting_values& given) {
  if (!given.text("sasl_mechanism").starts_with("SCRAM") || rd_kafka_version() >= 0x02060100)
    return {};
  return std::string(" (with Kafka 4, SCRAM needs librdkafka 2.6.1, and this node has ") +
         rd_kafka_version_str() + ')';
}

std::string numeric_host(const sockaddr* address, int length) {
  std::array<char, NI_MAXHOST> text{};
  getnameinfo(address, static_cast<socklen_t>(length), text.data(), text.size(), nullptr, 0,
              NI_NUMERICHOST);
  return text.data();
}

}  // namespace

result<std::unique_ptr<producer>> producer::connect(const endpoint_context& context) {
  auto guard = endpoint_guard(context);
  if (!guard) return guard.error();
  const logon_pause logons(context.settings);
  if (const auto allowed = logons.check(); !allowed) return allowed.error();
  auto made = std::make_unique<producer>(context, std::move(*guard));
  auto outcome = made->start(context.settings);
  if (outcome) outcome = made->find_topic();
  if (made->is_logon_refused_)
    return logons.note_refusal(
        made->failure("The brokers refuse the sign-in" + note_on_scram(context.settings),
                      RD_KAFKA_RESP_ERR__AUTHENTICATION));
  if (!outcome) return outcome.error();
  logons.end();
  return made;
}

producer::producer(const endpoint_context& context, address_guard guard)
    : topic_(context.settings.text("topic")),
      timeout_ms_(static_cast<int>(context.settings.integer("timeout_ms"))),
      guard_(std::move(guard)) {}

producer::~producer() {
  if (handle_ == nullptr) return;
  rd_kafka_purge(handle_, RD_KAFKA_PURGE_F_QUEUE | RD_KAFKA_PURGE_F_INFLIGHT);
  rd_kafka_destroy(handle_);
}

result<void> producer::start(const setting_values& given) {
  std::array<char, 512> why{};
  std::unique_ptr<rd_kafka_conf_t, decltype(&rd_kafka_conf_destroy)> conf(rd_kafka_conf_new(),
                                                                          rd_kafka_conf_destroy);
  for (const auto& [name, value] : producer_options(given))
    if (rd_kafka_conf_set(conf.get(), name.c_str(), value.c_str(), why.data(), why.size()) !=
        RD_KAFKA_CONF_OK)
      return error{"config.invalid", why.data()};
  rd_kafka_conf_set_opaque(conf.get(), this);
  rd_kafka_conf_set_log_cb(conf.get(), nullptr);
  rd_kafka_conf_set_error_cb(conf.get(), [](rd_kafka_t*, int code, const char* text, void* self) {
    if (code == RD_KAFKA_RESP_ERR__AUTHENTICATION)
      static_cast<producer*>(self)->is_logon_refused_ = true;
    if (code != RD_KAFKA_RESP_ERR__ALL_BROKERS_DOWN)  // only sums up the earlier ones
      static_cast<producer*>(self)->note_cause(text, false);
  });
  rd_kafka_conf_set_dr_msg_cb(conf.get(), [](rd_kafka_t*, const rd_kafka_message_t* sent, void*) {
    static_cast<message*>(sent->_private)->outcome = sent->err;
  });
  rd_kafka_conf_set_connect_cb(
      conf.get(), [](int socket, const sockaddr* address, int length, const char*, void* opaque) {
        auto* self = static_cast<producer*>(opaque);
        if (self->guard_.permits(address)) {
          const int code = ::connect(socket, address, static_cast<socklen_t>(length));
          return code == 0 || errno == EINPROGRESS ? 0 : errno;
        }
        self->note_cause(numeric_host(address, length) +
                             " is not public. Add its network to the setting allowed",
                         true);
        return EACCES;
      });
  handle_ = rd_kafka_new(RD_KAFKA_PRODUCER, conf.get(), why.data(), why.size());
  if (handle_ == nullptr) return error{"config.invalid", why.data()};
  std::ignore = conf.release();  // the handle owns it now
  return {};
}

/// librdkafka would repeat a refused sign-in until the timeout, so the first wait is short.
int producer::await_metadata(const rd_kafka_metadata_t*& found) {
  constexpr int first_wait_ms = 300;
  const auto code = rd_kafka_metadata(handle_, 1, nullptr, &found, first_wait_ms);
  poll();
  if (code == 0 || is_logon_refused_) return code;
  return rd_kafka_metadata(handle_, 1, nullptr, &found, timeout_ms_);
}

/// Asks for all topics, because a broker may create one that a producer names.
result<void> producer::find_topic() {
  const rd_kafka_metadata_t* found = nullptr;
  if (const auto code = await_metadata(found); code != 0)
    return failure("No broker responds", code);
  const std::unique_ptr<const rd_kafka_metadata_t, decltype(&rd_kafka_metadata_destroy)> owner(
      found, rd_kafka_metadata_destroy);
  for (const auto& one : std::span(found->topics, static_cast<std::size_t>(found->topic_cnt)))
    if (one.topic == topic_)
      return one.err == 0 ? result<void>() : failure("Cannot use the topic " + topic_, one.err);
  return error{"client.connection", "The topic " + topic_ +
                                        " does not exist, or the user may not describe it. Create "
                                        "it, and allow Describe and Write."};
}

result<void> producer::send(std::span<message> messages) {
  int code = 0;
  for (auto& one : messages) {
    code = rd_kafka_producev(
        handle_, RD_KAFKA_VTYPE_TOPIC, topic_.c_str(), RD_KAFKA_VTYPE_MSGFLAGS, RD_KAFKA_MSG_F_COPY,
        RD_KAFKA_VTYPE_KEY, one.key.data(), one.key.size(), RD_KAFKA_VTYPE_VALUE, one.value.data(),
        one.value.size(), RD_KAFKA_VTYPE_HEADER, "content-type", structured_json, ssize_t{-1},
        RD_KAFKA_VTYPE_OPAQUE, &one, RD_KAFKA_VTYPE_END);
    if (code != 0) break;
  }
  if (code == 0) code = rd_kafka_flush(handle_, timeout_ms_);
  for (const auto& one : messages)
    if (one.outcome > 0 || (code == 0 && one.outcome != 0)) code = one.outcome;  // a broker's first
  if (code == 0) return {};
  // A refusal of the producer itself fails its messages with a local code.
  if (const int fatal = rd_kafka_fatal_error(handle_, nullptr, 0); code < 0 && fatal > 0)
    code = fatal;
  return failure("Cannot write to the topic " + topic_, code);
}

void producer::poll() { rd_kafka_poll(handle_, 0); }

std::string producer::cluster_id() const {
  char* id = rd_kafka_clusterid(handle_, timeout_ms_);
  if (id == nullptr) return {};
  std::string out = id;
  rd_kafka_mem_free(handle_, id);
  return out;
}

error producer::failure(const std::string& what, int code) {
  poll();
  const std::lock_guard lock(mutex_);
  // After a broker's own reason, librdkafka only reports that the producer has stopped.
  const auto cause = code > 0 ? std::string() : refusal_.empty() ? cause_ : refusal_;
  return {"client.connection", what + ": " +
                                   rd_kafka_err2str(static_cast<rd_kafka_resp_err_t>(code)) +
                                   (cause.empty() ? "" : "; " + cause) + '.' + remedy_for(code)};
}

void producer::note_cause(std::string cause, bool is_refusal) {
  const std::lock_guard lock(mutex_);
  (is_refusal ? refusal_ : cause_) = std::move(cause);
}

}  // namespace millrace::connectors::kafka
