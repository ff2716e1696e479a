// Any database through unixODBC. The driver must exchange text as UTF-8.
// unity: apart (the ODBC headers define many short global names)
#include <sql.h>
#include <sqlext.h>

#include "nodes/adapters/kit/servers/logon_pause.hpp"
#include "nodes/adapters/sql/database.hpp"

namespace millrace::connectors::sql {
namespace {

/// Drivers report some refusals of a row only in their native code, under a general SQLSTATE.
bool refuses_row(std::string_view message, SQLINTEGER native) {
  if (message.starts_with("[SQLite]"))  // too big, constraint or trigger, wrong type
    return (native & 0xff) >= 18 && (native & 0xff) <= 20;
  if (message.find("[ma-") == std::string_view::npos) return false;
  return native == 1265 || native == 1364 || native == 1644;  // truncated, no default, SIGNAL
}

class odbc_handle {
 public:
  odbc_handle(SQLSMALLINT type, SQLHANDLE parent) : type_(type) {
    SQLAllocHandle(type, parent, &handle_);
  }
  odbc_handle(const odbc_handle&) = delete;
  odbc_handle& operator=(const odbc_handle&) = delete;
  ~odbc_handle() {
    if (type_ == SQL_HANDLE_DBC) {
      // On an open transaction, one driver refuses to disconnect, and another commits.
      SQLEndTran(type_, handle_, SQL_ROLLBACK);
      SQLDisconnect(handle_);
    }
    SQLFreeHandle(type_, handle_);
  }
  [[nodiscard]] SQLHANDLE get() const { return handle_; }

  [[nodiscard]] query_result diagnosis() const {
    std::array<SQLCHAR, 6> code{"HY000"};
    std::array<SQLCHAR, 2048> text{};
    SQLINTEGER native = 0;
    SQLGetDiagRec(type_, handle_, 1, code.data(), &native, text.data(), text.size(), nullptr);
    query_result out{.sqlstate = reinterpret_cast<char*>(code.data()),
                     .message = reinterpret_cast<char*>(text.data())};
    if (!out.is_row_fault() && refuses_row(out.message, native)) out.sqlstate = "23000";
    return out;
  }

