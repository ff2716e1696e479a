// Settings, validation and connection check of the sql connector.
#include "nodes/adapters/sql/sql_connector.hpp"

#include <algorithm>
#include <set>

#include "nodes/adapters/exchange/sender_output.hpp"
#include "nodes/adapters/exchange/session.hpp"
#include "nodes/adapters/kit/machines/historian_output.hpp"
#include "nodes/adapters/kit/servers/clocks.hpp"
#include "nodes/adapters/mapping/request_members.hpp"
#include "nodes/adapters/sql/sql_sender.hpp"
#include "nodes/adapters/sql/table_input.hpp"
#include "schemas/text.hpp"

namespace millrace::connectors {
namespace {

std::vector<setting> sql_settings() {
  auto all = server_settings("5432");
  all.insert(
      all.end(),
      {{.name = "database", .help = "Name of the PostgreSQL database", .names_target = true},
       {.name = "odbc",
        .secret = true,
        .help = "ODBC connection string; replaces the server, user and TLS settings",
        .names_target = true},
       {.name = "mapping", .type = setting_type::file, .help = "Mapping file; an input needs one"},
       {.name = "input_table", .help = "Table to read; turns the input on"},
       {.name = "id_column", .default_value = "id", .help = "Its unique column, in reading order"},
       {.name = "transaction_column",
        .help = "Its xid8 column; the input then needs no status column and writes nothing"},
       {.name = "input_query", .help = "Instead of input_table: a SELECT; needs only read rights"},
       {.name = "watermark_column", .help = "Its column with a row's time or rising number"},
       {.name = "watermark_start",
        .help = "The lowest watermark to read; all rows if not set",
        .starts_history = true},
       {.name = "overlap",
        .type = setting_type::integer,
        .default_value = "300",
        .help = "How many seconds, or numbers, below the highest watermark each poll reads again"},
       {.name = "output_table",
        .help = "Table to insert into; turns the output on",
        .names_target = true},
       {.name = "delivery_column",
        .default_value = "delivery_id",
        .help = "Its unique column for the delivery id"},
       {.name = "document_column", .help = "Its column for the system's document number"},
       {.name = "status_column", .default_value = "status", .help = "Status column of both tables"},
       {.name = "message_column", .help = "Column of both tables for the reason of a rejection"},
       {.name = "status_new", .default_value = "new", .help = "Status of an unprocessed row"},
       {.name = "status_done", .default_value = "done", .help = "Status of a processed row"},
       {.name = "status_rejected", .default_value = "rejected", .help = "Status of a rejected row"},
       {.name = "poll_interval_ms",
        .type = setting_type::integer,
        .default_value = "1000",
        .help = "Pause between polls",
        .min = 10},
       {.name = "page_size",
        .type = setting_type::integer,
        .default_value = "500",
        .help = "Rows per poll",
        .min = 1,
        .max = 1000},
       {.name = "history_query",
        .help = "Instead of tables: a historian's SELECT with ? for the tag, start and end"}});
  std::ranges::move(machines::historian_settings(), std::back_inserter(all));
  all.push_back(clock_tolerance_setting());
  all.push_back(exchange::mapping_secrets_setting());
  std::ranges::move(exchange::output_settings(sql::sql_transport()), std::back_inserter(all));
  // A database writes its numbers with a point, whatever its text columns have.
  for (auto& one : inbound_mapping_settings())
    if (one.name != "decimal_comma") all.push_back(std::move(one));
  return all;
}

bool limits_its_rows(const std::string& query) {
  const auto text = fold_case(query);
  const auto rest = text.substr(0, text.find_last_not_of(" \t\r\n0123456789") + 1);
  return rest.ends_with(';') || rest.ends_with(" limit") || rest.ends_with("\nlimit");
}

/// Null if there is none, or it is not valid.
json_value mapping_file_of(const setting_values& given) {
  if (!given.has("mapping")) return {};
  const auto loaded = mapping::load(given.text("mapping"));
  return loaded ? (*loaded)->file() : json_value();
}

/// The sides for which the mapping has statements.
directions statement_sides(const setting_values& given) {
  if (given.text("mapping").find("\"sql\"") == std::string::npos) return {};
  const auto file = mapping_file_of(given);
  if (file.is_null()) return {true, true};  // opening either side says what is wrong
  return {file.at("/inbound/poll/sql") != nullptr, !find_request_member(file, {"sql"}).empty()};
}

bool reads_table(const setting_values& given) {
  return given.has("input_table") || given.has("input_query");
}

bool reads_rows(const setting_values& given) {
  return reads_table(given) || statement_sides(given).in;
}

bool writes_rows(const setting_values& given) {
  return given.has("output_table") || statement_sides(given).out;
}

/// Goes through the parts of a mapping that can have requests.
void check_statements(const std::string& at, const json_value& node, std::vector<finding>& out) {
  const auto* parameters = node.find("parameters");
  if (node.has("sql"))
    if (auto problem = sql::parameter_problem(
            statement_of(node), parameters != nullptr ? parameters->items().size() : 0);
        !problem.empty())
      out.push_back({at + "/sql", std::move(problem)});
  if (const auto* list = node.find("requests");
      list != nullptr &&
      !std::ranges::all_of(list->items(), [](const auto& one) { return one.has("sql"); }))
    out.push_back({at + "/requests", "needs the rest connector, or sql in each request"});
  for (std::size_t i = 0; i < node.items().size(); ++i)
    check_statements(at + '/' + std::to_string(i), node.items()[i], out);
  for (const auto& [name, value] : node.members())
    if (name != "body" && name != "parameters") check_statements(at + '/' + name, value, out);
}

result<void> check_statements(const json_value& file) {
  std::vector<finding> found;
  for (const auto* at : {"/defaults", "/deliveries", "/inbound/poll"})
    if (const auto* part = file.at(at)) check_statements(at, *part, found);
  if (const auto* poll = file.at("/inbound/poll"); poll != nullptr && poll->has("sql")) {
    if (poll->has("cursor") == poll->has("acknowledge"))
      found.push_back({"/inbound/poll", "needs either acknowledge or cursor"});
    if (poll->dump().find("\"$secret\"") != std::string::npos)
      found.push_back({"/inbound/poll", "cannot read a secret"});
  }
  if (found.empty()) return {};
  auto detail = "The mapping's " + found.front().pointer + ' ' + found.front().detail + '.';
  return error{"config.invalid", std::move(detail), std::move(found)};
}

std::string query_problem(const setting_values& given) {
  if (given.has("input_query") != given.has("watermark_column"))
    return "Set both input_query and watermark_column, or neither.";
  if (!given.has("input_query")) return {};
  if (given.has("input_table") || given.has("transaction_column"))
    return "input_query replaces input_table and transaction_column.";
  const auto query = given.text("input_query");
  if (limits_its_rows(query) || query.find('?') != std::string::npos)
    return "input_query must have no ?, and must not end in LIMIT or ;. Millrace adds the "
           "condition on the watermark, and reads the rows in pages.";
  return {};
}

std::string late_rows(const setting_values& given) {
  if (statement_sides(given).in && mapping_file_of(given).at("/inbound/poll/cursor") != nullptr)
    return "deletions, changes, and a row that commits after one with a higher cursor";
  if (!given.has("input_query")) return {};
  return "deletions, changes that do not raise " + given.text("watermark_column") +
         ", and a row that is more than " + given.text("overlap") +
         " (seconds, if it is a time) late while one of a similar age is deleted or changed";
}

result<std::shared_ptr<endpoint_mapping>> validate_sql(const endpoint_context& context) {
  const auto& given = context.settings;
  if (given.has("host") == given.has("odbc"))
    return error{"config.invalid", "Set either host, for PostgreSQL, or odbc."};
  for (const auto& [name, values] : given.values)
    if ((name.ends_with("_table") || name.ends_with("_column")) &&
        !sql::is_identifier(given.text(name)))
      return error{"config.invalid", name + " must be a plain or quoted SQL name."};
  if (std::set{given.text("status_new"), given.text("status_done"), given.text("status_rejected")}
          .size() < 3)
    return error{"config.invalid", "status_new, status_done and status_rejected must differ."};
  if (given.has("odbc") && given.has("transaction_column"))
    return error{"config.invalid", "transaction_column does not work with odbc."};
  if (given.has("history_query") && (reads_rows(given) || writes_rows(given)))
    return error{"config.invalid", "Use one endpoint for history_query, and another for tables."};
  if (given.has("history_query") && std::ranges::count(given.text("history_query"), '?') != 3)
    return error{"config.invalid", "history_query needs three ?: the tag, the start and the end."};
  if (limits_its_rows(given.text("history_query")))
    return error{"config.invalid",
                 "history_query must not end in LIMIT or ;. Millrace reads its rows in pages."};
  if (auto problem = query_problem(given); !problem.empty())
    return error{"config.invalid", std::move(problem)};
  const auto sides = statement_sides(given);
  if (sides.in && reads_table(given))
    return error{"config.invalid", "The mapping's poll replaces input_table and input_query."};
  const auto file = mapping_file_of(given);
  if (auto valid = check_statements(file); !valid) return std::move(valid).error();
  auto reading = context;  // `endpoint_mapping` cannot render statements, and the input needs none
  if (sides.out && !file.is_null()) {
    json_value::object members;
    std::ranges::copy_if(file.members(), std::back_inserter(members), [](const auto& one) {
      return one.key != "deliveries" && one.key != "defaults";
    });
    reading.settings.values["mapping"] = {json_value(std::move(members)).dump()};
    if (!file.has("inbound")) reading.settings.values.erase("mapping");
  }
  auto rules = endpoint_mapping::load(reading, sql::staging_rule());
  if (rules && reads_rows(given) &&
      ((*rules)->inbound() == nullptr || (*rules)->inbound()->file().at("/inbound/key") == nullptr))
    return error{"config.invalid", "An input needs a mapping with \"inbound\" and its \"key\"."};
  return rules;
}

/// Inside a transaction that is rolled back.
check_result check_poll(sql::database& connection, const endpoint_context& context) {
  const auto query = sql::poll_statement(context, mapping_file_of(context.settings), {}, 1);
  if (!query) return checked("poll", query.error());
  const auto found = connection.run(*query);
  return checked("poll", found.ok() ? result<void>() : found.failure());
}

std::vector<check_result> check_sql(const endpoint_context& context) {
  if (const auto rules = validate_sql(context); !rules) return {checked("settings", rules.error())};
  const auto& given = context.settings;
  if (given.has("history_query")) return {sql::check_history_query(context)};
  const auto connection = sql::open_database(context);
  std::vector<check_result> checks;
  const auto probe = [&](const char* table, std::initializer_list<const char*> names) {
    if (!given.has(table)) return;
    std::string columns;
    for (const auto* name : names)
      if (given.has(name)) columns += (columns.empty() ? "" : ", ") + given.text(name);
    const bool is_query = std::string_view(table) == "input_query";
    const auto from = is_query ? '(' + given.text(table) + "\n) t" : given.text(table);
    const auto found = connection->run({"SELECT " + columns + " FROM " + from + " WHERE 1 = 0"});
    checks.push_back(checked("read " + (is_query ? table : from),
                             found.ok() ? result<void>() : found.failure()));
    if (is_query && found.ok()) checks.back().detail = "It can miss " + late_rows(given) + '.';
  };
  probe("input_query", {"id_column", "watermark_column"});
  if (given.has("transaction_column"))
    probe("input_table", {"id_column", "transaction_column"});
  else
    probe("input_table", {"id_column", "status_column", "message_column"});
  probe("output_table", {"delivery_column", "status_column", "document_column", "message_column"});
  if (const auto sides = statement_sides(given); sides.in || sides.out) {
    using control = sql::statement::control;
    const auto begun = connection->run({.text = {}, .transaction = control::begin});
    checks.push_back(checked("connect", begun.ok() ? result<void>() : begun.failure()));
    if (begun.ok() && sides.in) checks.push_back(check_poll(*connection, context));
    std::ignore = connection->run({.text = {}, .transaction = control::roll_back});
    if (sides.out)
      checks.push_back({"statements", check_result::verdict::skipped,
                        "Those of deliveries would write, so they are not run."});
  }
  return checks;
}

}  // namespace

connector sql_connector() {
  connector out{"sql", "Reads and writes tables in PostgreSQL or through ODBC.", sql_settings()};
  out.enabled = [](const setting_values& given) {
    return directions{reads_rows(given), writes_rows(given) || given.has("history_query")};
  };
  out.open_output = [](const endpoint_context& context) -> result<std::unique_ptr<output>> {
    const auto rules = validate_sql(context);
    if (!rules) return rules.error();
    if (context.settings.has("history_query")) return sql::make_history_output(context);
    return sql::open_table_output(context);
  };
  out.open_input = [](const endpoint_context& context) -> result<std::unique_ptr<input>> {
    const auto rules = validate_sql(context);
    if (!rules) return rules.error();
    if (statement_sides(context.settings).in) return sql::make_statement_input(context, *rules);
    return sql::make_input(context, *rules);
  };
  out.check = check_sql;
  out.may_miss = late_rows;
  return out;
}

}  // namespace millrace::connectors
