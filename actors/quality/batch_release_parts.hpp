// Inside of the batch release process: a decision in the making, and its steps. Not for others.
#pragma once

#include <string>
#include <string_view>
#include <utility>

#include "actors/common/draft.hpp"
#include "actors/quality/batch_release.hpp"
#include "actors/quality/batch_release_rules.hpp"

namespace millrace::actors::release_of_batch {

namespace rel = millrace::batch_release;
using made = decision<rel::schema>;

/// Evolves the state by one event; the same for a draft and for a committed event.
[[nodiscard]] result<void> apply(rel::StateT& state, const rel::schema::event& event,
                                 timestamp stamp);

using step = draft<rel::schema, apply>;

inline constexpr std::string_view recheck_timer = "recheck";
inline constexpr std::string_view search_timer = "search";  // repeats a search that failed
inline constexpr char later_page = '+';  // ends the tag of a search after its first page
/// What is searched beside the run: nonconformances about the lot, and about its order.
inline constexpr const char* lots_own = "nonconformance";
inline constexpr const char* orders_own = "order_nonconformance";
inline constexpr const char* further_runs = "further_runs";          // found by the search "run"
inline constexpr const char* further_searches = "further_searches";  // that a result leads to
/// Among the further runs, this and an order's id stand for a run that the rules require.
inline constexpr std::string_view order_without_run = "order/";

// batch_release_search.cpp
/// How much of the batch the order has made.
[[nodiscard]] decimal made_by(std::string_view order, context& ctx);
/// Looks for what it cannot name, then concludes.
void begin_round(step& work);
/// The search of this round that has this tag; empty if none has.
[[nodiscard]] std::string_view searched(const rel::StateT& state, std::string_view tag);
void on_found(step& work, std::string_view what, const answer& a);

// batch_release_gather.cpp
/// Decides and acts, unless a search is still open.
void conclude(step& work);
/// The findings of what is there now, with evidence and rules, as they would be decided on.
[[nodiscard]] rel::VerdictsT verdicts_now(const rel::StateT& state, context& ctx);

/// The same findings on the same evidence; prints aside, which change with every movement.
[[nodiscard]] bool same_grounds(const rel::VerdictsT& a, const rel::VerdictsT& b);

// batch_release_act.cpp
/// Carries the last decision out, or waits for what it needs.
void act(step& work);
/// Lets its own hold go and ends.
void give_up(step& work);
void on_task(step& work, const answer& a);

}  // namespace millrace::actors::release_of_batch
