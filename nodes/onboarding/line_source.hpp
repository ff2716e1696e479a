// Supplies the lines of a plan's files, streamed from disk or from tables in memory.
#pragma once

#include <functional>
#include <span>
#include <string>

#include "nodes/onboarding/csv.hpp"
#include "nodes/onboarding/plan.hpp"

namespace millrace::onboarding_file {

class record_reader;

using line_visitor = std::function<void(const record_reader&, const csv_line&)>;
/// Visits each line of `plan::files[file]`. Error: file.unreadable, with the file and the cause.
using line_source = std::function<result<void>(std::size_t file, const line_visitor&)>;
/// Receives one line of progress for the user.
using progress_sink = std::function<void(const std::string&)>;

/// `p` must outlive the source.
[[nodiscard]] line_source lines_on_disk(const plan& p, progress_sink progress = {});
/// `loaded` has one table for each file of `p`. Both must outlive the source.
[[nodiscard]] line_source lines_in_memory(const plan& p, std::span<const csv_table> loaded);

/// The file's SHA-256 in hex. Error: file.unreadable.
[[nodiscard]] result<std::string> file_digest(const data_file& file);

}  // namespace millrace::onboarding_file
