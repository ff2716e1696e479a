// Splits work that exceeds one decision into pages. Each helper returns one page and, if more is
// left, adds the continuation for the rest to the decision. See docs/guides/large-work.md.
#pragma once

#include <algorithm>
#include <cstddef>
#include <string>
#include <string_view>

#include "cluster/decision.hpp"

namespace millrace::actors {

/// How many items one decision handles: the rule `work.page_size`, from 2 to 1,000.
[[nodiscard]] std::size_t page_size(context& ctx);

template <class Row>
struct page_of_rows {
  keyed_rows<Row> rows;
  bool more = false;
};

/// The next child rows under `prefix`. `cursor` is empty at first, then the continuation's.
template <class Row, class Schema>
[[nodiscard]] page_of_rows<Row> next_rows(decision<Schema>& d, context& ctx, std::string_view task,
                                          std::string_view table, std::string_view prefix,
                                          std::string_view cursor, Lane lane = Lane::rest) {
  const auto size = page_size(ctx);
  page_of_rows<Row> page{ctx.rows<Row>(table, prefix, cursor, size + 1)};
  page.more = page.rows.size() > size;
  if (page.more) {
    page.rows.pop_back();
    d.continue_with(task, page.rows.back().first, lane);
  }
  return page;
}

struct page_range {
  std::size_t begin = 0;
  std::size_t end = 0;  // exclusive
  bool more = false;
};

/// The page of [0, total) that starts at the decimal number `cursor` (empty: 0).
[[nodiscard]] page_range range_at(context& ctx, std::size_t total, std::string_view cursor);

/// The next positions in a list of `total` items that only grows at its end.
template <class Schema>
[[nodiscard]] page_range next_range(decision<Schema>& d, context& ctx, std::string_view task,
                                    std::size_t total, std::string_view cursor,
                                    Lane lane = Lane::rest) {
  const auto range = range_at(ctx, total, cursor);
  if (range.more) d.continue_with(task, std::to_string(range.end), lane);
  return range;
}

}  // namespace millrace::actors
