// Publishes each file exactly once and in one piece, also across a crash and after the reader has
// taken it. A hidden subfolder remembers what was published.
#pragma once

#include <chrono>
#include <filesystem>
#include <string>
#include <string_view>

#include "schemas/result.hpp"

namespace millrace::documents {

/// One thread at a time.
class output_folder {
 public:
  explicit output_folder(std::filesystem::path directory) : directory_(std::move(directory)) {}

  /// Does nothing if a file of that name was published in the last 14 days. Error: disk.failed.
  [[nodiscard]] result<void> publish(const std::string& name, std::string_view content);

 private:
  void forget_old(const std::filesystem::path& records);

  std::filesystem::path directory_;
  std::chrono::steady_clock::time_point next_cleanup_;
};

}  // namespace millrace::documents
