// What /v1/cluster says, for people: a table, and what is not well. Pure.
#pragma once

#include <string>
#include <vector>

#include "nodes/common/json_value.hpp"

namespace millrace::cli {

/// Rows of cells, padded so that the columns line up.
[[nodiscard]] std::string aligned_columns(const std::vector<std::vector<std::string>>& rows);
/// Nodes, then plants, in columns.
[[nodiscard]] std::string cluster_table(const json_value& cluster);
/// One line per finding: what is wrong, and what to do; none when all is well.
[[nodiscard]] std::vector<std::string> cluster_findings(const json_value& cluster);

}  // namespace millrace::cli
