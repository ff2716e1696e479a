// One librdkafka producer for one topic. It connects only to allowed addresses, including those
// that brokers advertise.
#pragma once

#include <optional>

#include "nodes/adapters/address_guard.hpp"
#include "nodes/adapters/kit/connector.hpp"

namespace millrace::connectors::kafka {

class client;

/// Room in a batch for its header, and for the framing and header of each message.
inline constexpr std::size_t batch_overhead_bytes = 1024, message_overhead_bytes = 128;
inline constexpr std::size_t header_overhead_bytes = 10;  // two lengths

struct message {
  std::string key, value;
  int outcome = -1;  // librdkafka's error code once it is known; 0 = acknowledged
  /// Nothing = those of a structured CloudEvent.
  std::optional<std::vector<std::pair<std::string, std::string>>> headers = {};
  bool may_be_stored = false;  // set by `send`; false if no broker has it

  [[nodiscard]] std::size_t bytes() const {
    auto sum = key.size() + value.size() + message_overhead_bytes;
    if (headers)
      for (const auto& [name, text] : *headers)
        sum += name.size() + text.size() + header_overhead_bytes;
    return sum;
  }
};

/// One thread at a time. Discard it after an error: an idempotent producer may not recover.
class producer {
 public:
  /// Succeeds if a broker responds and has the topic. It never creates one. Blocks.
  [[nodiscard]] static result<std::unique_ptr<producer>> connect(const endpoint_context& context);
  producer(const endpoint_context& context, address_guard guard);
  producer(const producer&) = delete;
  producer& operator=(const producer&) = delete;
  ~producer();

  /// Waits until all in-sync replicas have the messages, and sets their outcomes. If together they
  /// fit `max_message_bytes`, each partition gets one batch, which a broker stores or refuses as a
  /// whole. A later message then cannot overtake one that failed.
  [[nodiscard]] result<void> send(std::span<message> messages);
  /// Succeeds if a broker responds and has the topic. Blocks.
  [[nodiscard]] result<void> find_topic();
  /// The same two for another topic than that of the settings.
  [[nodiscard]] result<void> send(std::span<message> messages, const std::string& topic);
  [[nodiscard]] result<void> find_topic(const std::string& topic);
  /// Takes the errors that librdkafka has queued meanwhile. Call it regularly.
  void poll();
  /// Empty if the brokers report none.
  [[nodiscard]] std::string cluster_id() const;

 private:
  std::string topic_;
  std::unique_ptr<client> client_;
};

}  // namespace millrace::connectors::kafka
