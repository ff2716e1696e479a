// A drill's comparison with counted stock, for plants that have no system to ask. The quantities
// come with the request, or from the imported stock list.
#pragma once

#include <map>

#include "actors/quality/doubts/systems.hpp"
#include "nodes/common/json_value.hpp"

namespace millrace::gateway {

class read_group;

/// What a drill knows of one plant besides its recall.
struct drill_plant {
  actors::doubts::plant_systems systems;
  timestamp listed_at, moved_at;          // the history's latest stock list and movement
  std::map<std::string, decimal> listed;  // by lot: what the history leaves in it

  /// A count never stands in for a system that is declared, connected or missing.
  [[nodiscard]] bool relies_on_counts() const { return !systems.has_stock_system(); }
};
using drill_plants = std::map<std::string, drill_plant>;
/// Counted quantities, by the lot's position in the recall's `batches`.
using lot_counts = std::map<std::size_t, decimal>;

/// `lots` are the recall's `batches`. They and `out` must outlive the reads.
void read_drill_plant(read_group& reads, const std::string& plant_id, const json_value::array& lots,
                      drill_plant& out);

/// Matches the request's `counts` with the recalled lots. Error: request.invalid.
[[nodiscard]] result<lot_counts> counts_of_lots(const json_value::array& counts,
                                                const json_value::array& lots);

/// The report's `counts`: a row for each lot that was counted, or has to be. Pure.
[[nodiscard]] json_value::array compare_counts(const json_value::array& lots,
                                               const lot_counts& counts, const drill_plants& plants,
                                               timestamp now);

}  // namespace millrace::gateway
