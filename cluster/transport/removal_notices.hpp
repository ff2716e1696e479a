// Tells a removed node that it was removed, whenever it tries to reach this one. Removed nodes that
// have a majority of their old groups would otherwise work as a second cluster.
#pragma once

#include <map>
#include <memory>
#include <string_view>
#include <vector>

#include "cluster/transport/host_names.hpp"
#include "cluster/transport/peer_book.hpp"
#include "cluster/transport/peer_outlet.hpp"

namespace millrace {

/// set() from any thread, the rest from the link's thread. The arguments outlive it.
class removal_notices {
 public:
  removal_notices(zmq::context_t& context, const peer_limits& limits, const frame_head& head)
      : context_(context), limits_(limits), head_(head) {}

  void set(std::vector<peer_entry> removed, std::uint32_t system_generation);
  /// The link has refused that key. Only this opens a connection, because the address of a removed
  /// node may belong to another machine by now.
  void on_refused(std::string_view key, const curve_key& own, std::int64_t now_us);
  /// Repeats each notice, and closes the connections to nodes that have stopped trying.
  void send(const curve_key& own, std::int64_t now_us);
  void close() { open_.clear(); }

 private:
  struct notice {
    std::unique_ptr<peer_outlet> outlet;
    peer_address address;
    std::string key;
    std::int64_t refused_us = 0;
  };

  zmq::context_t& context_;
  const peer_limits& limits_;
  const frame_head& head_;
  std::atomic<std::uint32_t> generation_{0};
  std::mutex mutex_;  // for removed_
  std::vector<peer_entry> removed_;
  std::map<node_number, notice> open_;
};

}  // namespace millrace
