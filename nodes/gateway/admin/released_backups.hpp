// Lets the command lines 0.2 to 0.4 back up a newer cluster. They copy `level` of GET /v1/cluster
// into the file, read the file back, and delete it if that level is above their own.
//
// They do not name themselves, so they are recognised by their exact headers. `cluster status`
// prints the first response of a connection, which stays true. A backup uses later responses, and
// keeps only their low 32 bits. The doctor may use later ones too, but compares all 64 bits, and so
// still runs every check.
#pragma once

#include <cstdint>

#include "cluster/feature_level.hpp"
#include "nodes/http/message.hpp"

namespace millrace::gateway {

[[nodiscard]] inline std::uint64_t level_shown_to(const http::exchange& client,
                                                  level_number level) {
  constexpr auto archive_level = static_cast<level_number>(feature::compression);
  const auto& sent = client.request();
  const bool is_released = sent.headers.size() == 3 && sent.has("host") &&
                           sent.has("authorization") && sent.get("accept") == "*/*";
  if (!is_released || !client.reuses_connection() || level <= archive_level) return level;
  return std::uint64_t{level} << 32 | archive_level;
}

}  // namespace millrace::gateway
