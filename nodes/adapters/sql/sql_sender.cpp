// Nothing is booked before the commit, so only a commit can have an unknown outcome.
#include "nodes/adapters/sql/sql_sender.hpp"

namespace millrace::connectors::sql {
namespace {

using outcome = transports::response::outcome;

statement control_statement(statement::control what) { return {.text = {}, .transaction = what}; }

transports::response response_to_failure(const query_result& failed, bool may_be_committed) {
  transports::response out;
  out.failure = failed.failure().detail;
  out.note = "SQLSTATE " + failed.sqlstate;
  // Class 40 is a rollback, as after a deadlock; but 40003 says that the outcome is unknown.
  const bool is_rolled_back = failed.sqlstate.starts_with("40") && failed.sqlstate != "40003";
  out.what = failed.is_row_fault()                 ? outcome::refused
             : may_be_committed && !is_rolled_back ? outcome::unknown
                                                   : outcome::unsent;
  out.concerns_all = failed.is_refused_logon();
  return out;
}

}  // namespace

std::string parameter_problem(std::string_view text, std::size_t parameters) {
  const auto places = placeholder_positions(text).size();
  if (places == parameters) return {};
  return "has " + std::to_string(places) + " ?, but " + std::to_string(parameters) + " parameters";
}

transports::response statement_sender::send(const transports::request& message) {
  if (state_ == transaction::failed)
    return {.what = outcome::unsent, .failure = "An earlier statement of the transaction failed."};
  if (const auto problem = parameter_problem(message.target, message.parameters.size());
      !problem.empty())
    return {.what = outcome::refused, .failure = "The statement " + problem + '.'};
  auto found =
      database_->run({.text = message.target, .parameters = message.parameters, .has_bytes = true});
  if (found.ok() && found.has_more)
    found = {.sqlstate = "54000", .message = "the statement returns more than 16 MiB"};
  if (!found.ok()) {
    const bool commits_itself = state_ == transaction::none && !message.is_query;
    if (state_ == transaction::open) state_ = transaction::failed;
    return response_to_failure(found, commits_itself);
  }
  auto rows = json_value::make_array();
  for (const auto& row : found.rows) rows.push(with_valid_text(row.members()));
  const auto body = json_value::make_object({{"rows", rows}, {"affected", found.affected}});
  return {.what = outcome::answered, .status = 200, .body = body.dump(), .note = "OK"};
}

transports::response statement_sender::begin(long /*timeout_ms*/) {
  const auto begun = database_->run(control_statement(statement::control::begin));
  state_ = begun.ok() ? transaction::open : transaction::failed;
  if (begun.ok()) return {outcome::stored};
  roll_back();
  return response_to_failure(begun, false);
}

transports::response statement_sender::commit(long /*timeout_ms*/) {
  if (state_ != transaction::open) {
    roll_back();
    return {.what = outcome::unsent, .failure = "A statement of the transaction failed."};
  }
  const auto committed = database_->run(control_statement(statement::control::commit));
  state_ = transaction::none;
  return committed.ok() ? transports::response{.what = outcome::stored, .note = "OK"}
                        : response_to_failure(committed, true);
}

void statement_sender::roll_back() {
  if (std::exchange(state_, transaction::none) != transaction::none)
    std::ignore = database_->run(control_statement(statement::control::roll_back));
}

}  // namespace millrace::connectors::sql
