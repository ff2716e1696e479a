// Replaces a machine's implausible times with the time of arrival, because they would date postings
// and select runs. Pure.
#pragma once

#include "nodes/adapters/kit/machines/metric_changes.hpp"

namespace millrace::connectors::machines {

/// True if it has replaced a time because that was implausible.
[[nodiscard]] bool date_on_arrival(edge_report& report, timestamp arrival,
                                   const watched_metrics& watched);
/// Tells the operator of that. It is the same record for a whole day.
[[nodiscard]] edge_report wrong_clock_notice(const std::string& node, timestamp arrival);

}  // namespace millrace::connectors::machines
