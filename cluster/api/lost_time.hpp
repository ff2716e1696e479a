// The time before a restore or a failover, of which the plant's new generation has no record.
// Readers get it through `engine_api::rows`, so it is routed to the leader like any other read.
#pragma once

#include <string>

#include "cluster/base/row.hpp"

namespace millrace {

/// As the `table` of any address in the plant. One page has all rows, oldest first.
inline constexpr const char* lost_time_table = "_lost_time";

///   row := generation:u32 from until by:string statement:string
struct lost_time {
  std::uint32_t generation = 0;  // that started after it
  timestamp from = {};           // of the last entry that was kept; absent if unknown
  timestamp until = {};          // absent until a restored plant has written an entry
  std::string by = {}, statement = {};

  void save(row_writer& to) const {
    to.u32(generation).time(from).time(until).text(by).text(statement);
  }
  [[nodiscard]] static lost_time load(row_reader& in) {
    return {in.u32(), in.time(), in.time(), std::string(in.text()), std::string(in.text())};
  }
};

}  // namespace millrace
