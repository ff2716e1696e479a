// What an operator may tell a cluster: commands to the actors of its system group. Whether a node
// can go, and how plants spread best, is worked out from what the cluster looks like now.
#include <map>
#include <memory>
#include <mutex>
#include <utility>

#include "cluster/api/each_reply.hpp"
#include "nodes/common/path.hpp"
#include "nodes/gateway/admin/cluster.hpp"
#include "nodes/gateway/answers.hpp"
#include "nodes/gateway/operator_request.hpp"
#include "schemas/system/placement_kind.hpp"

namespace millrace::gateway {

namespace {

constexpr std::int64_t node_max = 65'535;

address system_actor(const char* kind, std::string id) {
  return {std::string(system_plant), kind, std::move(id)};
}

/// Only when all its plants find other nodes.
void remove_node(core& g, const call_ptr& c, const std::string& node) {
  g.cluster->look(on_thread_of<cluster_view>(c, [&g, c, node](result<cluster_view> view) {
    if (!view) return c->fail(view.error());
    std::vector<placed_node> nodes;
    for (auto& n : view->nodes) nodes.push_back(std::move(n.node));
    const auto number = static_cast<node_number>(parse_number(node, node_max));
    if (const auto may = may_leave(std::move(nodes), std::move(view->plants), number); !may)
      return c->fail(may.error());
    post_command(g, c, system_actor("node", node), "leave");
  }));
}

/// Moves that are sent together, and their one answer.
struct spreading {
  std::mutex mutex;
  std::map<std::string, wanted_members, std::less<>> plants;
  std::map<std::string, std::string> refused;  // why
  std::size_t open = 0;
};

void answer_spread(const call_ptr& c, const spreading& all) {
  std::string out;
  {
    json_object o(out);
    json_array moves(o.key("moves"));
    for (const auto& [plant, to] : all.plants) {
      json_object one(moves.next());
      one.text("plant", plant);
      {
        json_array voters(one.key("voters"));
        for (const auto v : to.voters) voters.next() += std::to_string(v);
      }
      if (const auto no = all.refused.find(plant); no != all.refused.end())
        one.text("refused", no->second);
    }
  }
  c->json(200, std::move(out));
}

void send_moves(core& g, const call_ptr& c, const std::shared_ptr<spreading>& all,
                const std::string& reason) {
  namespace kind = millrace::placement;
  const auto done =
      on_thread_of<void>(c, [c, all](const result<void>&) { answer_spread(c, *all); });
  for (const auto& [plant, to] : all->plants) {
    kind::MoveT move;
    move.voters = to.voters;
    move.standbys = to.standbys;
    move.reason = reason;
    submit_one(g.engine,
               operator_request<kind::schema>(g, c, system_actor("placement", plant), move),
               [all, plant = plant, done](const reply& answer) {
                 bool last = false;
                 {
                   const std::scoped_lock lock(all->mutex);
                   if (!answer.code.empty())
                     all->refused[plant] = answer.code + ": " + answer.detail;
                   last = --all->open == 0;
                 }
                 if (last) done({});
               });
  }
}

/// Every plant's leader takes a few of them there at a time.
void rebalance(core& g, const call_ptr& c) {
  const auto body = object_in(c);
  if (!body) return;
  auto reason = body->text("reason");
  if (reason.empty() || reason.size() > 1000)
    return c->fail({"request.invalid", "a reason is needed", {{"/reason", "1-1000 bytes"}}});
  g.cluster->look(on_thread_of<cluster_view>(c, [&g, c, reason](result<cluster_view> view) {
    if (!view) return c->fail(view.error());
    std::vector<placed_node> nodes;
    for (auto& n : view->nodes) nodes.push_back(std::move(n.node));
    auto all = std::make_shared<spreading>();
    all->plants = spread(nodes, std::move(view->plants));
    all->open = all->plants.size();
    if (all->open == 0) return answer_spread(c, *all);
    send_moves(g, c, all, reason);
  }));
}

}  // namespace

void post_cluster(core& g, const call_ptr& c) {
  const auto& s = c->target.segments;
  if (refused_for_operators(c)) return;
  const error unknown{"route.unknown",
                      "nodes are drained, resumed and removed, plants moved, "
                      "upgrades finished"};
  if (g.cluster == nullptr)
    return c->fail({"route.unknown", "this node is alone: its configuration has no [cluster]"});
  if (s.size() == 3 && s[2] == "rebalance") return rebalance(g, c);
  if (s.size() == 3 && s[2] == "upgrade")
    return post_command(g, c, system_actor("upgrade", "cluster"), "complete");
  if (s.size() == 5 && s[2] == "plants" && s[4] == "move" &&
      (s[3] == system_plant || is_plant_name(s[3])))
    return post_command(g, c, system_actor("placement", s[3]), "move");
  if (s.size() != 5 || s[2] != "nodes" || parse_number(s[3], node_max) < 1) return c->fail(unknown);
  if (s[4] == "remove") return remove_node(g, c, s[3]);
  if (s[4] == "drain" || s[4] == "resume")
    return post_command(g, c, system_actor("node", s[3]), s[4]);
  c->fail(unknown);
}

}  // namespace millrace::gateway
