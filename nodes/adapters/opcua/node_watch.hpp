// Finds what a working subscription does not report: a node that it no longer publishes, as after a
// controller's download has created the node again, and a node that stays bad.
#pragma once

#include "nodes/adapters/opcua/items.hpp"

namespace millrace::connectors::opcua {

class node_watch {
 public:
  struct findings {
    bool is_deaf = false;  // a node has changed without a notification
    std::string bad_nodes =
        {};  // a sentence about those that have stayed bad, once for each outage
  };

  /// `items` must outlive it.
  explicit node_watch(std::span<const item> items) : items_(items), nodes_(items.size()) {}

  /// Call it with each value of the subscription.
  void note(std::size_t index, const machines::reading& value);
  /// Reads the nodes that were silent since the last call. A finding needs two calls, which must be
  /// further apart than the server takes to publish a change.
  [[nodiscard]] result<findings> check(session& server);

 private:
  struct watched_node {
    machines::reading last;
    bool is_silent = false, differs = false;
    int bad_checks = 0;
  };
  [[nodiscard]] std::string newly_bad_nodes();

  std::span<const item> items_;
  std::vector<watched_node> nodes_;
};

}  // namespace millrace::connectors::opcua
