// Conversions between the library's values and Millrace's. No input or output.
#pragma once

#include <optional>

#include "nodes/adapters/kit/machines/readings.hpp"
#include "nodes/adapters/opcua/stack/library.hpp"

namespace millrace::connectors::opcua {

/// The server's namespace URIs, by index.
using namespace_table = std::vector<std::string>;

/// The null id, which no server has, if the text is malformed or its namespace is unknown.
[[nodiscard]] node_id node_of(const std::string& text, const namespace_table& namespaces);
[[nodiscard]] std::string text_of(const UA_NodeId& node, const namespace_table& namespaces);
/// Bytes that are not UTF-8 are read as Latin-1, which controllers often send.
[[nodiscard]] std::string text_of(const UA_String& text);
[[nodiscard]] std::string status_of(UA_StatusCode code);
[[nodiscard]] UA_DateTime date_time_of(timestamp at);

/// Nothing for a type without a JSON form, such as a structure.
[[nodiscard]] std::optional<json_value> json_of(const UA_Variant& value);
/// Without a source time it has the server's time, and without that `otherwise`.
[[nodiscard]] machines::reading reading_of(const UA_DataValue& value, timestamp otherwise);
/// Nothing if the value does not fit the type. A JSON array becomes an array of that type.
[[nodiscard]] std::optional<variant> variant_of(const json_value& value, const UA_DataType& type);

}  // namespace millrace::connectors::opcua
