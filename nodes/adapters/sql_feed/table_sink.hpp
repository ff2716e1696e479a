// Writes the feed to SQL tables: each event once, and the state behind the views.
#pragma once

#include "nodes/adapters/sql_feed/view_writer.hpp"

namespace millrace::connectors::sql_feed {

/// The error for a plant whose row in the table `feeds` belongs to that other endpoint.
[[nodiscard]] error taken_by(const std::string& endpoint, const std::string& plant,
                             const std::string& feeds);

[[nodiscard]] std::unique_ptr<feed_sink> make_table_sink(const endpoint_context& context,
                                                         feed_source& source);

}  // namespace millrace::connectors::sql_feed
