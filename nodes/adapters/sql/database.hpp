// One connection to a SQL database, through libpq or ODBC.
// Values travel as bound text in both directions, so decimals stay exact.
#pragma once

#include <chrono>

#include "nodes/adapters/kit/connector.hpp"

namespace millrace::connectors::sql {

/// For the values of one result. A single row above it fails with SQLSTATE 54000.
inline constexpr std::size_t result_bytes_max = 16 << 20;

struct statement {
  std::string text;                   // with ? for each parameter
  json_value::array parameters = {};  // null is NULL; objects and arrays are sent as JSON text
  std::size_t rows_max = 0;           // 0 = all
  /// Binary columns are read as their bytes, and a parameter {"binary": TEXT} is bound as bytes.
  bool has_bytes = false;
  /// Anything but `none` replaces the text. After a failure, roll back before the next statement,
  /// which might otherwise commit by itself on a new connection.
  enum class control : std::uint8_t { none, begin, commit, roll_back } transaction = control::none;
};

struct query_result {
  json_value::array rows = {};  // objects of strings and nulls
  std::int64_t affected = 0;
  std::string sqlstate = {};  // empty = success
  std::string message = {};
  bool has_more = false;   // further rows did not fit `result_bytes_max`
  std::size_t size = 0;    // bytes of the values
  bool is_in_utc = false;  // the session shows times without a zone in UTC

  [[nodiscard]] bool ok() const { return sqlstate.empty(); }
  /// libpq and PostgreSQL's ODBC driver give no SQLSTATE of the server for a failed connection.
  [[nodiscard]] bool is_refused_logon() const {
    return sqlstate.starts_with("28") || message.find("authentication failed") != std::string::npos;
  }
  /// The database refused a value or a row, so other rows may succeed and a repeat will not.
  [[nodiscard]] bool is_row_fault() const;
  /// False if the row does not fit, after which no more may be added.
  bool add_row(json_value::object columns);
  [[nodiscard]] error failure() const {
    return {"client.connection", "SQLSTATE " + sqlstate + ": " + message};
  }
};

/// Outside a transaction, each statement commits by itself. Connects on first use and after a
/// failure. One thread at a time.
class database {
 public:
  virtual ~database() = default;
  [[nodiscard]] virtual query_result run(const statement& s) = 0;
};

[[nodiscard]] std::unique_ptr<database> open_postgres(const endpoint_context& context);
[[nodiscard]] std::unique_ptr<database> open_odbc(const endpoint_context& context);
using database_opener = std::function<std::unique_ptr<database>()>;
/// Runs the calls of a driver that may block for ever on a thread of their own. After `limit` a
/// call fails with SQLSTATE HYT00, and the next one opens a new connection.
[[nodiscard]] std::unique_ptr<database> with_time_limit(database_opener open,
                                                        std::chrono::milliseconds limit);
/// The driver that the settings select.
[[nodiscard]] std::unique_ptr<database> open_database(const endpoint_context& context);

/// True for `name`, `"Name"`, `[Name]` and such parts joined by dots. Names cannot be bound, so
/// nothing else may enter a statement's text.
[[nodiscard]] bool is_identifier(std::string_view name);
[[nodiscard]] std::string parameter_text(const json_value& value);
/// The value in a parameter {"binary": VALUE} of that statement, else null.
[[nodiscard]] const json_value* binary_value(const statement& s, const json_value& parameter);
/// Where a statement has a ? outside quotes and comments.
[[nodiscard]] std::vector<std::size_t> placeholder_positions(std::string_view text);
/// Bytes that are not UTF-8 become {"hex": "…"}, so that the row is valid JSON.
[[nodiscard]] json_value with_valid_text(json_value::object columns);
/// "?, ?, ?"
[[nodiscard]] std::string placeholders(std::size_t count);
/// A SQL timestamp in the form of RFC 3339. A time without a zone stays without one.
[[nodiscard]] std::string iso_timestamp(std::string text);

}  // namespace millrace::connectors::sql
