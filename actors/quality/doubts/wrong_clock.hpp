// Many searches for doubts compare times, so they prove nothing across a `set-time-back`.
#pragma once

#include "actors/policy/wrong_times.hpp"
#include "actors/quality/doubts/assess.hpp"

namespace millrace::actors::doubts {

[[nodiscard]] time_bounds time_bounds_in(records& known, const std::string& site);

/// One reason for each `set-time-back` that a traced lot or a recalled period precedes.
[[nodiscard]] reasons wrong_clocks(records& known, const recall_evidence& evidence);

}  // namespace millrace::actors::doubts
