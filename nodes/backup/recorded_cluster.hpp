// What the system group in a backup knows: its plants, and one node's key and address. After a
// restore, the other nodes accept only that key and send only to that address.
#pragma once

#include <optional>
#include <set>
#include <string>

#include "cluster/base/file_area.hpp"
#include "cluster/feature_level.hpp"
#include "cluster/raft/membership.hpp"

namespace millrace::backup {

struct node_link {
  std::string public_key, consensus;
};

struct recorded_cluster {
  std::optional<node_link> link;  // nothing if the node joined after the backup
  membership system_members;
  std::set<std::string> plants;
  bool has_secrets = false;  // or a rotated CA
  level_number level = 0;    // an older command line writes a lower one into the file's header
};

/// `name` is the system group's part in `files`. Errors: as read_part.
[[nodiscard]] result<recorded_cluster> read_recorded_cluster(file_area& files,
                                                             const std::string& name,
                                                             node_number number);

}  // namespace millrace::backup
