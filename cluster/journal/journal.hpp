// The journal environment: the logs of all groups of a node on one store, each record with a CRC
// and a hash chain.
//
//   table 0 entries   group:u32be index:u64be -> crc:u32 type:u8 term:u64 chain:u8[32] payload
//                     With bit 7 of the type set, the payload is stored as a zstd frame.
//   table 1 groups    group:u32be field:u8    -> crc:u32 value
//     field 1 name        generation:u32 name
//     field 2 hard state  term:u64 voted_for:u64
//     field 3 anchor      index:u64 term:u64 chain:u8[32]     what the log begins after; index 0:
//                         a whole log
//     field 4 committed   index:u64                           durable lazily: up to it all is
//                         history
//     field 5 snapshot    index:u64 term:u64 configuration_index:u64 configuration
//     field 6 acknowledged, or not there   { node:u64 incarnation:u64 boots:u64 term:u64 index:u64
//     }
//                         of every follower, written with the commits that its leader makes anyway
//     field 7 history, or not there   first:u64   entries from there on up to the anchor are still
//                         to be fetched from peers
//     field 8 left, or not there   term:u64 index:u64 closed:u8   the members of the group had this
//                         entry when this node was none of them. closed: it is none still, the log
//                         goes; else it was taken in again, with no vote before it has that entry
//     field 9 founding, or not there   what the generation began with, for members that do not have
//                         it yet: a history_part (history_wire.hpp)
//   table 2 node      field:u8 -> crc:u32 value               (identity.hpp)
//                     2:u8 node:u64be -> crc:u32 incarnation:u64   of each peer's directory, as it
//                         was heard first; then { boots:u64 } of its starts from an older copy
//
// Numbers are little-endian unless said. crc is CRC32C over key ++ everything after the crc: a
// record in the wrong place is found too. chain(i) = SHA-256(chain(i-1) 1:u32 index:u64 term:u64
// type:u8 payload); chain(0) = SHA-256("millrace" name). A group that is founded anew goes on in
// its chain, with a record that says so.
#pragma once

#include <array>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "cluster/journal/chain_hash.hpp"
#include "cluster/raft/group.hpp"
#include "cluster/raft/log_entry.hpp"
#include "cluster/storage/store.hpp"
#include "cluster/storage/write_batch.hpp"

namespace millrace {

class level_gate;

inline constexpr std::size_t group_name_bytes_max = 200;
inline constexpr journal_index retain_entries_max = 4096;  // cut by one call of retain_from
inline constexpr std::size_t journal_head_bytes = 45;  // of an entry's value, before the payload

namespace journal_table {
inline constexpr table_id entries = 0;
inline constexpr table_id groups = 1;
inline constexpr table_id node = 2;
inline constexpr table_id count = 3;
}  // namespace journal_table

struct journal_anchor {
  journal_index index = 0;
  term_number term = 0;
  chain_hash chain{};
};

/// What a group's metadata says, and where its log ends.
struct journal_group {
  group_number number = 0;
  std::string name;
  std::uint32_t generation = 1;
  hard_state hard;
  journal_anchor anchor;
  journal_index committed = 0;
  group_snapshot snapshot;
  acknowledgements acknowledged;
  journal_index history_from = 0;  // wanted before the anchor, from here on; 0 = nothing
  log_position left;               // up to where the log was given up once
  bool closed = false;             // it is carried by others
  journal_index last = 0;          // of the log; the anchor's when it is empty
  term_number last_term = 0;
  chain_hash head{};  // chain at `last`
  /// Entries before the anchor are still to come from others.
  [[nodiscard]] bool lacks_history() const {
    return history_from != 0 && anchor.index >= history_from;
  }
};

/// One entry as read.
struct journal_entry {
  log_entry entry;
  chain_hash chain{};
};

/// Reads [from, to] of a group with CRC check, stopping after `bytes_max` of payload (but never
/// before one entry). Any thread. Errors: journal.damaged naming group and index (also for one that
/// is missing), disk.failed.
[[nodiscard]] result<std::vector<journal_entry>> read_journal(store_snapshot& snapshot,
                                                              group_number group,
                                                              journal_index from, journal_index to,
                                                              std::size_t bytes_max);

/// Entries that end a journal's missing history: those after `before`, up to its anchor.
struct history_chunk {
  journal_anchor before;
  std::vector<log_entry> entries;  // consecutive
};

/// What a generation began with: entries that all of its members have from the start, behind the
/// last one of the generation before.
struct generation_seed {
  std::uint32_t generation = 0;
  history_chunk begins;
};

/// Writes for many groups. Keeps per group what the next write needs (end of the log, chain head):
/// after a failed commit it must not be used again. Single-threaded.
class journal {
 public:
  /// The store must outlive it. Entries are compressed once `levels` allows it.
  explicit journal(store& on, guards on_guards = {}, const level_gate* levels = nullptr);

