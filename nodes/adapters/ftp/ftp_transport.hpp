// Files on an FTP server, with explicit or implicit TLS or without. See docs/connectors/sftp.md.
#pragma once

#include "nodes/adapters/transport/transport.hpp"

namespace millrace::transports::ftp {

[[nodiscard]] transports::transport transport();

}  // namespace millrace::transports::ftp
