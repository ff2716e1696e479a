// What the receiver's reply means for a delivery of the `b2mml` connector. The reply is the HTTP
// response, or a file in `reply_directory`.
#pragma once

#include <optional>

#include "nodes/adapters/transport/transport.hpp"

namespace millrace::documents::b2mml {

/// After the message was written to the folder, or not. Reads and sorts the replies, so one thread
/// at a time.
[[nodiscard]] attempt_result judge_file(const connectors::setting_values& settings,
                                        const attempt& a, const transports::response& written);

/// Nothing for a failure without a B2MML reply, which is judged as that of any HTTP request.
[[nodiscard]] std::optional<attempt_result> judge_post(const connectors::setting_values& settings,
                                                       const attempt& a,
                                                       const transports::response& response);

}  // namespace millrace::documents::b2mml
