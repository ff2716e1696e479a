// Reads messages of any format through the "inbound" part of the endpoint's mapping.
#pragma once

#include "nodes/adapters/kit/message_reader.hpp"

namespace millrace::exchange {

/// The settings that `open_mapped_reader` reads, apart from `mapping`.
[[nodiscard]] std::vector<connectors::setting> mapped_reader_settings();

/// For files and queues. Without "content" in the mapping, it detects the format. Error:
/// config.invalid.
[[nodiscard]] result<std::unique_ptr<connectors::message_reader>> open_mapped_reader(
    const connectors::endpoint_context& endpoint);

/// Puts a decoded record into the tree that the mapping reads.
struct record_wrapper {
  std::function<json_value(const std::string& source, json_value record)> wrap;
  std::vector<std::string> harmless = {};  // members of that tree that need not be read
};

/// For topics. Without "content" in the mapping, a message is one JSON record with the message's
/// bytes and source. A record without the mapping's key has the source and a hash as its key.
[[nodiscard]] result<std::unique_ptr<connectors::message_reader>> open_topic_reader(
    const connectors::endpoint_context& endpoint, record_wrapper wrapper);

/// The source of the message that a record of `open_topic_reader` came from.
[[nodiscard]] std::string source_of(const connectors::input_record& record);

}  // namespace millrace::exchange
