// The file operations on which the rules for sending and receiving files rest. A local folder, an
// SFTP server and an FTP server each implement them.
#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "schemas/result.hpp"

namespace millrace::transports::folder {

struct file_version {
  std::int64_t modified = 0;  // nanoseconds since 1970; a server tells only seconds
  std::uint64_t size = 0;
  bool operator==(const file_version&) const = default;
};

/// One thread at a time. Paths are separated by '/'. An operation that the store refuses fails with
/// file.unreadable or disk.failed. Any operation on a server can also fail as `is_unreachable`
/// describes. No error contains a secret.
class file_store {
 public:
  virtual ~file_store() = default;
  /// The names of the files in a folder, in no order. It may include names that `find` denies.
  [[nodiscard]] virtual result<std::vector<std::string>> list(const std::string& folder) = 0;
  /// Nothing if there is no such file.
  [[nodiscard]] virtual result<std::optional<file_version>> find(const std::string& path) = 0;
  /// Error: file.too_large above `documents::file_bytes_max`.
  [[nodiscard]] virtual result<std::string> read(const std::string& path) = 0;
  /// Creates or replaces a file. After an error, a part of it may be there.
  [[nodiscard]] virtual result<void> write(const std::string& path, std::string_view content) = 0;
  /// Stores differ in whether they replace `to`, so look for it first.
  [[nodiscard]] virtual result<void> rename(const std::string& from, const std::string& to) = 0;
  [[nodiscard]] virtual result<void> remove(const std::string& path) = 0;
  /// Succeeds if the folder exists already. It creates no folder above it.
  [[nodiscard]] virtual result<void> make_folder(const std::string& path) = 0;
  /// False also if the store cannot tell.
  [[nodiscard]] virtual bool has_writer(const std::string& /*path*/) { return false; }
  /// Makes the folder's names survive a power loss, if the store can.
  [[nodiscard]] virtual result<void> sync(const std::string& /*folder*/) { return {}; }
  /// Later operations end by then. Without a deadline, each has the endpoint's `timeout_ms`.
  virtual void set_deadline(std::chrono::steady_clock::time_point /*deadline*/) {}
  [[nodiscard]] virtual bool is_remote() const = 0;
};

/// The error says nothing about the file. With client.connection the operation may have happened.
/// With auth.invalid or config.invalid the server refused the logon, or is not trusted.
[[nodiscard]] inline bool is_unreachable(const error& failure) {
  return failure.code == "client.connection" || failure.code == "auth.invalid" ||
         failure.code == "config.invalid";
}

[[nodiscard]] inline std::string path_in(std::string_view folder, std::string_view name) {
  return std::string(folder) + (folder.ends_with('/') ? "" : "/") + std::string(name);
}

/// Empty for a path without a folder.
[[nodiscard]] inline std::string folder_of(const std::string& path) {
  const auto slash = path.rfind('/');
  return slash == std::string::npos ? "" : path.substr(0, slash == 0 ? 1 : slash);
}

[[nodiscard]] inline std::string name_of(const std::string& path) {
  return path.substr(path.rfind('/') + 1);
}

}  // namespace millrace::transports::folder
