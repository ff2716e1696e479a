// What an endpoint may use only once every node has feature level 7.
#pragma once

#include "nodes/services/endpoints/endpoint_factory.hpp"

namespace millrace::gateway {

/// Error: request.invalid, with the connector, setting or part of the mapping that a node of
/// feature level 6 lacks.
[[nodiscard]] result<void> check_known_at_level_6(const endpoints::definition& endpoint);

}  // namespace millrace::gateway
