// The settings of a connection to Kafka, and the wording of its failures.
#include "nodes/adapters/kafka/client.hpp"

#include <librdkafka/rdkafka.h>
#include <netdb.h>

#include <algorithm>
#include <array>
#include <cerrno>

#include "nodes/adapters/kit/servers/logon_pause.hpp"
#include "nodes/adapters/kit/servers/server_settings.hpp"
#include "nodes/common/path.hpp"

namespace millrace::connectors::kafka {
namespace {

std::map<std::string, std::string> connection_options(const setting_values& given) {
  std::string brokers;
  for (const auto& one : given.list("brokers")) brokers += (brokers.empty() ? "" : ",") + one;
  const bool tls = given.boolean("tls"), signs_in = given.has("username");
  std::map<std::string, std::string> options{
      {"bootstrap.servers", brokers},
      {"client.id", "millrace"},
      {"allow.auto.create.topics", "false"},  // a deleted topic must fail, not start empty
      {"security.protocol", std::string(signs_in ? "sasl_" : "") + (tls ? "ssl" : "plaintext")},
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

bool has_only(std::string_view text, std::string_view punctuation) {
  return std::ranges::all_of(text, [&](char c) {
    return std::isalnum(static_cast<unsigned char>(c)) != 0 ||
           punctuation.find(c) != std::string_view::npos;
  });
}

bool is_broker(std::string_view text) {
  const auto colon = text.rfind(':');
  if (colon == 0 || colon == std::string_view::npos) return false;
  const auto host = text.substr(0, colon);
  const bool is_bracketed = host.starts_with('[') && host.ends_with(']');
  return gateway::parse_number(text.substr(colon + 1), 65535) > 0 &&
         (is_bracketed ? has_only(host.substr(1, host.size() - 2), ":.") : has_only(host, "._-"));
}

}  // namespace

std::vector<setting> connection_settings() {
  std::vector<setting> all{{.name = "brokers",
                            .type = setting_type::list,
                            .required = true,
                            .help = "Bootstrap brokers, each as HOST:PORT"}};
  for (auto& one : server_settings({}))
    if (one.name != "host" && one.name != "port") all.push_back(std::move(one));
  all.push_back({.name = "sasl_mechanism",
                 .default_value = "SCRAM-SHA-512",
                 .help = "How username signs in",
                 .choices = {"SCRAM-SHA-512", "SCRAM-SHA-256", "PLAIN"}});
  return all;
}

setting compression_setting() {
  return {.name = "compression",
          .default_value = "lz4",
          .help = "Compression of batches",
          .choices = {"none", "gzip", "snappy", "lz4", "zstd"}};
}

result<void> validate_connection(const endpoint_context& context) {
  if (!std::ranges::all_of(context.settings.list("brokers"), is_broker))
    return error{"config.invalid",
                 "Each value of brokers must be one HOST:PORT. Repeat the setting for several."};
  return validate_server_access(context);
}

result<void> validate_topic(const std::string& name, const std::string& topic) {
  if (topic.empty() || topic.size() > 249 || topic == "." || topic == ".." ||
      !has_only(topic, "._-"))
    return error{"config.invalid", name + " must be 1-249 letters, digits, '.', '_' and '-'."};
  return {};
}

client::client(const endpoint_context& context, address_guard guard, client_role role)
    : given_(context.settings), guard_(std::move(guard)), role_(role) {}

client::~client() {
  if (handle_ == nullptr) return;
  if (role_ == client_role::producer)
    rd_kafka_purge(handle_, RD_KAFKA_PURGE_F_QUEUE | RD_KAFKA_PURGE_F_INFLIGHT);
  rd_kafka_destroy(handle_);
}

result<void> client::start(std::map<std::string, std::string> options,
                           void (*adjust)(rd_kafka_conf_t*)) {
  if (auto allowed = logon_pause(given_).check(); !allowed) return allowed;
  options.merge(connection_options(given_));
  std::array<char, 512> why{};
  std::unique_ptr<rd_kafka_conf_t, decltype(&rd_kafka_conf_destroy)> conf(rd_kafka_conf_new(),
                                                                          rd_kafka_conf_destroy);
  for (const auto& [name, value] : options)
    if (rd_kafka_conf_set(conf.get(), name.c_str(), value.c_str(), why.data(), why.size()) !=
        RD_KAFKA_CONF_OK)
      return error{"config.invalid", why.data()};
  rd_kafka_conf_set_opaque(conf.get(), this);
  rd_kafka_conf_set_log_cb(conf.get(), nullptr);
  rd_kafka_conf_set_error_cb(conf.get(), [](rd_kafka_t*, int code, const char* text, void* self) {
    if (code == RD_KAFKA_RESP_ERR__AUTHENTICATION)
      static_cast<client*>(self)->is_logon_refused_ = true;
    if (code != RD_KAFKA_RESP_ERR__ALL_BROKERS_DOWN)  // only sums up the earlier ones
      static_cast<client*>(self)->note_cause(text, false);
  });
  rd_kafka_conf_set_connect_cb(
      conf.get(), [](int socket, const sockaddr* address, int length, const char*, void* opaque) {
        auto* self = static_cast<client*>(opaque);
        if (self->guard_.permits(address)) {
          const int code = ::connect(socket, address, static_cast<socklen_t>(length));
          return code == 0 || errno == EINPROGRESS ? 0 : errno;
        }
        self->note_cause(numeric_host(address, length) +
                             " is not public. Add its network to the setting allowed",
                         true);
        return EACCES;
      });
  if (adjust != nullptr) adjust(conf.get());
  handle_ = rd_kafka_new(role_ == client_role::producer ? RD_KAFKA_PRODUCER : RD_KAFKA_CONSUMER,
                         conf.get(), why.data(), why.size());
  if (handle_ == nullptr) return error{"config.invalid", why.data()};
  std::ignore = conf.release();  // the handle owns it now
  return {};
}

/// librdkafka would repeat a refused sign-in until the timeout, so the first wait is short.
int client::await_metadata(const rd_kafka_metadata_t*& found) {
  constexpr int first_wait_ms = 300;
  const auto code = rd_kafka_metadata(handle_, 1, nullptr, &found, first_wait_ms);
  poll();
  if (code == 0 || is_logon_refused_) return code;
  return rd_kafka_metadata(handle_, 1, nullptr, &found, timeout_ms());
}

/// Asks for all topics, because a broker may create one that a producer names.
result<std::map<std::string, partition_leaders>> client::find_topics(
    std::span<const std::string> topics) {
  const rd_kafka_metadata_t* found = nullptr;
  const auto code = await_metadata(found);
  const std::unique_ptr<const rd_kafka_metadata_t, decltype(&rd_kafka_metadata_destroy)> owner(
      found, rd_kafka_metadata_destroy);
  poll();
  if (code != 0 && is_logon_refused_)
    return logon_pause(given_).note_refusal(
        failure("The brokers refuse the sign-in" + note_on_scram(given_),
                RD_KAFKA_RESP_ERR__AUTHENTICATION));
  if (code != 0) return failure("No broker responds", code);
  is_logon_refused_ = false;
  logon_pause(given_).end();
  const std::span known(found->topics, static_cast<std::size_t>(found->topic_cnt));
  std::map<std::string, partition_leaders> out;
  for (const auto& topic : topics) {
    const auto one = std::ranges::find_if(known, [&](const auto& it) { return it.topic == topic; });
    if (one == known.end())
      return error{"client.connection", "The topic " + topic +
                                            " does not exist, or the user may not describe it. "
                                            "Create it, and allow " +
                                            needed_rights() + '.'};
    if (one->err != 0) return failure("Cannot use the topic " + topic, one->err);
    auto& leaders = out[topic];
    leaders.resize(static_cast<std::size_t>(one->partition_cnt), -1);
    for (const auto& partition : std::span(one->partitions, leaders.size()))
      if (const auto id = static_cast<std::size_t>(partition.id); id < leaders.size())
        leaders[id] = partition.leader;
  }
  return out;
}

void client::poll() { rd_kafka_poll(handle_, 0); }

std::string client::cluster_id() const {
  char* id = rd_kafka_clusterid(handle_, timeout_ms());
  if (id == nullptr) return {};
  std::string out = id;
  rd_kafka_mem_free(handle_, id);
  return out;
}

error client::failure(const std::string& what, int code) {
  poll();
  const std::lock_guard lock(mutex_);
  // After a broker's own reason, librdkafka only reports that the producer has stopped.
  const auto cause = code > 0 ? std::string() : refusal_.empty() ? cause_ : refusal_;
  return {"client.connection", what + ": " +
                                   rd_kafka_err2str(static_cast<rd_kafka_resp_err_t>(code)) +
                                   (cause.empty() ? "" : "; " + cause) + '.' + remedy_for(code)};
}

void client::note_cause(std::string cause, bool is_refusal) {
  const std::lock_guard lock(mutex_);
  (is_refusal ? refusal_ : cause_) = std::move(cause);
}

std::string client::needed_rights() const {
  return role_ == client_role::producer ? "Describe and Write" : "Describe and Read";
}

std::string client::remedy_for(int code) const {
  switch (code) {
    case RD_KAFKA_RESP_ERR_MSG_SIZE_TOO_LARGE:
      return " Set max_message_bytes to the topic's max.message.bytes or less.";
    case RD_KAFKA_RESP_ERR_TOPIC_AUTHORIZATION_FAILED:
      return " Allow the user " + needed_rights() + " on the topic.";
    case RD_KAFKA_RESP_ERR_CLUSTER_AUTHORIZATION_FAILED:
      return " Allow the user Write on the topic and, before Kafka 2.8, IdempotentWrite on the "
             "cluster.";
    case RD_KAFKA_RESP_ERR_UNKNOWN_TOPIC_OR_PART:
      return " Create the topic.";
    default:
      return {};
  }
}

}  // namespace millrace::connectors::kafka
