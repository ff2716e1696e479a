// The node's program among the others: it says what it can do, learns the feature level that is in
// force, and, where it is told to, finishes an upgrade by itself.
#include <algorithm>

#include <spdlog/spdlog.h>

#include "cluster/api/custom_kinds.hpp"
#include "cluster/control/placement_commands.hpp"
#include "schemas/system/upgrade_kind.hpp"

namespace millrace {

namespace {

address upgrade_actor() { return {std::string(system_plant), "upgrade", "cluster"}; }

}  // namespace

bool placement_keeper::list_programs(cluster_programs& to, cluster_kinds& kinds) {
  return list<upgrade::State>("upgrade", [&](const std::string&, const upgrade::State& s) {
    to.level = s.level();
    const std::unique_ptr<upgrade::StateT> unpacked(s.UnPack());
    to.founded = unpacked->founded;
    to.upgraded = unpacked->upgraded;
    kinds.enabled = unpacked->kinds;
    for (const auto& p : unpacked->programs) kinds.of_node[p->node] = p->kinds;
    if (s.programs() == nullptr) return;
    for (const auto* p : *s.programs())
      to.nodes[p->node()] = {
          p->version() != nullptr ? p->version()->str() : "", p->lowest(), p->highest(),
          timestamp::from_micros(p->started_at() != nullptr ? p->started_at()->us() : 0)};
  });
}

/// Once a start, until it is heard. What the group answers may be that this program has to go.
void placement_keeper::tell_program() {
  upgrade::ReportT report;
  report.kinds = custom_kind_names();
  {
    const std::scoped_lock lock(mutex_);
    // A report at an earlier level did not record the kinds.
    if (programs_.level >= static_cast<level_number>(feature::access) &&
        kinds_.of_node[self_] != report.kinds)
      reported_ = false;
    if (reported_ || reporting_ || stopping_ || removed_.contains(self_)) return;
    reporting_ = true;
    report.fresh = std::all_of(plants_.begin(), plants_.end(),
                               [](const auto& p) { return p.first == system_plant; });
  }
  const auto program = this_program();
  report.node = self_;
  report.version = program.version;
  report.lowest = program.lowest;
  report.highest = program.highest;
  report.start = local_.boots();
  send(upgrade_actor(),
       static_cast<std::uint8_t>(upgrade::schema::command_member<upgrade::ReportT>()), report,
       [this](const reply& r) {
         if (r.code == "upgrade.too_old" || r.code == "upgrade.too_new")
           local_.levels().refuse(r.detail);
         else if (!r.code.empty())
           spdlog::warn("reporting this node's version: {} {}", r.code, r.detail);
         const std::scoped_lock lock(mutex_);
         reporting_ = false;
         reported_ = r.code.empty();
       });
}

bool placement_keeper::upgrade_is_ready() const {
  const auto own = custom_kind_names();
  const std::scoped_lock lock(mutex_);
  if (programs_.level == 0 || programs_.nodes.empty()) return false;
  bool new_level = true;
  for (const auto& [number, p] : programs_.nodes)
    if (!removed_.contains(number) && p.highest <= programs_.level) new_level = false;
  bool new_kinds = !missing_kinds(own, kinds_.enabled).empty();
  for (const auto& [number, names] : kinds_.of_node)
    if (!removed_.contains(number) && names != own) new_kinds = false;
  return new_level || new_kinds;
}

void placement_keeper::reject_disabled_kinds(std::vector<request>& batch, reply_sink& sink) const {
  if (custom_kinds().empty()) return;
  std::vector<reply> rejected;
  std::erase_if(batch, [&](const request& r) {
    if (std::ranges::count(custom_kinds(), std::string_view(r.to.kind), &custom_kind::name) == 0)
      return false;
    const std::scoped_lock lock(mutex_);
    if (std::ranges::count(kinds_.enabled, r.to.kind) != 0) return false;
    auto& no = rejected.emplace_back();
    no.tag = r.tag;
    no.correlation = r.correlation;
    no.outcome = engine::Outcome::refused;
    if (programs_.level == 0) {
      no.code = "node.not_ready";
      no.detail = "This node has not yet read which kinds are enabled.";
      no.retry_after_s = 1;
    } else {
      no.code = "upgrade.kind_not_enabled";
      no.detail = "The kind " + r.to.kind +
                  " is not enabled. Install it on every node, then run `millrace cluster upgrade "
                  "--finish`.";
    }
    return true;
  });
  if (!rejected.empty()) sink.on_replies(std::move(rejected));
}

void placement_keeper::finish_upgrade() {
  if (!around_.finishes_upgrades || !local_.leads(system_plant) || !upgrade_is_ready()) return;
  upgrade::CompleteT complete;
  complete.reason = "all nodes run the new version";
  send(upgrade_actor(),
       static_cast<std::uint8_t>(upgrade::schema::command_member<upgrade::CompleteT>()), complete,
       [](const reply& r) {
         if (!r.code.empty()) spdlog::warn("finishing the upgrade: {} {}", r.code, r.detail);
       });
}

cluster_programs placement_keeper::programs() const {
  const std::scoped_lock lock(mutex_);
  return programs_;
}

}  // namespace millrace
