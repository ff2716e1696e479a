// The node's program among the others: it says what it can do, learns the feature level that is in
// force, and, where it is told to, finishes an upgrade by itself.
#include <algorithm>

#include <spdlog/spdlog.h>

#include "cluster/control/placement_commands.hpp"
#include "schemas/system/upgrade_kind.hpp"

namespace millrace {

namespace {

address upgrade_actor() { return {std::string(system_plant), "upgrade", "cluster"}; }

}  // namespace

bool placement_keeper::list_programs(cluster_programs& to) {
  return list<upgrade::State>("upgrade", [&](const std::string&, const upgrade::State& s) {
    to.level = s.level();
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
  {
    const std::scoped_lock lock(mutex_);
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

void placement_keeper::finish_upgrade() {
  if (!around_.finishes_upgrades || !local_.leads(system_plant)) return;
  {
    const std::scoped_lock lock(mutex_);
    if (programs_.level == 0 || programs_.nodes.empty()) return;
    for (const auto& [node, p] : programs_.nodes)
      if (!removed_.contains(node) && p.highest <= programs_.level) return;
  }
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
