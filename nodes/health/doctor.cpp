// Which responses the doctor reads, and the checks of endpoints, holds and conflicts.
#include "nodes/health/doctor.hpp"

#include <algorithm>

#include "cluster/feature_level.hpp"
#include "nodes/health/cluster_json.hpp"
#include "nodes/health/older_problems.hpp"
#include "nodes/health/standby_checks.hpp"
#include "schemas/time_zone.hpp"

namespace millrace::health {
namespace {

// A replica gets three seconds to apply what was committed when the examination started, and a
// leader as long to show that its waiting deliveries arrive.
constexpr std::size_t looks_max = 13;
constexpr std::chrono::milliseconds look_pause{250};
constexpr std::int64_t hold_wait_s_max = 60;
constexpr std::string_view health_path = "/v1/cluster/health";

std::string hold_id_in(const std::string& plant, const json_value& item) {
  const auto where = item.text("address");  // plant/hold/id
  return where.substr(std::min(where.size(), (plant + "/hold/").size()));
}

/// Every node could store stock lines, and only `upgrade --finish` is missing.
bool awaits_stock_lines(const json_value& cluster) {
  constexpr auto level = static_cast<level_number>(feature::stock_lines);
  return integer(cluster, "level") > 0 && integer(cluster, "level") < level &&
         std::ranges::all_of(items(cluster, "nodes"), [](const auto& one) {
           return integer(one, "highest_level") >= level;
         });
}

json_value finding_json(const diagnosis& found) {
  auto item = json_value::make_object({{"check", found.type->check}, {"code", found.type->code}});
  if (!found.plant.empty()) item.set("plant", found.plant);
  if (!found.node.empty()) item.set("node", json_value(found.node).integer());
  return item.set("detail", found.detail)
      .set("command", found.command)
      .set("runbook", found.type->alert);
}

}  // namespace

std::string shell_word(const std::string& word) {
  const auto plain = [](unsigned char c) {
    return std::isalnum(c) != 0 || c == '-' || c == '_' || c == '.' || c == '/';
  };
  if (std::ranges::all_of(word, plain)) return word;
  std::string out = "'";
  for (const char c : word) out += c == '\'' ? "'\\''" : std::string(1, c);
  return out + '\'';
}

diagnosis diagnose(finding_code type, std::string name, std::string detail, std::string command,
                   std::string node) {
  if (command.empty()) {
    const auto from = detail.find("`millrace ");
    command = from == std::string::npos
                  ? "millrace cluster status"
                  : detail.substr(from + 1, detail.find('`', from + 1) - from - 1);
  }
  std::ranges::replace_if(
      detail, [](unsigned char c) { return c < ' '; }, ' ');
  return {type, std::move(name), std::move(detail), std::move(command), std::move(node)};
}

examination::examination() : probes_{{"/v1/cluster", {}, &examination::read_cluster}} {}

void examination::take(long status, std::string_view body) {
  const auto asked = probes_[next_++];  // a copy, because reading may add probes
  const auto response = json_value::parse(body, 64);
  if (status == 200 && response) return (this->*asked.read)(asked.plant, *response);
  if (status == 404 && !asked.plant.empty()) return;       // not commissioned yet
  if (status == 404 && asked.path == health_path) return;  // an older version
  const auto why =
      response ? response->text("code") + ": " + response->text("detail") : "no response";
  found_.push_back(diagnose("unchecked", asked.plant,
                            asked.path + " could not be checked (" + why + ')',
                            "millrace cluster doctor"));
}

void examination::read_cluster(const std::string&, const json_value& response) {
  if (first_cluster_.is_null()) first_cluster_ = response;
  auto stalls = check_progress(first_cluster_, response);
  if (!stalls.empty() && next_ < looks_max) {
    probes_.push_back({"/v1/cluster", {}, &examination::read_cluster, look_pause});
    return;
  }
  cluster_ = response;
  found_ = check_cluster(response);
  for (auto& one : stalls)
    if (std::ranges::none_of(found_, [&](const auto& f) {
          return f.type == one.type && f.plant == one.plant && f.node == one.node;
        }))
      found_.push_back(std::move(one));
  std::ranges::move(check_standbys(response), std::back_inserter(found_));
  probes_.push_back({std::string(health_path), {}, &examination::read_health});
  if (integer(response, "level") >= static_cast<level_number>(feature::connectors))
    probes_.push_back({"/v1/cluster/endpoints", {}, &examination::read_endpoints});
  probes_.push_back({"/v1/endpoints", {}, &examination::read_queues});
  probes_.push_back({"/v1/plants", {}, &examination::read_plants});
  if (integer(response, "level") >= static_cast<level_number>(feature::doubts))  // `unknown` first
    probes_.push_back({"/v1/views/holds?problem=in_doubt&limit=100&sort=-status",
                       {},
                       &examination::read_open_holds});
  for (const auto& p : items(response, "plants")) {
    const auto name = p.text("plant");
    const bool silent =
        std::ranges::any_of(items(p, "replicas"), [](const auto& r) { return truth(r, "silent"); });
    // A plant that cannot answer has a finding already.
    if (!p.has("leader") || silent || p.text("state") == "quarantined") continue;
    const auto path = "/v1/plants/" + name;
    if (name.starts_with('_')) {
      if (integer(response, "level") >= static_cast<level_number>(feature::peer_calls))
        probes_.push_back(
            {path + "/conflicts?limit=1", name, &examination::read_lost_access_changes});
      continue;
    }
    probes_.push_back({path + "?consistency=local", name, &examination::read_time_zone});
    if (awaits_stock_lines(response))
      probes_.push_back(
          {path + "/stock?ambiguous=true&limit=20", name, &examination::read_guessed_places});
    probes_.push_back(
        {path + "/holds?status=partially_enforced&limit=10", name, &examination::read_holds});
    for (const auto* status : {"requested", "placing"})
      probes_.push_back({path + "/holds?status=" + status + "&limit=100", name,
                         &examination::read_spreading_holds});
    probes_.push_back(
        {path + "/holds?status=releasing&limit=100", name, &examination::read_releases});
    probes_.push_back({path + "/branches?life=open&limit=1000", name, &examination::read_branches});
    probes_.push_back({path + "/gaps", name, &examination::read_gaps});
  }
}

void examination::read_health(const std::string&, const json_value& response) {
  report_ = response;
  for (auto& one : check_nodes(response, cluster_)) {
    // A full disk explains the node's stalls, and a restart would not end them.
    if (one.type == finding_code("disk_reserve"))
      std::erase_if(found_, [&](const auto& f) {
        return f.type == finding_code("replica_stalled") && f.node == one.node;
      });
    found_.push_back(std::move(one));
  }
}

void examination::read_endpoints(const std::string&, const json_value& response) {
  for (const auto& item : items(response, "items")) {
    const auto name = item.text("plant");
    const auto which = shell_word(item.text("name")) + " --plant " + name;
    if (item.has("feed"))
      feeds_.push_back(item);
    else if (item.text("direction") != "in")
      outputs_.emplace(name, item.text("system"));
    for (const auto& one : findings_of(item))
      found_.push_back(diagnose(
          finding_code::parse(one.text("code")).value_or(finding_code("endpoint_misconfigured")),
          name, name + ", endpoint " + item.text("name") + ": " + one.text("detail"),
          one.has("command") ? one.text("command") : "millrace endpoint show " + which));
  }
  for (const auto& problem : items(response, "problems"))
    found_.push_back(diagnose("endpoint_misconfigured", {}, problem.text()));
  for (const auto& name : items(response, "missing"))
    if (const auto* plant = item_with(items(cluster_, "plants"), "plant", name.text());
        plant != nullptr && plant->has("leader"))
      found_.push_back(diagnose("unchecked", name.text(),
                                "the endpoints of " + name.text() + " could not be checked",
                                "millrace cluster doctor"));
}

/// A replicated endpoint reports its own failures. There is none below feature level 3.
void examination::read_queues(const std::string&, const json_value& response) {
  for (const auto& q : items(response, "items")) {
    const auto name = q.text("plant"), where = name + ", " + q.text("system");
    if (const auto unsent = integer(q, "waiting") - integer(q, "accepted");
        truth(q, "paused") && unsent > 0)
      found_.push_back(diagnose("deliveries_paused", name,
                                where + ": deliveries are paused, so the system lacks " +
                                    std::to_string(unsent) + " of them",
                                "millrace endpoint list --plant " + name));
    if (integer(q, "hold_wait_s") >= hold_wait_s_max)
      found_.push_back(diagnose(
          "hold_waiting", name,
          where + ": a hold has had no delivery attempt for " + q.text("hold_wait_s") + " seconds",
          "millrace hold list --plant " + name));
    if (outputs_.contains({name, q.text("system")})) continue;
    if (integer(q, "waiting") > 0 && q.text("breaker") != "closed")
      found_.push_back(failing_queue(q));
    if (integer(q, "dead") > 0)
      found_.push_back(diagnose("dead_letters", name,
                                where + ": dead letters need attention: " + q.text("dead"),
                                "millrace dlq list --plant " + name));
  }
  await_deliveries({}, response);
}

/// Only the verdict "healthy" needs this evidence, so a fault ends the wait.
void examination::await_deliveries(const std::string&, const json_value& response) {
  if (!healthy()) return;
  auto unproven = check_unproven_queues(response, outputs_);
  if (!unproven.empty() && ++queue_looks_ < looks_max)
    probes_.push_back({"/v1/endpoints", {}, &examination::await_deliveries, look_pause});
  else
    std::ranges::move(unproven, std::back_inserter(found_));
}

void examination::read_plants(const std::string&, const json_value& response) {
  for (const auto& p : items(response, "items"))
    if (integer(p, "quarantined") > 0)
      found_.push_back(diagnose(
          "actors_quarantined", p.text("plant"),
          p.text("plant") + ": actors are quarantined on this node: " + p.text("quarantined") +
              ". GET /v1/plants and the node's log give the reasons",
          "journalctl -u millrace --grep quarantined"));
}

void examination::read_time_zone(const std::string& name, const json_value& response) {
  const auto* zone = response.at("/state/time_zone");
  if (zone == nullptr || zone->text().empty() || is_time_zone(zone->text())) return;
  found_.push_back(
      diagnose("time_zone_unknown", name,
               name + " has the unknown time zone " + zone->dump() + ", so its dates use UTC",
               "millrace kind plant describe " + name + '/' + name + " time_zone=ZONE"));
}

void examination::read_guessed_places(const std::string& name, const json_value& response) {
  std::string lots;
  for (std::set<std::string> seen; const auto& item : items(response, "items"))
    if (seen.insert(item.text("batch")).second)
      lots += (lots.empty() ? "" : ", ") + name + '/' + item.text("batch");
  if (lots.empty()) return;
  found_.push_back(diagnose(
      "places_guessed", name,
      "after the upgrade, good stock of these lots may wait until quality sends locate: " + lots +
          (response.text("next").empty() ? "" : " and more") + ". GET /v1/plants/" + name +
          "/stock?ambiguous=true lists them",
      "millrace kind batch locate --help"));
}

void examination::read_holds(const std::string& name, const json_value& response) {
  for (const auto& item : items(response, "items")) {
    const auto id = hold_id_in(name, item);
    const auto* awaited = item.at("/state/waits_for/0");
    found_.push_back(diagnose("hold_unenforced", name,
                              name + ": hold " + id + " is not enforced" +
                                  (awaited != nullptr ? "; it waits for " + awaited->text() : ""),
                              "millrace hold get " + shell_word(name + '/' + id)));
  }
  if (!response.text("next").empty())
    found_.push_back(diagnose("hold_unenforced", name, name + ": more holds are not enforced",
                              "millrace hold list --plant " + name + " status=partially_enforced"));
}

/// No queue shows a delivery that a stalled hold has yet to enqueue.
void examination::read_spreading_holds(const std::string& name, const json_value& response) {
  const auto now = timestamp::parse(report_.text("now"));
  for (const auto& item : items(response, "items")) {
    const auto changed = timestamp::parse(item.text("changed_at"));
    if (!now || !changed ||
        std::abs(now->micros() - changed->micros()) < hold_wait_s_max * 1'000'000)
      continue;
    const auto id = hold_id_in(name, item);
    found_.push_back(diagnose("hold_waiting", name,
                              name + ": hold " + id +
                                  " has not reached all its lots, and has made no progress since " +
                                  item.text("changed_at"),
                              "millrace hold get " + shell_word(name + '/' + id)));
  }
  if (!response.text("next").empty())
    found_.push_back(diagnose("unchecked", name,
                              name + ": more holds are being placed than were checked",
                              "millrace hold list --plant " + name));
}

/// A release that is only on its way is no finding.
void examination::read_releases(const std::string& name, const json_value& response) {
  for (const auto& item : items(response, "items")) {
    const auto* state = item.find("state");
    if (state == nullptr || integer(*state, "systems_failed") == 0) continue;
    const auto id = hold_id_in(name, item);
    const auto* awaited = state->at("/waits_for/0");
    found_.push_back(diagnose("release_unconfirmed", name,
                              name + ": a system may still block the lots of the released hold " +
                                  id +
                                  (awaited != nullptr ? "; it waits for " + awaited->text() : ""),
                              "millrace hold get " + shell_word(name + '/' + id)));
  }
  if (!response.text("next").empty())
    found_.push_back(diagnose("unchecked", name,
                              name + ": more holds are being released than were checked",
                              "millrace hold list --plant " + name + " status=releasing"));
}

void examination::read_open_holds(const std::string&, const json_value& response) {
  for (const auto& item : items(response, "items")) {
    const auto name = item.text("plant"), id = item.text("hold");
    std::string causes;
    for (const auto& one : items(item, "doubt_causes"))
      causes += (causes.empty() ? "" : ", ") + one.text();
    // A supplier lot may be held before it arrives.
    if (items(item, "doubt_causes") == json_value::array(1, json_value("no_receipt"))) continue;
    const bool unknown = item.text("status") == "unknown";
    found_.push_back(
        diagnose(unknown ? finding_code("hold_unproven") : finding_code("hold_in_doubt"), name,
                 name + ": hold " + id +
                     (unknown ? " is not known to be enforced (" : " may not reach everything (") +
                     causes + ')',
                 "millrace hold show " + shell_word(name + '/' + id)));
  }
  if (!response.text("next").empty())
    found_.push_back(diagnose("hold_in_doubt", {}, "more holds may not reach everything",
                              "millrace hold list problem=in_doubt"));
}

void examination::read_gaps(const std::string& name, const json_value& response) {
  const auto blocks = items(response, "blocks").size();
  for (const auto& item : items(response, "items")) {
    const bool is_old = item.has("entry_removed");
    auto detail =
        name +
        (is_old ? ": the journal no longer shows whether a restore or a failover left gap "
                : ": a restore or a failover has left gap ") +
        item.text("generation");
    for (const std::string end : {"from", "until"})
      if (item.has(end)) detail += ' ' + end + ' ' + item.text(end);
    detail +=
        ". Holds of that time may be lost and must be placed again. Recalls are incomplete and "
        "releases wait until you close the gap";
    if (response.has("upgrade_needed"))
      detail += ", which first needs `millrace cluster upgrade --finish`";
    if (item.has("stops_shipping")) detail += ". The plant ships nothing until then";
    if (blocks > 0) detail += ". Blocks that only external systems have: " + std::to_string(blocks);
    found_.push_back(diagnose("gap_open", name, detail, "millrace plant gaps " + name));
  }
}

void examination::read_branches(const std::string& name, const json_value& response) {
  std::int64_t open = 0;
  for (const auto& item : items(response, "items"))
    if (const auto* state = item.find("state")) open += integer(*state, "open");
  if (open == 0) return;
  found_.push_back(diagnose("conflicts_open", name,
                            name + ": open conflicts after a failover: " + std::to_string(open) +
                                ". These commands were acknowledged but may not be in effect, "
                                "holds included. Resend or discard each one",
                            "millrace plant conflicts " + name));
}

void examination::read_lost_access_changes(const std::string& name, const json_value& response) {
  if (items(response, "items").empty()) return;
  found_.push_back(diagnose("conflicts_open", name,
                            name + ": a failover has lost changes to clients or secrets, so a "
                                   "revoked token may work again. Repeat each change, then discard "
                                   "its conflict",
                            "millrace plant conflicts " + name));
}

bool examination::healthy() const {
  return std::ranges::none_of(found_,
                              [](const auto& f) { return f.type->level == severity::fault; });
}

json_value examination::to_json() const {
  auto faults = json_value::make_array(), warnings = faults;
  for (const auto& f : found_)
    (f.type->level == severity::fault ? faults : warnings).push(finding_json(f));
  return json_value::make_object(
      {{"healthy", healthy()}, {"findings", std::move(faults)}, {"warnings", std::move(warnings)}});
}

}  // namespace millrace::health
