// The input side of the rest connector: pushed messages and paged polling, through a mapping.
#pragma once

#include "nodes/adapters/kit/connector.hpp"
#include "nodes/adapters/kit/http/guarded_client.hpp"

namespace millrace::connectors {

/// `client` is null for an endpoint without a URL, which cannot poll. Error: config.invalid.
[[nodiscard]] result<std::unique_ptr<input>> open_rest_input(
    const endpoint_context& context, std::shared_ptr<guarded_client> client);

}  // namespace millrace::connectors
