// A leader that vanishes in a transaction leaves its locks behind, so each session asks the server
// to end a transaction that stays idle.
#include "nodes/adapters/sql_feed/session.hpp"

#include <algorithm>

namespace millrace::connectors::sql_feed {
namespace {

constexpr std::size_t statement_values_max = 4000, statement_bytes_max = 256 << 10;
constexpr const char* read_only_advice =
    "The feed must write, so connect it to the primary server with a session that may write.";

}  // namespace

session::session(endpoint_context context)
    : context_(std::move(context)), prefix_(context_.settings.text("table_prefix")) {}

result<void> session::connect() {
  statements_.clear();
  groups_.clear();
  bytes_ = 0;
  connection_ = sql::open_database(context_);
  const auto found = run({"SELECT version() AS product"});
  if (!found) return found.error();
  const auto product = found->rows.empty() ? std::string() : found->rows.front().text("product");
  if (product.starts_with("PostgreSQL")) return prepare_postgres();
  if (product.find("MariaDB") != std::string::npos) return prepare_mariadb();
  return error{"config.invalid",
               "The feed needs PostgreSQL or MariaDB, and found " + product + '.'};
}

result<void> session::prepare_postgres() {
  form_ = dialect::postgres;
  const auto found =
      run({"SELECT current_setting('server_encoding') AS encoding, "
           "set_config('idle_in_transaction_session_timeout', ?, false) AS idle_limit, "
           "set_config('client_min_messages', 'error', false) AS notices",
           {context_.settings.text("timeout_ms")}});
  if (!found) return found.error();
  if (const auto encoding = found->rows.at(0).text("encoding"); encoding != "UTF8")
    return error{"config.invalid", "The database has the encoding " + encoding +
                                       ", which cannot hold every event. Use one with UTF8."};
  return {};
}

result<void> session::prepare_mariadb() {
  form_ = dialect::mariadb;
  const auto found = run({"SELECT HEX(CONVERT(? USING utf8mb4)) AS code", {"\U0001F3ED"}});
  if (!found) return found.error();
  if (found->rows.at(0).text("code") != "F09F8FAD")
    return error{"config.invalid",
                 "The connection garbles Unicode text. Add CHARSET=utf8mb4 to its ODBC string."};
  // Under the default isolation, the gap locks of different plants' feeds would deadlock.
  return run_all({"SET SESSION TRANSACTION ISOLATION LEVEL READ COMMITTED",
                  "SET SESSION sql_mode = 'STRICT_ALL_TABLES', idle_transaction_timeout = " +
                      std::to_string(context_.settings.integer("timeout_ms") / 1000 + 1)});
}

result<sql::query_result> session::run(const sql::statement& s) {
  if (!connection_) return error{"client.connection", "The connection is closed."};
  auto out = connection_->run(s);
  if (out.ok()) return out;
  connection_.reset();
  auto why = out.failure();
  const auto says = [&](const char* words) { return out.message.find(words) != std::string::npos; };
  if (out.sqlstate == "25006" || says("--read-only"))
    why.detail += std::string(". ") + read_only_advice;
  else if (out.sqlstate == "42501" || (out.sqlstate == "42000" && says("denied")))
    why.detail += ". " + rights_advice();
  return why;
}

std::string session::rights_advice() const {
  return form_ == dialect::postgres
             ? "Grant the user CREATE on the first schema of its search_path, and SELECT, INSERT, "
               "UPDATE and DELETE on tables that another user has created."
             : "Grant the user CREATE, CREATE VIEW, INDEX, SELECT, INSERT, UPDATE and DELETE on "
               "the database.";
}

result<void> session::run_all(const std::vector<std::string>& texts) {
  for (const auto& one : texts)
    if (const auto ran = run({one}); !ran) return ran.error();
  return {};
}

json_value session::time_value(timestamp at) const {
  return stored_value(at.to_string(), column_type::time, form_);
}

result<std::vector<std::string>> session::missing_names() {
  const auto found =
      run({std::string("SELECT table_name AS name FROM information_schema.tables WHERE "
                       "table_name LIKE ? AND table_schema = ") +
               (form_ == dialect::postgres ? "current_schema()" : "DATABASE()"),
           {prefix_ + '%'}});
  if (!found) return found.error();
  std::vector<std::string> names;
  for (const auto* one : tables().all()) names.push_back(name_of(*one));
  for (const auto& one : views(prefix_)) names.push_back(prefix_ + one.name);
  for (const auto& row : found->rows) std::erase(names, row.text("name"));
  return names;
}

result<void> session::check_access(const std::vector<std::string>& missing) {
  if (!missing.empty())
    if (auto allowed = check_may_create(); !allowed) return allowed;
  std::vector<std::string> probes{"BEGIN"};
  for (const auto* one : tables().all()) {
    if (std::ranges::count(missing, name_of(*one)) > 0) continue;
    const auto no_rows = " FROM " + name_of(*one) + " WHERE 1 = 0";
    probes.push_back("INSERT INTO " + name_of(*one) + " (" + column_list(*one) + ") SELECT " +
                     column_list(*one) + no_rows);
    probes.push_back("UPDATE " + name_of(*one) + " SET plant = plant WHERE 1 = 0");
    if (!one->keeps_first) probes.push_back("DELETE" + no_rows);
  }
  probes.emplace_back("ROLLBACK");
  return run_all(probes);
}

/// MariaDB cannot roll a CREATE back, but checks the right when it prepares the statement.
result<void> session::check_may_create() {
  const auto create = "CREATE TABLE " + prefix_ + "probe (n integer)";
  if (form_ == dialect::postgres) return run_all({"BEGIN", create, "ROLLBACK"});
  const auto found =
      run({"SELECT 1 AS found FROM DUAL WHERE CONCAT(@@read_only) NOT IN ('0', 'OFF')"});
  if (!found) return found.error();
  if (!found->rows.empty())
    return error{"client.connection", std::string("The server is read-only. ") + read_only_advice};
  return run_all({"PREPARE probe FROM '" + create + '\''});
}

result<void> session::create_missing() {
  auto missing = missing_names();
  if (!missing || missing->empty()) return missing ? result<void>() : missing.error();
  const bool postgres = form_ == dialect::postgres;
  // The feeds of several plants often start together.
  auto locked =
      postgres ? run_all({"BEGIN", "SELECT pg_advisory_xact_lock(hashtext('" + prefix_ + "'))"})
               : run_all({"SELECT GET_LOCK(CONCAT(DATABASE(), '" + prefix_ + "'), 600)"});
  if (!locked) return locked;
  if (missing = missing_names(); !missing) return missing.error();
  const auto lacks = [&](const std::string& name) {
    return std::ranges::count(*missing, prefix_ + name) > 0;
  };
  std::vector<std::string> texts;
  for (const auto* one : tables().all()) {
    if (!lacks(one->name)) continue;
    // Somebody may have dropped this table alone, so the feeds of all plants must start again.
    if (one != &tables().feeds)
      texts.push_back("UPDATE " + name_of(tables().feeds) +
                      " SET start_id = NULL, write_token = NULL");
    std::ranges::move(create_table(*one, prefix_, form_), std::back_inserter(texts));
  }
  for (const auto& one : views(prefix_))
    if (lacks(one.name)) texts.push_back("CREATE VIEW " + prefix_ + one.name + " AS " + one.query);
  texts.emplace_back(postgres ? "COMMIT" : "SELECT RELEASE_ALL_LOCKS()");
  return run_all(texts);
}

void session::add_row(const table& into, json_value::array values) {
  auto group = std::find_if(groups_.rbegin(), groups_.rend(),
                            [&](const row_group& one) { return one.into == &into; });
  if (group == groups_.rend() || group->bytes > statement_bytes_max ||
      group->values.size() + values.size() > statement_values_max) {
    groups_.push_back({&into});
    group = groups_.rbegin();
  }
  for (std::size_t i = 0; i < values.size(); ++i) {
    auto stored = stored_value(std::move(values[i]), into.columns[i].type, form_);
    const auto size = sizeof(json_value) + stored.text().size();
    group->bytes += size;
    bytes_ += size;
    group->values.push_back(std::move(stored));
  }
}

result<void> session::run_collected() {
  bytes_ = 0;
  for (const auto& one : std::exchange(statements_, {}))
    if (const auto ran = run(one); !ran) return ran.error();
  for (auto& group : std::exchange(groups_, {})) {
    const auto rows = group.values.size() / group.into->columns.size();
    if (const auto ran =
            run({insert_text(*group.into, rows, prefix_, form_), std::move(group.values)});
        !ran)
      return ran.error();
  }
  return {};
}

}  // namespace millrace::connectors::sql_feed
