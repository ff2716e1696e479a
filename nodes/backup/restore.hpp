// A node's data directory out of a backup: every plant that the node belongs to, in a new
// generation.
#pragma once

#include <filesystem>
#include <functional>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "cluster/storage/lmdb_store.hpp"
#include "nodes/backup/archive.hpp"
#include "nodes/backup/recorded_cluster.hpp"

namespace millrace::backup {

struct restore_wish {
  std::string file;
  std::optional<master_key> key;
  std::filesystem::path data;  // not there yet, or empty but for the files that a restore keeps
  std::string cluster, node;   // who the directory belongs to
  node_number self = 1;
  bool alone = false;            // the node works without a cluster
  std::uint32_t generation = 0;  // the same on every node, later than any that there was
  lmdb_options journal, state;
  bool replace = false;  // `data` may hold a stopped node's data, which is set aside
  std::vector<std::filesystem::path> kept = {};  // the operator's own, which may be inside `data`
  std::set<node_number> peers = {};              // the other nodes, as this one last knew them
  bool needs_system_group = false;               // the node will never found one
  /// This node's key and address, if its peers learn them only from the system group.
  std::optional<node_link> link = {};
  /// The node replaces the whole cluster. It becomes the only voter of every plant, under the
  /// lowest number among the system group's voters. `node` and `self` are ignored.
  bool replaces_cluster = false;
};

struct restored_plant {
  backup_part part;
  std::vector<node_number> voters;
  bool here = false;                     // this node belongs to it
  std::vector<node_number> absent = {};  // voters that are neither this node nor among its peers
  bool lacks_secret_key = false;         // it has secrets, and this node has no file of keys
  /// For the system group: the plants that it places and the backup lacks.
  std::vector<std::string> omitted = {};
};

/// Where `replace` leaves the previous data.
[[nodiscard]] std::filesystem::path set_aside_as(const restore_wish& wish);
/// A generation above those of the backup, and above those that were proposed before `now` or that
/// followed from them. No backup knows the generations after it, so this one counts seconds.
[[nodiscard]] std::uint32_t propose_generation(const std::vector<backup_part>& parts,
                                               timestamp now);

/// Looks through a whole backup. Errors: as archive_reader.
[[nodiscard]] result<std::vector<backup_part>> look_through(const std::string& file,
                                                            const std::optional<master_key>& key);
/// A node starts from the directory only once it has all of its plants. Errors: as archive_reader,
/// directory.refused (it holds something), disk.failed, config.invalid (the generation),
/// journal.damaged, state.damaged.
[[nodiscard]] result<std::vector<restored_plant>> restore(const restore_wish& wish);
/// Restores into a private folder under `temporary` and removes it again. `wish.data` is not
/// touched, so its node may run. Errors: as restore.
[[nodiscard]] result<std::vector<restored_plant>> rehearse(const restore_wish& wish,
                                                           const std::filesystem::path& temporary);

}  // namespace millrace::backup
