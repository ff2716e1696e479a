// The settings of drop folders, and the file operations that inputs and outputs share.
// All paths are local to the node that leads the plant.
#pragma once

#include <filesystem>

#include "nodes/adapters/kit/connector.hpp"

namespace millrace::documents {

inline constexpr std::size_t file_bytes_max = 64U << 20U;

[[nodiscard]] std::vector<connectors::setting> drop_folder_settings();
/// Checks the encoding and the notation of values. Error: config.invalid.
[[nodiscard]] result<void> validate_reading_settings(const connectors::setting_values& settings);
/// Checks these and the folder names without touching the disk. Error: config.invalid.
[[nodiscard]] result<void> validate_file_settings(const connectors::setting_values& settings);
/// Whether this node can use each configured folder.
[[nodiscard]] std::vector<connectors::check_result> check_folders(
    const connectors::endpoint_context& endpoint);
/// False for hidden files and for the names that transfer tools use while they write.
[[nodiscard]] bool is_final_name(const std::string& name);
/// The kernel refuses a read lease while a process has the file open for writing. False also where
/// leases are not available, such as for another user's file.
[[nodiscard]] bool has_writer(const std::filesystem::path& file);
/// Errors: file.unreadable, file.too_large.
[[nodiscard]] result<std::string> read_document_file(const std::filesystem::path& file);
/// Renames the file, creating the target's folder if needed. Error: disk.failed.
[[nodiscard]] result<void> move_file(const std::filesystem::path& from,
                                     const std::filesystem::path& to);
/// The regular files of a folder, without symbolic links, in no order. Error: file.unreadable.
[[nodiscard]] result<std::vector<std::filesystem::path>> files_in(
    const std::filesystem::path& folder);

}  // namespace millrace::documents
