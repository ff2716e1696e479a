// Reports and the end of an upgrade go through the one actor: a node is either counted when the
// level rises, or refused because it has risen.
#include "actors/system/upgrade.hpp"

#include <algorithm>
#include <string>
#include <vector>

#include "actors/common/by_whom.hpp"
#include "actors/system/node.hpp"
#include "cluster/api/custom_kinds.hpp"
#include "cluster/api/placement.hpp"
#include "cluster/feature_level.hpp"

namespace millrace::actors {

namespace {

using namespace millrace::upgrade;  // the kind's own tables; this file has no others
using made = decision<schema>;

const ProgramT* program_of(const StateT& state, std::uint64_t node) {
  for (const auto& p : state.programs)
    if (p->node == node) return p.get();
  return nullptr;
}

std::string describe(const std::string& version, std::uint64_t node) {
  return "Node " + std::to_string(node) + " runs " + version;
}

template <class EventT>
EventT about(const ReportT& c) {
  EventT event;
  event.node = c.node;
  event.version = c.version;
  event.lowest = c.lowest;
  event.highest = c.highest;
  event.start = c.start;
  return event;
}

/// `begins` is the first level of a new cluster, else 0.
made record_version(const ProgramT* known, const ReportT& c, level_number begins,
                    const context& ctx) {
  made d;
  if (begins == 0 && known != nullptr && known->start == c.start) return d;
  if (begins == 0 && in_force(ctx, feature::starts_on_record)) return d.emit(about<StartedT>(c));
  const bool same = known != nullptr && known->version == c.version && known->lowest == c.lowest &&
                    known->highest == c.highest;
  if (begins == 0 && same) return d;
  auto event = about<ReportedT>(c);
  event.level = begins;
  return d.emit(std::move(event));
}

KindsEnabledT kinds_enabled(std::vector<std::string> kinds, std::string reason,
                            const context& ctx) {
  KindsEnabledT event;
  event.kinds = std::move(kinds);
  event.reason = std::move(reason);
  event.by = by_whom(ctx);
  return event;
}

made report(const StateT& state, const ReportT& c, const context& ctx) {
  if (ctx.plant() != system_plant)
    return made::refuse(Refusal::not_system, "Nodes report to the system group.");
  const auto begins = state.level != 0 ? 0 : c.fresh ? c.highest : 1;
  const auto level = std::max(state.level, begins);
  if (c.highest < level)
    return made::refuse(Refusal::too_old, describe(c.version, c.node) + ", which reaches level " +
                                              std::to_string(c.highest) + "; the cluster is at " +
                                              std::to_string(level) + '.');
  if (c.lowest > level)
    return made::refuse(Refusal::too_new, describe(c.version, c.node) + ", which begins at level " +
                                              std::to_string(c.lowest) + "; the cluster is at " +
                                              std::to_string(level) +
                                              ": upgrade to an intermediate version first.");
  const auto* known = program_of(state, c.node);
  auto d = record_version(known, c, begins, ctx);
  const bool changed = known != nullptr ? known->kinds != c.kinds : !c.kinds.empty();
  if (!changed || level < static_cast<level_number>(feature::access)) return d;
  KindsReportedT event;
  event.node = c.node;
  event.kinds = c.kinds;
  d.emit(std::move(event));
  if (begins != 0) d.emit(kinds_enabled(c.kinds, "the cluster was created with them", ctx));
  return d;
}

/// Enables the custom kinds that any node has, provided that all nodes have them.
made enable_kinds(const StateT& state, const std::vector<const ProgramT*>& members,
                  const CompleteT& c, const context& ctx) {
  std::vector<std::string> added;
  for (const auto* p : members)
    for (const auto& name : p->kinds)
      if (std::ranges::count(state.kinds, name) + std::ranges::count(added, name) == 0)
        added.push_back(name);
  for (const auto* p : members)
    if (const auto missing = missing_kinds(added, p->kinds); !missing.empty())
      return made::refuse(Refusal::unfinished, describe(p->version, p->node) + " without " +
                                                   missing + ": upgrade it, or remove the node.");
  made d;
  if (!added.empty()) d.emit(kinds_enabled(std::move(added), c.reason, ctx));
  return d;
}

/// As far as the last of all nodes reaches; those that were removed do not count.
made complete(const StateT& state, const CompleteT& c, context& ctx) {
  const ProgramT* last = nullptr;
  level_number highest = state.level;
  std::vector<const ProgramT*> members;
  for (const auto& p : state.programs) {
    const auto* there = ctx.look_up<node>(std::to_string(p->node));
    if (there != nullptr && there->life == millrace::node::Life::removed) continue;
    members.push_back(p.get());
    if (last == nullptr || p->highest < last->highest) last = p.get();
    highest = std::max(highest, p->highest);
  }
  if (last == nullptr || highest == state.level) return enable_kinds(state, members, c, ctx);
  if (last->highest <= state.level)
    return made::refuse(Refusal::unfinished,
                        describe(last->version, last->node) + ", which reaches level " +
                            std::to_string(last->highest) + ": upgrade it, or remove the node.");
  made d;
  RaisedT event;
  event.level = last->highest;
  event.reason = c.reason;
  event.by = by_whom(ctx);
  return d.emit(std::move(event));
}

template <class EventT>
ProgramT& take(StateT& state, const EventT& e) {
  const auto at =
      std::lower_bound(state.programs.begin(), state.programs.end(), e.node,
                       [](const auto& p, std::uint64_t number) { return p->node < number; });
  auto& p = at != state.programs.end() && (*at)->node == e.node
                ? **at
                : **state.programs.insert(at, std::make_unique<ProgramT>());
  p.node = e.node;
  p.version = e.version;
  p.lowest = e.lowest;
  p.highest = e.highest;
  p.start = e.start;
  return p;
}

}  // namespace

decision<upgrade::schema> upgrade::decide(const schema::state& state,
                                          const schema::command& command, context& ctx) {
  switch (command.type) {
    case Command::Report:
      return report(state, *command.AsReport(), ctx);
    case Command::Complete:
      return complete(state, *command.AsComplete(), ctx);
    case Command::NONE:
      break;
  }
  return made::fault("a command without a type");
}

result<void> upgrade::evolve(schema::state& state, const schema::event& event, evolution& evo) {
  const auto has_identity = [](level_number level) {
    return level >= static_cast<level_number>(feature::founding_time);
  };
  switch (event.type) {
    case Event::Reported: {
      const auto& e = *event.AsReported();
      take(state, e);
      if (e.level == 0) return {};
      state.level = e.level;
      state.since = evo.stamp();
      if (has_identity(e.level)) state.founded = evo.stamp();
      return {};
    }
    case Event::Started:
      take(state, *event.AsStarted()).started_at = evo.stamp();
      return {};
    case Event::Raised:
      if (!has_identity(state.level) && has_identity(event.AsRaised()->level))
        state.upgraded = evo.stamp();
      state.level = event.AsRaised()->level;
      state.since = evo.stamp();
      return {};
    case Event::KindsReported:
      for (auto& p : state.programs)
        if (p->node == event.AsKindsReported()->node) p->kinds = event.AsKindsReported()->kinds;
      return {};
    case Event::KindsEnabled:
      for (const auto& name : event.AsKindsEnabled()->kinds) state.kinds.push_back(name);
      return {};
    case Event::NONE:
      break;
  }
  return error{"kind.fault", "an event without a type"};
}

}  // namespace millrace::actors
