// Reads messages of any format through the "inbound" part of the endpoint's mapping. The three
// readers differ in their usual format, and in the key of a record for which the mapping has none.
#pragma once

#include "nodes/adapters/kit/message_reader.hpp"

namespace millrace {
class inbound_mapping;
}

namespace millrace::exchange {

/// The settings of `open_mapped_reader` that say how to read a table or to detect a format.
[[nodiscard]] std::vector<connectors::setting> file_format_settings();
/// All settings that `open_mapped_reader` reads, apart from `mapping`.
[[nodiscard]] std::vector<connectors::setting> mapped_reader_settings();

/// For files and queues. Without "content" in the mapping, it detects the format. A record is
/// known by its message's id, or else by its values. Error: config.invalid.
[[nodiscard]] result<std::unique_ptr<connectors::message_reader>> open_mapped_reader(
    const connectors::endpoint_context& endpoint);

/// For HTTP. Without "content" in the mapping, a message is JSON. A record is known by its
/// message's id, or else by its bytes. Error: config.invalid.
[[nodiscard]] result<std::unique_ptr<connectors::message_reader>> open_webhook_reader(
    const connectors::endpoint_context& endpoint, std::shared_ptr<const inbound_mapping> rules);

/// Puts a decoded record into the tree that the mapping reads.
struct record_wrapper {
  std::function<json_value(const std::string& source, json_value record)> wrap;
  std::vector<std::string> harmless = {};  // members of that tree that need not be read
};

/// For topics. Without "content" in the mapping, a message is one JSON record with the message's
/// bytes and source. A record is known by its source and its bytes. Error: config.invalid.
[[nodiscard]] result<std::unique_ptr<connectors::message_reader>> open_topic_reader(
    const connectors::endpoint_context& endpoint, record_wrapper wrapper);

/// The source of the message that a record of `open_topic_reader` came from.
[[nodiscard]] std::string source_of(const connectors::input_record& record);

}  // namespace millrace::exchange
