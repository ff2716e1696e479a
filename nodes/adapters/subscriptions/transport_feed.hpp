// A subscription over any transport.
#pragma once

#include "nodes/adapters/subscriptions/subscription.hpp"
#include "nodes/adapters/transport/transport.hpp"

namespace millrace::connectors::subscriptions {

/// How a feed differs from what its transport alone gives. All is optional.
struct feed_preset {
  /// Makes the target of a message. `is_mapped` is false if the event is sent as it is. An error
  /// rejects the message. Null = the rule's path.
  std::function<result<std::string>(const message&, bool is_mapped)> target = {};
  /// Above 0, one request and its id stand for up to this many messages. Above 1, as a JSON list.
  std::size_t list_size = 0;
  /// As in `transport`. Without `probe`, the sender's `keep_connected` is the only one. Without
  /// `test`, the transport's `check` is used.
  std::function<result<void>()> probe = {}, test = {};
};

/// For a `transport_opener`. Contacts nobody. Error: config.invalid.
[[nodiscard]] result<std::unique_ptr<transport>> open_over(const transports::transport& over,
                                                           const endpoint_context& context,
                                                           const event_rules& rules,
                                                           feed_preset preset = {});

/// The two halves of the feed of a transport that has no preset.
[[nodiscard]] connector describe_over(const transports::transport& over, std::string name);
[[nodiscard]] feed_connector feed_over_transport(const transports::transport& over);

}  // namespace millrace::connectors::subscriptions
