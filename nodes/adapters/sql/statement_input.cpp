// Reads a vendor's outbox table by the statements of the mapping's "poll". A row is marked or
// deleted only after its commit. If a crash comes between, it is read again as a duplicate.
#include "cluster/base/sha256.hpp"
#include "nodes/adapters/mapping/request_details.hpp"
#include "nodes/adapters/sql/table_input.hpp"
#include "schemas/text.hpp"

namespace millrace::connectors::sql {
namespace {

/// PostgreSQL takes the size of a page as a LIMIT, which a statement can have only once.
bool takes_limit(const std::string& text) {
  auto words = fold_case(text) + ' ';
  std::ranges::replace_if(
      words, [](char c) { return c == '\n' || c == '\t' || c == '\r'; }, ' ');
  return words.find(" limit ") == std::string::npos && words.find(" fetch ") == std::string::npos;
}

result<statement> rendered(const endpoint_context& context, const json_value& file,
                           const json_value& node, const json_value& values) {
  const auto zone = context.reader ? context.reader->time_zone() : std::string("UTC");
  if (!zone) return zone.error();
  const auto request = render_query(file, node, values, {context.plant, *zone, {}});
  if (!request) return request.error();
  return statement{request->path, details_of(*request).parameters};
}

class statement_input final : public table_input {
 public:
  statement_input(const endpoint_context& context, std::shared_ptr<endpoint_mapping> rules)
      : table_input(context, std::move(rules)), context_(context) {}

  result<input_page> poll(const std::string& cursor) override {
    const auto size = static_cast<std::size_t>(settings_.integer("page_size"));
    const auto query = poll_statement(context_, mapping_file(), cursor, size);
    if (!query) return query.error();
    auto found = run(*query);
    if (!found.ok()) return found.failure();
    input_page page{{}, cursor, !found.rows.empty()};
    if (found.rows.size() > size) found.rows.resize(size);
    rows_.clear();
    std::string contents;
    for (const auto& line : found.rows) {
      rows_.push_back(with_valid_text(line.members()));
      page.records.push_back(record_of(line, 0, "poll"));
      page.records.back().source = "row " + page.records.back().key;
      contents += page.records.back().content;
      if (!poll_.has("cursor")) continue;
      const auto* value = rows_.back().at(poll_.text("cursor"));
      if (value == nullptr || value->text().empty())
        return error{"config.invalid", "A row has no value at the cursor " + poll_.text("cursor")};
      page.cursor = value->text();
    }
    on_page_ = contents.empty() ? std::string() : sha256_hex(contents);
    if (on_page_.empty() || on_page_ != acknowledged_) return page;
    if (poll_.has("cursor")) return input_page{{}, cursor};  // as with >= in the statement
    acknowledged_.clear();  // the next poll acknowledges them again
    return error{"config.invalid",
                 "The poll returns the same rows after their acknowledge statement has run."};
  }

  result<void> acknowledge(const input_page& page,
                           std::span<const record_outcome> outcomes) override {
    if (page.records.empty()) return {};
    const auto* node = poll_.find("acknowledge");
    std::vector<statement> all;
    for (std::size_t i = 0; node != nullptr && i < rows_.size(); ++i) {
      const bool rejected = outcomes[i].status == record_status::rejected;
      auto one = rendered(context_, mapping_file(), *node,
                          json_value::make_object({{"row", rows_[i]},
                                                   {"status", rejected ? "rejected" : "done"},
                                                   {"reason", outcomes[i].reason}}));
      if (!one) return one.error();
      all.push_back(*std::move(one));
    }
    if (!all.empty() && !run_together(all))
      if (auto single = run_singly(all, page); !single) return single;
    acknowledged_ = on_page_;
    return {};
  }

 private:
  bool run_together(const std::vector<statement>& all) {
    using control = statement::control;
    const auto change = [this](control what) {
      return run({.text = {}, .transaction = what}).ok();
    };
    if (change(control::begin) &&
        std::ranges::all_of(all, [this](const auto& one) { return run(one).ok(); }) &&
        change(control::commit))
      return true;
    change(control::roll_back);
    return false;
  }

  /// A row that the database refuses to change must not keep the others in the table.
  result<void> run_singly(const std::vector<statement>& all, const input_page& page) {
    result<void> out;
    for (std::size_t i = 0; i < all.size(); ++i) {
      const auto done = run(all[i]);
      if (done.ok()) continue;
      if (out)
        out = error{done.failure().code, "The acknowledge statement fails for " +
                                             page.records[i].source + ". " + done.failure().detail};
      if (!done.is_row_fault()) break;
    }
    return out;
  }

  const endpoint_context context_;
  const json_value& poll_ = *inbound().find("poll");
  json_value::array rows_;              // of the last page
  std::string on_page_, acknowledged_;  // hashes of pages
};

}  // namespace

result<statement> poll_statement(const endpoint_context& context, const json_value& file,
                                 const std::string& cursor, std::size_t rows_max) {
  const auto& poll = *file.at("/inbound/poll");
  const auto position = cursor.empty() ? poll.text("start") : cursor;
  auto query = rendered(context, file, poll, json_value::make_object({{"cursor", position}}));
  if (!query) return query;
  query->text.erase(query->text.find_last_not_of("; \t\r\n") + 1);
  query->text += '\n';  // it may end in a comment
  if (context.settings.has("odbc") || takes_limit(query->text)) query->rows_max = rows_max;
  return query;
}

std::unique_ptr<input> make_statement_input(const endpoint_context& context,
                                            std::shared_ptr<endpoint_mapping> rules) {
  return std::make_unique<statement_input>(context, std::move(rules));
}

}  // namespace millrace::connectors::sql
