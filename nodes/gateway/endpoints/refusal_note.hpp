// The latest refused push of an endpoint, so that every node can show it as a problem. Like the
// last test, it is kept as the cursor of a ledger of its own. All functions block.
#pragma once

#include "nodes/gateway/endpoints/endpoint_handlers.hpp"

namespace millrace::gateway {

/// Writes nothing while a note of the last hour is still open. An anonymous sender can thus
/// cause one journal entry an hour, and one after each accepted record.
[[nodiscard]] result<void> save_refusal(endpoints::blocking_engine& engine,
                                        const std::string& plant, const std::string& name,
                                        timestamp at, const std::string& detail);

/// Adds the open refusals to the `problems` of one endpoint, or of each in a list.
[[nodiscard]] endpoint_response with_refusals(const endpoint_call& in, endpoint_response shown);

}  // namespace millrace::gateway
