// A finished file of the message log, as one zstd frame with a checksum.
#pragma once

#include <filesystem>
#include <optional>
#include <string>

#include "schemas/result.hpp"

namespace millrace::messages {

/// `to` is on the disk before `from` is removed. Error: disk.failed, and `from` stays.
[[nodiscard]] result<void> compress_file(const std::filesystem::path& from,
                                         const std::filesystem::path& to);
/// Reads only the header. Nothing if that is missing or damaged.
[[nodiscard]] std::optional<std::uint64_t> original_size(const std::filesystem::path& file);
/// Nothing if the file is missing or damaged.
[[nodiscard]] std::optional<std::string> read_compressed(const std::filesystem::path& file);

}  // namespace millrace::messages
