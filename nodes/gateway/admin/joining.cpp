// Both are commands to the node actor of the system group, which decides.
#include "nodes/gateway/admin/joining.hpp"

#include <algorithm>
#include <map>
#include <memory>
#include <utility>

#include "cluster/api/custom_kinds.hpp"
#include "cluster/transport/curve_key.hpp"
#include "nodes/gateway/answers.hpp"
#include "nodes/gateway/operator_request.hpp"
#include "nodes/gateway/routes/route_table.hpp"
#include "nodes/joining/authority.hpp"
#include "nodes/joining/join_token.hpp"
#include "nodes/services/secrets/certificate_keeper.hpp"
#include "schemas/system/node_kind.hpp"
#include "schemas/system/upgrade_kind.hpp"

namespace millrace::gateway {
namespace {

namespace kind = millrace::node;

constexpr std::int64_t node_max = 65'535;
constexpr std::int64_t valid_s_min = 60, valid_s_default = 3'600, valid_s_max = 7 * 86'400;
constexpr std::size_t peers_in_token = 8;  // a terminal reads lines of up to 4,096 bytes
constexpr std::size_t urls_max = 8;
constexpr int numbers_tried = 256;  // kept for others, or given back

template <class CommandT>
void tell_node(core& g, const call_ptr& c, std::uint64_t number, const CommandT& command,
               principal from, std::function<void(reply)> then) {
  auto r = operator_request<kind::schema>(
      g, c, {std::string(system_plant), "node", std::to_string(number)}, command);
  r.from = std::move(from);
  g.commands.push(*c->exchange, std::move(r), std::move(then), c->exchange);
}

void refuse(core& g, const call_ptr& c, const reply& r) {
  c->fail({r.code, r.detail}, title_of(g.model, r.code), r.retry_after_s);
}

/// The new node accepts only these peers until it has read the system group from that group's
/// leader. So the leader is among them, with as many other nodes as fit, in case it changes.
std::vector<cluster_peer_config> peers_of(const cluster_surroundings& around) {
  auto nodes = around.nodes;
  std::erase_if(nodes, [](const auto& n) { return n.public_key.empty(); });
  std::ranges::stable_sort(nodes, {}, [&](const auto& n) {
    return n.node == around.self ? 0 : n.node == around.leader ? 1 : n.up ? 2 : 3;
  });
  nodes.resize(std::min(nodes.size(), peers_in_token));
  std::vector<cluster_peer_config> out;
  for (const auto& n : nodes) out.push_back({n.node, {}, n.consensus, n.bulk, {n.public_key}});
  return out;
}

struct invitation {
  joining::join_token token;
  kind::InviteT command;
  int tries = 0;
};

/// The lowest number above all nodes that nobody was promised.
void keep_number(core& g, const call_ptr& c, std::shared_ptr<invitation> i) {
  tell_node(g, c, i->token.node, i->command, c->who.who, [&g, c, i](const reply& r) {
    if (r.code == "node.number_taken" && ++i->tries < numbers_tried) {
      ++i->token.node;
      return keep_number(g, c, i);
    }
    if (!r.code.empty()) return refuse(g, c, r);
    std::string out;
    json_object(out)
        .text("token", joining::to_text(i->token))
        .number("node", i->token.node)
        .number("valid_s", i->command.valid_s);
    c->json(200, std::move(out));
  });
}

/// Null in a cluster without a certificate authority.
const secrets::certificate_keeper* keeper_of_authority(const core& g) {
  return g.options.authority_file.empty() ? nullptr : g.services.get<secrets::certificate_keeper>();
}

/// The authority is encrypted to the admitted key, so a used invitation cannot retrieve it.
void send_admission(const core& g, const call_ptr& c, std::uint64_t number,
                    const std::string& public_key) {
  auto out = json_value::make_object({{"node", number}});
  if (const auto* keeper = keeper_of_authority(g)) {
    const auto authority = keeper->authority();
    if (!authority) return c->fail(authority.error());
    const auto sealed = authority->seal(public_key);
    if (!sealed) return c->fail(sealed.error());
    out.set("sealed_authority", *sealed);
  }
  c->json(200, out.dump());
}

/// Reads what the system group knows of the nodes' binaries, or fails the call.
void read_versions(core& g, const call_ptr& c,
                   const std::function<void(const millrace::upgrade::StateT&)>& then) {
  const auto unpack = [c, then](const result<actor_view>& got) {
    if (!got && got.error().code != "actor.unknown") return c->fail(got.error());
    millrace::upgrade::StateT versions;
    if (got && !got->state.empty())
      flatbuffers::GetRoot<millrace::upgrade::State>(got->state.data())->UnPackTo(&versions);
    then(versions);
  };
  g.engine.read({std::string(system_plant), "upgrade", "cluster"}, consistency::leader,
                on_thread_of<actor_view>(c, unpack));
}

/// `kinds`: the custom kinds of the joining node's binary.
void admit_node(core& g, const call_ptr& c, std::uint64_t number, const kind::AdmitT& asked,
                const std::vector<std::string>& kinds) {
  read_versions(g, c, [&g, c, number, asked, kinds](const millrace::upgrade::StateT& versions) {
    auto admit = asked;
    admit.missing_kinds = missing_kinds(versions.kinds, kinds);
    const principal from{"joining-node-" + std::to_string(number),
                         static_cast<system_set>(1u << static_cast<unsigned>(System::ops)),
                         {}};
    tell_node(g, c, number, admit, from, [&g, c, number, key = admit.public_key](const reply& r) {
      if (!r.code.empty()) return refuse(g, c, r);
      send_admission(g, c, number, key);
    });
  });
}

void get_custom_kinds(core& g, const call_ptr& c) {
  if (g.cluster == nullptr)
    return c->fail({"route.unknown", "This node is not part of a cluster."});
  read_versions(g, c, [&g, c](const millrace::upgrade::StateT& versions) {
    const auto members = g.cluster->around().nodes;
    std::map<std::string, json_value::array> installed;
    for (const auto& program : versions.programs)
      if (std::ranges::count(members, program->node, &placed_node::node) != 0)
        for (const auto& name : program->kinds) installed[name].emplace_back(program->node);
    auto items = json_value::make_array();
    for (const auto& [name, numbers] : installed)
      items.push(
          json_value::make_object({{"kind", name},
                                   {"enabled", std::ranges::count(versions.kinds, name) != 0},
                                   {"nodes", numbers}}));
    c->json(200, json_value::make_object({{"items", std::move(items)}}).dump());
  });
}

}  // namespace

void add_custom_kind_routes(route_table& routes) {
  routes.add({.route = "GET /v1/cluster/kinds",
              .summary = "List custom kinds and connectors, and the nodes that have them",
              .needs = api::access::operator_read,
              .plants = api::scope::cluster,
              .response = "{items: {kind, enabled: boolean, nodes: integer[]}[]}"},
             get_custom_kinds);
}

void post_invitation(core& g, const call_ptr& c, const std::string& cluster) {
  const auto body = object_in(c);
  if (!body) return;
  auto i = std::make_shared<invitation>();
  if (const auto* urls = body->find("urls"))
    for (const auto& url : urls->items()) i->token.urls.push_back(url.text());
  const bool sound = std::ranges::all_of(i->token.urls, [](const auto& url) {
    return url.size() <= 200 && (url.starts_with("http://") || url.starts_with("https://"));
  });
  if (i->token.urls.empty() || i->token.urls.size() > urls_max || !sound)
    return c->fail({"request.invalid",
                    "an invitation needs the URLs at which the new node reaches this cluster",
                    {{"/urls", "one to eight http:// or https:// addresses"}}});
  const auto* valid = body->find("valid_s");
  const auto valid_s = valid != nullptr ? valid->integer() : valid_s_default;
  if (valid_s < valid_s_min || valid_s > valid_s_max)
    return c->fail({"request.invalid",
                    "The token's lifetime must be between one minute and one week.",
                    {{"/valid_s", "60 to 604800"}}});
  if (const auto* keeper = keeper_of_authority(g)) {
    if (const auto usable = keeper->authority(); !usable) return c->fail(usable.error());
    const auto trusted = keeper->trusted_certificates();
    if (!trusted) return c->fail(trusted.error());
    i->token.ca_certificate = *trusted;
  }
  const auto around = g.cluster->around();
  i->token.cluster = cluster;
  i->token.secret = joining::make_secret();
  i->token.peers = peers_of(around);
  for (const auto& n : around.nodes) i->token.node = std::max(i->token.node, n.node);
  ++i->token.node;
  i->command.invitation = joining::invitation_of(i->token.secret);
  i->command.valid_s = static_cast<std::uint32_t>(valid_s);
  keep_number(g, c, std::move(i));
}

void post_join(core& g, const call_ptr& c, const std::string& cluster) {
  const auto body = object_in(c);
  if (!body) return;
  joining::join_request r;
  r.cluster = body->text("cluster");
  const auto number = parse_number(body->text("node"), node_max);
  r.node = number > 0 ? static_cast<std::uint64_t>(number) : 0;
  r.region = body->text("region");
  r.consensus = body->text("consensus");
  r.bulk = body->text("bulk");
  r.public_key = body->text("public_key");
  kind::AdmitT admit;
  admit.invitation = body->text("invitation");
  if (r.cluster != cluster || g.cluster == nullptr)
    return c->fail({"node.token_unknown", "The token belongs to another cluster."},
                   title_of(g.model, "node.token_unknown"));
  if (r.node == 0 || !is_curve_key(r.public_key) || r.consensus.empty() || r.bulk.empty() ||
      r.consensus.size() > 200 || r.bulk.size() > 200 || r.region.size() > 80)
    return c->fail({"request.invalid", "a node joins with number, addresses and key"});
  if (!joining::is_signed(r, admit.invitation, body->text("signature")))
    return c->fail({"auth.invalid", "the request is not signed with its token"});
  admit.region = r.region;
  admit.consensus = r.consensus;
  admit.bulk = r.bulk;
  admit.public_key = r.public_key;
  admit.auto_replicate = body->text("auto_replicate") == "true";
  std::vector<std::string> kinds;
  if (const auto* names = body->find("kinds"))
    for (const auto& name : names->items()) kinds.push_back(name.text());
  admit_node(g, c, r.node, admit, kinds);
}

}  // namespace millrace::gateway
