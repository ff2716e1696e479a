// Makes refused pushes visible to operators. The HTTP server, the gateway and the endpoint can each
// refuse one, so the responses are watched from outside all three.
#pragma once

#include "nodes/gateway/core.hpp"

namespace millrace::gateway {

/// A handler that passes every request to `next`, which owns `g`. Refused pushes get a share of the
/// message log, whose size is `log_bytes`.
[[nodiscard]] std::shared_ptr<http::handler> watch_pushes(std::shared_ptr<http::handler> next,
                                                          core& g, std::uint64_t log_bytes);

}  // namespace millrace::gateway
