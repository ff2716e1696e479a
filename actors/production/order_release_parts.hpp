// The release process's steps; internal to actors/order_release*.cpp.
// A draft carries the decision and the state as its events so far leave it, so that one input can
// take several steps.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <utility>

#include "actors/common/draft.hpp"
#include "actors/production/order_release.hpp"
#include "schemas/inventory/batch_kind.hpp"
#include "schemas/production/order_kind.hpp"

namespace millrace::actors::release_parts {

namespace pr = millrace::order_release;
namespace po = millrace::order;
using made = decision<pr::schema>;

/// Evolves the state by one event of this kind; the same for a draft and for a committed event.
[[nodiscard]] result<void> apply(pr::StateT& state, const pr::schema::event& event,
                                 timestamp stamp);

using draft = actors::draft<pr::schema, apply>;

inline constexpr std::string_view timeout_timer = "timeout";
inline constexpr std::string_view recheck_timer = "recheck";
inline constexpr std::string_view held_timer = "held";
/// The fallback for a change of which nobody notifies the release.
inline constexpr std::int64_t recheck_ms = 60'000;

[[nodiscard]] inline bool is_searching(const pr::StateT& state) {
  return state.status == pr::Status::checking || state.adjusting;
}

// order_release_round.cpp: one round of checks
void begin_round(draft& work);
/// The same after the pass, for the reservations alone: they follow a change of the order.
void begin_adjustment(draft& work);
/// Ends the round when no need waits for an answer any more.
void conclude(draft& work);
/// Starts a round if one is due, or notes that the running one has to be repeated.
void check_again(draft& work, const std::string& cause);

// order_release_search.cpp: finding and reserving the lots of one need
void start_searches(made& d, const pr::StateT& state, std::string_view cursor, context& ctx);
made on_found(const pr::StateT& state, std::uint32_t index, const answer& a, context& ctx);
made on_reserved(const pr::StateT& state, std::uint32_t index, const answer& a, context& ctx);
/// What the need does next: asks a lot, looks for another material, or has what it could get.
void plan_next(pr::NeedT& need);
void update_need(pr::NeedT& need, const pr::StockFoundT& e);
void update_need(pr::NeedT& need, const pr::StockAnsweredT& e);
[[nodiscard]] inline bool is_busy(const pr::NeedT& need) {
  return need.searching || !need.asking.empty();
}

// order_release_reservations.cpp
[[nodiscard]] pr::ReservationT reservation_of(const pr::NeedT& need, const pr::StockAnsweredT& e,
                                              std::uint32_t run);
/// Positions in `state.reservations` for each of the order's components: those of the current
/// release, or of all partial releases.
[[nodiscard]] std::vector<std::vector<std::size_t>> reservations_by_line(const pr::StateT& state,
                                                                         const po::SnapshotT& plan,
                                                                         bool all_runs);
/// The needs of `plan` with what is reserved for each. Gives back what exceeds them.
[[nodiscard]] std::vector<pr::NeedT> match_reservations(draft& work, const po::SnapshotT& plan,
                                                        bool adjusting);
/// Appends the reservation if the platform backflushes its component.
void add_set_aside(std::vector<po::SetAsideT>& to, const po::ComponentT& component,
                   const pr::ReservationT& reservation);

// order_release_revoked.cpp
made revoked(const pr::StateT& state, const pr::ReservationRevokedT& c, context& ctx);
/// Removes the lost quantity from `reservations`, and returns it.
std::vector<pr::ReservationT> take_lost(std::vector<pr::ReservationT>& reservations,
                                        const pr::ReservationLostT& lost);
/// Replaces the reservations that holds have revoked, once all of those have ended.
void follow_holds(draft& work);

// order_release_dispatch.cpp: after the pass, and the way back
void pass(draft& work, std::vector<pr::CheckT> checks);
void give_back(draft& work);
void ask_change(draft& work, const pr::ChangeT& c);
void cancel(draft& work, const pr::CancelT& c);
void note_holds(draft& work, const pr::NoteHoldsT& c);
/// For an MES that has the order and may have lost its hold.
void send_hold_again(draft& work, const std::string& reason);
made on_call(const pr::StateT& state, const delivered& in, context& ctx);

/// Numbers after the last slashes of "find/<round>/<need>"; false when the tag is none of ours.
[[nodiscard]] bool read_tag(std::string_view tag, std::string_view& what, std::uint32_t& round,
                            std::uint32_t& need);

/// What others tell the order.
void tell_blocked(draft& work, std::vector<po::BlockerT> blockers);

}  // namespace millrace::actors::release_parts
