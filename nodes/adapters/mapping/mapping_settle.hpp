// The member `settle` of an inbound rule: the record is the late result of a delivery.
#pragma once

#include "nodes/adapters/mapping/mapping_record.hpp"

namespace millrace {

/// Checks the members of `settle`, except for the patterns and templates in them.
void check_settle(const std::string& at, const json_value& settle, std::vector<finding>& findings);

/// Adds the record's results to `out`. One whose outcome is `open` is left out.
[[nodiscard]] result<void> add_late_results(const json_value& settle, record_scope& scope,
                                            connectors::mapped_record& out);

}  // namespace millrace
