// A node that has joined takes its peers from the system group, not from the configuration.
#include "nodes/assembly/engine_settings.hpp"

#include "nodes/common/correlation.hpp"

namespace millrace::assembly {

std::vector<peer_entry> peers_of(const std::vector<cluster_peer_config>& peers) {
  std::vector<peer_entry> out;
  out.reserve(peers.size());
  for (const auto& p : peers) out.push_back({p.node, p.public_keys, p.consensus, p.bulk});
  return out;
}

node_options engine_options(const node_config& c) {
  node_options o;
  o.data = c.data;
  o.rules.insert(c.rules.begin(), c.rules.end());
  for (const auto& e : c.endpoints) o.endpoints.push_back({e.plant, e.system});
  o.resident_bytes_max = c.resident_bytes_max;
  o.host.retain_us = std::int64_t{c.journal_days} * 86'400 * 1'000'000;
  o.host.retain_bytes = c.journal_bytes;
  o.host.window.ids_max = c.window_ids;
  o.journal.map_bytes = c.journal_map_bytes;
  o.state.map_bytes = c.state_map_bytes;
  o.workers = c.engine_threads;
  if (!c.cluster.given) return o;
  o.loop.leader_grace_ms = c.leader_grace_ms;
  o.cluster = c.cluster.name;
  o.node = "node-" + std::to_string(c.cluster.node);
  cluster_options among;
  among.self = c.cluster.node;
  among.region = c.cluster.region;
  among.key = *curve_key_of(c.cluster.secret_key);  // check_config has seen it
  among.consensus = c.cluster.consensus;
  among.bulk = c.cluster.bulk;
  if (!c.cluster.joined) among.peers = peers_of(c.cluster.peers);
  o.peers = std::move(among);
  return o;
}

routed_options cluster_settings(const node_config& c) {
  routed_options o;
  o.founders = c.cluster.founders;
  o.finishes_upgrades = c.cluster.finish_upgrades;
  o.model = &schema_model::built_in();
  o.new_key = gateway::make_correlation;
  placed_node self;
  self.node = c.cluster.node;
  self.region = c.cluster.region;
  self.consensus = c.cluster.consensus;
  self.bulk = c.cluster.bulk;
  self.public_key = curve_key_of(c.cluster.secret_key)->public_key;
  o.nodes.push_back(std::move(self));
  if (c.cluster.joined) return o;  // the system group knows the others, and who has left
  for (const auto& p : c.cluster.peers) {
    placed_node n;
    n.node = p.node;
    n.region = p.region;
    n.consensus = p.consensus;
    n.bulk = p.bulk;
    n.public_key = p.public_keys.front();
    o.nodes.push_back(std::move(n));
  }
  return o;
}

}  // namespace millrace::assembly
