// Each is one request: the nodes do the rest by themselves, `cluster status` shows how far they
// are.
#include "nodes/cli/members_command.hpp"
#include "cluster/api/custom_kinds.hpp"

#include <chrono>
#include <cstdio>
#include <memory>
#include <string>
#include <thread>
#include <vector>

#include "nodes/cli/plant_parts.hpp"
#include "nodes/cli/upgrade_report.hpp"
#include "nodes/common/exit_codes.hpp"
#include "nodes/joining/join_token.hpp"

namespace millrace::cli {
namespace {

struct options : plant_options {
  std::uint64_t node = 0;
  std::string reason;
  std::vector<std::string> addresses;
  std::uint32_t valid_s = 3'600;
  std::vector<std::uint64_t> voters, standbys;
};

constexpr const char* look_on = "see `millrace cluster status`";

json_value numbers(const std::vector<std::uint64_t>& all) {
  auto out = json_value::make_array();
  for (const auto n : all) out.push(n);
  return out;
}

json_value because(const options& o) { return json_value::make_object({{"reason", o.reason}}); }

/// The token alone on standard output, so that it can go into a variable or a file.
int invite(const options& o) {
  auto urls = json_value::make_array();
  auto node = node_of(o);
  const auto asked = node.session().current_url();
  for (const auto& url : o.addresses.empty() ? std::vector{asked} : o.addresses) urls.push(url);
  const auto made =
      node.must("ops", "POST", "/v1/cluster/invitations",
                json_value::make_object({{"urls", std::move(urls)}, {"valid_s", o.valid_s}}));
  if (!made) return say(made.error());
  std::printf("%s\n", made->text("token").c_str());
  const auto token = joining::parse_token(made->text("token"));
  std::fprintf(stderr, "this token admits one node, as node %s, within %s s: %s\n",
               made->text("node").c_str(), made->text("valid_s").c_str(),
               token && !token->ca_certificate.empty()
                   ? "millrace join TOKEN --address HOST"
                   : "millrace node --config node.toml --join TOKEN");
  if (o.addresses.empty() && asked.find("//127.") != std::string::npos)
    std::fprintf(stderr,
                 "it finds this cluster at %s, on this machine only: --address names others\n",
                 asked.c_str());
  return exit_fine;
}

int remove_node(const options& o) {
  const auto number = std::to_string(o.node);
  auto node = node_of(o);
  const auto done = node.must("ops", "POST", "/v1/cluster/nodes/" + number + "/remove", because(o));
  if (!done) return say(done.error());
  std::fprintf(stderr, "the plants of node %s move to others, then it is removed: %s\n",
               number.c_str(), look_on);
  return exit_fine;
}

int rebalance(const options& o) {
  auto node = node_of(o);
  const auto done = node.must("ops", "POST", "/v1/cluster/rebalance", because(o));
  if (!done) return say(done.error());
  const auto* moves = done->find("moves");
  bool refused = false;
  if (moves != nullptr)
    for (const auto& m : moves->items()) {
      std::string to;
      for (const auto& v : m.find("voters")->items()) to += (to.empty() ? "" : ",") + v.text();
      const auto why = m.text("refused");
      refused = refused || !why.empty();
      std::printf("%s -> %s%s%s\n", m.text("plant").c_str(), to.c_str(), why.empty() ? "" : ": ",
                  why.c_str());
    }
  if (moves == nullptr || moves->items().empty())
    std::fprintf(stderr, "the plants are spread evenly\n");
  else
    std::fprintf(stderr, "they move, a few at a time: %s\n", look_on);
  return refused ? exit_failed : exit_fine;
}

/// "kind tool" or "connector scale", for an item of GET /v1/cluster/kinds.
std::string custom_part_name(const json_value& item) {
  const auto name = item.text("kind");
  return name.starts_with(custom_connector_prefix)
             ? "connector " + name.substr(custom_connector_prefix.size())
             : "kind " + name;
}

/// One line for each custom kind that a member has and the cluster has not enabled.
std::vector<std::string> pending_kinds(const json_value& cluster, const json_value& kinds) {
  const auto node_count = [](const json_value& of) {
    return std::to_string(of.has("nodes") ? of.find("nodes")->items().size() : 0);
  };
  std::vector<std::string> lines;
  if (const auto* all = kinds.find("items"))
    for (const auto& one : all->items())
      if (one.text("enabled") != "true")
        lines.push_back(custom_part_name(one) + " is installed on " + node_count(one) + " of " +
                        node_count(cluster) +
                        " nodes: once all have it, `millrace cluster upgrade --finish --reason "
                        "...` enables it");
  return lines;
}

/// What is open of an upgrade. `ended`: the node that answers hears of that in a moment.
result<std::vector<std::string>> open_of_upgrade(onboarding_file::node_client& node, bool ended) {
  constexpr int tries_max = 50;
  for (int tries = 0;; ++tries, std::this_thread::sleep_for(std::chrono::milliseconds(100))) {
    const auto cluster = node.must("ops", "GET", "/v1/cluster");
    if (!cluster) return cluster.error();
    auto open = upgrade_findings(*cluster);
    if (!ended || open.empty() || tries == tries_max) {
      if (const auto kinds = node.must("ops", "GET", "/v1/cluster/kinds"))  // older nodes lack it
        for (auto& line : pending_kinds(*cluster, *kinds)) open.push_back(std::move(line));
      return open;
    }
  }
}

void print_enabled_kinds(onboarding_file::node_client& node) {
  const auto kinds = node.must("ops", "GET", "/v1/cluster/kinds");
  if (const auto* all = kinds ? kinds->find("items") : nullptr)
    for (const auto& one : all->items())
      if (one.text("enabled") == "true")
        std::printf("%s is enabled\n", custom_part_name(one).c_str());
}

int upgrade(const options& o, bool finish) {
  auto node = node_of(o);
  if (finish) {
    const auto done = node.must("ops", "POST", "/v1/cluster/upgrade", because(o));
    if (!done) return say(done.error());
  }
  const auto open = open_of_upgrade(node, finish);
  if (!open) return say(open.error());
  print_enabled_kinds(node);
  for (const auto& line : *open) std::printf("%s\n", line.c_str());
  if (open->empty()) std::printf("no upgrade is under way\n");
  return exit_fine;
}

int move(const options& o) {
  auto node = node_of(o);
  auto body = because(o);
  body.set("voters", numbers(o.voters));
  if (!o.standbys.empty()) body.set("standbys", numbers(o.standbys));
  const auto done =
      node.must("ops", "POST", "/v1/cluster/plants/" + percent_encode(o.plant) + "/move", body);
  if (!done) return say(done.error());
  std::fprintf(stderr, "plant %s moves: %s\n", o.plant.c_str(), look_on);
  return exit_fine;
}

CLI::App* add(CLI::App& to, const char* name, const char* text, const std::shared_ptr<options>& o) {
  return add_plant_verb(to, name, text, *o, {"table"});
}

}  // namespace

void add_member_commands(CLI::App& cluster, int& exit_code) {
  auto o = std::make_shared<options>();
  auto* joins = add(cluster, "invite", "Print a token that lets one new node into the cluster", o);
  joins->alias("add-node");
  joins->add_option("--address", o->addresses,
                    "HTTP API as the new node reaches it, else --url; repeatable");
  joins->add_option("--valid-s", o->valid_s, "validity in seconds")->capture_default_str();
  joins->callback([o, &exit_code] { exit_code = invite(*o); });
  auto* leaves = add(cluster, "remove-node", "Move all plants off a node, then remove it", o);
  leaves->add_option("node", o->node, "number of the node")->required();
  add_reason_option(*leaves, o->reason)->required();
  leaves->callback([o, &exit_code] { exit_code = remove_node(*o); });
  auto* evens = add(cluster, "rebalance", "Rebalance plants across the nodes", o);
  add_reason_option(*evens, o->reason)->required();
  evens->callback([o, &exit_code] { exit_code = rebalance(*o); });
  auto* upgrades = add(cluster, "upgrade", "Show the progress of an upgrade, or finish it", o);
  auto finish = std::make_shared<bool>(false);
  auto* ends = upgrades->add_flag(
      "--finish", *finish,
      "enable the new version's features; nodes cannot be downgraded afterwards");
  auto* why = add_reason_option(*upgrades, o->reason)->needs(ends);
  ends->needs(why);
  upgrades->callback([o, finish, &exit_code] { exit_code = upgrade(*o, *finish); });
}

void add_plant_move(CLI::App& plant, int& exit_code) {
  auto o = std::make_shared<options>();
  auto* moves = add(plant, "move", "Set the nodes that host a plant", o);
  add_plant_argument(*moves, o->plant);
  moves->add_option("--to", o->voters, "one, three or five voters: 1,2,4")
      ->required()
      ->delimiter(',');
  moves->add_option("--standby", o->standbys, "nodes that follow without a vote")->delimiter(',');
  add_reason_option(*moves, o->reason)->required();
  moves->callback([o, &exit_code] { exit_code = move(*o); });
}

}  // namespace millrace::cli
