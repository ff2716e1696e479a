// Publishes each message as one file, whole and only once, also across a crash and after the reader
// has taken the file. It never replaces a file.
#pragma once

#include <memory>

#include "nodes/adapters/folder/file_store.hpp"
#include "nodes/adapters/transport/transport.hpp"

namespace millrace::transports::folder {

[[nodiscard]] std::unique_ptr<sender> sender_over(std::unique_ptr<file_store> store,
                                                  const connectors::setting_values& settings);

}  // namespace millrace::transports::folder
