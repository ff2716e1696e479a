// PostgreSQL through libpq. Statements use its asynchronous calls, because only then does the
// timeout also cover a server that hangs.
#include <libpq-fe.h>
#include <poll.h>

#include "nodes/adapters/kit/servers/logon_pause.hpp"
#include "nodes/adapters/kit/servers/server_settings.hpp"
#include "nodes/adapters/sql/database.hpp"
#include "schemas/text.hpp"

namespace millrace::connectors::sql {
namespace {

constexpr Oid boolean_oid = 16, bytes_oid = 17, padded_text_oid = 1042, timestamp_oid = 1114,
              timestamptz_oid = 1184;

std::string unescaped_bytes(const std::string& text) {
  std::size_t size = 0;
  const std::unique_ptr<unsigned char, decltype(&PQfreemem)> raw(
      PQunescapeBytea(reinterpret_cast<const unsigned char*>(text.c_str()), &size), PQfreemem);
  return raw ? std::string(reinterpret_cast<const char*>(raw.get()), size) : text;
}

std::string numbered_text(const statement& s) {
  std::string text;
  std::size_t from = 0, number = 0;
  for (const auto at : placeholder_positions(s.text)) {
    text.append(s.text, from, at - from).append('$' + std::to_string(++number));
    from = at + 1;
  }
  text.append(s.text, from);
  return s.rows_max > 0 ? text + " LIMIT " + std::to_string(s.rows_max) : text;
}

json_value postgres_value(const PGresult* table, int line, int column, bool has_bytes) {
  if (PQgetisnull(table, line, column) != 0) return {};
  std::string text = PQgetvalue(table, line, column);
  const auto type = PQftype(table, column);
  if (type == boolean_oid) return text == "t" ? "true" : "false";
  if (type == bytes_oid && has_bytes) return unescaped_bytes(text);
  if (type == padded_text_oid) text.erase(text.find_last_not_of(' ') + 1);
  return type == timestamp_oid || type == timestamptz_oid ? iso_timestamp(text) : text;
}

/// The rows arrive one by one, and then an empty table or an error.
void add_postgres_result(PGresult* table, bool has_bytes, query_result& out) {
  const auto status = PQresultStatus(table);
  if (status != PGRES_SINGLE_TUPLE && status != PGRES_TUPLES_OK && status != PGRES_COMMAND_OK) {
    const char* code = PQresultErrorField(table, PG_DIAG_SQLSTATE);
    const char* text = PQresultErrorField(table, PG_DIAG_MESSAGE_PRIMARY);
    out = {};
    out.sqlstate = code != nullptr ? code : "08006";
    out.message = trim_blanks(text != nullptr ? text : PQresultErrorMessage(table));
    return;
  }
  out.affected = json_value(PQcmdTuples(table)).integer();
  for (int line = 0; line < PQntuples(table) && !out.has_more; ++line) {
    json_value::object columns;
    columns.reserve(static_cast<std::size_t>(PQnfields(table)));
    for (int column = 0; column < PQnfields(table); ++column)
      columns.push_back({PQfname(table, column), postgres_value(table, line, column, has_bytes)});
    out.add_row(std::move(columns));
  }
}

class postgres_database final : public database {
 public:
  explicit postgres_database(endpoint_context context) : context_(std::move(context)) {}

  query_result run(const statement& s) override {
    if (s.transaction != statement::control::none) return control(s.transaction);
    if (!connection_)
      if (auto connected = connect(); !connected.ok()) return connected;
    std::vector<std::string> texts;
    std::vector<const char*> values;
    std::vector<int> lengths, formats;
    std::vector<Oid> types;
    texts.reserve(s.parameters.size());
    for (const auto& given : s.parameters) {
      const auto* binary = binary_value(s, given);
      const auto& parameter = binary != nullptr ? *binary : given;
      const auto& text = texts.emplace_back(parameter_text(parameter));
      if (binary == nullptr && text.find('\0') != std::string::npos)
        return {.sqlstate = "22021", .message = "PostgreSQL cannot store a NUL character"};
      values.push_back(parameter.is_null() ? nullptr : text.c_str());
      lengths.push_back(static_cast<int>(text.size()));
      formats.push_back(binary != nullptr ? 1 : 0);
      types.push_back(binary != nullptr ? bytes_oid : 0);
    }
    if (PQsendQueryParams(connection_.get(), numbered_text(s).c_str(),
                          static_cast<int>(values.size()), types.data(), values.data(),
                          lengths.data(), formats.data(), 0) == 0)
      return disconnect();
    PQsetSingleRowMode(connection_.get());
    query_result out;
    while (await_result()) {
      const std::unique_ptr<PGresult, decltype(&PQclear)> table(PQgetResult(connection_.get()),
                                                                PQclear);
      if (!table) return out;
      add_postgres_result(table.get(), s.has_bytes, out);
    }
    return disconnect();
  }

