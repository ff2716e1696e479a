// `millrace plant gaps`: the periods that a restore or a failover may have lost.
#pragma once

#include <CLI/CLI.hpp>

namespace millrace::cli {

void add_gaps_command(CLI::App& plant, int& exit_code);

}  // namespace millrace::cli
