// Users read the table of events directly, so it has no mark. Its newest event serves as one.
#include "nodes/adapters/sql_feed/table_checks.hpp"

#include "nodes/adapters/kit/redaction.hpp"

namespace millrace::connectors::sql_feed {

void add_marks(session& database, const std::string& plant, std::int64_t mark) {
  for (const auto* one : tables().of_views()) {
    json_value::array values(one->key_width, json_value(0));
    values.resize(one->columns.size());
    values.front() = mark_prefix + plant;
    values.back() = mark;
    database.add_row(*one, std::move(values));
  }
}

void move_marks(session& database, const std::string& plant, std::int64_t from, std::int64_t to) {
  for (const auto* one : tables().of_views())
    database.add_statement({"UPDATE " + database.name_of(*one) +
                                " SET copy_run = " + std::to_string(to) +
                                " WHERE plant = ? AND copy_run = " + std::to_string(from),
                            {mark_prefix + plant}});
}

result<bool> has_marks(session& database, const std::string& plant, std::int64_t mark) {
  sql::statement query;
  for (const auto* one : tables().of_views()) {
    query.text += std::string(query.text.empty() ? "" : " UNION ALL ") + "SELECT plant FROM " +
                  database.name_of(*one) +
                  " WHERE plant = ? AND copy_run = " + std::to_string(mark);
    query.parameters.emplace_back(mark_prefix + plant);
  }
  const auto found = database.run(query);
  if (!found) return found.error();
  return found->rows.size() == tables().of_views().size();
}

result<std::string> newest_event(session& database, const std::string& plant,
                                 const std::string& last) {
  const auto parts = split_at_any(last, ".");
  if (parts.size() != 3) return std::string();
  const auto number = [&](std::size_t i) { return std::to_string(json_value(parts[i]).integer()); };
  const auto in_generation = "generation = " + number(0);
  // MariaDB uses no index to compare several columns at once.
  for (const auto& range :
       {in_generation + " AND entry = " + number(1) + " AND ordinal <= " + number(2),
        in_generation + " AND entry < " + number(1), "generation < " + number(0)}) {
    const auto found = database.run(
        {"SELECT event_id FROM " + database.name_of(tables().events) + " WHERE plant = ? AND " +
             range + " ORDER BY generation DESC, entry DESC, ordinal DESC LIMIT 1",
         {plant}});
    if (!found) return found.error();
    if (!found->rows.empty()) return found->rows.front().text("event_id").substr(plant.size() + 1);
  }
  return std::string();
}

}  // namespace millrace::connectors::sql_feed
