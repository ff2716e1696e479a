// The doctor's checks of a node's clock, and of the time of the plants that it leads.
#pragma once

#include <vector>

#include "nodes/health/doctor.hpp"
#include "schemas/native.hpp"

namespace millrace::health {

/// `node` is an item of `nodes` in the response of GET /v1/cluster/health.
[[nodiscard]] std::vector<diagnosis> check_clock(const json_value& node);

/// Only the caller can contradict a single node, or nodes that share a wrong time server.
/// `report` is that whole response. Returns a warning, or nothing if the clocks agree.
[[nodiscard]] std::string compare_with_own_clock(const json_value& report, timestamp own);

}  // namespace millrace::health
