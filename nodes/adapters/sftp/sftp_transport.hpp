// Files on an SFTP server, which must have one of the pinned host keys. See
// docs/connectors/sftp.md.
#pragma once

#include "nodes/adapters/transport/transport.hpp"

namespace millrace::transports::sftp {

[[nodiscard]] transports::transport transport();

}  // namespace millrace::transports::sftp
