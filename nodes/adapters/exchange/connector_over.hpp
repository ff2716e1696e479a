// Makes a connector of a transport, by joining it with the formats and a mapping.
#pragma once

#include "nodes/adapters/kit/message_reader.hpp"
#include "nodes/adapters/transport/transport.hpp"

namespace millrace::exchange {

/// It has the transport's name and settings, and those of a mapping in both directions. With
/// `documents`, the setting of that name chooses one of them instead of a mapping's "inbound".
[[nodiscard]] connectors::connector connector_over(
    const transports::transport& over, const connectors::document_readers& documents = {});

}  // namespace millrace::exchange
