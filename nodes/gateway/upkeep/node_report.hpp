// What only a node knows of itself: its disk, its links, its certificates and its secrets.
// The doctor compares the reports of all nodes.
#pragma once

#include <mutex>

#include "nodes/gateway/core.hpp"

namespace millrace {
class node_engine;
struct node_config;
}  // namespace millrace

namespace millrace::gateway {

/// Thread-safe.
class node_report {
 public:
  node_report(core& g, node_engine& local) : g_(g), local_(local) {}

  void configure(const node_config& config);
  /// The PEM file that the HTTP server has just loaded; empty without TLS.
  void set_certificate(const std::string& file);

  /// An item of `nodes` in GET /v1/cluster/health, plus `secrets`, which has digests of their
  /// values and must not reach a client. Blocks.
  [[nodiscard]] json_value make() const;

 private:
  struct configured {
    std::string data;
    std::uint64_t disk_warning_bytes = 0;
    std::uint32_t round_trip_warning_ms = 0;
    bool without_endpoints = false;
    std::vector<token_entry> curve_clients;
    json_value file_secrets = json_value::make_array();
    timestamp certificate_expires;
  };

  /// The disk and the round trips.
  void add_replication(const configured& now, json_value& to) const;
  void add_endpoint_secrets(json_value& to) const;

  core& g_;
  node_engine& local_;
  mutable std::mutex mutex_;
  configured configured_;
};

/// [{name, expires}] of the clients whose every token expires.
[[nodiscard]] json_value expiring_clients(const std::vector<token_entry>& tokens);
/// [{plant, name, in_file, nodes}] of the secrets that differ between the reports.
[[nodiscard]] json_value differing_secrets(const json_value::array& reports);

}  // namespace millrace::gateway
