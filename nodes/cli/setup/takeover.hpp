// After `init --from-backup`, the system group still lists the lost nodes and places the plants on
// them. These steps use the operator's ordinary routes to make it describe the one node that
// exists.
#pragma once

#include <functional>

#include "nodes/common/json_value.hpp"
#include "nodes/setup/node_setup.hpp"

namespace millrace::cli {

/// A GET if `body` is null, else a POST.
using first_start_call =
    std::function<result<json_value>(const std::string& path, const json_value& body)>;

/// Takes the steps that are possible now. Call it until it succeeds.
[[nodiscard]] result<void> take_over(const setup::first_start& start, const first_start_call& call);

}  // namespace millrace::cli
