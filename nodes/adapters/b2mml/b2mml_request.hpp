// A delivery as a request with a B2MML message, which any transport can send.
#pragma once

#include "nodes/adapters/exchange/sender_output.hpp"

namespace millrace::documents::b2mml {

/// version, trust_delivery and skip.
[[nodiscard]] std::vector<connectors::setting> writer_settings();

/// Renders deliveries for that transport. With `wants_reply`, each message asks for a confirmation.
[[nodiscard]] exchange::output_preset preset_over(const transports::transport& over,
                                                  const connectors::endpoint_context& endpoint,
                                                  bool wants_reply);

/// Adds the setting `output_documents`, with which the connector of a transport sends B2MML.
[[nodiscard]] connectors::connector with_b2mml_output(connectors::connector plain,
                                                      const transports::transport& over);

}  // namespace millrace::documents::b2mml
