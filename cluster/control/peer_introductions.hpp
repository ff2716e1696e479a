// A node learns its peers from the system group's leader. If that leader joined while the node was
// down, the node refuses its key and never learns of it. So it asks the peers that it does know.
//
//   request  := (empty)
//   response := row({ node:u64 key:string consensus:string bulk:string }*)
#pragma once

#include <mutex>
#include <set>
#include <vector>

#include "cluster/runtime/local_node.hpp"

namespace millrace {

/// Thread-safe. `local` outlives it.
class peer_introductions {
 public:
  explicit peer_introductions(local_node& local) : local_(local) {}

  void receive(node_number from, bytes_view frame);
  /// The cluster's nodes, as read from a system group that has a leader.
  void offer(const std::vector<peer_entry>& nodes);
  /// Call while the system group has no known leader. Withdraws the offer, asks every peer, and
  /// links up with the unknown nodes of the last response. Blocks.
  void ask(const std::set<node_number>& removed);

 private:
  local_node& local_;
  std::mutex mutex_;
  bytes offered_, received_;
};

}  // namespace millrace
