// What a node that joined by a token keeps of it: DATA/joined.json, mode 600. With the data
// directory goes all that the node is, so a wiped one comes back as a new node or not at all.
#pragma once

#include <filesystem>
#include <optional>
#include <string>
#include <vector>

#include "nodes/config/config.hpp"
#include "schemas/result.hpp"

namespace millrace::joining {

inline constexpr const char* joined_file = "joined.json";
inline constexpr const char* peers_file = "peers.json";

struct joined_node {
  bool admitted = false;  // false: it has asked, and has not heard yet
  std::string cluster;
  std::uint64_t node = 0;
  std::uint64_t instead_of = 0;            // number in the configuration of that day; 0 = none
  std::string invitation;                  // of the token that it came with
  std::string secret_key;                  // CURVE, Z85; made here
  std::vector<cluster_peer_config> peers;  // to begin with: the system group knows better
};

/// Nothing when there is no such file. Error: directory.refused (damaged).
[[nodiscard]] result<std::optional<joined_node>> read_joined(const std::filesystem::path& data);
/// Durable when it returns. Error: disk.failed.
[[nodiscard]] result<void> write_joined(const std::filesystem::path& data, const joined_node& node);

/// Whether a node has run in the directory, or a restore has filled it.
[[nodiscard]] bool holds_data(const std::filesystem::path& directory);
/// A node that `init` or `join` has set up must not start without its data: the first node would
/// found a second cluster under the same name. Error: directory.refused, with the remedies.
[[nodiscard]] result<void> check_data_is_present(const node_config& config);

/// Makes a configuration whole whose [cluster] does not say everything: from the directory, or by
/// joining with the token, which may take half a minute. Does nothing to one that is written by
/// hand. Errors: config.invalid, directory.refused, disk.failed, client.connection, and what the
/// cluster answers (node.token_used, …).
[[nodiscard]] result<void> enter_cluster(node_config& config);

/// Keeps the peers in the file as the cluster has them, so that a start finds somebody though all
/// that the token named have gone. A node that did not join keeps the peers that its configuration
/// lacks in `peers_file`: once it has left the system group, it has no other record of them.
class peers_on_disk {
 public:
  explicit peers_on_disk(const node_config& config);
  /// `peers`: all other nodes. Cheap unless something has changed.
  void tick(std::vector<cluster_peer_config> peers);
  /// The peers to connect to at the start, besides those of the configuration.
  [[nodiscard]] const std::vector<cluster_peer_config>& known() const { return last_; }

 private:
  std::filesystem::path data_;
  std::vector<cluster_peer_config> configured_, last_;
  bool joined_;
};

}  // namespace millrace::joining
