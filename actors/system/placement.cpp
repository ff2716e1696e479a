// A placement's decisions: placed once, confirmed when the group has had a leader, then moved as
// often as operators want. Nothing moves here: whoever leads the group does it, and settles it.
#include "actors/system/placement.hpp"

#include <algorithm>
#include <iterator>
#include <string>

#include "actors/common/by_whom.hpp"
#include "actors/system/node.hpp"
#include "cluster/api/placement.hpp"
#include "cluster/feature_level.hpp"

namespace millrace::actors {

namespace {

using namespace millrace::placement;  // the kind's own tables; this file has no others
using made = decision<schema>;

using numbers = std::vector<std::uint64_t>;

constexpr std::size_t voters_max = 7;
constexpr std::size_t standbys_max = 4;

bool distinct(numbers of) {
  std::ranges::sort(of);
  return std::ranges::adjacent_find(of) == of.end() && (of.empty() || of.front() != 0);
}

numbers sorted_union(const numbers& a, const numbers& b) {
  numbers all(a);
  all.insert(all.end(), b.begin(), b.end());
  std::ranges::sort(all);
  all.erase(std::ranges::unique(all).begin(), all.end());
  return all;
}

made place(const PlaceT& c, const context& ctx) {
  if (ctx.plant() != system_plant)
    return made::refuse(Refusal::not_system, "Plants are placed by the system group.");
  if (ctx.sequence() != 0)
    return made::refuse(Refusal::exists, "Plant " + std::string(ctx.id()) + " is placed already.");
  auto voters = c.voters;
  std::ranges::sort(voters);
  if (voters.empty() || voters.size() > voters_max || !distinct(voters))
    return made::refuse(Refusal::voters_invalid, "Voters are one to seven different nodes.");
  made d;
  PlacedT event;
  event.region = c.region;
  event.voters = std::move(voters);
  d.emit(std::move(event));
  return d;
}

made confirm(const StateT& state) {
  made d;
  if (state.life == Life::founding) d.emit(ConfirmedT());
  return d;
}

made move(const StateT& state, const MoveT& c, context& ctx) {
  auto voters = c.voters;
  auto standbys = c.standbys;
  std::ranges::sort(voters);
  std::ranges::sort(standbys);
  numbers all(voters);
  all.insert(all.end(), standbys.begin(), standbys.end());
  const auto n = voters.size();
  if ((n != 1 && n != 3 && n != 5) || standbys.size() > standbys_max || !distinct(all))
    return made::refuse(Refusal::members_invalid,
                        "A plant has one, three or five voters and up to four other standbys.");
  made d;
  if (voters == state.voters && standbys == state.standbys) return d;
  const auto known = sorted_union(state.voters, state.standbys);
  for (const auto number : all) {
    if (std::ranges::binary_search(known, number)) continue;
    const auto* there = ctx.look_up<node>(std::to_string(number));
    if (there == nullptr || there->life != millrace::node::Life::active)
      return made::refuse(Refusal::node_unavailable,
                          "Node " + std::to_string(number) +
                              (there == nullptr ? " is not known." : " takes no plants."));
  }
  MovedT event;
  event.voters = std::move(voters);
  event.standbys = std::move(standbys);
  event.reason = c.reason;
  event.grows = c.grows && in_force(ctx, feature::recovery);
  event.by = by_whom(ctx);
  d.emit(std::move(event));
  return d;
}

/// What a node says of a move that was followed by another one is old.
made settle(const StateT& state, const SettleT& c) {
  made d;
  if (state.life != Life::moving || c.moves != state.moves) return d;
  SettledT event;
  event.moves = c.moves;
  event.term = c.term;
  event.index = c.index;
  d.emit(std::move(event));
  return d;
}

void take_move(StateT& state, const MovedT& e) {
  if (state.founders.empty()) state.founders = state.voters;
  const auto before = sorted_union(sorted_union(state.voters, state.standbys), state.leaving);
  const auto after = sorted_union(e.voters, e.standbys);
  state.leaving.clear();
  std::ranges::set_difference(before, after, std::back_inserter(state.leaving));
  state.voters = e.voters;
  state.standbys = e.standbys;
  state.reason = e.reason;
  state.grows = e.grows;
  state.life = Life::moving;
  ++state.moves;
}

}  // namespace

decision<placement::schema> placement::decide(const schema::state& state,
                                              const schema::command& command, context& ctx) {
  switch (command.type) {
    case Command::Place:
      return place(*command.AsPlace(), ctx);
    case Command::Confirm:
      return confirm(state);
    case Command::Move:
      return move(state, *command.AsMove(), ctx);
    case Command::Settle:
      return settle(state, *command.AsSettle());
    case Command::NONE:
      break;
  }
  return made::fault("a command without a type");
}

result<void> placement::evolve(schema::state& state, const schema::event& event, evolution& evo) {
  switch (event.type) {
    case Event::Placed:
      state.region = event.AsPlaced()->region;
      state.voters = event.AsPlaced()->voters;
      state.since = evo.stamp();
      return {};
    case Event::Confirmed:
      state.life = Life::serving;
      state.since = evo.stamp();
      return {};
    case Event::Moved:
      take_move(state, *event.AsMoved());
      state.since = evo.stamp();
      return {};
    case Event::Settled:
      state.life = Life::serving;
      state.leaving.clear();
      state.settled_term = event.AsSettled()->term;
      state.settled_index = event.AsSettled()->index;
      state.since = evo.stamp();
      return {};
    case Event::NONE:
      break;
  }
  return error{"kind.fault", "an event without a type"};
}

}  // namespace millrace::actors
