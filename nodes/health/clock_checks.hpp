// The doctor's checks of a node's clock, and of the time of the plants that it leads.
#pragma once

#include <vector>

#include "nodes/health/doctor.hpp"

namespace millrace::health {

/// `node` is an item of `nodes` in the response of GET /v1/cluster/health.
[[nodiscard]] std::vector<diagnosis> check_clock(const json_value& node);

}  // namespace millrace::health