 private:
  SQLSMALLINT type_;
  SQLHANDLE handle_ = nullptr;
};

SQLCHAR* odbc_text(std::string& text) { return reinterpret_cast<SQLCHAR*>(text.data()); }
SQLPOINTER odbc_number(std::uintptr_t value) {
  return reinterpret_cast<SQLPOINTER>(value);  // NOLINT: ODBC passes numbers as pointers
}

std::string normalized(std::string text, SQLSMALLINT type) {
  if (type == SQL_TYPE_TIMESTAMP) return iso_timestamp(std::move(text));
  if (type == SQL_BIT) return text == "1" ? "true" : "false";
  if (type == SQL_CHAR || type == SQL_WCHAR) text.erase(text.find_last_not_of(' ') + 1);
  if ((type == SQL_DECIMAL || type == SQL_NUMERIC) &&
      (text.starts_with('.') || text.starts_with("-.")))
    text.insert(text.find('.'), 1, '0');
  return text;
}

bool read_column(SQLHANDLE query, SQLUSMALLINT column, json_value::object& into) {
  std::array<SQLCHAR, 512> name{};
  SQLSMALLINT type = 0;
  if (!SQL_SUCCEEDED(SQLDescribeCol(query, column, name.data(), name.size(), nullptr, &type,
                                    nullptr, nullptr, nullptr)))
    return false;
  into.push_back({reinterpret_cast<char*>(name.data()), {}});
  const bool is_binary = type == SQL_BINARY || type == SQL_VARBINARY || type == SQL_LONGVARBINARY;
  std::string text;
  for (SQLRETURN code = SQL_SUCCESS_WITH_INFO;
       code == SQL_SUCCESS_WITH_INFO && text.size() <= result_bytes_max;) {
    std::array<char, 4096> part{};
    SQLLEN length = 0;
    code = SQLGetData(query, column, is_binary ? SQL_C_BINARY : SQL_C_CHAR, part.data(),
                      part.size(), &length);
    if (!SQL_SUCCEEDED(code) && code != SQL_NO_DATA) return false;
    if (length == SQL_NULL_DATA) return true;
    if (!is_binary)
      text += part.data();
    else if (code != SQL_NO_DATA)  // a negative length is unknown, and fills the buffer
      text.append(part.data(), std::min(static_cast<std::size_t>(length), part.size()));
  }
  into.back().value = normalized(std::move(text), type);
  return true;
}

query_result read_result(const odbc_handle& query, std::size_t rows_max) {
  query_result out;
  SQLSMALLINT width = 0;
  SQLLEN affected = 0;
  SQLNumResultCols(query.get(), &width);
  SQLRowCount(query.get(), &affected);
  out.affected = affected;
  while (width > 0 && (rows_max == 0 || out.rows.size() < rows_max)) {
    const auto code = SQLFetch(query.get());
    if (code == SQL_NO_DATA) break;
    json_value::object columns;
    for (int column = 1; column <= width; ++column)
      if (!SQL_SUCCEEDED(code) ||
          !read_column(query.get(), static_cast<SQLUSMALLINT>(column), columns))
        return query.diagnosis();
    if (!out.add_row(std::move(columns))) break;
  }
  return out;
}

class odbc_database final : public database {
 public:
  explicit odbc_database(const setting_values& given)
      : target_(given.text("odbc")),
        logons_(given),
        wants_utc_(given.has("history_query")),
        timeout_ms_(given.integer("timeout_ms")),
        timeout_s_(odbc_number(static_cast<std::uintptr_t>(timeout_ms_ / 1000 + 1))) {
    SQLSetEnvAttr(environment_.get(), SQL_ATTR_ODBC_VERSION, odbc_number(SQL_OV_ODBC3), 0);
  }

  query_result run(const statement& s) override {
    using control = statement::control;
    if (!connection_ && s.transaction == control::roll_back) return {};
    if (!connection_ && s.transaction == control::commit)
      return {.sqlstate = "25000", .message = "the transaction ended before its commit"};
    auto out = connection_ ? query_result() : connect();
    if (out.ok()) out = s.transaction == control::none ? execute(s) : change(s.transaction);
    out.is_in_utc = is_in_utc_;
    // Drivers disagree on how to report a lost connection.
    if (!out.ok() && (!out.is_row_fault() || s.transaction != control::none)) connection_.reset();
    return out;
  }

 private:
  query_result connect() {
    if (const auto allowed = logons_.check(); !allowed)
      return {.sqlstate = "28000", .message = allowed.error().detail};
    connection_ = std::make_unique<odbc_handle>(SQL_HANDLE_DBC, environment_.get());
    SQLSetConnectAttr(connection_->get(), SQL_ATTR_LOGIN_TIMEOUT, timeout_s_, 0);
    const auto code = SQLDriverConnect(connection_->get(), nullptr, odbc_text(target_), SQL_NTS,
                                       nullptr, 0, nullptr, SQL_DRIVER_NOPROMPT);
    if (!SQL_SUCCEEDED(code)) {
      auto failed = connection_->diagnosis();
      if (failed.is_refused_logon())
        failed.message = logons_.note_refusal({"", failed.message}).detail;
      return failed;
    }
    logons_.end();
    std::array<char, 64> product{};
    SQLGetInfo(connection_->get(), SQL_DBMS_NAME, product.data(), product.size(), nullptr);
    // MariaDB's driver ignores the statement's time limit, so a lock wait would outlive the call.
    // MySQL lacks the variable, and its refusal does no harm.
    if (std::string_view(product.data()) == "MariaDB")
      std::ignore =
          execute({"SET max_statement_time = " + std::to_string(timeout_ms_) + " / 1000"});
    return wants_utc_ ? use_utc(product.data()) : query_result();
  }

