// Below feature level 4, a node of release 0.2 can become a plant's leader. It stops an endpoint
// whose connector, setting or mapping rule it does not know, and with it the plant's holds.
#pragma once

#include "nodes/gateway/endpoints/endpoint_handlers.hpp"

namespace millrace::gateway {

/// Error: request.invalid, with the part of the definition that needs level 4.
[[nodiscard]] result<void> check_known_at_level_3(const endpoints::definition& endpoint);
/// The same for level 5, and nodes of release 0.3.
[[nodiscard]] result<void> check_known_at_level_4(const endpoints::definition& endpoint);

}  // namespace millrace::gateway
