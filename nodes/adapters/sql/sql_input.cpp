// Reads a staging table. Ids and times do not follow the order of commits, so neither serves as a
// cursor: rows are found by a status column, or by PostgreSQL's transaction ids.
#include <algorithm>

#include "cluster/base/sha256.hpp"
#include "nodes/adapters/sql/database.hpp"
#include "nodes/adapters/sql/sql_connector.hpp"
#include "nodes/adapters/thread_progress.hpp"
#include "schemas/text.hpp"

namespace millrace::connectors::sql {
namespace {

/// The format of a record that only reports a fault, which is its content.
constexpr const char* fault_format = "fault";
constexpr std::size_t unmarked_rows_max = 500, rows_without_id_max = 500;

/// Bytes that are not UTF-8 become {"hex": "…"}, so that the record is valid JSON.
json_value with_valid_text(json_value::object columns) {
  for (auto& column : columns) {
    const auto raw = column.value.text();
    if (is_utf8(raw)) continue;
    column.value = json_value::make_object({{"hex", to_hex(bytes(raw.begin(), raw.end()))}});
  }
  return columns;
}

/// The name as a result set gives it.
std::string bare_name(std::string name) {
  std::erase_if(name, [](char c) { return c == '"' || c == '[' || c == ']'; });
  return name;
}

class table_input : public input {
 public:
  table_input(const endpoint_context& context, std::shared_ptr<endpoint_mapping> rules)
      : settings_(context.settings),
        table_(settings_.text("input_table")),
        id_(settings_.text("id_column")),
        database_(open_database(context)),
        rules_(std::move(rules)) {
    for (const auto* name : {"id_column", "status_column", "message_column", "transaction_column"})
      if (settings_.has(name)) form_.harmless.push_back(bare_name(settings_.text(name)));
  }

  result<mapped_record> map(const input_record& record) override {
    constexpr auto reject = mapped_record::action::reject;
    const auto row = json_value::parse(record.content);
    if (!row && record.format == fault_format) return mapped_record{reject, {}, record.content};
    auto form = form_;
    if (record.format == fault_format && row &&
        std::ranges::any_of(row->members(), [this](const auto& column) {
          return column.value.is_null() && fold_case(column.key) == fold_case(bare_name(id_));
        }))
      form.fault = "The row's " + id_ +
                   " is NULL. Correct this record, or discard it and insert the row with an id.";
    auto mapped = rules_->map(row, form);
    if (mapped && row && mapped->what == reject)
      for (const auto& [name, value] : row->members())
        if (value.has("hex")) mapped->reason += " Column " + name + " is not UTF-8 text.";
    return mapped;
  }
  bool maps_without_state() const override { return true; }

  result<void> acknowledge(const input_page&, std::span<const record_outcome>) override {
    reported_ = offered_;
    return {};
  }

 protected:
  query_result run(const statement& s) {
    auto out = database_->run(s);
    note_thread_progress();
    return out;
  }

  /// Reads one page, and leaves each row's values of the columns `order` in `positions_`.
  result<input_page> read(const std::string& condition, json_value::array parameters,
                          const std::vector<std::string>& order) {
    std::string columns;
    for (const auto& name : order) columns += (columns.empty() ? "t." : ", t.") + name;
    const auto size = static_cast<std::size_t>(settings_.integer("page_size"));
    const auto rest = " FROM " + table_ + " t WHERE t." + id_ + " IS NOT NULL AND " + condition +
                      " ORDER BY " + columns;
    const auto all_columns = "SELECT " + columns + ", t.*";
    auto found = run({all_columns + rest, parameters, size});
    const bool one_by_one = found.is_row_fault();  // to find the row that cannot be read
    if (one_by_one) found = run({"SELECT " + columns + rest, parameters, size});
    if (!found.ok()) return found.failure();
    input_page page{{}, {}, found.has_more || found.rows.size() == size};
    positions_.clear();
    std::size_t page_bytes = 0;
    for (const auto& line : found.rows) {
      page.more = page.more || page_bytes > result_bytes_max;
      if (page_bytes > result_bytes_max) break;
      json_value::array position;
      position.reserve(order.size());
      for (std::size_t i = 0; i < order.size(); ++i) position.push_back(line.members()[i].value);
      query_result single;
      if (one_by_one)
        single = run(
            {all_columns + " FROM " + table_ + " t WHERE t." + id_ + " = ?", {position.back()}});
      if (!single.ok() && !single.is_row_fault()) return single.failure();
      page_bytes += single.size;
      const auto source = table_ + ", " + id_ + ' ' + position.back().text();
      if (one_by_one && single.rows.empty())
        page.records.push_back(
            {{}, source + " cannot be read: " + single.failure().detail, source, fault_format});
      else
        page.records.push_back(
            record_of(one_by_one ? single.rows.front() : line, order.size(), source));
      positions_.push_back(std::move(position));
    }
    return page;
  }

  /// Such a row can be neither marked nor passed by a cursor. It stays as it is, and is reported
  /// once by each leader.
  result<void> add_rows_without_id(const std::string& condition, json_value::array parameters,
                                   input_page& page) {
    const auto found =
        run({"SELECT t.* FROM " + table_ + " t WHERE t." + id_ + " IS NULL AND " + condition,
             std::move(parameters), rows_without_id_max + 1});
    if (!found.ok() && !found.is_row_fault()) return found.failure();
    offered_.clear();
    const auto source = table_ + ", " + id_ + " NULL";
    const auto offer = [&](input_record record) {
      const auto hash = sha256_hex(record.content).substr(0, 32);
      const auto identity = hash + '-' + std::to_string(++offered_[hash]);
      if (const auto known = reported_.find(hash);
          known != reported_.end() && known->second >= offered_[hash])
        return;
      if (record.key.empty()) record.key = identity;
      record.format = fault_format;
      page.records.push_back(std::move(record));
    };
    const auto count = std::min(found.rows.size(), rows_without_id_max);
    for (const auto& line : std::span(found.rows).first(count)) offer(record_of(line, 0, source));
    if (!found.ok() || found.has_more || count < found.rows.size())
      offer({{},
             "Further rows of " + table_ + " have no " + id_ +
                 ", and are not read. Insert them with an id, then discard this record.",
             source});
    return {};
  }

  /// `line` starts with the columns of the order.
  [[nodiscard]] input_record record_of(const json_value& line, std::size_t skipped,
                                       std::string source) const {
    const auto& columns = line.members();
    const auto record =
        with_valid_text({columns.begin() + static_cast<std::ptrdiff_t>(skipped), columns.end()});
    return {rules_->inbound()->key(record), record.dump(), std::move(source)};
  }

  const setting_values settings_;
  const std::string table_, id_;
  const std::unique_ptr<database> database_;
  const std::shared_ptr<endpoint_mapping> rules_;
  record_form form_{record_origin::row};
  std::vector<json_value::array> positions_;
  std::map<std::string, std::size_t> offered_, reported_;  // rows without an id, by their hash
};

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
  if (context.settings.has("transaction_column"))
    return std::make_unique<transaction_input>(context, std::move(rules));
  return std::make_unique<status_column_input>(context, std::move(rules));
}

}  // namespace millrace::connectors::sql
