// A row that the database cannot send is found by reading its page row by row.
#include "nodes/adapters/sql/table_input.hpp"

#include <algorithm>

#include "cluster/base/sha256.hpp"
#include "nodes/adapters/kit/thread_progress.hpp"
#include "schemas/text.hpp"

namespace millrace::connectors::sql {
namespace {

constexpr std::size_t rows_without_id_max = 500;

/// The name as a result set gives it.
std::string bare_name(std::string name) {
  std::erase_if(name, [](char c) { return c == '"' || c == '[' || c == ']'; });
  return name;
}

}  // namespace

table_input::table_input(const endpoint_context& context, std::shared_ptr<endpoint_mapping> rules)
    : settings_(context.settings),
      table_(settings_.has("input_query") ? "input_query" : settings_.text("input_table")),
      from_(settings_.has("input_query") ? '(' + settings_.text("input_query") + "\n)" : table_),
      id_(settings_.text("id_column")),
      database_(open_database(context)),
      rules_(std::move(rules)),
      has_bytes_(inbound().has("decode") || inbound().at("/poll/sql") != nullptr) {
  for (const auto* name :
       {"id_column", "status_column", "message_column", "transaction_column", "watermark_column"})
    if (settings_.has(name)) form_.harmless.push_back(bare_name(settings_.text(name)));
}

result<mapped_record> table_input::map(const input_record& record) {
  constexpr auto reject = mapped_record::action::reject;
  const auto row = json_value::parse(record.content);
  if (!row && record.format == fault_format) return mapped_record{reject, {}, record.content};
  auto form = form_;
  if (record.format == fault_format && row &&
      std::ranges::any_of(row->members(), [this](const auto& column) {
        return column.value.is_null() && fold_case(column.key) == fold_case(bare_name(id_));
      }))
    form.fault = "The row's " + id_ +
                 " is NULL. Correct this record, or discard it and insert the row with an id.";
  auto mapped = rules_->map(row, form);
  if (mapped && row && mapped->what == reject)
    for (const auto& [name, value] : row->members())
      if (value.has("hex")) mapped->reason += " Column " + name + " is not UTF-8 text.";
  return mapped;
}

result<void> table_input::acknowledge(const input_page&, std::span<const record_outcome>) {
  reported_ = offered_;
  return {};
}

query_result table_input::run(const statement& s) {
  auto given = s;
  given.has_bytes = has_bytes_;
  auto out = database_->run(given);
  note_thread_progress();
  return out;
}

result<input_page> table_input::read(const std::string& condition, json_value::array parameters,
                                     const std::vector<std::string>& order) {
  std::string columns;
  for (const auto& name : order) columns += (columns.empty() ? "t." : ", t.") + name;
  const auto size = static_cast<std::size_t>(settings_.integer("page_size"));
  const auto rest = " FROM " + from_ + " t WHERE t." + id_ + " IS NOT NULL AND " + condition +
                    " ORDER BY " + columns;
  const auto all_columns = "SELECT " + columns + ", t.*";
  auto found = run({all_columns + rest, parameters, size});
  const bool one_by_one = found.is_row_fault();  // to find the row that cannot be read
  if (one_by_one) found = run({"SELECT " + columns + rest, parameters, size});
  if (!found.ok()) return found.failure();
  input_page page{{}, {}, found.has_more || found.rows.size() == size};
  positions_.clear();
  std::size_t page_bytes = 0;
  for (const auto& line : found.rows) {
    page.more = page.more || page_bytes > result_bytes_max;
    if (page_bytes > result_bytes_max) break;
    json_value::array position;
    position.reserve(order.size());
    for (std::size_t i = 0; i < order.size(); ++i) position.push_back(line.members()[i].value);
    query_result single;
    if (one_by_one)
      single =
          run({all_columns + " FROM " + from_ + " t WHERE t." + id_ + " = ?", {position.back()}});
    if (!single.ok() && !single.is_row_fault()) return single.failure();
    page_bytes += single.size;
    const auto source = table_ + ", " + id_ + ' ' + position.back().text();
    if (one_by_one && single.rows.empty())
      page.records.push_back(
          {{}, source + " cannot be read: " + single.failure().detail, source, fault_format});
    else
      page.records.push_back(
          record_of(one_by_one ? single.rows.front() : line, order.size(), source));
    positions_.push_back(std::move(position));
  }
  return page;
}

result<void> table_input::add_rows_without_id(const std::string& condition,
                                              json_value::array parameters, input_page& page) {
  const auto found =
      run({"SELECT t.* FROM " + from_ + " t WHERE t." + id_ + " IS NULL AND " + condition,
           std::move(parameters), rows_without_id_max + 1});
  if (!found.ok() && !found.is_row_fault()) return found.failure();
  offered_.clear();
  const auto source = table_ + ", " + id_ + " NULL";
  const auto offer = [&](input_record record) {
    const auto hash = sha256_hex(record.content).substr(0, 32);
    const auto identity = hash + '-' + std::to_string(++offered_[hash]);
    if (const auto known = reported_.find(hash);
        known != reported_.end() && known->second >= offered_[hash])
      return;
    if (record.key.empty()) record.key = identity;
    record.format = fault_format;
    page.records.push_back(std::move(record));
  };
  const auto count = std::min(found.rows.size(), rows_without_id_max);
  for (const auto& line : std::span(found.rows).first(count)) offer(record_of(line, 0, source));
  if (!found.ok() || found.has_more || count < found.rows.size())
    offer({{},
           "Further rows of " + table_ + " have no " + id_ +
               ", and are not read. Insert them with an id, then discard this record.",
           source});
  return {};
}

input_record table_input::record_of(const json_value& line, std::size_t skipped,
                                    std::string source) const {
  const auto& columns = line.members();
  const auto record =
      with_valid_text({columns.begin() + static_cast<std::ptrdiff_t>(skipped), columns.end()});
  return {rules_->inbound()->key(record), record.dump(), std::move(source)};
}

}  // namespace millrace::connectors::sql
