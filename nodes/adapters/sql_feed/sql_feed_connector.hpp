// The sql_feed connector: the event feed as SQL tables, with views of the plant's current state.
// See docs/connectors/sql-feed.md.
#pragma once

#include "nodes/adapters/feed/feed_sink.hpp"

namespace millrace::connectors {

[[nodiscard]] connector sql_feed_connector();
[[nodiscard]] feed_connector sql_table_feed();

}  // namespace millrace::connectors
