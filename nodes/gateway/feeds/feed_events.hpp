// The three sources of a feed's events: the journal, the feed's own notices, and current state.
#pragma once

#include "nodes/gateway/feeds/feed_reader.hpp"

namespace millrace::gateway::feeds {

[[nodiscard]] connectors::feed_event published(const std::string& plant, event_view event);
/// `what` is "gap" or "generation_changed", and `range` makes its id unique.
[[nodiscard]] connectors::feed_event notice(const std::string& plant, const std::string& endpoint,
                                            const std::string& what, const std::string& range,
                                            const json_value& data);
/// An actor's id stays the same for one `start` of the feed, so that a repeat can be recognised.
[[nodiscard]] connectors::feed_event snapshot(const address& actor, const std::string& start,
                                              const json_value& state);

}  // namespace millrace::gateway::feeds
