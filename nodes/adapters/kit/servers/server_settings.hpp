// The settings and the address check of a server whose protocol is not HTTP.
#pragma once

#include <string>
#include <vector>

#include "nodes/adapters/kit/connector.hpp"

namespace millrace::connectors {

/// host, port, allowed, username, password, the TLS files and timeout_ms.
[[nodiscard]] std::vector<setting> server_settings(const std::string& default_port);
/// Checks `allowed`, and the settings that come in pairs. Error: config.invalid.
[[nodiscard]] result<void> validate_server_access(const endpoint_context& context);
/// The numeric addresses of the setting `host`. Fails unless all of them are allowed. Blocks.
[[nodiscard]] result<std::vector<std::string>> permitted_addresses(const endpoint_context& context);

}  // namespace millrace::connectors
