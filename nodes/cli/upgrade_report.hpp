// How far an upgrade of a cluster is, from what /v1/cluster says of the nodes' programs. Pure.
#pragma once

#include <string>
#include <vector>

#include "nodes/common/json_value.hpp"

namespace millrace::cli {

/// One line for an upgrade that is not finished: where it stands, and the next command. None when
/// none is under way.
[[nodiscard]] std::vector<std::string> upgrade_findings(const json_value& cluster);

}  // namespace millrace::cli
