// Entries that a node had of a plant's earlier generation and the plant does not know, each branch
// in a file that is written once. Nothing of it is replayed.
//
//   name := plant '~' generation '~' after '~' last       the last entry in common, and of the
//                                                         branch
//   file := { size:u32le frame }*                         frame: a history_part (history_wire.hpp),
//                                                         with checksum and chain
#pragma once

#include <filesystem>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "cluster/api/engine.hpp"
#include "cluster/base/file_area.hpp"
#include "cluster/journal/history_wire.hpp"
#include "cluster/journal/journal.hpp"

namespace millrace {

/// Thread-safe.
class sealed_branches {
 public:
  struct entry {
    std::string plant;
    sealed_branch what;
  };
  /// `files`: those of one directory, which nobody else writes. Error: disk.failed.
  [[nodiscard]] static result<std::unique_ptr<sealed_branches>> open(
      std::unique_ptr<file_area> files);

  /// Keeps what the log has behind `after`; nobody may write to the group any more. Nothing is kept
  /// when there is no command in it. Errors: journal.damaged, disk.failed.
  [[nodiscard]] result<void> seal(store& journal, const journal_group& log, journal_index after);
  [[nodiscard]] std::vector<entry> all() const;
  [[nodiscard]] std::vector<sealed_branch> of(std::string_view plant) const;
  /// The part that begins at that byte, and where the next one begins; nothing at the end. Errors:
  /// state.damaged, disk.failed.
  [[nodiscard]] result<std::optional<std::pair<history_part, std::uint64_t>>> read(
      const entry& of, std::uint64_t at) const;

 private:
  explicit sealed_branches(std::unique_ptr<file_area> files) : files_(std::move(files)) {}

  mutable std::mutex mutex_;
  std::unique_ptr<file_area> files_;
  std::vector<entry> all_;
};

}  // namespace millrace
