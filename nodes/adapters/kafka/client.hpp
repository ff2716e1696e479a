// One librdkafka handle, as producers and consumers share it. It connects only to allowed
// addresses, including those that brokers advertise.
#pragma once

#include <mutex>

#include "nodes/adapters/address_guard.hpp"
#include "nodes/adapters/kit/connector.hpp"

struct rd_kafka_conf_s;
struct rd_kafka_metadata;
struct rd_kafka_s;

namespace millrace::connectors::kafka {

/// brokers, allowed, the logon, the TLS files and timeout_ms.
[[nodiscard]] std::vector<setting> connection_settings();
[[nodiscard]] setting compression_setting();
/// Checks those settings, and contacts nobody. Error: config.invalid.
[[nodiscard]] result<void> validate_connection(const endpoint_context& context);
/// `name` is the setting that has the topic. Error: config.invalid.
[[nodiscard]] result<void> validate_topic(const std::string& name, const std::string& topic);

enum class client_role : std::uint8_t { producer, consumer };

/// The leading broker of each partition of a topic; -1 if it has none.
using partition_leaders = std::vector<int>;

/// One thread at a time.
class client {
 public:
  client(const endpoint_context& context, address_guard guard, client_role role);
  client(const client&) = delete;
  client& operator=(const client&) = delete;
  ~client();

  /// Makes the handle, unless logons pause. `adjust` may add callbacks.
  [[nodiscard]] result<void> start(std::map<std::string, std::string> options,
                                   void (*adjust)(rd_kafka_conf_s*) = nullptr);
  /// Succeeds if a broker responds and has all topics. It never creates one. Blocks. A refused
  /// logon begins a pause; discard the client then.
  [[nodiscard]] result<std::map<std::string, partition_leaders>> find_topics(
      std::span<const std::string> topics);
  /// Takes the errors that librdkafka has queued meanwhile. Call it regularly.
  void poll();
  /// `what` with librdkafka's error, its cause and a remedy.
  [[nodiscard]] error failure(const std::string& what, int code);
  /// Empty if the brokers report none.
  [[nodiscard]] std::string cluster_id() const;

  [[nodiscard]] rd_kafka_s* handle() const { return handle_; }
  [[nodiscard]] int timeout_ms() const { return static_cast<int>(given_.integer("timeout_ms")); }
  [[nodiscard]] bool is_logon_refused() const { return is_logon_refused_; }

 private:
  int await_metadata(const struct rd_kafka_metadata*& found);
  void note_cause(std::string cause, bool is_refusal);
  [[nodiscard]] std::string remedy_for(int code) const;
  [[nodiscard]] std::string needed_rights() const;

  setting_values given_;
  address_guard guard_;
  client_role role_;
  std::mutex mutex_;  // librdkafka's threads write the next two
  std::string cause_, refusal_;
  bool is_logon_refused_ = false;  // set by `poll`
  rd_kafka_s* handle_ = nullptr;
};

}  // namespace millrace::connectors::kafka
