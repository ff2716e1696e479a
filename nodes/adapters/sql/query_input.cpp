// Reads a vendor's table through a query, and writes nothing. A row gets its watermark before it is
// committed, so each sweep starts an overlap before the highest watermark that existed when the
// previous sweep began. Between two pages, the cursor also has the next such value and the last
// row.
//
//   cursor := {"highest": watermark, "next"?: watermark, "after"?: [watermark, id]}
#include "cluster/base/sha256.hpp"
#include "nodes/adapters/sql/table_input.hpp"
#include "nodes/common/wall_clock.hpp"
#include "schemas/time_zone.hpp"

namespace millrace::connectors::sql {
namespace {

using steady = std::chrono::steady_clock;

constexpr std::chrono::minutes unmarked_check_interval{1};

/// A watermark is a number, or a time as the database writes it. A time without a zone stays
/// without one, because only the database knows what it means.
result<std::string> moved_back(const std::string& mark, std::int64_t overlap) {
  if (mark.find_first_not_of("-.0123456789") == std::string::npos && mark.rfind('-') + 1 <= 1)
    return std::to_string(json_value(mark.substr(0, mark.find('.'))).integer() - overlap);
  const auto text = mark.size() == 10 ? mark + "T00:00:00" : iso_timestamp(mark);
  const auto zoned = timestamp::parse(text);
  const auto at = zoned ? zoned : timestamp::parse(text + 'Z');
  if (!at)
    return error{"config.invalid",
                 "watermark_column has '" + mark + "', which is neither a number nor a time."};
  auto out = at->plus_ms(-overlap * 1000).to_string();
  out.pop_back();
  out[10] = ' ';
  return zoned ? out + "+00:00" : out;
}

/// The present as a watermark, if `mark` may be later. A time without a zone may be in UTC or in
/// the plant's zone.
std::optional<std::string> present_before(const std::string& mark, const std::string& zone) {
  const auto now = gateway::wall_clock();
  const auto text = mark.size() == 10 ? mark + "T00:00:00" : iso_timestamp(mark);
  const auto* form = "%Y-%m-%d %H:%M:%S";
  const auto utc = format_local(now, "UTC", form);
  if (mark == "infinity") return utc + "+00:00";
  if (const auto zoned = timestamp::parse(text))
    return *zoned > now ? std::optional(utc + "+00:00") : std::nullopt;
  const auto at = timestamp::parse(text + 'Z');
  const auto earlier = std::min(utc, format_local(now, zone, form));
  return at && format_local(*at, "UTC", form) > earlier ? std::optional(earlier) : std::nullopt;
}

class query_input final : public table_input {
 public:
  query_input(const endpoint_context& context, std::shared_ptr<endpoint_mapping> rules)
      : table_input(context, std::move(rules)), reader_(context.reader) {}

  result<input_page> poll(const std::string& cursor) override {
    if (cursor != cursor_) {
      auto stored = json_value::parse(cursor.empty() ? "{}" : cursor);
      if (!stored || !stored->is_object())
        return error{"cursor.invalid",
                     "The cursor is not from input_query. Run `millrace endpoint "
                     "update --reset-cursor`."};
      position_ = *std::move(stored);
      cursor_ = cursor;
      known_.clear();
    }
    next_ = position_;
    if (!position_.has("after"))
      if (const auto started = start_sweep(); !started) return started.error();
    auto page = read_next();
    if (!page) return page;
    if (page->more && !positions_.empty())
      if (const auto checked = add_rows_at_page_end(*page); !checked) return checked.error();
    drop_known_rows(*page);
    if (page->more && !positions_.empty())
      next_.set("after", positions_.back());
    else
      next_ = json_value::make_object({{"highest", next_.text("next")}});
    page->cursor = page->records.empty() ? cursor : next_.dump();  // an idle input writes nothing
    if (const auto checked = add_unmarked_rows(*page); !checked) return checked.error();
    return page;
  }

  result<void> acknowledge(const input_page& page,
                           std::span<const record_outcome> outcomes) override {
    in_sweep_.merge(on_page_);
    position_ = next_;
    cursor_ = page.cursor;
    if (!position_.has("after")) known_ = std::exchange(in_sweep_, {});
    return table_input::acknowledge(page, outcomes);
  }