 private:
  query_result control(statement::control what) {
    if (what == statement::control::begin) return run({"BEGIN"});
    const auto state = connection_ ? PQtransactionStatus(connection_.get()) : PQTRANS_UNKNOWN;
    if (what == statement::control::roll_back)
      return state == PQTRANS_INTRANS || state == PQTRANS_INERROR ? run({"ROLLBACK"})
                                                                  : query_result();
    // The server would report success for a transaction that has failed or ended.
    if (state != PQTRANS_INTRANS)
      return {.sqlstate = "25000", .message = "the transaction ended before its commit"};
    return run({"COMMIT"});
  }

  query_result connect() {
    const logon_pause logons(context_.settings);
    if (const auto allowed = logons.check(); !allowed)
      return {.sqlstate = "28000", .message = allowed.error().detail};
    const auto addresses = permitted_addresses(context_);
    if (!addresses) return {.sqlstate = "08001", .message = addresses.error().detail};
    const auto& given = context_.settings;
    std::map<std::string, std::string> options{
        {"port", given.text("port")},
        {"dbname", given.text("database")},
        {"user", given.text("username")},
        {"password", given.text("password")},
        {"sslmode", given.boolean("tls") ? "verify-full" : "disable"},
        {"sslrootcert", given.text("ca_file")},
        {"sslcert", given.text("client_cert_file")},
        {"sslkey", given.text("client_key_file")},
        {"client_encoding", "UTF8"},
        {"application_name", "millrace"},
        {"connect_timeout", std::to_string(given.integer("timeout_ms") / 1000 + 1)}};
    for (const auto& one : *addresses) {
      const auto* separator = options["host"].empty() ? "" : ",";
      options["host"] += separator + given.text("host");
      options["hostaddr"] += separator + one;
    }
    std::vector<const char*> names, values;
    for (const auto& [name, value] : options) {
      names.push_back(name.c_str());
      values.push_back(value.c_str());
    }
    names.push_back(nullptr);
    connection_.reset(PQconnectdbParams(names.data(), values.data(), 0));
    if (PQstatus(connection_.get()) != CONNECTION_OK) {
      auto failed = disconnect();
      if (failed.is_refused_logon())
        failed.message = logons.note_refusal({"", failed.message + '.'}).detail;
      return failed;
    }
    logons.end();
    PQsetnonblocking(connection_.get(), 1);
    return configure();
  }

  /// A pooler such as PgBouncer invents the process id. It restores the date style and the encoding
  /// for each client, but would pass the time limit on to other clients.
  query_result configure() {
    const auto& given = context_.settings;
    // A SQL_ASCII database holds any bytes, and would refuse to send a row that is not UTF-8.
    const char* stored = PQparameterStatus(connection_.get(), "server_encoding");
    const bool is_raw = stored != nullptr && std::string_view(stored) == "SQL_ASCII";
    auto configured =
        run({"SELECT CASE WHEN pg_backend_pid() = ? THEN set_config('statement_timeout', ?, false) "
             "END, "
             "set_config('DateStyle', 'ISO', false), set_config('client_encoding', ?, false)",
             {PQbackendPID(connection_.get()), given.text("timeout_ms"),
              is_raw ? "SQL_ASCII" : "UTF8"}});
    if (!configured.ok()) connection_.reset();
    return configured;
  }

  bool await_result() {
    // The server's own timeout comes first, and has the better message.
    const auto silence_ms = static_cast<int>(context_.settings.integer("timeout_ms")) + 1000;
    while (PQisBusy(connection_.get()) != 0) {
      const int unsent = PQflush(connection_.get());
      pollfd watched{PQsocket(connection_.get()), POLLIN, 0};
      if (unsent > 0) watched.events |= POLLOUT;
      if (unsent < 0 || ::poll(&watched, 1, silence_ms) == 0 ||
          PQconsumeInput(connection_.get()) == 0)
        return false;
    }
    return true;
  }

  query_result disconnect() {
    const std::string why(trim_blanks(PQerrorMessage(connection_.get())));
    connection_.reset();
    return {.sqlstate = "08006", .message = why.empty() ? "the server did not respond" : why};
  }

  endpoint_context context_;
  std::unique_ptr<PGconn, decltype(&PQfinish)> connection_{nullptr, PQfinish};
};

}  // namespace

std::unique_ptr<database> open_postgres(const endpoint_context& context) {
  return std::make_unique<postgres_database>(context);
}

}  // namespace millrace::connectors::sql
