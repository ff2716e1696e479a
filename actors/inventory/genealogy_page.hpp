// Splits a long genealogy into pages. A cursor fingerprints the lots already returned, so any node
// can serve the next page, and a lot that appears before the cursor is noticed instead of skipped.
#pragma once

#include "actors/inventory/genealogy.hpp"

namespace millrace::actors {

struct genealogy_page {
  std::vector<std::size_t> nodes;  // positions in genealogy_result::nodes
  std::vector<bool> has;           // by position
  std::string next;                // empty on the last page

  /// An edge is on the page of its output.
  [[nodiscard]] bool shows(const genealogy_edge& edge) const {
    const auto at = edge.to_node != genealogy_edge::nowhere ? edge.to_node : edge.from_node;
    return at >= has.size() || has[at];
  }
};

/// One page with every node, in the order of the walk.
[[nodiscard]] genealogy_page single_page(const genealogy_result& all);
/// Up to `limit` nodes after `cursor`. Several pages are ordered by plant, lot and serial number.
/// Errors: cursor.invalid, cursor.expired.
[[nodiscard]] result<genealogy_page> page_after(const genealogy_result& all,
                                                std::string_view cursor, std::size_t limit);

/// The gaps of the result, and that more pages follow. A response is `complete` if there is none.
[[nodiscard]] std::vector<std::string> gaps_of(const genealogy_result& all,
                                               const genealogy_page& page);
[[nodiscard]] std::string to_json(const genealogy_result& result, const genealogy_page& page);

}  // namespace millrace::actors
