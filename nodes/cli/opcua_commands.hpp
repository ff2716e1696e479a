// `millrace certificate opcua`, `millrace endpoint trust` and `millrace endpoint browse`.
#pragma once

#include <CLI/CLI.hpp>

namespace millrace::cli {

/// The groups `certificate` and `endpoint` must exist already.
void add_opcua_commands(CLI::App& app, int& exit_code);

}  // namespace millrace::cli
