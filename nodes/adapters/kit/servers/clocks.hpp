// Another system's time counts only while its clock agrees with Millrace's. Controllers often run
// on local time, or start in the past after a power loss.
#pragma once

#include "nodes/adapters/kit/connector_settings.hpp"
#include "schemas/native.hpp"

namespace millrace::connectors {

[[nodiscard]] setting clock_tolerance_setting();

/// Empty if the two times differ by no more than the tolerance. Else a text without a full stop,
/// such as "the server's clock is 3600 s ahead of Millrace's".
[[nodiscard]] std::string clock_disagreement(timestamp server, timestamp own,
                                             const setting_values& given);

}  // namespace millrace::connectors
