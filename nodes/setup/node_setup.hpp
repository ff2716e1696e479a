// Writes the keys, certificates and configuration of a new node, for `millrace init` and `join`.
// node.toml is written last. Until then, repeating the command continues with the same keys.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "schemas/result.hpp"

namespace millrace::setup {

struct setup_options {
  std::string config_dir = "/etc/millrace";
  std::string data_dir = "/var/lib/millrace";
  std::string listen;  // HOST[:PORT]
  std::string region;
  std::vector<std::string> tls_names;  // besides the address
};

struct configured_node {
  std::string cluster, url, config_dir;
  std::uint64_t number = 0;
};

/// A backup that has become the data directory of one node.
struct restored_cluster {
  std::string name;
  std::uint64_t node = 0;
};
using data_restorer = std::function<result<restored_cluster>(const std::string& data_dir)>;

/// A configuration that lets the first node run with a temporary operator token.
struct first_start {
  std::string config_file, log_file, url, ca_file, token;
  std::optional<restored_cluster> restored = {};
};
/// Runs the node once, and returns the token of a replicated operator client.
using operator_factory = std::function<result<std::string>(const first_start&)>;

/// Errors: config.invalid, directory.refused, disk.failed, and those of `create_operator`.
[[nodiscard]] result<configured_node> init_node(setup_options options, const std::string& cluster,
                                                const operator_factory& create_operator);
/// The same, with the data and the name that `restore` supplies. Also returns its errors.
[[nodiscard]] result<configured_node> init_node_from_backup(
    setup_options options, const data_restorer& restore, const operator_factory& create_operator);
/// Errors: those of joining::enter_cluster.
[[nodiscard]] result<configured_node> join_node(setup_options options,
                                                const std::string& invitation);
/// Issues the node's certificate again, with `tls_names` added. Returns all its names.
[[nodiscard]] result<std::vector<std::string>> renew_certificate(const setup_options& options);
/// Replaces a file that every user may read, such as a certificate. Error: disk.failed.
[[nodiscard]] result<void> write_public(const std::string& file, const std::string& content);

}  // namespace millrace::setup
