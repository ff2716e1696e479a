// The kafka_topics transport: mapped messages to and from Kafka. See docs/connectors/kafka.md.
#pragma once

#include "nodes/adapters/transport/transport.hpp"

namespace millrace::connectors::kafka {

[[nodiscard]] transports::transport transport();

// These take validated settings.
[[nodiscard]] std::unique_ptr<transports::sender> make_sender(const endpoint_context& context);
[[nodiscard]] std::unique_ptr<transports::receiver> make_receiver(const endpoint_context& context);

}  // namespace millrace::connectors::kafka
