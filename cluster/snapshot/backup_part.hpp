// One plant in a backup, as a file: its state at a finished checkpoint, then its journal up to
// the cut. And the way back: a group that begins anew.
//
//   part  := snapshot chunk*                snapshot: snapshot_file.hpp, as its state was
//   chunk := size:u32 history_part          history_wire.hpp: entries in order, the first chunk
//                                           says what they follow
//
// An increment consists of chunks only. Appended to its base, it forms a part.
#pragma once

#include <functional>
#include <memory>
#include <string>

#include "cluster/journal/founding.hpp"
#include "cluster/snapshot/snapshot_file.hpp"

namespace millrace {

/// What a part holds, and how it is known.
struct backup_part {
  std::string plant;
  std::uint32_t generation = 1;
  journal_index checkpoint = 0;
  journal_index first = 0, last = 0;  // of the journal; everything up to `last` is in the backup
  timestamp stamp;                    // of the last command in it
  std::string chain;                  // hex, at `last`
  std::uint64_t size = 0;
  std::string sha256;        // hex, of the file
  bool incremental = false;  // only the journal after the base, which ends at `first` - 1
  bool operator==(const backup_part&) const = default;
};

/// Writes a part piece by piece. Single-threaded.
class backup_part_maker {
 public:
  /// Of the last finished checkpoint. `needed_from`: what the plant reads of its journal. All
  /// outlive it. Errors: those of snapshot_maker::begin, node.not_ready (the replica's history is
  /// still being fetched).
  [[nodiscard]] static result<std::unique_ptr<backup_part_maker>> begin(
      const snapshot_maker::source& of, file_area& files, std::string name,
      journal_index needed_from);
  /// Continues `base`. Null if this journal no longer has, or never had, the base's last entry.
  [[nodiscard]] static std::unique_ptr<backup_part_maker> begin_increment(
      const snapshot_maker::source& of, file_area& files, std::string name,
      const backup_part& base);
  /// After the state: one more chunk of the journal. Returns its size, 0 at the cut. Errors: as
  /// end.
  [[nodiscard]] result<std::size_t> copy_chunk(journal_index cut);
  /// About so many bytes more of the state; true when it is whole. Errors: as snapshot_maker::step.
  [[nodiscard]] result<bool> step(std::size_t bytes_max);
  /// The journal up to there, which has to be committed and durable here. Errors: journal.damaged,
  /// disk.failed.
  [[nodiscard]] result<backup_part> end(journal_index cut);

 private:
  backup_part_maker(const snapshot_maker::source& of, file_area& files, std::string name)
      : of_(of), files_(files), name_(std::move(name)) {}
  [[nodiscard]] result<std::size_t> append(const journal_anchor& before,
                                           std::vector<journal_entry> read);

  snapshot_maker::source of_;
  file_area& files_;
  std::string name_;
  std::unique_ptr<snapshot_maker> state_;
  backup_part part_;
  std::optional<journal_anchor> copied_;  // the last entry in the file
};

/// SHA-256 of a file, read from its beginning. Error: disk.failed.
[[nodiscard]] result<std::string> sha256_of(file_area& files, const std::string& name);

/// Passes the rows of a part's state to `on_row`, then its journal to `on_entry`. Returns the
/// members at the cut. Errors: state.damaged, journal.damaged, disk.failed.
[[nodiscard]] result<membership> read_part(
    file_area& files, const std::string& name, const std::function<void(const write&)>& on_row = {},
    const std::function<void(const log_entry&)>& on_entry = {});

/// Founds the part's plant anew in environments that do not know it: the state as it was, the
/// journal up to the cut, and behind it the new generation. Without members in `how` the group
/// keeps those that it had. A node that is not among them only records that the group exists.
/// Errors: state.damaged, journal.damaged (the part is not whole), disk.failed, config.invalid (the
/// generation is not a later one).
struct founded_part {
  membership members;
  bool here = false;
};
[[nodiscard]] result<founded_part> found_from(const backup_part& part, file_area& files,
                                              const std::string& name, store& state,
                                              store& journal_store, node_number self, founding how);

}  // namespace millrace
