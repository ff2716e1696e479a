// Columns and findings of a cluster's answer.
#include "nodes/cli/cluster_report.hpp"

#include <algorithm>
#include <cstdlib>
#include <map>

#include "cluster/api/placement.hpp"
#include "nodes/cli/upgrade_report.hpp"

namespace millrace::cli {
namespace {

constexpr std::int64_t lag_noted = 10'000;  // entries

using row = std::vector<std::string>;

std::string columns(const std::vector<row>& rows) {
  std::vector<std::size_t> width;
  for (const auto& r : rows)
    for (std::size_t i = 0; i < r.size(); ++i) {
      if (width.size() <= i) width.push_back(0);
      width[i] = std::max(width[i], r[i].size());
    }
  std::string out;
  for (const auto& r : rows) {
    std::string line;
    for (std::size_t i = 0; i < r.size(); ++i) {
      line += r[i];
      if (i + 1 < r.size()) line.append(width[i] - r[i].size() + 2, ' ');
    }
    out += line + '\n';
  }
  return out;
}

std::string or_dash(std::string text) { return text.empty() ? "-" : text; }

const json_value::array& items(const json_value& of, std::string_view key) {
  static const json_value::array none;
  const auto* found = of.find(key);
  return found != nullptr ? found->items() : none;
}

bool truth(const json_value& of, std::string_view key) {
  const auto* found = of.find(key);
  return found != nullptr && found->truth();
}

std::int64_t integer(const json_value& of, std::string_view key) {
  const auto* found = of.find(key);
  return found != nullptr ? found->integer() : 0;
}

std::string joined(const json_value::array& all) {
  std::string out;
  for (const auto& v : all) out += (out.empty() ? "" : ",") + v.text();
  return out;
}

bool names(const json_value::array& all, const std::string& node) {
  return std::ranges::any_of(all, [&](const auto& v) { return v.text() == node; });
}

/// "node 2", "nodes 1,2,3".
std::string nodes_named(const std::string& list) {
  return (list.find(',') == std::string::npos ? "node " : "nodes ") + list;
}

std::string listed(const std::vector<std::string>& all) {
  std::string out;
  for (const auto& one : all) out += (out.empty() ? "" : ",") + one;
  return out;
}

/// The voters of the plant's group, which are others than those that were placed while it moves,
/// and after a failover.
const json_value::array& carriers(const json_value& plant) {
  const auto& now = items(plant, "carried_by");
  return now.empty() ? items(plant, "voters") : now;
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
    const bool carries = names(carriers(plant), number);
    const bool placed =
        names(items(plant, "voters"), number) || names(items(plant, "standbys"), number);
    if (!works(n) || truth(n, "leaving") || (truth(n, "drained") && !placed)) continue;
    const int rank = carries                                         ? 0
                     : names(items(plant, "standbys"), number)       ? 3
                     : !region.empty() && n.text("region") != region ? 2
                                                                     : 1;
    able.emplace_back(rank, number);
  }
  std::ranges::stable_sort(able, {}, &std::pair<int, std::string>::first);
  std::vector<std::string> out;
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
  if (std::ranges::all_of(to, [&](const auto& n) { return names(carriers(plant), n); })) return {};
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
                                          [&](const auto& s) { return !names(now, s.text()); });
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

/// Who carries the plant, and how many of them may fail.
void find_in_voters(const json_value& p, const json_value& cluster, std::vector<std::string>& out) {
  const auto name = p.text("plant");
  const auto& voters = carriers(p);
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
    out.push_back(name + ": " + std::to_string(alive) + " of " + std::to_string(voters.size()) +
                  " voters work, it cannot commit before " +
                  (all ? "" : std::to_string(needed) + " of ") + nodes_named(listed(missing)) +
                  (needed == 1 ? " is" : " are") + " back" +
                  (voters.size() == 1 ? ": no other node has its log" : ""));
    return;
  }
  if (p.text("leader").empty())
    out.push_back(name + " has no leader that answers, though enough of " +
                  nodes_named(joined(voters)) +
                  " are up: they elect one within seconds; when they do not, their logs say why");
  else if (const auto* move = p.find("move");
           move != nullptr && move->text("next").starts_with("waits")) {
    const auto other = full_move(cluster, p, "node lost");
    out.push_back(name + " does not get on with its move, it " + move->text("next") +
                  ": start that node" + (other.empty() ? "" : ", or name others with " + other));
  }
  if (find_too_few(p, cluster, out) || alive != majority || voters.size() == 1) return;
  if (missing.empty()) {
    out.push_back(name + ": no voter may fail: it has only nodes " + joined(voters));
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
    if (p.text("leader").empty() && (name == system_plant || names(carriers(p), node)))
      return name + " has no leader that could let it go";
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
  if (!truth(n, "up")) {
    const auto why = needed(cluster, number);
    out.push_back("node " + number +
                  " is down: start it again (when it does not start, its log says why)" +
                  (why.empty() ? ", or remove it with `millrace cluster remove-node " + number +
                                     " --reason 'node lost'`"
                               : "; it cannot be given up yet: " + why));
  }
  if (const auto why = n.text("refused"); !why.empty())
    out.push_back("node " + number + " is refused: " + why);
  if (truth(n, "leaving"))
    out.push_back("node " + number + " leaves (" + n.text("reason") +
                  "): stop it when it is not listed any more");
  else if (truth(n, "drained"))
    out.push_back("node " + number + " is drained (" + n.text("reason") +
                  "): `millrace cluster resume " + number + "` lets it take plants again");
}

/// Who hears nobody knows little of the others, and may be the one that is wrong.
void find_alone(const json_value& cluster, std::vector<std::string>& out) {
  const auto& nodes = items(cluster, "nodes");
  const auto asked = std::ranges::find_if(nodes, [](const auto& n) { return truth(n, "self"); });
  if (asked == nodes.end() || nodes.size() < 2 ||
      std::ranges::any_of(nodes, [](const auto& n) { return truth(n, "up") && !truth(n, "self"); }))
    return;
  out.push_back("node " + asked->text("node") +
                " was asked and reaches none of the others: ask one of them too. If they work and "
                "do not list it, it was removed while it was down: stop it and rejoin with "
                "`millrace cluster invite` and an empty data directory");
}

/// A region of which no node is left, with the majority of plants that others have copies of.
void find_in_regions(const json_value& cluster, std::vector<std::string>& out) {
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
    std::vector<std::string> plants;
    for (const auto& p : items(cluster, "plants")) {
      const auto& voters = carriers(p);
      const auto lost =
          std::ranges::count_if(voters, [&](const auto& v) { return here(v.text()); });
      if (p.text("leader").empty() && !items(p, "replicas").empty() &&
          static_cast<std::size_t>(lost) * 2 >= voters.size())
        plants.push_back(p.text("plant"));
    }
    if (plants.empty()) continue;
    std::string urls;
    for (const auto& n : up) urls += " --url URL_OF_NODE_" + n;
    out.push_back("region " + region + " is down, and with it the majority of " + listed(plants) +
                  ": start " + nodes_named(listed(nodes)) +
                  " again. When the region is lost for good, `millrace region failover " + region +
                  urls +
                  " --reason 'region lost' --dry-run` says what the others have, and without "
                  "--dry-run they take over");
  }
}

