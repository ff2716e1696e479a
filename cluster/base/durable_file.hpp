// Small files and directories that are there after a power loss: a file with its old content or the
// new one, a directory with its name.
#pragma once

#include <filesystem>
#include <string_view>

#include "schemas/result.hpp"

namespace millrace {

/// The names in it are on the disk. Error: disk.failed.
[[nodiscard]] result<void> sync_directory(const std::filesystem::path& directory);

/// Makes it when it is not there, and those above it. Errors: directory.refused (cannot be made),
/// disk.failed.
[[nodiscard]] result<void> make_directory(const std::filesystem::path& directory);

/// Replaces or makes a file that only its owner may read. Writes `file`.new beside it meanwhile.
/// Error: disk.failed.
[[nodiscard]] result<void> replace_file(const std::filesystem::path& file, std::string_view text);

}  // namespace millrace