 private:
  result<void> start_sweep() {
    in_sweep_.clear();
    const auto zone = reader_->time_zone();
    if (!zone) return zone.error();
    const auto query = "SELECT MAX(t." + mark_ + ") FROM " + from_ + " t";
    const auto value_of = [](const query_result& of) {
      return of.ok() ? of.rows.at(0).members().at(0).value.text() : "";
    };
    auto found = run({query});
    // A row from a clock that is ahead must not hide the rows after it.
    if (const auto present = present_before(value_of(found), *zone))
      found = run({query + " WHERE t." + mark_ + " <= ?", {*present}});
    if (!found.ok()) return found.failure();
    const auto highest = value_of(found).empty() ? position_.text("highest") : value_of(found);
    if (const auto usable = moved_back(highest, 0); !usable) return usable.error();
    next_.set("next", highest);
    return {};
  }

  result<input_page> read_next() {
    const auto column = "t." + mark_;
    if (const auto* after = position_.find("after"); after != nullptr && after->items().size() == 2)
      return read('(' + column + " > ? OR (" + column + " = ? AND t." + id_ + " > ?))",
                  {after->items()[0], after->items()[0], after->items()[1]}, {mark_, id_});
    auto condition = column + " IS NOT NULL";
    json_value::array parameters;
    if (settings_.has("watermark_start")) {
      condition += " AND " + column + " >= ?";
      parameters.emplace_back(settings_.text("watermark_start"));
    }
    if (const auto highest = position_.text("highest"); !highest.empty()) {
      const auto from = moved_back(highest, settings_.integer("overlap"));
      if (!from) return from.error();
      condition += " AND " + column + " >= ?";
      parameters.emplace_back(*from);
    }
    return read(condition, std::move(parameters), {mark_, id_});
  }

  /// The next page starts after the last watermark and id, so rows that share them would be lost.
  result<void> add_rows_at_page_end(input_page& page) {
    const auto& last = positions_.back();
    const auto found =
        run({"SELECT COUNT(*) FROM " + from_ + " t WHERE t." + mark_ + " = ? AND t." + id_ + " = ?",
             last});
    if (!found.ok()) return found.failure();
    if (found.rows.at(0).members().at(0).value.integer() > std::ranges::count(positions_, last))
      page.records.push_back(
          {{},
           "Several rows of input_query have the " + id_ + ' ' + last.back().text() +
               ", and not all were read. Make id_column unique, and reset the cursor.",
           table_,
           fault_format});
    return {};
  }

  /// After a change of leader, the rows of the overlap count as duplicates once.
  void drop_known_rows(input_page& page) {
    on_page_.clear();
    std::erase_if(page.records, [this](const input_record& row) {
      return known_.contains(*on_page_.insert(sha256_hex(row.content).substr(0, 32)).first);
    });
  }

  /// No sweep finds a row without a watermark or an id.
  result<void> add_unmarked_rows(input_page& page) {
    if (steady::now() < next_check_) return {};
    const auto found = run({"SELECT COUNT(*) FROM " + from_ + " t WHERE t." + mark_ +
                            " IS NULL OR t." + id_ + " IS NULL"});
    if (!found.ok()) return found.failure();
    next_check_ = steady::now() + unmarked_check_interval;
    if (const auto count = found.rows.at(0).members().at(0).value.text(); count != "0")
      page.records.push_back({{},
                              "Rows of input_query without " + mark_ + " or " + id_ + ": " + count +
                                  ". They are not read. Give them a value in the query, or leave "
                                  "them out there. Then discard this record.",
                              table_,
                              fault_format});
    return {};
  }

  const std::string mark_ = settings_.text("watermark_column");
  const decltype(endpoint_context::reader) reader_;
  std::string cursor_;  // as stored; `position_` may be further
  json_value position_ = json_value::make_object({}), next_;  // before and after the current page
  std::set<std::string> known_, in_sweep_, on_page_;  // hashes of rows; `known_` of the last sweep
  steady::time_point next_check_;
};

}  // namespace

std::unique_ptr<input> make_query_input(const endpoint_context& context,
                                        std::shared_ptr<endpoint_mapping> rules) {
  return std::make_unique<query_input>(context, std::move(rules));
}

}  // namespace millrace::connectors::sql
