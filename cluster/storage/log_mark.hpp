// What a logged store's tree says of its log: one row, "log", of its last table. While it is there
// a start needs the log's files; without it the tree has everything.
#pragma once

#include <array>
#include <cstdint>
#include <filesystem>
#include <memory>
#include <optional>

#include "cluster/storage/log_file.hpp"
#include "cluster/storage/store.hpp"

namespace millrace {

/// Tables 0 .. log_table - 1 of the tree are the owner's.
inline constexpr table_id log_table = store_tables_max - 1;

struct log_mark {
  std::uint64_t salt = 0;      // of the files; another one each time that they are begun
  std::uint64_t settled = 0;   // the last commit that is in the tree
  std::uint64_t unlogged = 0;  // the last one that went there without the log
};

using log_files = std::array<std::unique_ptr<log_file>, 2>;  // by place

/// The row with its bytes, for a commit to the tree. Without a mark it goes.
class log_mark_row {
 public:
  explicit log_mark_row(const std::optional<log_mark>& mark);
  [[nodiscard]] write as_write() const;

 private:
  bytes value_;
};

/// Errors: journal.damaged, disk.failed, directory.refused (of the build before, see below).
[[nodiscard]] result<std::optional<log_mark>> read_mark(store_snapshot& tree);

/// What each file has, by place. Error: disk.failed.
[[nodiscard]] result<std::array<bytes, 2>> read_files(const log_files& files);

/// Puts what only the files have into the tree, and `mark.settled` up to there. Errors: as
/// read_commits, disk.failed.
[[nodiscard]] result<void> bring_up(store& tree, const std::array<bytes, 2>& files, log_mark& mark);

/// The first build that had a log called its files log-0 and log-1, and gave them no heads. What
/// they have goes into the tree, and they go. Errors: as bring_up.
[[nodiscard]] result<void> settle_first_format(store& tree, const std::filesystem::path& directory);

}  // namespace millrace