  /// Reads the metadata of all groups and the last entry of each. Errors: journal.damaged,
  /// disk.failed.
  [[nodiscard]] result<void> load();
  [[nodiscard]] const journal_group* find(std::string_view name) const;
  [[nodiscard]] const journal_group* find(group_number number) const;
  [[nodiscard]] std::vector<const journal_group*> groups() const;

  /// A new group with a log of entry 1, the founding configuration, in term 1. Error: id.invalid
  /// (name).
  [[nodiscard]] result<group_number> found(write_batch& to, const std::string& name,
                                           std::uint32_t generation, node_number self);
  /// The same with several voters: each writes the same.
  [[nodiscard]] result<group_number> found(write_batch& to, const std::string& name,
                                           std::uint32_t generation, const membership& members);
  /// A group that is founded elsewhere and takes this node in: an empty log. Error: id.invalid.
  [[nodiscard]] result<group_number> join(write_batch& to, const std::string& name,
                                          std::uint32_t generation);
  /// What libraft starts from. Reads everything after the snapshot, and up to `trailing` entries
  /// before it, and checks CRC, chain, sequence and terms. Errors: journal.damaged naming group and
  /// index, disk.failed.
  [[nodiscard]] result<group_image> image(group_number number, journal_index trailing = 0) const;
  /// The chain hash at an index that is in the journal, or its anchor. Errors: journal.damaged,
  /// disk.failed.
  [[nodiscard]] result<chain_hash> chain_at(group_number number, journal_index index) const;
  /// A step's output as writes, with the lazily durable `committed`.
  /// Error: group.unsafe (guard 11), journal.damaged.
  [[nodiscard]] result<void> write(write_batch& to, group_number number, const group_output& output,
                                   journal_index committed);
  /// Cuts what is below `first`, at most retain_entries_max entries, leaving an anchor; limited to
  /// what the snapshot contains. False when nothing is to be cut. Errors: journal.damaged,
  /// disk.failed.
  [[nodiscard]] result<bool> retain_from(write_batch& to, group_number number, journal_index first);

  // ---- a group that others carry (journal_leave.cpp) ----
  /// The group is closed: its log goes with forget_some, until it is opened again.
  void leave(write_batch& to, group_number number, log_position until);
  /// Cuts at most retain_entries_max entries of a closed group. False when none are left. Errors:
  /// journal.damaged, disk.failed.
  [[nodiscard]] result<bool> forget_some(write_batch& to, group_number number);
  /// The node is a member again: with an empty log, in a later term than it ever voted in.
  void rejoin(write_batch& to, group_number number);

  // ---- after a snapshot (journal_history.cpp) ----
  /// The state of the group's host begins from a snapshot at that index. When the log does not hold
  /// that entry it begins anew behind it, as after an install that a crash came before. Error:
  /// disk.failed, journal.damaged.
  [[nodiscard]] result<void> adopt(write_batch& to, group_number number,
                                   const group_snapshot& snapshot, const chain_hash& chain);
  /// A group whose log goes on from that of an earlier generation, which it has from behind
  /// `before` on; `snapshot` is what the state contains. Its entries have to follow. Error:
  /// id.invalid.
  [[nodiscard]] result<group_number> resume(write_batch& to, const std::string& name,
                                            std::uint32_t generation, const journal_anchor& before,
                                            const group_snapshot& snapshot);
  /// The group is of that generation from now on. Where the log reaches up to its beginning, the
  /// entries follow, and what a minority had beyond goes; a shorter log gets them from its leader.
  /// Errors: plant.superseded (this log has committed entries that the generation does not have:
  /// nothing was changed), journal.damaged.
  [[nodiscard]] result<void> begin_generation(write_batch& to, group_number number,
                                              const generation_seed& seed);
  /// What the group's generation began with; nothing when it is not known here.
  [[nodiscard]] result<std::optional<generation_seed>> seed_of(group_number number) const;
  /// Entries below the anchor are wanted, from `first` on.
  void want_history(write_batch& to, group_number number, journal_index first);
  /// Puts entries before the anchor that the hash chain proves: computed from `chunk.before` it has
  /// to come to the anchor's. False when they do not fit the anchor (any more), or nothing is
  /// wanted. Error: journal.damaged (they are not the ones that the chain was made of).
  [[nodiscard]] result<bool> back_fill(write_batch& to, group_number number,
                                       const history_chunk& chunk);

  /// Whether the feature level allows compressed entries.
  [[nodiscard]] bool compresses() const;

 private:
  [[nodiscard]] result<journal_group> load_group(store_snapshot& snapshot,
                                                 group_number number) const;
  [[nodiscard]] result<group_number> create(write_batch& to, const std::string& name,
                                            std::uint32_t generation);
  void install(write_batch& to, journal_group& g, const group_output& output);
  [[nodiscard]] result<void> truncate(write_batch& to, journal_group& g, journal_index from);
  [[nodiscard]] result<void> cut(write_batch& to, journal_group& g, journal_index last_cut);

  store& store_;
  guards guards_;
  const level_gate* levels_;
  chain_hasher hasher_;
  std::map<group_number, journal_group> groups_;
};

}  // namespace millrace
