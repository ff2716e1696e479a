// A branch's decisions. Several nodes may have sealed the same entries: a conflict counts once, by
// its place in the log, which names one record in all of them.
#include "actors/platform/branch.hpp"

#include <algorithm>
#include <memory>
#include <string>

#include "actors/common/by_whom.hpp"

namespace millrace::actors {

namespace {

using namespace millrace::branch;  // the kind's own tables; this file has no others
using made = decision<schema>;

constexpr const char* conflicts = "conflicts";

made report(const StateT& state, const ReportT& c, context& ctx) {
  ReportedT event;
  event.node = c.node;
  event.after = c.after;
  event.last = c.last;
  for (const auto& one : c.conflicts) {
    const auto same = [&](const ConflictT& other) { return other.place == one.place; };
    if (!ctx.has_row(conflicts, one.place) && std::ranges::none_of(event.conflicts, same))
      event.conflicts.push_back(one);
  }
  made d;
  const bool known = std::ranges::find(state.nodes, c.node) != state.nodes.end();
  if (known && event.conflicts.empty() && c.last <= state.last) return d;
  d.emit(std::move(event));
  return d;
}

made resolve(const ResolveT& c, context& ctx) {
  if (c.resolution == Resolution::open)
    return made::refuse(Refusal::resolution_invalid,
                        "Resolve a conflict by resending or discarding it.");
  const auto row = ctx.row<ConflictRowT>(conflicts, c.place);
  if (!row) return made::refuse(Refusal::unknown_conflict, "There is no conflict " + c.place + '.');
  made d;
  if (row->resolution == c.resolution) return d;
  if (row->resolution != Resolution::open)
    return made::refuse(Refusal::resolved,
                        "Conflict " + c.place + " was resolved by " + row->by + ": " + row->reason);
  ResolvedT event;
  event.place = c.place;
  event.resolution = c.resolution;
  event.reason = c.reason;
  event.by = by_whom(ctx);
  d.emit(std::move(event));
  return d;
}

void take(StateT& state, const ReportedT& e, evolution& evo) {
  if (std::ranges::find(state.nodes, e.node) == state.nodes.end()) state.nodes.push_back(e.node);
  std::ranges::sort(state.nodes);
  if (state.after == 0) state.after = e.after;
  state.last = std::max(state.last, e.last);
  state.open += static_cast<std::uint32_t>(e.conflicts.size());
  for (const auto& one : e.conflicts) {
    ConflictRowT row;
    row.conflict = std::make_unique<ConflictT>(one);
    evo.put_row(conflicts, one.place, row);
  }
}

result<void> take(StateT& state, const ResolvedT& e, evolution& evo) {
  auto row = evo.row<ConflictRowT>(conflicts, e.place);
  if (!row) return error{"kind.fault", "conflict " + e.place + " has no row"};
  row->resolution = e.resolution;
  row->reason = e.reason;
  row->by = e.by;
  row->resolved_at = evo.stamp();
  evo.put_row(conflicts, e.place, *row);
  --state.open;
  ++(e.resolution == Resolution::resent ? state.resent : state.discarded);
  return {};
}

}  // namespace

decision<branch::schema> branch::decide(const schema::state& state, const schema::command& command,
                                        context& ctx) {
  switch (command.type) {
    case Command::Report:
      return report(state, *command.AsReport(), ctx);
    case Command::Resolve:
      return resolve(*command.AsResolve(), ctx);
    case Command::NONE:
      break;
  }
  return made::fault("a command without a type");
}

result<void> branch::evolve(schema::state& state, const schema::event& event, evolution& evo) {
  auto done = result<void>();
  switch (event.type) {
    case Event::Reported:
      take(state, *event.AsReported(), evo);
      break;
    case Event::Resolved:
      done = take(state, *event.AsResolved(), evo);
      break;
    case Event::NONE:
      return error{"kind.fault", "an event without a type"};
  }
  state.life = state.open == 0 ? Life::settled : Life::open;
  return done;
}

}  // namespace millrace::actors
