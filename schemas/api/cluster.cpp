// Cluster status, membership and placement.
// All of it requires a client that is not limited to some plants.
#include "schemas/api/areas.hpp"

namespace millrace::api {
namespace {

void declare_cluster_status(description& out) {
  out.types["ClusterNode"] = R"({node: integer, region?, up: boolean, self: boolean,
      drained: boolean, leaving: boolean, reason?, failure?, refused?, has_vote?: boolean,
      leads: integer, replicas: integer, consensus?, bulk?, public_key?, version?,
      new_consensus? "Where it listens, while a change of address has not taken effect", new_bulk?,
      lowest_level?: integer, highest_level?: integer, started_at?: Time})";
  out.types["Supervision"] = R"({state: `running`|`restarting`|`quarantined`, cause?, since?: Time,
      actor_restarts: integer, plant_restarts: integer, recent: {at: Time, actor?, cause}[]})";
  out.types["Replica"] = R"({node: integer, role, supervision: Supervision,
      term: integer, commit: integer,
      applied: integer, lag: integer, chain_head?, differs?: integer, silent?: boolean,
      partial?: boolean "Its first copy of the journal is incomplete",
      damage? "Storage damage that is not repaired yet", repairs: integer, scrubs: integer,
      unfit?: `disk_low`|`secret_missing`|`restarting`|`actors_failing`|`no_lease`|`damaged`|`disk_reserve`|`quarantined`,
      unfit_detail? "Why the replica should not lead, and what to do",
      branches?: {generation: integer, after: integer, last: integer}[]})";
  out.types["ClusterPlant"] = R"({plant, region?,
      state: `leaderless`|`serving`|`founding`|`quarantined`,
      voters: integer[], carried_by?: integer[], standbys?: integer[], move?: {next, reason?,
      leaving: integer[], members: {node: integer, role, has: integer}[]}, leader?: integer,
      mode?: `fenced`|`autonomous`, term: integer, commit: integer, replicas: Replica[]})";
  out.add({.route = "GET /v1/cluster",
           .summary = "Show nodes, plants, leaders and replicas",
           .needs = access::read,
           .plants = scope::cluster,
           .response = R"({cluster? "The name in [cluster]",
             founded?: Time "The first start, unless that was below feature level 5",
             upgraded?: Time "When an older cluster reached feature level 5",
             generation?: integer "Of the system group, if a replica of it has answered",
             level: integer "Send a User-Agent, or it may be encoded for an older command line",
             authority? "Changes with each rotation of the CA",
             nodes: ClusterNode[], plants: ClusterPlant[]})",
           .tag = "system"});
}

void declare_membership(description& out) {
  out.add({.route = "POST /v1/cluster/invitations",
           .summary = "Create an invitation for one new node",
           .needs = access::operator_write,
           .plants = scope::cluster,
           .request = "{urls: string[], valid_s?: integer}",
           .response = "{token, node: integer, valid_s: integer}",
           .tag = "system"});
  out.add({.route = "POST /v1/cluster/join",
           .summary = "Join the cluster; signed with the invitation's secret",
           .needs = access::open,
           .plants = scope::none,
           .request = R"({cluster, node: integer|string, region?, consensus, bulk,
             public_key?, invitation, signature, kinds?: string[], auto_replicate?: boolean})",
           .response = "{node: integer, sealed_authority?}",
           .tag = "system"});
  out.add({.route = "POST /v1/cluster/nodes/{node}/drain",
           .summary = "Transfer leadership away from a node and place no plants on it",
           .needs = access::operator_write,
           .plants = scope::cluster,
           .request = "{reason}",
           .response = "CommandResult",
           .tag = "system",
           .is_command = true});
  out.add({.route = "POST /v1/cluster/nodes/{node}/resume",
           .summary = "Let a drained node host plants again",
           .needs = access::operator_write,
           .plants = scope::cluster,
           .request = "{}",
           .response = "CommandResult",
           .tag = "system",
           .is_command = true});
  out.add({.route = "POST /v1/cluster/nodes/{node}/remove",
           .summary = "Move all plants off a node, then remove it",
           .needs = access::operator_write,
           .plants = scope::cluster,
           .request = "{reason}",
           .response = "CommandResult",
           .tag = "system",
           .is_command = true});
}

void declare_placement(description& out) {
  out.add({.route = "POST /v1/cluster/plants/{plant}/move",
           .summary = "Set a plant's voters and standbys",
           .needs = access::operator_write,
           .plants = scope::cluster,
           .request = "{voters: integer[], standbys?: integer[], reason}",
           .response = "CommandResult",
           .tag = "system",
           .is_command = true});
  out.add({.route = "POST /v1/cluster/rebalance",
           .summary = "Rebalance plants across the nodes",
           .needs = access::operator_write,
           .plants = scope::cluster,
           .request = "{reason}",
           .response = "{moves: {plant, voters: integer[], refused?}[]}",
           .tag = "system"});
  out.add({.route = "POST /v1/cluster/upgrade",
           .summary = "Raise the feature level to the highest that all nodes support",
           .needs = access::operator_write,
           .plants = scope::cluster,
           .request = "{reason}",
           .response = "CommandResult",
           .tag = "system",
           .is_command = true});
}

}  // namespace

void describe_cluster(description& out) {
  declare_cluster_status(out);
  declare_membership(out);
  declare_placement(out);
}

}  // namespace millrace::api
