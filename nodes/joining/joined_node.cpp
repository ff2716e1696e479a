// The file, the request to the cluster, and which of configuration, file and token counts.
#include "nodes/joining/joined_node.hpp"

#include <spdlog/spdlog.h>

#include <algorithm>
#include <chrono>
#include <fstream>
#include <iterator>
#include <thread>

#include "cluster/api/custom_kinds.hpp"
#include "cluster/base/directory_lock.hpp"
#include "cluster/base/durable_file.hpp"
#include "cluster/transport/curve_key.hpp"
#include "nodes/common/json_value.hpp"
#include "nodes/http/http_client.hpp"
#include "nodes/joining/authority.hpp"
#include "nodes/joining/join_token.hpp"

namespace millrace::joining {
namespace {

namespace fs = std::filesystem;

constexpr auto ask_at_most = std::chrono::seconds(30);  // while nobody answers, or nobody leads
constexpr auto ask_every = std::chrono::milliseconds(500);

error refused(std::string why) { return {"directory.refused", std::move(why)}; }

json_value to_json(const std::vector<cluster_peer_config>& all) {
  auto peers = json_value::make_array();
  for (const auto& p : all)
    peers.push(json_value::make_object({{"node", p.node},
                                        {"consensus", p.consensus},
                                        {"bulk", p.bulk},
                                        {"public_key", p.public_keys.front()}}));
  return peers;
}

json_value to_json(const joined_node& n) {
  return json_value::make_object({{"admitted", n.admitted},
                                  {"cluster", n.cluster},
                                  {"node", n.node},
                                  {"instead_of", n.instead_of},
                                  {"invitation", n.invitation},
                                  {"secret_key", n.secret_key},
                                  {"peers", to_json(n.peers)}});
}

std::uint64_t number(const json_value& of, std::string_view key) {
  const auto* found = of.find(key);
  return found == nullptr ? 0 : static_cast<std::uint64_t>(found->integer());
}

std::vector<cluster_peer_config> peers_in(const json_value& list) {
  std::vector<cluster_peer_config> out;
  for (const auto& p : list.items())
    out.push_back(
        {number(p, "node"), {}, p.text("consensus"), p.text("bulk"), {p.text("public_key")}});
  return out;
}

/// The directory says who the node is; the configuration where it listens.
result<void> take(node_config& c, const joined_node& n) {
  auto& to = c.cluster;
  if (to.node != 0 && to.node != n.node && to.node != n.instead_of)
    return refused(c.data + " belongs to node " + std::to_string(n.node) +
                   ", the configuration is of node " + std::to_string(to.node) +
                   ": give each its own directory");
  if (!to.name.empty() && to.name != n.cluster)
    return refused(c.data + " belongs to cluster " + n.cluster + ", not " + to.name);
  to.name = n.cluster;
  to.node = n.node;
  to.secret_key = n.secret_key;
  to.peers = n.peers;
  to.founders.clear();
  to.joined = true;
  return {};
}

/// One node's answer; nothing when another one, or a later moment, may do better.
std::optional<result<json_value>> answer_of(const result<http_answer>& got, error& last) {
  if (!got) return last = got.error(), std::nullopt;
  if (got->status == 200) return json_value::parse(got->body);
  const auto body = json_value::parse(got->body);
  const auto code = body ? body->text("code") : std::string();
  last = {code.empty() ? "client.connection" : code,
          code.empty() ? "HTTP status " + std::to_string(got->status) : body->text("detail")};
  const bool final = got->status >= 400 && got->status < 500 && got->status != 429 && !code.empty();
  return final ? std::optional<result<json_value>>(last) : std::nullopt;
}

/// A node or its load balancer may serve a company certificate instead of one from the cluster's
/// CA.
result<http_answer> send_with_either_ca(http_client& client, http_request post) {
  auto first = client.send(post);
  if (first || post.tls.ca_file.empty()) return first;
  post.tls.ca_file.clear();
  auto second = client.send(post);
  return second ? second : first;
}

result<json_value> ask(const node_config& c, const join_token& token, const join_request& r,
                       const std::string& invitation) {
  auto kinds = json_value::make_array();
  for (const auto& name : custom_kind_names()) kinds.push(name);
  const auto body = json_value::make_object({{"cluster", r.cluster},
                                             {"node", r.node},
                                             {"invitation", invitation},
                                             {"region", r.region},
                                             {"consensus", r.consensus},
                                             {"bulk", r.bulk},
                                             {"public_key", r.public_key},
                                             {"kinds", std::move(kinds)},
                                             {"auto_replicate", !c.gateway.authority_file.empty()},
                                             {"signature", sign(r, token.secret)}})
                        .dump();
  http_request post{"POST", {}, {{"Content-Type", "application/json"}}, body, 5'000};
  if (!token.ca_certificate.empty()) {
    post.tls.ca_file = c.data + "/invitation-ca.pem";
    if (auto kept = replace_file(post.tls.ca_file, token.ca_certificate); !kept)
      return kept.error();
  }
  const auto end = std::chrono::steady_clock::now() + ask_at_most;
  http_client client;
  error last;
  while (true) {
    for (const auto& url : token.urls) {
      post.url = url + "/v1/cluster/join";
      const auto got = send_with_either_ca(client, post);
      if (auto done = answer_of(got, last)) return *done;
      last.detail = url + ": " + last.detail;
    }
    if (std::chrono::steady_clock::now() >= end) return last;
    std::this_thread::sleep_for(ask_every);
  }
}

result<void> keep_authority(const node_config& c, const join_token& token,
                            const json_value& admission, const std::string& secret_key) {
  if (c.gateway.authority_file.empty()) return {};
  const auto authority =
      certificate_authority::unseal(admission.text("sealed_authority"), secret_key);
  if (!authority) return authority.error();
  // During a rotation the invitation has both certificates.
  if (token.ca_certificate.find(authority->certificate()) == std::string::npos)
    return error{"config.invalid",
                 "The cluster's certificate authority differs from the one in the invitation."};
  return replace_file(c.gateway.authority_file, authority->pem());
}

/// Who asked and did not hear asks again with the same key, which the cluster may have by now.
result<void> join(node_config& c) {
  const auto token = parse_token(c.cluster.join);
  if (!token) return token.error();
  const auto& mine = c.cluster;
  if (!mine.name.empty() && mine.name != token->cluster)
    return error{"config.invalid", "the token is of cluster " + token->cluster +
                                       ", the configuration of " + mine.name};
  if (auto made = make_directory(c.data); !made) return made;
  // Two processes in one directory would ask with two keys. The engine locks it anew.
  const auto mine_alone = directory_lock::acquire(c.data, "lock");
  if (!mine_alone) return mine_alone.error();
  if (holds_data(c.data))
    return refused(c.data +
                   " holds the data of a node, and joining needs an empty directory. Move it away, "
                   "or start without the token");
  auto begun = read_joined(c.data);
  if (!begun) return begun.error();
  joined_node n;
  n.invitation = invitation_of(token->secret);
  if (*begun && (*begun)->invitation == n.invitation) n = std::move(**begun);
  n.cluster = token->cluster;
  n.node = token->node;
  n.instead_of = mine.node;
  n.peers = token->peers;
  if (n.secret_key.empty()) n.secret_key = make_curve_key().secret_key;
  const auto key = curve_key_of(n.secret_key);
  if (!key) return key.error();
  if (auto kept = write_joined(c.data, n); !kept) return kept;
  const join_request request{n.cluster,      n.node,    mine.region,
                             mine.consensus, mine.bulk, key->public_key};
  const auto admission = ask(c, *token, request, n.invitation);
  if (!admission) return admission.error();
  if (auto kept = keep_authority(c, *token, *admission, n.secret_key); !kept) return kept;
  n.admitted = true;
  if (auto kept = write_joined(c.data, n); !kept) return kept;
  return take(c, n);
}

}  // namespace

result<std::optional<joined_node>> read_joined(const fs::path& data) {
  const auto file = data / joined_file;
  std::ifstream in(file, std::ios::binary);
  if (std::error_code failed; !in && (fs::exists(file, failed) || failed))
    return refused("cannot read " + file.string());
  if (!in) return std::optional<joined_node>();
  const std::string text{std::istreambuf_iterator<char>(in), {}};
  const auto all = json_value::parse(text);
  joined_node n;
  if (all) {
    n.admitted = all->find("admitted") != nullptr && all->find("admitted")->truth();
    n.cluster = all->text("cluster");
    n.node = number(*all, "node");
    n.instead_of = number(*all, "instead_of");
    n.invitation = all->text("invitation");
    n.secret_key = all->text("secret_key");
    if (const auto* peers = all->find("peers")) n.peers = peers_in(*peers);
  }
  if (!all || n.node == 0 || !is_curve_key(n.secret_key))
    return refused(file.string() +
                   " is damaged, so this node's identity is unknown. Restore your copy of it");
  return std::optional(std::move(n));
}

result<void> write_joined(const fs::path& data, const joined_node& node) {
  if (auto made = make_directory(data); !made) return made;
  return replace_file(data / joined_file, to_json(node).dump() + '\n');
}

bool holds_data(const fs::path& directory) {
  std::error_code ignored;
  return fs::exists(directory / "identity", ignored) ||
         fs::exists(directory / "journal", ignored) || fs::exists(directory / "state", ignored);
}

result<void> check_data_is_present(const node_config& c) {
  if (!c.cluster.set_up || !c.cluster.join.empty() || holds_data(c.data)) return {};
  // After `join`, that file is all that the first start finds. The peers refuse any later one.
  const auto known = read_joined(c.data);
  if (!known) return known.error();
  if (*known && (*known)->admitted) return {};
  return refused(
      "This node belongs to cluster " + c.cluster.name + ", but " + c.data +
      " has no data, so it does not start. If the disk is not mounted, mount it. If the data is "
      "lost and other nodes still work, replace this node: move its configuration directory away, "
      "run `millrace join` with a new invitation, then `millrace cluster remove-node` for its old "
      "number (\"Replace a node\" in operations/troubleshoot.md). If no other node has the data, "
      "run `millrace cluster restore` (operations/backup.md).");
}

result<void> enter_cluster(node_config& c) {
  if (c.data.empty()) return {};  // check_config says so
  auto known = read_joined(c.data);
  if (!known) return known.error();
  const bool asks = !c.cluster.join.empty();
  if (!c.cluster.given) {
    if (!asks && !*known) return {};
    return error{"config.invalid",
                 "a node of a cluster needs [cluster] with consensus and bulk: where it listens"};
  }
  if (!*known || !(*known)->admitted) {
    if (asks) return join(c);
    if (c.cluster.node != 0) return {};
    return error{"config.invalid",
                 c.data +
                     " is of no cluster, and [cluster] names no node: start it once with "
                     "--join TOKEN, which `millrace cluster invite` prints at a running node"};
  }
  if (asks) {
    const auto token = parse_token(c.cluster.join);
    if (token && invitation_of(token->secret) != (*known)->invitation)
      return refused(c.data + " belongs to node " + std::to_string((*known)->node) +
                     ", which joined with another token: a new node needs an empty directory");
  }
  return take(c, **known);
}

peers_on_disk::peers_on_disk(const node_config& config)
    : data_(config.data), joined_(config.cluster.joined) {
  (joined_ ? last_ : configured_) = config.cluster.peers;
  std::ifstream in(data_ / peers_file, std::ios::binary);
  if (joined_ || !in) return;
  if (const auto list = json_value::parse(std::string{std::istreambuf_iterator<char>(in), {}}))
    last_ = peers_in(*list);
  else
    spdlog::warn("{} is damaged and is ignored", (data_ / peers_file).string());
}

void peers_on_disk::tick(std::vector<cluster_peer_config> peers) {
  if (peers.empty()) return;
  std::erase_if(peers, [this](const auto& p) {
    return std::ranges::count(configured_, p.node, &cluster_peer_config::node) > 0;
  });
  if (peers == last_) return;
  result<void> done;
  if (joined_) {
    auto kept = read_joined(data_);
    if (!kept || !*kept) return;
    (*kept)->peers = peers;
    done = write_joined(data_, **kept);
  } else {
    done = replace_file(data_ / peers_file, to_json(peers).dump() + '\n');
  }
  if (!done) spdlog::warn("{}: {}", done.error().code, done.error().detail);
  last_ = std::move(peers);
}

}  // namespace millrace::joining
