// Nodes before 0.4 describe an endpoint's problems only in sentences. This is their one reader.
#pragma once

#include "nodes/common/json_value.hpp"

namespace millrace::health {

/// The `findings` of an endpoint's status, derived from its `problems` if it has none.
[[nodiscard]] json_value::array findings_of(const json_value& endpoint);

}  // namespace millrace::health
