// The input of every transport: it pages the records of the messages that a receiver brings, and
// settles a message only when all its records are committed.
#pragma once

#include "nodes/adapters/kit/message_reader.hpp"
#include "nodes/adapters/transport/transport.hpp"

namespace millrace::exchange {

/// Opens the transport's receiver if the settings turn it on. The input also takes pushed
/// messages. Its cursor is the receiver's position. Errors: config.invalid, and that of `reader`.
[[nodiscard]] result<std::unique_ptr<connectors::input>> open_input(
    const transports::transport& over, const connectors::endpoint_context& endpoint,
    result<std::unique_ptr<connectors::message_reader>> reader);

/// The same with an open receiver. Null = the input only takes pushed messages.
[[nodiscard]] std::unique_ptr<connectors::input> input_over(
    std::unique_ptr<transports::receiver> receiver,
    std::unique_ptr<connectors::message_reader> reader);

}  // namespace millrace::exchange
