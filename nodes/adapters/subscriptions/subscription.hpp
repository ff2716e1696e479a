// What the subscriptions over HTTP, MQTT and e-mail share: settings, mapping, the order of messages
// and the message log. A protocol only sends. See docs/guides/subscriptions.md.
#pragma once

#include "nodes/adapters/subscriptions/event_rules.hpp"

namespace millrace::connectors::subscriptions {

struct send_options {
  std::vector<std::string> recipients = {};  // some of `transport::recipients`
  bool may_skip_recipients = false;          // what one of them defers can be set aside
  bool is_retry = false;
  /// Set if an earlier attempt may have arrived: the time since it ended, which is negative while
  /// an attempt of an earlier run can still be under way.
  std::optional<std::chrono::milliseconds> repeat_age = {};
};

struct send_result {
  attempt_result verdict = {};                          // acknowledged if any recipient has it
  std::map<std::string, attempt_result> refusals = {};  // by recipient
};

/// One thread at a time. Calls may block, and each needs a timeout.
class transport {
 public:
  virtual ~transport() = default;
  /// Fails if the receiver cannot be reached or refuses the sign-in. Sends no message.
  [[nodiscard]] virtual result<void> probe() = 0;
  /// How many of these messages, from the first on, one `send` takes. At least one.
  [[nodiscard]] virtual std::size_t group_size(std::span<const message> waiting) const = 0;
  /// Succeeds once the receiver has all of them. Notes its exchanges in the thread's transcript.
  /// The errors request.invalid and mapping.* reject the messages.
  [[nodiscard]] virtual result<void> send(std::span<const message> group);
  /// A protocol that knows more about a failure implements this instead of `send`.
  [[nodiscard]] virtual send_result attempt_send(std::span<const message> group,
                                                 const send_options& options);

  /// Whether it stays usable after an error. If not, it is replaced by a new one.
  [[nodiscard]] virtual bool outlives_errors() const { return false; }
  /// For `endpoint test`, which must not disturb the running subscription.
  [[nodiscard]] virtual result<void> test() { return probe(); }
  /// Called at least every ten seconds if the receiver retains states. True if it had to connect,
  /// so that the receiver may have lost them. Other calls fail rather than connect.
  [[nodiscard]] virtual result<bool> keep_connected() { return false; }
  /// No result of `group_size` is larger.
  [[nodiscard]] virtual std::size_t group_size_max() const { return SIZE_MAX; }
  /// Whether the receiver recognises a repeat by an id for the whole group.
  [[nodiscard]] virtual bool names_groups() const { return false; }
  /// Those that accept or refuse a message each on its own; empty if there is just the receiver.
  [[nodiscard]] virtual std::vector<std::string> recipients() const { return {}; }
  /// How long one `attempt_send` can last. Needed only if it reads `repeat_age`.
  [[nodiscard]] virtual std::chrono::milliseconds attempt_time_max() const { return {}; }
};

/// Checks the protocol's settings, and contacts nobody. Error: config.invalid.
using transport_opener =
    std::function<result<std::unique_ptr<transport>>(const endpoint_context&, const event_rules&)>;

/// `own` followed by the settings of subscriptions and feeds.
[[nodiscard]] connector describe(std::string name, std::string summary, std::vector<setting> own,
                                 transport_opener open);
[[nodiscard]] feed_connector feed_over(transport_opener open);
/// The name of a setting whose value needs feature level 6; empty if there is none.
[[nodiscard]] std::string setting_of_level_6(const std::string& connector_name,
                                             const setting_values& given);
/// Whether the setting `mapping` has a rule that a node of feature level 6 would reject.
[[nodiscard]] bool mapping_needs_level_7(const setting_values& given);

}  // namespace millrace::connectors::subscriptions

namespace millrace::connectors {

[[nodiscard]] connector webhook_connector();
[[nodiscard]] feed_connector webhook_feed();
[[nodiscard]] connector mqtt_feed_connector();
[[nodiscard]] feed_connector mqtt_topic_feed();
[[nodiscard]] connector email_connector();
[[nodiscard]] feed_connector email_feed();

}  // namespace millrace::connectors
