// The sessions of the edge nodes in one Sparkplug group: births, deaths, aliases and sequence
// numbers. It turns messages into named, typed readings in their order. No input or output.
#pragma once

#include <map>

#include "nodes/adapters/mqtt/sparkplug_payload.hpp"

namespace millrace::connectors::sparkplug {

struct edge_message {
  std::string type, node, device;
  wire_payload payload;
};

using machines::edge_report;
using machines::reading;

class edge_sessions {
 public:
  void accept(edge_message message, timestamp now);
  /// Gives up on missing messages after a short wait. Returns the nodes to ask for a rebirth.
  [[nodiscard]] std::vector<std::string> tick(timestamp now);
  /// Asks a node from an earlier connection for its births without waiting for its data.
  void expect(const std::string& node) { nodes_[node].needs_rebirth = true; }
  [[nodiscard]] std::vector<edge_report> take_reports() { return std::exchange(reports_, {}); }

 private:
  struct certificate {
    std::map<std::uint64_t, std::string> names;
    std::map<std::string, std::uint32_t> types;
  };
  struct edge_node {
    std::map<std::string, certificate> devices;  // "" is the node itself; empty = not born
    json_value birth_sequence;
    std::uint8_t next = 0;
    std::map<std::uint8_t, edge_message> early;
    timestamp waiting_since, asked_at;
    bool needs_rebirth = false;
    bool lost_sequence = false;  // reported already
    /// By sequence number: the fingerprint of the message that was applied; none if it was skipped.
    std::map<std::uint8_t, std::optional<std::size_t>> passed;
  };
  void apply(edge_node& node, const edge_message& message);
  void apply_early(edge_node& node);
  void skip_missing(const std::string& name, edge_node& node, timestamp now);

  std::map<std::string, edge_node> nodes_;
  std::vector<edge_report> reports_;
};

}  // namespace millrace::connectors::sparkplug
