// A rule without statements inserts its delivery as a row of the staging table, under its
// reference. The insert is not the acknowledgement: the other system gives that by setting the
// row's status.
#include <thread>

#include "nodes/adapters/exchange/sender_output.hpp"
#include "nodes/adapters/mapping/request_details.hpp"
#include "nodes/adapters/sql/sql_connector.hpp"
#include "nodes/adapters/sql/sql_sender.hpp"
#include "nodes/http/http_client.hpp"

namespace millrace::connectors::sql {
namespace {

using row_outcome = transports::response::outcome;

constexpr std::size_t sql_connections = 4;
constexpr std::chrono::milliseconds status_pause_min{10}, status_pause_max{320};

transports::response row_failed(const query_result& failed, row_outcome what) {
  return {.what = what, .failure = failed.failure().detail, .note = "SQLSTATE " + failed.sqlstate};
}

/// Answers a request with the method INSERT by a list of the row's status, document and message.
/// The list is empty if the row has gone.
class staging_sender final : public statement_sender {
 public:
  explicit staging_sender(const endpoint_context& context)
      : statement_sender(context), settings_(context.settings) {}

  transports::response send(const transports::request& message) override {
    if (message.method == statement_method) return statement_sender::send(message);
    if (message.is_query || message.delivery == nullptr)
      return {.what = row_outcome::refused, .failure = "This request needs \"sql\"."};
    const auto& reference = message.delivery->reference;
    const auto row = " FROM " + message.target + " WHERE " + delivery_column_ + " = ?";
    const auto look_up = [&] { return connection().run({selection() + row, {reference}}); };
    auto found = look_up();
    // A first attempt finds a rejected row when an operator has retried or edited the dead letter.
    if (message.delivery->attempt == 1 && has_status(found, "status_rejected"))
      found = connection().run({"DELETE" + row + " AND " + status_ + " = ?",
                                {reference, settings_.text("status_rejected")}});
    if (!found.ok()) return row_failed(found, row_outcome::unsent);
    if (!found.rows.empty()) return answer(found);
    const auto inserted = connection().run(insertion(message));
    if (!inserted.ok() && !inserted.is_row_fault())
      return row_failed(inserted, inserted.sqlstate.starts_with("42") ? row_outcome::unsent
                                                                      : row_outcome::unknown);
    found = look_up();  // a violated constraint may be an earlier attempt's row
    if (!inserted.ok() && found.ok() && found.rows.empty())
      return row_failed(inserted, row_outcome::refused);
    for (auto pause = status_pause_min;
         pause <= status_pause_max && has_status(found, "status_new"); pause *= 2) {
      std::this_thread::sleep_for(pause);
      found = look_up();
    }
    return found.ok() ? answer(found) : row_failed(found, row_outcome::unknown);
  }

 private:
  [[nodiscard]] std::string selection() const {
    auto text = "SELECT " + status_;
    for (const auto* name : {"document_column", "message_column"})
      text += ", " + (settings_.has(name) ? settings_.text(name) : "NULL");
    return text;
  }

  [[nodiscard]] statement insertion(const transports::request& message) const {
    statement s{"INSERT INTO " + message.target + " (" + delivery_column_ + ", " + status_,
                {message.delivery->reference, settings_.text("status_new")}};
    const auto columns = json_value::parse(message.body);
    for (const auto& [name, value] : columns->members()) {
      s.text += ", " + name;
      s.parameters.push_back(value);
    }
    s.text += ") VALUES (" + placeholders(s.parameters.size()) + ')';
    return s;
  }

  [[nodiscard]] bool has_status(const query_result& found, std::string_view name) const {
    return !found.rows.empty() &&
           found.rows.front().members().front().value.text() == settings_.text(name);
  }

  static transports::response answer(const query_result& found) {
    auto cells = json_value::make_array();
    const auto row = found.rows.empty() ? json_value() : with_valid_text(found.rows[0].members());
    for (const auto& column : row.members()) cells.push(column.value);
    return {.what = row_outcome::answered, .status = 200, .body = cells.dump(), .note = "OK"};
  }

  const setting_values settings_;
  const std::string status_ = settings_.text("status_column");
  const std::string delivery_column_ = settings_.text("delivery_column");
};

/// A mapping's path names the table, and its body the columns.
result<void> make_insert(const setting_values& settings, mapped_request& request) {
  if (request.method == statement_method) return {};
  auto& table = request.path;
  table = table.empty() ? settings.text("output_table") : percent_decode(table.substr(1));
  if (table.empty()) return error{"mapping.bad_value", "A rule without sql needs output_table."};
  if (!is_identifier(table)) return error{"mapping.bad_value", table + " is not a table name."};
  const auto columns = json_value::parse(request.body);
  if (!columns || !columns->is_object())
    return error{"mapping.bad_value", "The body must be an object of columns."};
  for (const auto& column : columns->members())
    if (!is_identifier(column.key))
      return error{"mapping.bad_value", column.key + " is not a column name."};
  request.method = "INSERT";
  request.lookup = {};
  return {};
}

attempt_result outcome_of_row(const setting_values& settings, const std::string& name,
                              const std::string& body) {
  const auto cells = json_value::parse(body);
  if (!cells || cells->items().empty()) {
    auto lost = attempt_refused(name + " was deleted before its status could be read.");
    lost.unknown = true;
    return lost;
  }
  const auto cell = [&](std::size_t column) { return cells->items().at(column).text(); };
  if (cell(0) == settings.text("status_done")) return attempt_booked(cell(1));
  if (cell(0) == settings.text("status_rejected"))
    return attempt_refused(name + " was rejected: " + cell(2));
  return attempt_deferred(name + " still has the status '" + cell(0) + "'.", true);
}

std::optional<attempt_result> judge_write(const setting_values& settings, const attempt& a,
                                          const mapped_request& request,
                                          const transports::response& response) {
  // A missing table, column or privilege may concern one type of delivery only.
  const bool is_misnamed = response.note.starts_with("SQLSTATE 42");
  if (request.method == statement_method && !is_misnamed) return std::nullopt;
  if (response.what == row_outcome::answered)
    return outcome_of_row(settings, "Row " + a.reference + " of " + request.path, response.body);
  if (response.what == row_outcome::refused) return attempt_refused(response.failure);
  auto out = attempt_failed(response.failure, response.what == row_outcome::unknown);
  out.answered = out.endpoint_failure = is_misnamed;
  return out;
}

}  // namespace

transports::transport sql_transport() {
  transports::transport out{.name = "sql"};
  out.open_sender = [](const endpoint_context& context) {
    return result<std::unique_ptr<transports::sender>>(std::make_unique<staging_sender>(context));
  };
  out.senders = sql_connections;
  out.answers = out.has_transactions = true;
  return out;
}

result<std::unique_ptr<output>> open_table_output(const endpoint_context& context) {
  exchange::output_preset preset{staging_rule()};
  preset.adjust = std::bind_front(make_insert, context.settings);
  preset.judge = std::bind_front(judge_write, context.settings);
  return exchange::open_output(sql_transport(), context, std::move(preset));
}

json_value staging_rule() {
  return *json_value::parse(
      R"({"path":"","body":{"type":{"$from":"/type"},"payload":{"$from":""}}})");
}

}  // namespace millrace::connectors::sql
