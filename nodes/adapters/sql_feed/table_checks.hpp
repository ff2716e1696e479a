// Finds tables that somebody has emptied or restored without the table `feeds`. Each check costs a
// few look-ups by key, whatever the size of the tables.
#pragma once

#include "nodes/adapters/sql_feed/session.hpp"

namespace millrace::connectors::sql_feed {

/// Collects a row with the number `mark` for each table behind the views. The views hide it.
void add_marks(session& database, const std::string& plant, std::int64_t mark);
/// Collects statements that renumber those rows. A row that is lost meanwhile stays lost, so the
/// next check notices it.
void move_marks(session& database, const std::string& plant, std::int64_t from, std::int64_t to);
/// Whether each of those tables has that row.
[[nodiscard]] result<bool> has_marks(session& database, const std::string& plant,
                                     std::int64_t mark);

/// The position of the newest stored event up to `last`, which is `last` unless events were lost.
/// Empty if there is none.
[[nodiscard]] result<std::string> newest_event(session& database, const std::string& plant,
                                               const std::string& last);

}  // namespace millrace::connectors::sql_feed
