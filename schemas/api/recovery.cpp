// Backups, failover and the conflicts that a failover leaves.
// `millrace cluster` and `millrace region` drive these operations.
#include "schemas/api/areas.hpp"

namespace millrace::api {
namespace {

/// A backup changes no data, so a read-only operator may take one.
void declare_backups(description& out) {
  out.types["BackupPart"] = R"({plant, generation: integer, checkpoint: integer,
      first: integer, last: integer, time?: Time, chain, size: integer, sha256,
      incremental?: boolean})";
  out.add({.route = "POST /v1/cluster/cut",
           .summary = "Take a consistent cut across all plants",
           .needs = access::operator_read,
           .plants = scope::cluster,
           .request = "{}",
           .response = "{plants: {plant, generation: integer, index: integer}[]}",
           .tag = "system"});
  out.add({.route = "POST /v1/cluster/backups",
           .summary = "Start preparing backup files",
           .needs = access::operator_read,
           .plants = scope::cluster,
           .request = "{plants: string[], base?: BackupPart[], without_history?: boolean}",
           .response = "{backup}",
           .tag = "system"});
  out.add({.route = "GET /v1/cluster/backups/{id}",
           .summary = "Show the progress of a backup",
           .needs = access::operator_read,
           .plants = scope::cluster,
           .response = R"({phase: `making`|`made`|`finishing`|`ready`|`failed`, code?,
             detail?, plants: BackupPart[]})",
           .tag = "system"});
  out.add({.route = "POST /v1/cluster/backups/{id}",
           .summary = "Append the journals up to a cut",
           .needs = access::operator_read,
           .plants = scope::cluster,
           .request = "{cut: {plant, generation?: integer, index: integer}[]}",
           .response = "{}",
           .tag = "system"});
  out.add({.route = "DELETE /v1/cluster/backups/{id}",
           .summary = "Remove the prepared files",
           .needs = access::operator_read,
           .plants = scope::cluster,
           .response = "{}",
           .tag = "system"});
  out.add({.route = "GET /v1/cluster/backups/{id}/{plant}",
           .summary = "Read a chunk of a plant's file; empty at the end",
           .needs = access::operator_read,
           .plants = scope::cluster,
           .query = "offset?: integer",
           .other_responses = {{200, "bytes", "application/octet-stream"}},
           .tag = "system"});
}

void declare_failover(description& out) {
  out.add({.route = "GET /v1/cluster/logs",
           .summary = "Show each plant's last journal position on this node",
           .needs = access::operator_read,
           .plants = scope::cluster,
           .response = R"({node: integer, plants: {plant, generation: integer, term: integer,
             last: integer, committed: integer, time?: Time, led: boolean,
             partial: boolean "It ends before the entry that made this node a member",
             voters: integer[]}[]})",
           .tag = "system",
           .before_ready = true});
  out.add({.route = "POST /v1/cluster/found",
           .summary = "Re-create a plant that lost its majority from this node's replica",
           .needs = access::operator_write,
           .plants = scope::cluster,
           .request = R"({plant, generation: integer, entry?: integer, standbys?: integer[],
             reason, site_stopped?})",
           .response = "{generation: integer}",
           .tag = "system",
           .before_ready = true});
}

void declare_conflicts(description& out) {
  out.types["Conflict"] = R"({id, type, actor, command?, body?: map<any>, principal?,
      on_behalf_of?, system?, correlation?, at?: Time, events: string[], resolution?, reason?,
      by?, resolved_at?: Time})";
  out.add({.route = "GET /v1/plants/{plant}/conflicts",
           .summary = "List commands that only an earlier generation accepted",
           .needs = access::operator_read,
           .plants = scope::path,
           .query = "all?: boolean, ...Paging",
           .response = "{items: Conflict[], more: boolean, next?}",
           .tag = "system"});
  out.add({.route = "POST /v1/plants/{plant}/conflicts/{id}/resend",
           .summary = "Send the command to the current generation",
           .needs = access::operator_write,
           .plants = scope::path,
           .request = R"({reason, force?: boolean "Even if its idempotency key has expired"})",
           .response = "CommandResult",
           .other_responses = {{202, "CommandResult"}},
           .tag = "system"});
  out.add({.route = "POST /v1/plants/{plant}/conflicts/{id}/discard",
           .summary = "Discard the command",
           .needs = access::operator_write,
           .plants = scope::path,
           .request = "{reason}",
           .response = "CommandResult",
           .other_responses = {{202, "CommandResult"}},
           .tag = "system"});
}

}  // namespace

void describe_recovery(description& out) {
  declare_backups(out);
  declare_failover(out);
  declare_conflicts(out);
}

}  // namespace millrace::api
