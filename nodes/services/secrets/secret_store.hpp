// The cluster's secrets on one node: the replicated encrypted values, and the keys to read them.
#pragma once

#include "nodes/services/secrets/key_exchange.hpp"

namespace millrace::secrets {

using secret_state = std::shared_ptr<const secret_set::StateT>;

struct encrypted_value {
  const secret_set::EncryptedT* value;
  std::string label;  // a secret's name, or a CA's certificate
  bool is_authority = false;
};
/// Everything in `state` that needs a key. The result points into it.
[[nodiscard]] std::vector<encrypted_value> encrypted_values(const secret_set::StateT& state);

/// Thread-safe. Calls that block must not run on an engine or HTTP thread.
class secret_store {
 public:
  /// Reads the node's files, so that `find` works before the engine has started.
  /// `enabled` tells whether the feature level includes secrets; it is first called by `start`.
  secret_store(const std::filesystem::path& data, bool clustered, std::function<bool()> enabled);
  void start(engine_api& api, const peer_access& peers);
  /// Also ends the calls that block. Call before the engine stops.
  void stop();

  /// The value; nothing if the cluster has no such secret. Errors: node.not_ready (the set has not
  /// been read yet), config.invalid (this node lacks the key).
  [[nodiscard]] result<std::optional<std::string>> find(const std::string& name) const;
  /// The last state that this node has read; null before the first.
  [[nodiscard]] secret_state state() const;
  [[nodiscard]] const key_ring& ring() const { return ring_; }
  [[nodiscard]] key_exchange& exchange() { return exchange_; }
  [[nodiscard]] const address& home() const { return mirror_.home(); }
  [[nodiscard]] bool is_enabled() const { return mirror_.is_enabled(); }
  [[nodiscard]] endpoints::blocking_engine& engine() { return engine_; }

  /// The leader's current state. Blocks.
  [[nodiscard]] result<secret_state> read();
  /// The id of the key for a new value: one that secrets use already, if this node has it. Blocks.
  /// Errors: those of `new_key`.
  [[nodiscard]] result<std::string> usual_key(const secret_set::StateT& current);
  /// Creates a key and returns its id once a second node has it, so that losing this node loses no
  /// secret. Blocks. Errors: node.not_ready, disk.failed.
  [[nodiscard]] result<std::string> new_key();
  /// Commits a command, and waits a few seconds for the running nodes to follow. Blocks.
  [[nodiscard]] result<secret_state> change(request command);

 private:
  /// Waits until `reached` holds for every other node that is up. False after a timeout.
  bool wait_for_peers(const std::function<bool(const node_holdings&)>& reached);
  [[nodiscard]] result<void> collect_keys();
  [[nodiscard]] result<std::string> share(const result<std::string>& key_id);

  key_ring ring_;
  mutable std::mutex mutex_;  // guards state_
  secret_state state_;
  std::mutex choice_mutex_;  // concurrent first requests must not create a key each
  std::atomic<bool> stopping_{false};
  endpoints::blocking_engine engine_{std::chrono::seconds(15)};
  gateway::actor_mirror mirror_;
  key_exchange exchange_;
};

}  // namespace millrace::secrets
