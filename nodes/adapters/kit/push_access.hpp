// Basic authentication for a system that pushes messages, but cannot send a token or a signature.
#pragma once

#include "nodes/adapters/kit/connector.hpp"

namespace millrace::connectors {

/// `inbound_user` and `inbound_password`. The gateway applies them for any connector that has them.
[[nodiscard]] std::vector<setting> push_access_settings();
/// Error: config.invalid, if only one of the two is set.
[[nodiscard]] result<void> validate_push_access(const setting_values& settings);

[[nodiscard]] bool takes_basic_credentials(const setting_values& settings);
/// Whether the value of an Authorization header has these credentials. Compares in constant time.
[[nodiscard]] bool has_basic_credentials(const setting_values& settings,
                                         std::string_view authorization);

}  // namespace millrace::connectors
