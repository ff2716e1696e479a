// Servers limit their lists, often to fewer records than were asked for. A list that is taken as
// complete would leave records unread or unblocked.
#pragma once

#include <algorithm>
#include <array>

#include "nodes/common/json_value.hpp"

namespace millrace {

/// A limit that nobody has stated is taken to be such a number.
[[nodiscard]] inline bool is_round_count(std::size_t count) {
  return count != 0 && (count % 10 == 0 || count % 25 == 0);
}

/// Whether a response with that many records has a link to more, or a higher total. A total may
/// ignore the request's filter, so it counts only beside a round number of records.
[[nodiscard]] inline bool shows_further_records(const json_value& response, std::size_t count) {
  const auto is_link = [&](const char* pointer) {
    const auto* found = response.at(pointer);
    return found != nullptr && found->is_string() && !found->text().empty();
  };
  const auto is_higher = [&](const char* name) {
    return json_value(response.text(name)).integer() > static_cast<std::int64_t>(count);
  };
  return std::ranges::any_of(std::array{"/next", "/@odata.nextLink", "/d/__next"}, is_link) ||
         (is_round_count(count) && std::ranges::any_of(std::array{"total", "count", "total_count",
                                                                  "totalCount", "@odata.count"},
                                                       is_higher));
}

}  // namespace millrace
