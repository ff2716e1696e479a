// Makes a connector of a transport, by joining it with the formats and a mapping.
#pragma once

#include <algorithm>

#include "nodes/adapters/kit/message_reader.hpp"
#include "nodes/adapters/transport/transport.hpp"

namespace millrace::exchange {

/// It has the transport's name and settings, and those of a mapping in both directions. With
/// `documents`, the setting of that name chooses one of them instead of a mapping's "inbound".
[[nodiscard]] connectors::connector connector_over(
    const transports::transport& over, const connectors::document_readers& documents = {});

/// The checks of such a connector: those of the transport, and those of its output.
[[nodiscard]] std::vector<connectors::check_result> check_over(
    const transports::transport& over, const connectors::endpoint_context& endpoint);

/// Appends those of `more` whose names are new.
inline void add_settings(std::vector<connectors::setting>& to,
                         const std::vector<connectors::setting>& more) {
  for (const auto& one : more)
    if (std::ranges::count(to, one.name, &connectors::setting::name) == 0) to.push_back(one);
}

}  // namespace millrace::exchange
