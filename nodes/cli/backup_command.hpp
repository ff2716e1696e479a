// `millrace cluster backup` and `millrace cluster restore`.
#pragma once

#include <CLI/CLI.hpp>

#include "nodes/setup/node_setup.hpp"

namespace millrace::cli {

/// To the command `cluster`.
void add_backup_commands(CLI::App& cluster, int& exit_code);

/// Makes `data` the directory of a node that hosts the whole backup alone. `location` and
/// `key_file` are as for `cluster restore`. Backups by 0.3 do not name their cluster.
[[nodiscard]] result<setup::restored_cluster> restore_whole_cluster(const std::string& location,
                                                                    const std::string& key_file,
                                                                    const std::string& default_name,
                                                                    const std::string& data);

}  // namespace millrace::cli
