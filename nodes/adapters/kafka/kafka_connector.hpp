// The kafka connector: the event feed as CloudEvents in a topic. See docs/connectors/kafka.md.
#pragma once

#include "nodes/adapters/feed/feed_sink.hpp"

namespace millrace::connectors {

[[nodiscard]] connector kafka_connector();
[[nodiscard]] feed_connector kafka_feed();

}  // namespace millrace::connectors
