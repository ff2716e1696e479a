// The tables and views of the SQL feed, and their statements for PostgreSQL and MariaDB.
#pragma once

#include "nodes/adapters/sql/database.hpp"

namespace millrace::connectors::sql_feed {

enum class dialect : std::uint8_t { postgres, mariadb };

/// `name` is short enough for an index.
enum class column_type : std::uint8_t { name, text, integer, quantity, time, flag, json };

/// Before the plant's name in a row of table_checks.hpp. No plant's name has it.
inline constexpr char mark_prefix = '#';

struct column {
  std::string name;
  column_type type;
  std::string pointer = {};  // into an actor's state or row; empty = the writer supplies the value
};

struct table {
  std::string name;       // without the prefix
  std::size_t key_width;  // the first columns are the primary key
  std::vector<column> columns;
  bool keeps_first = false;  // a row whose key exists is dropped; otherwise it replaces that row
};

struct feed_tables {
  table feeds, events, gaps;
  /// Behind the views. They start with `plant` and end with `copy_run`.
  table orders, lots, stock, lot_holds, holds, links, unreadable;

  [[nodiscard]] std::vector<const table*> of_views() const {
    return {&orders, &lots, &stock, &lot_holds, &holds, &links, &unreadable};
  }
  [[nodiscard]] std::vector<const table*> all() const;
};

[[nodiscard]] const feed_tables& tables();

struct view {
  std::string name;  // without the prefix
  std::string query;
};

[[nodiscard]] std::vector<view> views(const std::string& prefix);
/// "a, b, c"
[[nodiscard]] std::string column_list(const table& of);
/// Statements that do nothing if the table exists.
[[nodiscard]] std::vector<std::string> create_table(const table& which, const std::string& prefix,
                                                    dialect form);
/// The text of an insert of so many rows.
[[nodiscard]] std::string insert_text(const table& into, std::size_t rows,
                                      const std::string& prefix, dialect form);
/// A JSON value as a parameter for a column of that type.
[[nodiscard]] json_value stored_value(json_value value, column_type type, dialect form);

}  // namespace millrace::connectors::sql_feed
