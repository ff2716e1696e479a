// The choice of who takes over, and what is said of it.
#include "nodes/cli/failover_plan.hpp"

#include <algorithm>
#include <map>
#include <tuple>
#include <utility>

#include "cluster/api/placement.hpp"
#include "nodes/health/cluster_json.hpp"

namespace millrace::cli {
namespace {

std::uint64_t number(const json_value& from, std::string_view key) {
  const auto* found = from.find(key);
  return found != nullptr ? static_cast<std::uint64_t>(found->integer()) : 0;
}

auto reach(const surviving_log& l) { return std::tuple(l.generation, l.term, l.last); }

std::string place_of(const surviving_log& l) {
  return "node " + std::to_string(l.node) + " up to entry " + std::to_string(l.last) +
         (l.time.empty() ? "" : " (" + l.time + ')');
}

}  // namespace

std::vector<surviving_log> logs_of(const std::string& url, const json_value& answer) {
  std::vector<surviving_log> out;
  const auto* plants = answer.find("plants");
  if (plants == nullptr) return out;
  for (const auto& p : plants->items()) {
    auto& l = out.emplace_back();
    l.url = url;
    l.node = number(answer, "node");
    l.plant = p.text("plant");
    l.generation = number(p, "generation");
    l.term = number(p, "term");
    l.last = number(p, "last");
    l.committed = number(p, "committed");
    l.time = p.text("time");
    if (const auto* led = p.find("led")) l.led = led->truth();
    if (const auto* partial = p.find("partial")) l.partial = partial->truth();
    if (const auto* voters = p.find("voters"))
      for (const auto& v : voters->items())
        l.voters.insert(static_cast<std::uint64_t>(v.integer()));
  }
  return out;
}

void use_placed_voters(std::vector<surviving_log>& logs, const json_value& cluster) {
  for (auto& l : logs) {
    const auto* placed = health::item_with(health::items(cluster, "plants"), "plant", l.plant);
    if (!l.partial || placed == nullptr) continue;
    l.voters.clear();
    for (const auto& v : health::carriers(*placed))
      l.voters.insert(static_cast<std::uint64_t>(v.integer()));
  }
}

result<void> check_lost_nodes(const json_value& cluster, const std::set<std::uint64_t>& lost,
                              const std::set<std::uint64_t>& asked) {
  const auto invalid = [](std::uint64_t node, const char* why) {
    return error{"config.invalid", "node " + std::to_string(node) + why};
  };
  const auto& nodes = health::items(cluster, "nodes");
  for (const auto node : lost) {
    const auto* n = health::item_with(nodes, "node", std::to_string(node));
    if (n == nullptr)
      return invalid(node, " is not in this cluster: see `millrace cluster status`");
    if (health::truth(*n, "up") || n->has("new_consensus") || asked.contains(node))
      return invalid(node, " is up: stop it, or leave it out of --lost");
  }
  for (const auto& n : nodes) {
    const auto node = number(n, "node");
    if (lost.contains(node)) continue;
    if (!health::truth(n, "up"))
      return invalid(node, " is down too: start or reconnect it, or add it to --lost");
    if (!asked.contains(node))
      return invalid(node, " survives and may have the longest journal: add its --url");
  }
  return {};
}

std::vector<takeover> plan_failover(const std::vector<surviving_log>& logs,
                                    const std::set<std::uint64_t>& lost, bool accept_partial) {
  std::map<std::string, std::vector<surviving_log>> by_plant;
  for (const auto& l : logs)
    if (!lost.contains(l.node) && l.last > 0)  // else it has just begun to join
      by_plant[l.plant].push_back(l);
  std::vector<takeover> out;
  for (auto& [plant, all] : by_plant) {
    std::ranges::stable_sort(all, [](const auto& a, const auto& b) { return reach(a) > reach(b); });
    const auto& best = all.front();
    if (std::ranges::all_of(all, &surviving_log::partial) &&
        (!accept_partial || plant == system_plant))
      continue;
    const auto left =
        std::ranges::count_if(best.voters, [&](std::uint64_t v) { return !lost.contains(v); });
    if (static_cast<std::size_t>(left) > best.voters.size() / 2) continue;
    out.push_back({best, {all.begin() + 1, all.end()}, best.generation + 1});
  }
  std::ranges::stable_partition(out, [](const auto& t) { return t.by.plant == system_plant; });
  return out;
}

std::set<std::string> stranded_plants(const std::vector<surviving_log>& logs,
                                      const json_value& cluster,
                                      const std::set<std::uint64_t>& lost) {
  std::set<std::string> out;
  for (const auto& l : logs) out.insert(l.plant);
  if (const auto* plants = cluster.find("plants"))
    for (const auto& p : plants->items()) {
      if (p.has("leader"))
        out.erase(p.text("plant"));
      else
        out.insert(p.text("plant"));
    }
  for (const auto& l : logs)
    if (l.last > 0 && !l.partial && !lost.contains(l.node)) out.erase(l.plant);
  return out;
}

std::string describe_stranded(const std::string& plant, const std::vector<surviving_log>& logs) {
  std::string partial;
  for (const auto& l : logs)
    if (l.plant == plant && l.last > 0) partial += (partial.empty() ? "" : ", ") + place_of(l);
  auto out = plant + " stays down: these nodes have no usable copy of it. ";
  if (!partial.empty()) out += "Their first copy was interrupted: " + partial + ". ";
  out +=
      "If another surviving node hosts it, add that node's --url. Otherwise start its nodes again, "
      "or restore a backup with `millrace cluster restore`";
  if (!partial.empty() && plant != system_plant)
    out += ". Without a newer backup, --accept-partial-copy continues from that entry";
  return out;
}

bool led(const takeover& t) {
  return t.by.led || std::ranges::any_of(t.others, [](const auto& l) { return l.led; });
}

std::vector<std::string> without_leases(const std::vector<takeover>& plan,
                                        const json_value& cluster) {
  std::set<std::string> fenced;
  if (const auto* plants = cluster.find("plants"))
    for (const auto& p : plants->items())
      if (p.text("mode") == "fenced") fenced.insert(p.text("plant"));
  if (!plan.empty() && plan.front().by.plant == system_plant) fenced.clear();
  std::vector<std::string> out;
  for (const auto& t : plan)
    if (!fenced.contains(t.by.plant)) out.push_back(t.by.plant);
  return out;
}

bool follow(takeover& t, const json_value& events, const std::set<std::uint64_t>& lost) {
  const json_value* last = nullptr;
  if (const auto* items = events.find("items"))
    for (const auto& e : items->items())
      if (e.text("subject") == "failover/" + t.by.plant) last = e.find("data");
  if (last == nullptr) return false;
  const auto node = number(*last, "node"), generation = number(*last, "generation");
  if (lost.contains(node)) {
    const auto before = std::exchange(t.generation, std::max(t.generation, generation + 1));
    return t.generation > before;
  }
  const auto other = std::ranges::find(t.others, node, &surviving_log::node);
  if (other == t.others.end() || generation != t.generation) return false;
  std::swap(t.by, *other);
  return true;
}

std::string describe(const takeover& t) {
  auto out = t.by.plant + ": " + place_of(t.by) + " takes over in generation " +
             std::to_string(t.generation);
  if (t.by.partial) out += "\n  its first copy was interrupted, so it may lack most of the journal";
  for (const auto& o : t.others) out += "\n  also " + place_of(o);
  return out + "\n  not replicated: what the lost nodes acknowledged after that\n";
}

}  // namespace millrace::cli
