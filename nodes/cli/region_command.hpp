// `millrace region failover` and `millrace cluster failover`.
#pragma once

#include <CLI/CLI.hpp>

namespace millrace::cli {

void add_region_command(CLI::App& app, int& exit_code);
void add_cluster_failover_command(CLI::App& cluster, int& exit_code);

}  // namespace millrace::cli
