// Turns readings into the records that a mapping sees: increments of counters, changes of states
// and samples of process values. No input or output.
#pragma once

#include <optional>

#include "nodes/adapters/kit/machines/readings.hpp"

namespace millrace::connectors::machines {

struct watched_metrics {
  std::vector<std::string> counters, states, values;
  std::optional<decimal> counter_step_max = {};
  std::int64_t clock_tolerance_s = 0;  // 0 = every time counts
  bool uses_source_times = true;
};

struct metric_changes {
  /// By "node/device": the last value of each counter and state.
  json_value last = json_value::make_object();
  json_value::array differences = {};  // records that depend on `last`
  json_value::array samples = {};      // all others

  void add(const edge_report& report, const watched_metrics& watched);
};

}  // namespace millrace::connectors::machines
