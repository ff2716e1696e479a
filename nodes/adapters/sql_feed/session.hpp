// The SQL feed's connection: it finds the dialect, creates the tables and collects rows.
#pragma once

#include "nodes/adapters/sql_feed/tables.hpp"

namespace millrace::connectors::sql_feed {

/// An error closes the connection, which rolls its transaction back. Call `connect` again.
class session {
 public:
  explicit session(endpoint_context context);

  /// Also drops the collected rows. Fails unless it is PostgreSQL or MariaDB and takes Unicode.
  [[nodiscard]] result<void> connect();
  [[nodiscard]] result<sql::query_result> run(const sql::statement& s);
  [[nodiscard]] std::string name_of(const table& which) const { return prefix_ + which.name; }
  [[nodiscard]] json_value time_value(timestamp at) const;

  /// The tables and views that do not exist.
  [[nodiscard]] result<std::vector<std::string>> missing_names();
  /// Whether the feed could create the `missing` names, and use the other tables. Changes nothing.
  [[nodiscard]] result<void> check_access(const std::vector<std::string>& missing);
  [[nodiscard]] result<void> create_missing();

  /// Collects a row, with one value for each column. Its key must not be among the collected ones.
  void add_row(const table& into, json_value::array values);
  /// Collects a statement, which runs before all collected rows.
  void add_statement(sql::statement s) { statements_.push_back(std::move(s)); }
  [[nodiscard]] std::size_t collected_bytes() const { return bytes_; }
  /// Runs what is collected, in the caller's transaction.
  [[nodiscard]] result<void> run_collected();

 private:
  struct row_group {
    const table* into;
    json_value::array values = {};
    std::size_t bytes = 0;
  };
  result<void> prepare_postgres();
  result<void> prepare_mariadb();
  result<void> check_may_create();
  [[nodiscard]] std::string rights_advice() const;
  result<void> run_all(const std::vector<std::string>& texts);

  endpoint_context context_;
  std::string prefix_;
  dialect form_ = dialect::postgres;
  std::unique_ptr<sql::database> connection_;
  std::vector<sql::statement> statements_;
  std::vector<row_group> groups_;
  std::size_t bytes_ = 0;
};

}  // namespace millrace::connectors::sql_feed
