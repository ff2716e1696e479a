// `millrace ingest`: sends document files to a plant and prints what became of each document.
// See docs/guides/ingest-documents.md.
#pragma once

#include <CLI/CLI.hpp>

namespace millrace::cli {

void add_ingest_command(CLI::App& app, int& exit_code);

}  // namespace millrace::cli
