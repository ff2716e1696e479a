// What the ways of reading a table share: pages of rows as records, and rows that cannot be read.
#pragma once

#include "nodes/adapters/sql/database.hpp"
#include "nodes/adapters/sql/sql_connector.hpp"

namespace millrace::connectors::sql {

/// The format of a record that only reports a fault, which is its content.
inline constexpr const char* fault_format = "fault";

class table_input : public input {
 public:
  table_input(const endpoint_context& context, std::shared_ptr<endpoint_mapping> rules);

  result<mapped_record> map(const input_record& record) override;
  bool maps_without_state() const override { return true; }
  result<void> acknowledge(const input_page&, std::span<const record_outcome>) override;

 protected:
  query_result run(const statement& s);
  /// Reads one page, and leaves each row's values of the columns `order` in `positions_`.
  result<input_page> read(const std::string& condition, json_value::array parameters,
                          const std::vector<std::string>& order);
  /// Such a row can be neither marked nor passed by a cursor. It stays as it is, and is reported
  /// once by each leader.
  result<void> add_rows_without_id(const std::string& condition, json_value::array parameters,
                                   input_page& page);

  /// `line` starts with `skipped` columns of the order.
  [[nodiscard]] input_record record_of(const json_value& line, std::size_t skipped,
                                       std::string source) const;
  [[nodiscard]] const json_value& mapping_file() const { return rules_->inbound()->file(); }
  [[nodiscard]] const json_value& inbound() const { return *mapping_file().find("inbound"); }

  const setting_values settings_;
  const std::string table_, from_, id_;  // `from_` is the table or query in a statement
  std::vector<json_value::array> positions_;

 private:
  const std::unique_ptr<database> database_;
  const std::shared_ptr<endpoint_mapping> rules_;
  const bool has_bytes_;  // older mappings get PostgreSQL's bytea as "\x…"
  record_form form_{record_origin::row};
  std::map<std::string, std::size_t> offered_, reported_;  // rows without an id, by their hash
};

/// With the setting input_query.
[[nodiscard]] std::unique_ptr<input> make_query_input(const endpoint_context& context,
                                                      std::shared_ptr<endpoint_mapping> rules);

/// With a statement in the mapping's "poll".
[[nodiscard]] std::unique_ptr<input> make_statement_input(const endpoint_context& context,
                                                          std::shared_ptr<endpoint_mapping> rules);
[[nodiscard]] result<statement> poll_statement(const endpoint_context& context,
                                               const json_value& file, const std::string& cursor,
                                               std::size_t rows_max);

}  // namespace millrace::connectors::sql
