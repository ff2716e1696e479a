// When the other nodes were last there, as this one saw it: what a plant that does not answer was
// heard of last. Kept in memory; a node that has just started knows of nobody.
#pragma once

#include <map>
#include <mutex>

#include "cluster/api/cluster_api.hpp"

namespace millrace::gateway {

/// Thread-safe.
class last_heard {
 public:
  /// Called about once a second with who is up.
  void note(const cluster_surroundings& around, timestamp now) {
    const std::lock_guard lock(mutex_);
    for (const auto& n : around.nodes)
      if (n.up || n.node == around.self) nodes_[n.node] = now;
  }
  /// Zero: never, since this node began.
  [[nodiscard]] timestamp of(node_number node) const {
    const std::lock_guard lock(mutex_);
    const auto found = nodes_.find(node);
    return found == nodes_.end() ? timestamp() : found->second;
  }

 private:
  mutable std::mutex mutex_;
  std::map<node_number, timestamp> nodes_;
};

}  // namespace millrace::gateway
