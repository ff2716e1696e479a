// A failover's one decision: generations only rise, each has one node that goes on with the plant,
// and the same may be declared again.
#include "actors/system/failover.hpp"

#include <string>

#include "actors/common/by_whom.hpp"
#include "cluster/api/placement.hpp"

namespace millrace::actors {

namespace {

using namespace millrace::failover;  // the kind's own tables; this file has no others
using made = decision<schema>;

made declare(const StateT& state, const DeclareT& c, const context& ctx) {
  if (ctx.plant() != system_plant)
    return made::refuse(Refusal::not_system, "Failovers are declared to the system group.");
  const auto known = "Plant " + std::string(ctx.id()) + " has already failed over to node " +
                     std::to_string(state.node) + " in generation " +
                     std::to_string(state.generation);
  const bool same = c.generation == state.generation;
  if (c.generation < state.generation || (same && c.node != state.node))
    return made::refuse(Refusal::superseded, known + '.');
  // Who took it over leads it alone, which takes no lease. The others come back with a generation
  // of their own.
  if (state.generation != 0 && c.generation == state.generation + 1 && c.site_stopped.empty())
    return made::refuse(
        Refusal::site_not_stopped,
        known + ", alone and without a lease: stop that node and state who did (--site-stopped).");
  made d;
  if (same && c.site_stopped == state.site_stopped) return d;
  DeclaredT event;
  event.generation = c.generation;
  event.node = c.node;
  event.entry = c.entry;
  event.reason = c.reason;
  event.site_stopped = c.site_stopped;
  event.by = by_whom(ctx);
  d.emit(std::move(event));
  return d;
}

}  // namespace

decision<failover::schema> failover::decide(const schema::state& state,
                                            const schema::command& command, context& ctx) {
  switch (command.type) {
    case Command::Declare:
      return declare(state, *command.AsDeclare(), ctx);
    case Command::NONE:
      break;
  }
  return made::fault("a command without a type");
}

result<void> failover::evolve(schema::state& state, const schema::event& event, evolution& evo) {
  switch (event.type) {
    case Event::Declared: {
      const auto& e = *event.AsDeclared();
      state.generation = e.generation;
      state.node = e.node;
      state.entry = e.entry;
      state.reason = e.reason;
      state.site_stopped = e.site_stopped;
      state.by = e.by;
      state.since = evo.stamp();
      return {};
    }
    case Event::NONE:
      break;
  }
  return error{"kind.fault", "an event without a type"};
}

}  // namespace millrace::actors
