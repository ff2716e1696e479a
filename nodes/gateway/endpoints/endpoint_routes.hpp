// The HTTP routes of replicated endpoints, their inputs and the connectors.
// See docs/guides/connect-a-system.md.
#pragma once

#include "nodes/gateway/core.hpp"

namespace millrace::gateway {

/// True for a message pushed to an endpoint, which may carry a signature instead of a token.
[[nodiscard]] bool is_endpoint_push(const call_ptr& c);
/// False if the path belongs to none of these routes. A caller without a name has no valid token.
[[nodiscard]] bool serve_endpoints(core& g, const call_ptr& c);
/// Calls `then` on the call's thread with what an attempt would send.
void preview_attempt(core& g, const call_ptr& c, attempt a, done<mapped_request> then);

}  // namespace millrace::gateway
