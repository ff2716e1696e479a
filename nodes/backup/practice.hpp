// A practice node runs on restored data beside the live cluster. The mark is a file in the data
// directory, so that it survives restarts and a configuration that is copied from a live node.
#pragma once

#include <filesystem>

namespace millrace::backup {

inline constexpr const char* practice_file = "practice";

[[nodiscard]] inline bool is_practice(const std::filesystem::path& data) {
  std::error_code unreadable;  // such a directory starts no node
  return std::filesystem::exists(data / practice_file, unreadable);
}

}  // namespace millrace::backup
