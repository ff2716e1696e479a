// An order numbers its presumed backflushes itself, and a restored order repeats those numbers. A
// booking that is found under such a report can therefore belong to another output.
#pragma once

#include <string_view>

namespace millrace::connectors {

[[nodiscard]] inline bool is_presumed_backflush(std::string_view report) {
  return report.starts_with("presumed~");
}

inline constexpr const char* presumed_before_restore =
    "The ERP has a backflush with this number from before the restore, which may belong to another "
    "output. "
    "Compare the order's consumption there with its output, book what is missing, then retry.";

}  // namespace millrace::connectors
