// What the subscriptions over HTTP, MQTT and e-mail share: settings, mapping, the order of messages
// and the message log. A protocol only sends. See docs/guides/subscriptions.md.
#pragma once

#include "nodes/adapters/subscriptions/event_rules.hpp"

namespace millrace::connectors::subscriptions {

/// One thread at a time. Calls may block, and each needs a timeout.
class transport {
 public:
  virtual ~transport() = default;
  /// Fails if the receiver cannot be reached or refuses the sign-in. Sends no message.
  [[nodiscard]] virtual result<void> probe() = 0;
  /// How many of these messages, from the first on, one `send` takes. At least one.
  [[nodiscard]] virtual std::size_t group_size(std::span<const message> waiting) const = 0;
  /// Succeeds once the receiver has all of them. Notes its exchanges in the thread's transcript.
  [[nodiscard]] virtual result<void> send(std::span<const message> group) = 0;
};

/// Checks the protocol's settings, and contacts nobody. Error: config.invalid.
using transport_opener = result<std::unique_ptr<transport>> (*)(const endpoint_context&,
                                                                const event_rules&);

/// `own` followed by the settings of subscriptions and feeds.
[[nodiscard]] connector describe(std::string name, std::string summary, std::vector<setting> own,
                                 transport_opener open);
[[nodiscard]] feed_connector feed_over(transport_opener open);

}  // namespace millrace::connectors::subscriptions

namespace millrace::connectors {

[[nodiscard]] connector webhook_connector();
[[nodiscard]] feed_connector webhook_feed();
[[nodiscard]] connector mqtt_feed_connector();
[[nodiscard]] feed_connector mqtt_topic_feed();
[[nodiscard]] connector email_connector();
[[nodiscard]] feed_connector email_feed();

}  // namespace millrace::connectors
