// Each value names its key. If the keys are lost, a new one is created for new values, and the old
// values become readable again whenever a copy of the old file is put on any node.
#include "nodes/services/secrets/secret_store.hpp"

#include <algorithm>

#include "actors/system/secret_set.hpp"

namespace millrace::secrets {
namespace {

constexpr std::chrono::seconds peer_wait_max{5};
constexpr std::chrono::milliseconds peer_wait_step{20};

error no_second_node() {
  return {"node.not_ready",
          "A new key must be stored on a second node, and no other node has confirmed it. Check "
          "`millrace cluster doctor`, then repeat the command."};
}

/// Also true for a cluster of one node.
bool holds_for_a_peer(const std::vector<holder>& all, const auto& condition) {
  return all.size() == 1 || std::any_of(all.begin() + 1, all.end(), [&](const holder& one) {
           return one.holdings && condition(*one.holdings);
         });
}

}  // namespace

std::vector<encrypted_value> encrypted_values(const secret_set::StateT& state) {
  std::vector<encrypted_value> out;
  out.reserve(state.secrets.size() + 2);
  for (const auto& one : state.secrets) out.push_back({one.value.get(), one.name});
  for (const auto* one : {state.authority.get(), state.next_authority.get()})
    if (one != nullptr) out.push_back({one->private_key.get(), one->certificate, true});
  return out;
}

secret_store::secret_store(const std::filesystem::path& data, bool clustered,
                           std::function<bool()> enabled)
    : ring_(data / key_file_name),
      mirror_(gateway::cluster_wide_address(clustered, "secret_set", actors::secret_set::its_id),
              data / "secret-store", std::move(enabled),
              [this](gateway::actor_mirror::version at, const bytes& table) {
                auto next = std::make_shared<const secret_set::StateT>(
                    table.empty() ? secret_set::StateT()
                                  : endpoints::unpack_table<secret_set::StateT>(table));
                const std::lock_guard lock(mutex_);
                state_ = std::move(next);
                exchange_.set_version(at);
              }),
      exchange_(ring_, mirror_) {
  (void)ring_.synchronize();  // the exchange repeats it, and logs a failure
  mirror_.load_copy();
}

void secret_store::start(engine_api& api, const peer_access& peers) {
  engine_.attach(api);
  exchange_.start(peers);
  mirror_.start(api);
}

void secret_store::stop() {
  stopping_ = true;
  engine_.stop();
  exchange_.stop();
  mirror_.stop();
}

secret_state secret_store::state() const {
  const std::lock_guard lock(mutex_);
  return state_;
}

result<std::optional<std::string>> secret_store::find(const std::string& name) const {
  const auto known = state();
  if (!known) return error{"node.not_ready", "This node has not read the cluster's secrets yet."};
  const auto found = std::ranges::find(known->secrets, name, &secret_set::SecretT::name);
  if (found == known->secrets.end()) return std::optional<std::string>();
  if (auto value = ring_.decrypt(*found->value, name)) return value;
  return error{"config.invalid",
               "this node lacks the key of the secret " + name + "; put your copy of " +
                   key_file_name +
                   " into the data directory of a running node, or run `millrace secret set " +
                   name + "` again"};
}

result<secret_state> secret_store::read() {
  const auto view = engine_.read(home(), consistency::linearizable);
  if (!view && view.error().code != "actor.unknown" && view.error().code != "plant.unknown")
    return view.error();
  if (view && !view->quarantined.empty()) return error{"actor.quarantined", view->quarantined};
  if (!view || view->state.empty()) return secret_state(std::make_shared<secret_set::StateT>());
  mirror_.apply(*view);
  return state();
}

bool secret_store::wait_for_peers(const std::function<bool(const node_holdings&)>& reached) {
  const auto deadline = std::chrono::steady_clock::now() + peer_wait_max;
  exchange_.announce();
  while (!stopping_ && std::chrono::steady_clock::now() < deadline) {
    const auto all = exchange_.holders();
    if (std::all_of(all.begin() + 1, all.end(), [&](const holder& one) {
          return !one.up || (one.holdings && reached(*one.holdings));
        }))
      return true;
    std::this_thread::sleep_for(peer_wait_step);
  }
  return false;
}

/// A node that has just joined must not create a key while the cluster's key is on its way.
result<void> secret_store::collect_keys() {
  const auto is_collected = [this](const node_holdings& theirs) {
    return std::ranges::includes(ring_.saved_ids(), theirs.key_ids);
  };
  if (auto usable = ring_.synchronize(); !usable) return usable;
  wait_for_peers(is_collected);
  if (!holds_for_a_peer(exchange_.holders(), is_collected)) return no_second_node();
  return {};
}

result<std::string> secret_store::share(const result<std::string>& key_id) {
  if (!key_id) return key_id;
  const auto has_it = [&](const node_holdings& theirs) { return theirs.key_ids.contains(*key_id); };
  wait_for_peers(has_it);
  if (!holds_for_a_peer(exchange_.holders(), has_it)) return no_second_node();
  return key_id;
}

result<std::string> secret_store::usual_key(const secret_set::StateT& current) {
  const auto in_use = [&]() -> std::optional<std::string> {
    const auto saved = ring_.saved_ids();
    for (const auto& one : current.secrets)
      if (saved.contains(one.value->key_id)) return one.value->key_id;
    return std::nullopt;
  };
  if (auto id = in_use()) return *id;
  if (const auto collected = collect_keys(); !collected) return collected.error();
  if (auto id = in_use()) return *id;
  std::unique_lock lock(choice_mutex_);
  auto saved = ring_.saved_ids();
  for (const auto& id : current.retired_keys) saved.erase(id);
  const auto chosen = saved.empty() ? ring_.create() : result<std::string>(*saved.begin());
  lock.unlock();
  return share(chosen);
}

result<std::string> secret_store::new_key() {
  if (const auto collected = collect_keys(); !collected) return collected.error();
  return share(ring_.create());
}

result<secret_state> secret_store::change(request command) {
  if (home().plant != system_plant) {
    const auto made = engine_.call<void>(
        [this](engine_api& api, auto cb) { api.create_plant(home().plant, std::move(cb)); });
    if (!made) return made.error();
  }
  if (const auto done = engine_.execute(std::move(command)); !done) return done.error();
  auto now = read();
  // After a crash, the node uses its copy until it has read the set again.
  mirror_.save_copy();
  const auto own = exchange_.holders().front().holdings->version;
  if (now) wait_for_peers([&](const node_holdings& theirs) { return theirs.version >= own; });
  return now;
}

}  // namespace millrace::secrets
