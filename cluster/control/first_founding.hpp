// Who may found the cluster's system group. It is founded once; a node that was added later, and
// has nothing on its disk, must not begin a second one beside it, whatever its configuration says.
// Pure.
#pragma once

#include <cstdint>
#include <vector>

#include "cluster/raft/log_entry.hpp"

namespace millrace {

/// What another node says of the system group.
struct heard_founder {
  node_number node = 0;
  bool has_group = false;    // it carries the group already,
  bool names_asker = false;  // and who asks is one of its members
};

enum class founding_step : std::uint8_t {
  wait,     // too few were heard
  found,    // nobody has the group
  enter,    // it is there, and this node belongs to it
  stay_out  // it is there, without this node: it follows as those do that were added
};

/// `known`: how many other nodes the configuration names; `late`: those that were not heard are not
/// waited for any more. Two sets of founders that each have a majority here share a node, which
/// says so.
[[nodiscard]] founding_step first_founding(const std::vector<node_number>& founders,
                                           const std::vector<heard_founder>& heard,
                                           std::size_t known, bool late);

}  // namespace millrace
