// cursor = <number of lots returned> "." <first 16 hex digits of the SHA-256 of their names>
#include "actors/inventory/genealogy_page.hpp"

#include <algorithm>
#include <charconv>
#include <numeric>
#include <tuple>

#include "actors/common/paging_gaps.hpp"
#include "actors/common/row_keys.hpp"
#include "cluster/base/sha256.hpp"

namespace millrace::actors {

genealogy_page single_page(const genealogy_result& all) {
  genealogy_page page;
  page.nodes.resize(all.nodes.size());
  std::iota(page.nodes.begin(), page.nodes.end(), std::size_t{0});
  page.has.assign(all.nodes.size(), true);
  return page;
}

result<genealogy_page> page_after(const genealogy_result& all, std::string_view cursor,
                                  std::size_t limit) {
  if (cursor.empty() && all.nodes.size() <= limit) return single_page(all);
  auto sorted = single_page(all).nodes;
  std::ranges::sort(sorted, {}, [&](std::size_t n) {
    return std::tie(all.nodes[n].plant, all.nodes[n].batch, all.nodes[n].serial);
  });
  const auto cursor_at = [&](std::size_t count) {
    std::string names;
    for (std::size_t i = 0; i < count; ++i) {
      const auto& one = all.nodes[sorted[i]];
      names += key_of(one.plant, one.batch, one.serial);
    }
    return std::to_string(count) + '.' + sha256_hex(names).substr(0, 16);
  };
  std::size_t begin = 0;
  if (!cursor.empty()) {
    if (std::from_chars(cursor.data(), cursor.data() + cursor.size(), begin).ec != std::errc())
      return error{"cursor.invalid", "The cursor is not the `next` of an earlier page."};
    if (begin > sorted.size() || cursor != cursor_at(begin))
      return error{"cursor.expired",
                   "The lots on earlier pages have changed. Start again without a cursor."};
  }
  const auto end = std::min(sorted.size(), begin + limit);
  genealogy_page page;
  page.has.resize(sorted.size());
  for (auto i = begin; i < end; ++i) page.has[page.nodes.emplace_back(sorted[i])] = true;
  if (end < sorted.size()) page.next = cursor_at(end);
  return page;
}

std::vector<std::string> gaps_of(const genealogy_result& all, const genealogy_page& page) {
  auto gaps = gaps_of(all);
  if (!page.next.empty())
    gaps.push_back(std::string(more_lots_follow) + "; pass `next` as `cursor`");
  return gaps;
}

}  // namespace millrace::actors
