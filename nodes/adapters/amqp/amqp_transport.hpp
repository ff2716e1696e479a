// The amqp transport: queues of any AMQP 1.0 broker. See docs/connectors/amqp.md.
#pragma once

#include "nodes/adapters/transport/transport.hpp"

namespace millrace::transports::amqp {

[[nodiscard]] transports::transport transport();

// Both take validated settings.
[[nodiscard]] std::unique_ptr<sender> make_sender(const connectors::endpoint_context& context);
[[nodiscard]] std::unique_ptr<receiver> make_receiver(const connectors::endpoint_context& context);

}  // namespace millrace::transports::amqp
