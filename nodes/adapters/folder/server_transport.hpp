// Makes a transport of a store on a server, with the settings and the check that SFTP and FTP
// share.
#pragma once

#include "nodes/adapters/folder/server_store.hpp"

namespace millrace::transports::folder {

/// Checks the protocol's own settings, and contacts nobody. Error: config.invalid.
using server_opener = std::function<result<std::unique_ptr<server_store>>(
    const connectors::endpoint_context&, address_guard)>;

/// `connection` is `server_settings` as the protocol adapts them. It still lacks a name and
/// summary.
[[nodiscard]] transports::transport server_transport(std::vector<connectors::setting> connection,
                                                     const server_opener& open);

}  // namespace millrace::transports::folder
