// What the system group in a backup knows of a node. After a restore, the other nodes accept only
// that key and send only to that address.
#pragma once

#include <optional>
#include <string>

#include "cluster/base/file_area.hpp"
#include "cluster/raft/membership.hpp"

namespace millrace::backup {

struct node_link {
  std::string public_key, consensus;
};

struct recorded_node {
  std::optional<node_link> link;  // nothing if the node joined after the backup
  membership system_members;
};

/// `name` is the system group's part in `files`. Errors: as read_part.
[[nodiscard]] result<recorded_node> read_recorded_node(file_area& files, const std::string& name,
                                                       node_number number);

}  // namespace millrace::backup
