// Responses of the endpoint routes as text for the terminal.
// Pure functions of the JSON.
#pragma once

#include <string>
#include <vector>

#include "nodes/common/json_value.hpp"

namespace millrace::cli {

/// One row for each item. A column is a heading and a JSON pointer into the item.
[[nodiscard]] std::string item_table(
    const json_value& list, std::string_view member,
    const std::vector<std::pair<std::string, std::string>>& layout);
[[nodiscard]] std::string endpoint_table(const json_value& list);
[[nodiscard]] std::string endpoint_details(const json_value& endpoint);
/// The problems in a list of endpoints, each naming its plant and endpoint.
[[nodiscard]] std::vector<std::string> endpoint_findings(const json_value& list);

}  // namespace millrace::cli
