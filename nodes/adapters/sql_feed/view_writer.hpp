// Copies the current state of orders, lots and holds into the tables behind the views. The values
// are read from the actors and not derived from events, so they cannot drift from Millrace's own.
#pragma once

#include "nodes/adapters/feed/feed_sink.hpp"
#include "nodes/adapters/sql_feed/session.hpp"

namespace millrace::connectors::sql_feed {

/// Sorted, which is the order in which they are copied.
[[nodiscard]] inline std::vector<std::string> view_kinds() { return {"batch", "hold", "order"}; }

class view_writer {
 public:
  /// `commit` writes what the session has collected. It is called whenever that grows large.
  view_writer(session& database, feed_source& source, std::string plant, std::int64_t copy_run,
              std::function<result<void>()> commit)
      : database_(database),
        source_(source),
        plant_(std::move(plant)),
        copy_run_(copy_run),
        commit_(std::move(commit)) {}

  /// Collects the rows of these actors. A lot's links and holds are read as far as its events can
  /// have changed them. They are read in full if no event is named, or if the current copy run has
  /// not written the lot yet. An actor that cannot be read keeps its rows, and gets one in the
  /// table `unreadable`.
  [[nodiscard]] result<void> add(const feed_changes& changes);
  /// The actors that `add` could not read, by kind and id.
  [[nodiscard]] const std::set<feed_changes::key_type>& unreadable() const { return unreadable_; }

 private:
  /// By lot: how many links the current copy run has written.
  using link_counts = std::map<std::string, std::uint32_t>;
  result<void> add_actors(const std::string& kind, std::span<const std::string> ids,
                          const feed_changes& changes);
  result<link_counts> stored_lots(std::span<const std::string> ids);
  result<void> add_lots(std::span<const std::string> ids, const feed_source::state_list& states,
                        const feed_changes& changes);
  [[nodiscard]] sql::statement for_lots(const std::string& start,
                                        std::span<const std::string> ids) const;
  result<void> add_links_and_holds(const std::string& id, const json_value& state,
                                   const std::set<std::string>& events, const link_counts& stored);
  result<void> add_child_rows(const table& into, const std::string& lot, const std::string& rows,
                              std::string after);
  void add_row(const table& into, json_value::array keys, const json_value& from);
  void add_unreadable(const std::string& kind, const std::string& id);
  result<void> commit_if_large();

  session& database_;
  feed_source& source_;
  std::string plant_;
  std::int64_t copy_run_;
  std::function<result<void>()> commit_;
  std::set<feed_changes::key_type> unreadable_;
};

}  // namespace millrace::connectors::sql_feed