void find_in_replicas(const json_value& p, std::vector<std::string>& out) {
  const auto name = p.text("plant");
  std::map<std::string, std::string> heads;  // applied -> chain head
  for (const auto& r : items(p, "replicas")) {
    if (integer(r, "lag") > lag_noted)
      out.push_back(name + " on node " + r.text("node") + " is " + r.text("lag") +
                    " entries behind");
    if (integer(r, "differs") != 0)
      out.push_back(name + " on node " + r.text("node") + " has another state than most, seen " +
                    "at index " + r.text("differs") + ": it gets the leader's; when it stays so, " +
                    "run `millrace journal verify --data DIR` there");
    if (truth(r, "silent"))
      out.push_back(name + " is led from node " + r.text("node") +
                    ", which rejects all requests: it cannot reach the system group, so a standby "
                    "may have taken over");
    const auto head = r.text("chain_head");
    if (head.empty()) continue;
    const auto [known, first] = heads.emplace(r.text("applied"), head);
    if (!first && known->second != head)
      out.push_back(name + ": replicas differ at index " + r.text("applied") +
                    ": stop one of them and run `millrace journal verify --data DIR` on both");
  }
}

}  // namespace

std::string aligned_columns(const std::vector<row>& rows) { return columns(rows); }

std::string cluster_table(const json_value& cluster) {
  std::vector<row> rows{
      {"NODE", "REGION", "STATE", "LEADS", "REPLICAS", "VERSION", "LEVELS", "CONSENSUS"}};
  for (const auto& n : items(cluster, "nodes")) {
    std::string state = truth(n, "up") ? "up" : "down";
    if (truth(n, "leaving"))
      state += ",leaving";
    else if (truth(n, "drained"))
      state += ",drained";
    if (!n.text("refused").empty()) state += ",refused";
    if (truth(n, "self")) state += " (this)";
    const auto version = n.text("version");
    rows.push_back({n.text("node"), or_dash(n.text("region")), state, n.text("leads"),
                    n.text("replicas"), or_dash(version),
                    version.empty() ? "-" : n.text("lowest_level") + '-' + n.text("highest_level"),
                    or_dash(n.text("consensus"))});
  }
  auto out = columns(rows);
  if (integer(cluster, "level") > 0) out += "feature level " + cluster.text("level") + '\n';
  out += '\n';
  rows = {{"PLANT", "REGION", "STATE", "VOTERS", "LEADER", "TERM", "COMMIT", "REPLICA", "APPLIED",
           "LAG"}};
  for (const auto& p : items(cluster, "plants")) {
    row head{p.text("plant"),     or_dash(p.text("region")), p.text("state"),
             joined(carriers(p)), or_dash(p.text("leader")), p.text("term"),
             p.text("commit")};
    const auto& replicas = items(p, "replicas");
    if (replicas.empty()) rows.push_back(head);
    for (const auto& r : replicas) {
      auto line = head;
      line.insert(line.end(),
                  {r.text("node") + ' ' + r.text("role"), r.text("applied"), r.text("lag")});
      rows.push_back(std::move(line));
      head = row(7);  // the plant is named once
    }
  }
  out += columns(rows);
  for (const auto& p : items(cluster, "plants"))
    if (const auto* move = p.find("move"))
      out +=
          '\n' + p.text("plant") + " moves (" + move->text("reason") + "): " + move->text("next");
  for (const auto& p : items(cluster, "plants"))
    for (const auto& r : items(p, "replicas"))
      for (const auto& b : items(r, "branches"))
        out += '\n' + p.text("plant") + ": node " + r.text("node") +
               " keeps entries of generation " + b.text("generation") + " sealed, behind " +
               b.text("after") + " up to " + b.text("last") + ": `millrace plant conflicts " +
               p.text("plant") + '`';
  return out.ends_with('\n') ? out : out + '\n';
}

std::vector<std::string> cluster_findings(const json_value& cluster) {
  auto out = upgrade_findings(cluster);
  find_alone(cluster, out);
  find_in_regions(cluster, out);
  for (const auto& n : items(cluster, "nodes")) find_in_node(n, cluster, out);
  for (const auto& p : items(cluster, "plants")) {
    find_in_voters(p, cluster, out);
    find_in_replicas(p, out);
  }
  return out;
}

}  // namespace millrace::cli
