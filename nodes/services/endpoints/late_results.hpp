// Gives the engine the results that inbound records report for earlier deliveries.
#pragma once

#include <span>

#include "nodes/services/endpoints/command_runner.hpp"

namespace millrace::endpoints {

/// A record whose commands have run, and have not kept it.
struct result_job {
  const connectors::mapped_record& mapped;
  command_job& commands;  // gets the report, or a temporary failure
};

/// All results share a commit. Running a record again is harmless: the outbox knows a repeat.
void settle_deliveries(blocking_engine& engine, const command_origin& origin, bool dry_run,
                       std::span<const result_job> jobs);

}  // namespace millrace::endpoints
