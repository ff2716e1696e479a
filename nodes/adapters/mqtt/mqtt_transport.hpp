// The MQTT transport, which the connectors mqtt and mqtt_feed use with their own settings.
#pragma once

#include "nodes/adapters/mqtt/connection.hpp"
#include "nodes/adapters/transport/transport.hpp"

namespace millrace::connectors::mqtt {

/// Makes the options of a sender's next connection. Replies arrive on their `topics`.
using session_maker = std::function<session_options(const endpoint_context&)>;

/// Publishes at QoS 1. A request's target is the whole topic.
[[nodiscard]] transports::transport publishing_transport(session_maker session);

/// Reads the setting `topics` in a persistent session. Its position is the client id, once that has
/// a session. `wait` says how long the next call may wait for a message.
[[nodiscard]] std::unique_ptr<transports::receiver> make_receiver(
    const endpoint_context& context, std::function<std::chrono::milliseconds()> wait);

/// That of the mqtt connector's deliveries, and its rule if the mapping has none.
[[nodiscard]] transports::transport command_transport();
[[nodiscard]] json_value default_command_rule();

// The two sides of the mqtt connector. Both take validated settings. Error: config.invalid.
[[nodiscard]] result<std::unique_ptr<output>> open_command_output(const endpoint_context& context);
[[nodiscard]] result<std::unique_ptr<input>> open_topic_input(const endpoint_context& context,
                                                              bool has_inbound);

}  // namespace millrace::connectors::mqtt
