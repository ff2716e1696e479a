// Reads blocks back from a system, by the "read_blocks" section of its mapping.
#pragma once

#include "nodes/adapters/kit/connector.hpp"
#include "nodes/adapters/rest/http_sender.hpp"

namespace millrace::connectors {

/// One reading for each lot. Blocks. A response that does not tell is an error, and never a lapse.
[[nodiscard]] result<std::vector<block_reading>> read_mapped_blocks(
    const json_value& file, const endpoint_context& context, http_queries& queries,
    std::span<const std::string> lots);

/// The same without a plant or a network. `lots` has a {batch, erp_batch, material} for each lot.
/// `send` gives its response as `with_json_body` does.
[[nodiscard]] result<std::vector<block_reading>> read_blocks_through(
    const json_value& file, const std::string& plant, const json_value::array& lots,
    const std::function<http_outcome(const lookup_request&)>& send);

}  // namespace millrace::connectors
