// Reads a staging table. Ids and times do not follow the order of commits, so neither serves as a
// cursor: rows are found by a status column, or by PostgreSQL's transaction ids.
#include <algorithm>

#include "nodes/adapters/sql/table_input.hpp"

namespace millrace::connectors::sql {
namespace {

constexpr std::size_t unmarked_rows_max = 500;

class status_column_input final : public table_input {
 public:
  using table_input::table_input;

  result<input_page> poll(const std::string&) override {
    const auto is_new = '(' + status_ + " = ? OR " + status_ + " IS NULL)";
    auto condition = is_new;
    json_value::array parameters{settings_.text("status_new")};
    if (!unmarked_.empty())
      condition += " AND " + id_ + " NOT IN (" + placeholders(unmarked_.size()) + ')';
    parameters.insert(parameters.end(), unmarked_.begin(), unmarked_.end());
    auto page = read(condition, std::move(parameters), {id_});
    if (!page) return page;
    page->records.insert(page->records.end(), reports_.begin(), reports_.end());
    if (const auto added =
            add_rows_without_id(is_new, json_value::array(1, settings_.text("status_new")), *page);
        !added)
      return added.error();
    return page;
  }

  result<void> acknowledge(const input_page& page,
                           std::span<const record_outcome> outcomes) override {
    if (auto noted = table_input::acknowledge(page, outcomes); !noted) return noted;
    reports_.clear();
    std::map<std::pair<std::string, std::string>, json_value::array> ids;
    for (std::size_t i = 0; i < positions_.size(); ++i) {
      const bool rejected = outcomes[i].status == record_status::rejected;
      ids[{settings_.text(rejected ? "status_rejected" : "status_done"), outcomes[i].reason}]
          .push_back(positions_[i].back());
    }
    for (const auto& [outcome, group] : ids)
      if (auto marked = mark_all(group, outcome.first, outcome.second); !marked) return marked;
    return {};
  }

 private:
  /// A row that the database refuses to change is reported, and left out of later polls.
  result<void> mark_all(const json_value::array& ids, const std::string& status,
                        const std::string& reason) {
    auto marked = mark(ids, status, reason);
    // A reason that does not fit its column must not stop the input. Millrace keeps it anyway.
    if (marked.is_row_fault() && !reason.empty()) marked = mark(ids, status, {});
    if (marked.ok() && marked.affected == 0)
      return error{"config.invalid", "Setting " + status_ + " changed no row of " + table_ + '.'};
    if (marked.ok()) return {};
    if (!marked.is_row_fault() || unmarked_.size() == unmarked_rows_max) return marked.failure();
    if (ids.size() > 1) {
      for (const auto& id : ids)
        if (auto single = mark_all(json_value::array(1, id), status, reason); !single)
          return single;
      return {};
    }
    unmarked_.push_back(ids.front());
    const auto source = table_ + ", " + id_ + ' ' + ids.front().text();
    reports_.push_back({{},
                        source + " was read, but the database refuses its status '" + status +
                            "'. Correct the row, then discard this record. " +
                            marked.failure().detail,
                        source,
                        fault_format});
    return {};
  }

  query_result mark(const json_value::array& ids, const std::string& status,
                    const std::string& reason) {
    statement update{"UPDATE " + table_ + " SET " + status_ + " = ?", {status}};
    if (settings_.has("message_column")) {
      update.text += ", " + settings_.text("message_column") + " = ?";
      update.parameters.push_back(reason.empty() ? json_value() : json_value(reason));
    }
    update.text += " WHERE " + id_ + " IN (" + placeholders(ids.size()) + ')';
    update.parameters.insert(update.parameters.end(), ids.begin(), ids.end());
    return run(update);
  }

  const std::string status_ = settings_.text("status_column");
  json_value::array unmarked_;
  std::vector<input_record> reports_;
};

/// Reads only below the oldest running transaction, where no further row can appear.
class transaction_input final : public table_input {
 public:
  using table_input::table_input;

  result<input_page> poll(const std::string& cursor) override {
    const auto stored = json_value::parse(cursor);
    const auto after = stored ? stored->items() : json_value::array();
    const auto unread = stored ? '(' + transaction_ + ", " + id_ + ") > (?, ?)" : "TRUE";
    auto page = read(unread + " AND " + transaction_ + " < pg_snapshot_xmin(pg_current_snapshot())",
                     after, {transaction_, id_});
    if (!page) return page;
    if (const auto added = add_rows_without_id("TRUE", {}, *page); !added) return added.error();
    if (!positions_.empty()) {
      progressed_ = std::chrono::steady_clock::now();
      page->cursor = json_value(positions_.back()).dump();
      return page;
    }
    if (const auto idle = check_idle(unread, after); !idle) return idle.error();
    page->cursor = cursor;
    return page;
  }

 private:
  result<void> check_idle(const std::string& unread, const json_value::array& after) {
    const auto found = run(
        {"SELECT pg_snapshot_xmin(s) AS oldest, pg_snapshot_xmax(s) AS next, EXISTS (SELECT FROM " +
             table_ + " WHERE " + unread + ") AS waiting FROM pg_current_snapshot() s",
         after});
    if (!found.ok()) return found.failure();
    const auto& server = found.rows.front();
    if (!after.empty() && after.front().integer() >= server.find("next")->integer())
      return error{
          "cursor.expired",
          "The database's transaction ids are below the cursor, as after a restore. Reset " +
              transaction_ + " in all rows, then run endpoint update --reset-cursor."};
    const auto now = std::chrono::steady_clock::now();
    if (server.text("waiting") != "true") progressed_ = now;
    if (now - progressed_ <= std::chrono::milliseconds(settings_.integer("timeout_ms"))) return {};
    return error{"client.timeout", "Rows of " + table_ + " wait until transaction " +
                                       server.text("oldest") + " ends. See pg_stat_activity."};
  }

  const std::string transaction_ = settings_.text("transaction_column");
  std::chrono::steady_clock::time_point progressed_ = std::chrono::steady_clock::now();
};

}  // namespace

std::unique_ptr<input> make_input(const endpoint_context& context,
                                  std::shared_ptr<endpoint_mapping> rules) {
  if (context.settings.has("input_query")) return make_query_input(context, std::move(rules));
  if (context.settings.has("transaction_column"))
    return std::make_unique<transaction_input>(context, std::move(rules));
  return std::make_unique<status_column_input>(context, std::move(rules));
}

}  // namespace millrace::connectors::sql
