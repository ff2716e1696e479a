// The entries of `incomplete` that only say that a further page follows. A client that reads all
// pages drops them. Released clients know these words, so they cannot be reworded.
#pragma once

#include <string_view>

namespace millrace::actors {

inline constexpr std::string_view more_lots_follow = "more lots follow";
inline constexpr std::string_view more_events_follow = "more events follow";

[[nodiscard]] inline bool is_paging_gap(std::string_view gap) {
  return gap.starts_with(more_lots_follow) || gap == more_events_follow;
}

}  // namespace millrace::actors