  /// These databases read and show a time without a zone in that of the session.
  query_result use_utc(std::string_view product) {
    const char* command = product == "MariaDB" || product == "MySQL" ? "SET time_zone = '+00:00'"
                          : product == "PostgreSQL"                  ? "SET TIME ZONE 'UTC'"
                          : product == "Oracle" ? "ALTER SESSION SET TIME_ZONE = '+00:00'"
                                                : nullptr;
    is_in_utc_ = command != nullptr;
    return is_in_utc_ ? execute({command}) : query_result();
  }

  query_result change(statement::control what) {
    const auto set_autocommit = [this](std::uintptr_t mode) {
      return SQLSetConnectAttr(connection_->get(), SQL_ATTR_AUTOCOMMIT, odbc_number(mode), 0);
    };
    const auto code =
        what == statement::control::begin
            ? set_autocommit(SQL_AUTOCOMMIT_OFF)
            : SQLEndTran(SQL_HANDLE_DBC, connection_->get(),
                         what == statement::control::commit ? SQL_COMMIT : SQL_ROLLBACK);
    if (!SQL_SUCCEEDED(code)) return connection_->diagnosis();
    if (what != statement::control::begin && !SQL_SUCCEEDED(set_autocommit(SQL_AUTOCOMMIT_ON)))
      connection_.reset();
    return {};
  }

  query_result execute(const statement& s) {
    const odbc_handle query(SQL_HANDLE_STMT, connection_->get());
    SQLSetStmtAttr(query.get(), SQL_ATTR_QUERY_TIMEOUT, timeout_s_, 0);
    SQLSetStmtAttr(query.get(), SQL_ATTR_MAX_ROWS, odbc_number(s.rows_max), 0);
    std::vector<std::pair<std::string, SQLLEN>> bound(s.parameters.size());
    for (std::size_t i = 0; i < bound.size(); ++i) {
      auto& [value, length] = bound[i];
      const auto* binary = binary_value(s, s.parameters[i]);
      const auto& parameter = binary != nullptr ? *binary : s.parameters[i];
      value = parameter_text(parameter);
      length = parameter.is_null() ? SQL_NULL_DATA : std::ssize(value);
      const bool is_short = value.size() < 4000;
      const int text_type = is_short ? SQL_VARCHAR : SQL_LONGVARCHAR;
      const int binary_type = is_short ? SQL_VARBINARY : SQL_LONGVARBINARY;
      SQLBindParameter(query.get(), static_cast<SQLUSMALLINT>(i + 1), SQL_PARAM_INPUT,
                       binary != nullptr ? SQL_C_BINARY : SQL_C_CHAR,
                       static_cast<SQLSMALLINT>(binary != nullptr ? binary_type : text_type),
                       value.size() + 1, 0, value.data(), std::ssize(value), &length);
    }
    auto text = s.text;
    const auto code = SQLExecDirect(query.get(), odbc_text(text), SQL_NTS);
    if (code == SQL_NO_DATA) return {};
    return SQL_SUCCEEDED(code) ? read_result(query, s.rows_max) : query.diagnosis();
  }

  std::string target_;
  logon_pause logons_;
  bool wants_utc_, is_in_utc_ = false;
  std::int64_t timeout_ms_;
  SQLPOINTER timeout_s_;
  odbc_handle environment_{SQL_HANDLE_ENV, nullptr};
  std::unique_ptr<odbc_handle> connection_;
};

}  // namespace

std::unique_ptr<database> open_odbc(const endpoint_context& context) {
  const auto timeout_ms = context.settings.integer("timeout_ms");
  const auto open = [given = context.settings] { return std::make_unique<odbc_database>(given); };
  // The driver's own limit is in whole seconds. It comes first, and has the better message.
  return with_time_limit(open, std::chrono::milliseconds(timeout_ms + 2000));
}

}  // namespace millrace::connectors::sql
