// Makes a transport of a file store: the settings of its folders, their checks, the sender and the
// receiver.
#pragma once

#include <functional>
#include <memory>

#include "nodes/adapters/folder/file_store.hpp"
#include "nodes/adapters/transport/transport.hpp"

namespace millrace::transports::folder {

enum class store_use : std::uint8_t { sending, receiving };

/// Checks the store's own settings, and contacts nobody. Error: config.invalid.
using store_opener = std::function<result<std::unique_ptr<file_store>>(
    const connectors::endpoint_context&, store_use)>;

/// It still lacks a name, a summary, the settings of the connection and a check.
[[nodiscard]] transports::transport transport_over(const store_opener& open);

}  // namespace millrace::transports::folder
