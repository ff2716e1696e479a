// The transport of the sql connector: a mapping's statements, with bound parameters, in one
// transaction.
#pragma once

#include "nodes/adapters/sql/database.hpp"
#include "nodes/adapters/transport/transport.hpp"

namespace millrace::connectors::sql {

class statement_sender : public transports::sender {
 public:
  explicit statement_sender(const endpoint_context& context) : database_(open_database(context)) {}

  /// Answers with {"rows": [...], "affected": N}.
  transports::response send(const transports::request& message) override;
  transports::response begin(long timeout_ms) override;
  transports::response commit(long timeout_ms) override;
  void roll_back() override;

 protected:
  [[nodiscard]] database& connection() { return *database_; }

 private:
  enum class transaction : std::uint8_t { none, open, failed };

  const std::unique_ptr<database> database_;
  transaction state_ = transaction::none;
};

// sql_output.cpp
/// Its sender also writes the staging table. It has no settings: those are the connector's.
[[nodiscard]] transports::transport sql_transport();
/// The rule of a mapping without "deliveries".
[[nodiscard]] json_value staging_rule();
/// Takes validated settings. Error: config.invalid.
[[nodiscard]] result<std::unique_ptr<output>> open_table_output(const endpoint_context& context);

/// Empty if the statement has one ? for each parameter.
[[nodiscard]] std::string parameter_problem(std::string_view text, std::size_t parameters);

}  // namespace millrace::connectors::sql
