// Reads a tag's history with the endpoint's own query. The tag and both times are bound values.
#include <algorithm>

#include "nodes/adapters/kit/machines/historian_output.hpp"
#include "nodes/adapters/kit/servers/clocks.hpp"
#include "nodes/adapters/sql/database.hpp"
#include "nodes/adapters/sql/sql_connector.hpp"
#include "nodes/common/wall_clock.hpp"
#include "schemas/text.hpp"

namespace millrace::connectors::sql {
namespace {

constexpr std::size_t history_rows_max = 10'000;

/// Only PostgreSQL accepts an offset both for columns with a zone and for those without.
std::string utc_parameter(timestamp at, bool with_offset) {
  auto text = at.to_string();
  text.pop_back();
  std::ranges::replace(text, 'T', ' ');
  return with_offset ? text + "+00" : text;
}

result<timestamp> utc_time_of(const std::string& cell) {
  const auto text = iso_timestamp(cell);
  const auto zoned = timestamp::parse(text);
  return zoned ? zoned : timestamp::parse(text + 'Z');
}

machines::history_page history_page_of(const query_result& found) {
  machines::history_page page{.more = found.has_more || found.rows.size() >= history_rows_max};
  for (const auto& row : found.rows) {
    const auto& cells = row.members();
    if (cells.size() < 2 || cells.size() > 3)
      return {.refusal = "history_query must return a time, a value and optionally a truth value"};
    const auto at = utc_time_of(cells[0].value.text());
    if (!at) return {.refusal = "the first column has '" + cells[0].value.text() + "', not a time"};
    const auto good = cells.size() == 3 ? fold_case(cells[2].value.text()) : "1";
    if (!good.empty() && good != "1" && good != "true" && good != "0" && good != "false")
      return {.refusal = "the third column has '" + good + "', not a truth value"};
    const auto text = cells[1].value.text();
    page.readings.push_back(
        {{},
         text == "true" || text == "false" ? json_value(text == "true") : cells[1].value,
         *at,
         true,
         good == "1" || good == "true" ? machines::good_quality : machines::bad_quality});
  }
  return page;
}

query_result run_history_query(database& connection, const setting_values& given,
                               const std::string& tag, timestamp from, timestamp to) {
  const bool with_offset = !given.has("odbc");
  return connection.run({given.text("history_query"),
                         {tag, utc_parameter(from, with_offset), utc_parameter(to, with_offset)},
                         history_rows_max});
}

/// Empty also if the database does not say in which zone its clock is.
std::string clock_problem(database& connection, const setting_values& given) {
  const auto found = connection.run({"SELECT CURRENT_TIMESTAMP"});
  if (!found.ok() || found.rows.empty() || found.rows[0].members().empty()) return {};
  const auto text = found.rows[0].members()[0].value.text();
  const auto at = found.is_in_utc ? utc_time_of(text) : timestamp::parse(text);
  return at ? clock_disagreement(*at, gateway::wall_clock(), given) : "";
}

}  // namespace

check_result check_history_query(const endpoint_context& context) {
  const auto now = gateway::wall_clock();
  const auto connection = open_database(context);
  const auto found = run_history_query(*connection, context.settings, "0", now, now);
  if (!found.ok()) return checked("run history_query", found.failure());
  const auto clock = clock_problem(*connection, context.settings);
  if (clock.empty()) return {"run history_query"};
  return {"clock", check_result::verdict::failed, "At present, " + clock + '.'};
}

result<std::unique_ptr<output>> make_history_output(const endpoint_context& context) {
  const std::shared_ptr connection = open_database(context);
  return machines::make_historian_output(
      context,
      [connection, given = context.settings](const std::string& tag, timestamp from,
                                             timestamp to) -> result<machines::history_page> {
        const auto found = run_history_query(*connection, given, tag, from, to);
        if (found.ok()) {
          auto clock = clock_problem(*connection, given);
          return clock.empty() ? history_page_of(found)
                               : machines::history_page{.refusal = std::move(clock)};
        }
        if (!found.is_row_fault()) return found.failure();
        return machines::history_page{.refusal = found.failure().detail};
      });
}

}  // namespace millrace::connectors::sql
