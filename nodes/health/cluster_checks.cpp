// Checks of nodes, quorums and replicas, all from the response of GET /v1/cluster.
#include <algorithm>
#include <cstdlib>
#include <map>
#include <set>

#include "cluster/api/placement.hpp"
#include "cluster/feature_level.hpp"
#include "nodes/health/cluster_json.hpp"
#include "nodes/health/doctor.hpp"

namespace millrace::health {
namespace {

constexpr std::int64_t lag_noted = 10'000;  // entries

/// "node 2", "nodes 1,2,3".
std::string nodes_named(const std::string& list) {
  return (list.find(',') == std::string::npos ? "node " : "nodes ") + list;
}

std::string listed(const std::vector<std::string>& all) {
  std::string out;
  for (const auto& one : all) out += (out.empty() ? "" : ",") + one;
  return out;
}

/// It is up, and the others take what it says.
bool works(const json_value& node) {
  return truth(node, "up") && (node.text("refused").empty() || truth(node, "has_vote"));
}

std::string move_command(const json_value& plant, const std::vector<std::string>& to,
                         const std::vector<std::string>& standbys, const std::string& reason) {
  return "`millrace plant move " + plant.text("plant") + " --to " + listed(to) +
         (standbys.empty() ? "" : " --standby " + listed(standbys)) + " --reason '" + reason + "'`";
}

/// Nodes that can carry the plant: those that do, then those of its region, the others, standbys.
std::vector<std::string> able_nodes(const json_value& cluster, const json_value& plant) {
  std::vector<std::pair<int, std::string>> able;
  const auto region = plant.text("region");
  for (const auto& n : items(cluster, "nodes")) {
    const auto number = n.text("node");
    const bool carries = has_node(carriers(plant), number);
    const bool placed =
        has_node(items(plant, "voters"), number) || has_node(items(plant, "standbys"), number);
    if (!works(n) || truth(n, "leaving") || (truth(n, "drained") && !placed)) continue;
    const int rank = carries                                         ? 0
                     : has_node(items(plant, "standbys"), number)    ? 3
                     : !region.empty() && n.text("region") != region ? 2
                                                                     : 1;
    able.emplace_back(rank, number);
  }
  std::ranges::stable_sort(able, {}, &std::pair<int, std::string>::first);
  std::vector<std::string> out;
  out.reserve(able.size());
  for (auto& [rank, number] : able) out.push_back(std::move(number));
  return out;
}

/// The command that gives a plant three voters or five that work; empty when nodes are too few, or
/// it has them.
std::string full_move(const json_value& cluster, const json_value& plant,
                      const std::string& reason) {
  auto to = able_nodes(cluster, plant);
  const std::size_t wanted = carriers(plant).size() > 3 ? 5 : 3;
  if (to.size() < wanted) return {};
  to.resize(wanted);
  if (std::ranges::all_of(to, [&](const auto& n) { return has_node(carriers(plant), n); }))
    return {};
  std::ranges::sort(to, {}, [](const auto& n) { return std::pair(n.size(), n); });
  std::vector<std::string> standbys;
  for (const auto& s : items(plant, "standbys"))
    if (std::ranges::find(to, s.text()) == to.end()) standbys.push_back(s.text());
  return move_command(plant, to, standbys, reason);
}

/// What is to be done about a plant of one voter or two.
std::string more_voters(const json_value& cluster, const json_value& plant) {
  if (const auto move = full_move(cluster, plant, "more nodes"); !move.empty())
    return move + " gives it three voters";
  const std::string more =
      "it gets three voters once three nodes take plants: start, resume or add one";
  const auto able = able_nodes(cluster, plant);
  const auto& now = carriers(plant);
  const bool copied = std::ranges::any_of(items(plant, "standbys"),
                                          [&](const auto& s) { return !has_node(now, s.text()); });
  if (now.size() != 1 || able.size() < 2 || copied) return more;
  return move_command(plant, {able[0]}, {able[1]}, "a copy") + " gives it a copy; " + more;
}

/// One voter or two, where there are nodes for three.
bool find_too_few(const json_value& p, const json_value& cluster, std::vector<std::string>& out) {
  const auto& voters = carriers(p);
  const auto nodes = std::ranges::count_if(items(cluster, "nodes"), [](const auto& n) {
    return !truth(n, "leaving") && n.text("refused").empty();
  });
  if (voters.size() > 2 || nodes < 3 || p.find("move") != nullptr) return false;
  auto name = p.text("plant");
  if (name == system_plant) name += ", which knows nodes and plants,";
  const auto carried_by = joined(voters);
  const auto& placed = items(p, "voters");
  if (voters.size() == 2)
    out.push_back(name + " has only nodes " + carried_by +
                  ", so that neither may fail: " + more_voters(cluster, p));
  else if (placed.size() > 1)
    out.push_back(name + " is hosted by node " + carried_by +
                  " alone since the failover: it gets " + nodes_named(joined(placed)) +
                  " back when they are all up; when they are gone for good, " +
                  more_voters(cluster, p));
  else
    out.push_back(name + " is hosted by node " + carried_by +
                  " alone, and lost with it: " + more_voters(cluster, p));
  return true;
}

/// A move to three voters or more has not made the plant redundant yet. The leader counts new
/// voters first; they know of it once they are in its term.
bool lacks_new_voters(const json_value& plant) {
  const auto& voters = carriers(plant);
  const auto unaware = [&](const json_value& r) {
    return has_node(voters, r.text("node")) && integer(r, "term") < integer(plant, "term");
  };
  return items(plant, "voters").size() > 2 &&
         (voters.size() < 3 || std::ranges::any_of(items(plant, "replicas"), unaware));
}

/// A node that is up could take the plant over. After a crash it may have applied nothing of its
/// log, so that counts only for the responses of older nodes.
bool has_copy(const json_value& plant) {
  return std::ranges::any_of(items(plant, "replicas"), [](const auto& r) {
    return r.has("partial") ? !truth(r, "partial") : r.text("applied") != "0";
  });
}

bool is_leaving(const json_value& cluster, const std::string& node) {
  const auto* found = item_with(items(cluster, "nodes"), "node", node);
  return found != nullptr && truth(*found, "leaving");
}

/// Who carries the plant, and how many of them may fail.
void find_in_voters(const json_value& p, const json_value& cluster, std::vector<std::string>& out) {
  const auto name = p.text("plant");
  const auto& voters = carriers(p);
  if (voters.empty()) {
    out.push_back(name + ": this node does not know the voters, so it may not know all nodes " +
                  "either. Run the doctor on another node");
    return;
  }
  std::vector<std::string> missing;
  for (const auto& v : voters)
    if (std::ranges::none_of(items(cluster, "nodes"),
                             [&](const auto& n) { return n.text("node") == v.text() && works(n); }))
      missing.push_back(v.text());
  const auto alive = voters.size() - missing.size();
  const auto majority = voters.size() / 2 + 1;
  if (alive < majority) {
    const auto needed = majority - alive;
    const bool all = needed == missing.size();
    out.push_back(
        name + ": " + std::to_string(alive) + " of " + std::to_string(voters.size()) +
        " voters work, it cannot commit before " + (all ? "" : std::to_string(needed) + " of ") +
        nodes_named(listed(missing)) + (needed == 1 ? " is" : " are") + " back" +
        (voters.size() == 1 || (alive == 0 && !items(p, "replicas").empty() && !has_copy(p))
             ? ": no other node has its log"
             : ""));
    return;
  }
  if (p.text("leader").empty())
    out.push_back(name + " has no reachable leader, though enough of " +
                  nodes_named(joined(voters)) +
                  " are up: they elect one within seconds; when they do not, their logs say why");
  else if (const auto* move = p.find("move");
           move != nullptr && move->text("next").starts_with("waits")) {
    const auto other = full_move(cluster, p, "node lost");
    const auto next = move->text("next");
    const auto blocks = [&](const json_value& n) {
      return next == "waits: node " + n.text("node") + " is down";
    };
    const auto down = std::ranges::find_if(items(cluster, "nodes"), blocks);
    const bool start = down != items(cluster, "nodes").end() && !truth(*down, "leaving");
    out.push_back(name + " cannot finish its move, it " + next +
                  (start ? ": start that node" : ": wait and check again") +
                  (other.empty() ? "" : ", or name others with " + other));
  } else if (move != nullptr && lacks_new_voters(p)) {
    out.push_back(name + " is not redundant until its move to " +
                  nodes_named(joined(items(p, "voters"))) + " has finished. Wait, and check again");
    return;
  }
  if (find_too_few(p, cluster, out) || alive != majority || voters.size() == 1) return;
  if (missing.empty()) {
    out.push_back(name + ": no voter may fail: it has only nodes " + joined(voters));
    return;
  }
  // While a majority works, a node that is being removed is replaced without being started.
  const auto absent = nodes_named(listed(missing));
  std::erase_if(missing, [&](const auto& n) { return is_leaving(cluster, n); });
  if (missing.empty()) {
    out.push_back(name + ": no further voter may fail until the cluster has replaced the leaving " +
                  absent + ". Wait, and check again");
    return;
  }
  const auto other = full_move(cluster, p, "node lost");
  out.push_back(name + ": no further voter may fail: bring " + nodes_named(listed(missing)) +
                " back" + (other.empty() ? "" : ", or move the plant away from it with " + other));
}

/// Why the cluster would not let the node go now; empty when it would.
std::string needed(const json_value& cluster, const std::string& node) {
  std::vector<placed_node> nodes;
  for (const auto& n : items(cluster, "nodes")) {
    auto& one = nodes.emplace_back();
    one.node = static_cast<node_number>(integer(n, "node"));
    one.region = n.text("region");
    one.drained = truth(n, "drained");
    one.up = truth(n, "up");
  }
  placed_plants plants;
  for (const auto& p : items(cluster, "plants")) {
    const auto name = p.text("plant");
    if (p.text("leader").empty() && (name == system_plant || has_node(carriers(p), node)))
      return name + " has no leader that could remove it";
    auto& one = plants[name];
    one.region = p.text("region");
    for (const auto& v : items(p, "voters"))
      one.voters.push_back(static_cast<node_number>(v.integer()));
    for (const auto& s : items(p, "standbys"))
      one.standbys.push_back(static_cast<node_number>(s.integer()));
  }
  const auto may = may_leave(std::move(nodes), std::move(plants),
                             static_cast<node_number>(std::strtoul(node.c_str(), nullptr, 10)));
  return may ? std::string() : may.error().detail;
}

void find_in_node(const json_value& n, const json_value& cluster, std::vector<std::string>& out) {
  const auto number = n.text("node");
  if (!truth(n, "up") && !truth(n, "leaving")) {
    const auto why = needed(cluster, number);
    out.push_back("node " + number +
                  " is down: start it again (when it does not start, its log says why)" +
                  (why.empty() ? ", or remove it with `millrace cluster remove-node " + number +
                                     " --reason 'node lost'`"
                               : "; it cannot be given up yet: " + why));
    const auto is_down = [](const auto& other) { return !truth(other, "up"); };
    if (why.empty() && integer(cluster, "generation") > 1 &&
        std::ranges::count_if(items(cluster, "nodes"), is_down) > 1)
      out.back() +=
          ". After a failover, erase its data if you can: removed nodes that start again stop only "
          "when they reach a node that they know";
  }
  if (const auto why = n.text("refused"); !why.empty())
    out.push_back("node " + number + " is refused: " + why);
  if (truth(n, "leaving"))
    out.push_back(
        "node " + number + " leaves (" + n.text("reason") +
        (truth(n, "up")
             ? "): stop it when it is not listed any more"
             : "): it is down, and is removed once its plants have moved. Wait, and check again"));
  else if (truth(n, "drained"))
    out.push_back("node " + number + " is drained (" + n.text("reason") +
                  "): `millrace cluster resume " + number + "` lets it take plants again");
}

/// Who hears nobody knows little of the others, and may be the one that is wrong.
void find_alone(const json_value& cluster, std::vector<std::string>& out) {
  const auto& nodes = items(cluster, "nodes");
  const auto asked = std::ranges::find_if(nodes, [](const auto& n) { return truth(n, "self"); });
  if (asked == nodes.end() || nodes.size() < 2 || asked->has("new_consensus") ||
      std::ranges::any_of(nodes, [](const auto& n) { return truth(n, "up") && !truth(n, "self"); }))
    return;
  out.push_back("node " + asked->text("node") +
                " was asked and reaches none of the others: ask one of them too. If they work and "
                "do not list it, it was removed while it was down: stop it and rejoin with "
                "`millrace cluster invite` and an empty data directory");
}

/// Plants that have no majority without the `lost` nodes, and a copy that could take over.
std::vector<std::string> plants_to_fail_over(const json_value& cluster,
                                             const std::vector<std::string>& lost) {
  std::vector<std::string> out;
  for (const auto& p : items(cluster, "plants")) {
    const auto& voters = carriers(p);
    const auto missing =
        std::ranges::count_if(lost, [&](const auto& n) { return has_node(voters, n); });
    if (p.text("leader").empty() && has_copy(p) && missing > 0 &&
        static_cast<std::size_t>(missing) * 2 >= voters.size())
      out.push_back(p.text("plant"));
  }
  return out;
}

std::string urls_of_survivors(const json_value& cluster) {
  std::string out;
  for (const auto& n : items(cluster, "nodes"))
    if (truth(n, "up")) out += " --url URL_OF_NODE_" + n.text("node");
  return out;
}

/// A region of which no node is left, with the majority of plants that others have copies of.
/// Returns those plants.
std::set<std::string> find_in_regions(const json_value& cluster, std::vector<std::string>& out) {
  std::set<std::string> covered;
  std::map<std::string, std::vector<std::string>> down;
  std::vector<std::string> up;
  for (const auto& n : items(cluster, "nodes")) {
    if (truth(n, "up")) up.push_back(n.text("node"));
    if (!n.text("region").empty()) down[n.text("region")].push_back(n.text("node"));
  }
  for (const auto& [region, nodes] : down) {
    const auto here = [&](const std::string& n) {
      return std::ranges::find(nodes, n) != nodes.end();
    };
    if (up.empty() || std::ranges::any_of(up, here)) continue;
    const auto plants = plants_to_fail_over(cluster, nodes);
    if (plants.empty()) continue;
    covered.insert(plants.begin(), plants.end());
    out.push_back("region " + region + " is down, and with it the majority of " + listed(plants) +
                  ": start " + nodes_named(listed(nodes)) +
                  " again. When the region is lost for good, `millrace region failover " + region +
                  urls_of_survivors(cluster) +
                  " --reason 'region lost' --dry-run` shows what the surviving nodes have; without "
                  "--dry-run they take over");
  }
  return covered;
}

/// Plants that have lost their majority and still have a copy, apart from those in `covered`.
void find_lost_majority(const json_value& cluster, const std::set<std::string>& covered,
                        std::vector<std::string>& out) {
  std::vector<std::string> down;
  for (const auto& n : items(cluster, "nodes")) {
    if (n.has("new_consensus")) return;  // the nodes may only be unable to connect
    if (!truth(n, "up")) down.push_back(n.text("node"));
  }
  auto plants = plants_to_fail_over(cluster, down);
  std::erase_if(plants, [&](const auto& p) { return covered.contains(p); });
  if (plants.empty()) return;
  out.push_back(
      "the majority of " + listed(plants) + " is down: start " + nodes_named(listed(down)) +
      " again. If that is impossible, `millrace cluster failover --lost " + listed(down) +
      urls_of_survivors(cluster) +
      " --reason 'nodes lost' --dry-run` shows how the surviving nodes can take over, and what may "
      "be lost");
}

std::string describe_new_address(const json_value& n) {
  return "node " + n.text("node") + " has changed its address to " + n.text("new_consensus") +
         " and " + n.text("new_bulk") +
         ", and is not reached there yet. Allow connections from the other nodes to both ports. If "
         "their node.toml lists it in [[cluster.peers]], correct it there and restart them";
}

void find_in_replicas(const json_value& p, std::vector<diagnosis>& out) {
  const auto name = p.text("plant");
  std::map<std::string, std::string> heads;  // applied -> chain head
  for (const auto& r : items(p, "replicas")) {
    const auto node = r.text("node");
    const auto add = [&](finding_code type, std::string detail) {
      out.push_back(diagnose(type, name, std::move(detail), {}, node));
    };
    if (integer(r, "lag") > lag_noted)
      add("replica_stalled",
          name + " on node " + node + " is " + r.text("lag") + " entries behind");
    const bool joins = p.has("move") || has_node(items(p, "standbys"), node);
    if (joins && r.text("applied") == "0" && !p.text("leader").empty())
      add("replica_stalled",
          name + " on node " + node +
              " is still empty, so it cannot take over. Wait, and check again. If it stays "
              "empty, read that node's log");
    else if (joins && truth(r, "partial") && p.text("leader").empty())
      add("replica_stalled",
          name + " on node " + node +
              " has not finished its first copy, so it cannot take over. It completes the copy by "
              "itself once the plant has a leader again");
    if (integer(r, "differs") != 0)
      add("replica_differs", name + " on node " + node + " has another state than most, seen " +
                                 "at index " + r.text("differs") +
                                 ": it gets the leader's; when it stays so, " +
                                 "run `millrace journal verify --data DIR` there");
    if (truth(r, "silent"))
      add("leader_fenced",
          name + " is led from node " + node +
              ", which rejects all requests: it cannot reach the system group, so a standby "
              "may have taken over");
    const auto head = r.text("chain_head");
    if (head.empty()) continue;
    const auto [known, first] = heads.emplace(r.text("applied"), head);
    if (!first && known->second != head)
      add("replica_differs",
          name + ": replicas differ at index " + r.text("applied") +
              ": stop one of them and run `millrace journal verify --data DIR` on both");
  }
}

void find_damage(const json_value& p, const json_value& cluster, std::vector<diagnosis>& out) {
  const auto name = p.text("plant");
  const bool alone = carriers(p).size() + items(p, "standbys").size() < 2;
  const char* remedy =
      alone ? "No other node has a copy. If this persists, check the disk and restore a backup; "
              "verify it first with `millrace cluster restore --check FILE`"
      : integer(cluster, "level") < static_cast<level_number>(feature::repair)
          ? "Repair from a peer needs feature level 3: run `millrace cluster upgrade`"
          : "The node is asking its peers for a copy. If this persists while they are up, replace "
            "the node, starting with `millrace cluster invite`";
  for (const auto& r : items(p, "replicas")) {
    const auto where = name + " on node " + r.text("node");
    if (r.has("damage"))
      out.push_back(diagnose("damage", name, where + ": " + r.text("damage") + ". " + remedy, {},
                             r.text("node")));
    if (const auto* s = r.find("supervision"); s != nullptr && s->text("state") == "quarantined")
      out.push_back(diagnose(
          "plant_quarantined", name,
          where + " is quarantined (" + s->text("cause") + "). Remove the cause, then resume it",
          "millrace cluster resume-plant " + name + " --reason 'cause removed'", r.text("node")));
  }
}

}  // namespace

std::vector<diagnosis> check_cluster(const json_value& cluster) {
  std::vector<diagnosis> out;
  auto lines = check_upgrade(cluster);
  // `first`: a harmless step to take before the drastic one that the text names.
  const auto collect = [&](finding_code type, const std::string& name,
                           const std::string& first = {}, const std::string& node = {}) {
    for (auto& line : lines) out.push_back(diagnose(type, name, std::move(line), first, node));
    lines.clear();
  };
  collect("upgrade_unfinished", {});
  find_alone(cluster, lines);
  collect("redundancy", {}, "millrace cluster doctor --url URL_OF_ANOTHER_NODE");
  find_lost_majority(cluster, find_in_regions(cluster, lines), lines);
  collect("redundancy", {});
  for (const auto& n : items(cluster, "nodes")) {
    if (n.has("new_consensus")) {
      out.push_back(diagnose("nodes_partitioned", {}, describe_new_address(n),
                             "millrace cluster doctor", n.text("node")));
      continue;
    }
    find_in_node(n, cluster, lines);
    collect("redundancy", {},
            truth(n, "up") || truth(n, "leaving")
                ? ""
                : "systemctl start millrace  # on node " + n.text("node"),
            n.text("node"));
  }
  for (const auto& p : items(cluster, "plants")) {
    find_in_voters(p, cluster, lines);
    if (p.has("move") && p.has("leader"))
      collect("move_unfinished", p.text("plant"));
    else
      collect("redundancy", p.text("plant"));
    find_in_replicas(p, out);
    find_damage(p, cluster, out);
  }
  return out;
}

}  // namespace millrace::health
