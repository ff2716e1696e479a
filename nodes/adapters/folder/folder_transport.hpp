// Files in folders of the node that leads the plant, usually on a mounted share.
#pragma once

#include "nodes/adapters/transport/transport.hpp"

namespace millrace::transports::folder {

[[nodiscard]] transports::transport transport();

}  // namespace millrace::transports::folder
