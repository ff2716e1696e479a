// Which of a store's backups are removed, continued or restored. A store may hold the backups of
// several clusters and generations, so each choice goes by the owner in a file's head.
#pragma once

#include "nodes/backup/backup_store.hpp"

namespace millrace::backup {

struct pruned_backups {
  std::vector<std::string> removed;
  std::vector<std::string> others;  // were left alone: "NAME (its owner, or why it is unreadable)"
  bool lacks_identity = false;      // so nothing was removed
};

/// Removes the backups of `owner` before its newest `keep`, except for bases that a remaining one
/// needs.
[[nodiscard]] result<pruned_backups> prune_backups_of(backup_store& store,
                                                      const backup_owner& owner, std::size_t keep,
                                                      const std::optional<master_key>& key);
/// The same, but only with an identity, because nothing else proves whose a backup is.
[[nodiscard]] result<pruned_backups> prune_own_backups(backup_store& store,
                                                       const backup_owner& owner, std::size_t keep,
                                                       const std::optional<master_key>& key);
/// A sentence about what was left alone; empty if nothing was.
[[nodiscard]] std::string describe_others(const pruned_backups& pruned);

/// Whether the newest backup of `owner` from that time span can be restored.
[[nodiscard]] result<bool> has_own_backup(backup_store& store, const backup_owner& owner,
                                          timestamp from, timestamp until,
                                          const std::optional<master_key>& key);

/// The name of the newest backup. Error: config.invalid if the store mixes histories, with the
/// newest backup of each.
[[nodiscard]] result<std::string> backup_to_restore(backup_store& store,
                                                    const std::optional<master_key>& key);

}  // namespace millrace::backup
