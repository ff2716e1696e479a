// The status of a feed, derived from its saved cursor and the journal. It does not ask the runner,
// so it is also true if the runner is stuck or no node runs the feed.
#pragma once

#include "nodes/services/endpoints/endpoint_factory.hpp"

namespace millrace::gateway::feeds {

/// The member `feed` of the endpoint's status; null if it is no feed. Appends to `problems`.
/// `committed` is the last entry of the plant's leader; 0 on a single node. Blocks.
[[nodiscard]] result<json_value> feed_status(endpoints::blocking_engine& engine,
                                             const std::string& plant, std::uint64_t committed,
                                             const endpoint_set::EndpointT& endpoint,
                                             json_value& problems);

}  // namespace millrace::gateway::feeds
