// A file that is written over from its beginning again and again, as the commit log does it. A
// seam, so that tests can lose what was not synced.
#pragma once

#include <filesystem>
#include <memory>

#include "schemas/model.hpp"
#include "schemas/result.hpp"

namespace millrace {

/// One thread at a time. Errors of all: disk.failed.
class log_file {
 public:
  virtual ~log_file() = default;
  /// Everything that the file has, zeros and what is left of earlier rounds included; nothing when
  /// there is no file.
  [[nodiscard]] virtual result<bytes> read() = 0;
  /// At `offset`, at most at the end of what was written in this round; synced when it returns, and
  /// so is the file's name. Makes the file when there is none.
  [[nodiscard]] virtual result<void> write(std::uint64_t offset, bytes_view content) = 0;
};

/// On the disk; changes nothing there yet. With `read_only` it can only be read.
[[nodiscard]] result<std::unique_ptr<log_file>> open_log_file(const std::filesystem::path& path,
                                                              bool read_only = false);

}  // namespace millrace
