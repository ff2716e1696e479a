// Finds and reserves the lots of one need. The search reads every page of the material's lots and
// keeps only the best; if those do not grant enough, it searches again.
#include <algorithm>

#include "actors/production/lot_selection.hpp"
#include "actors/production/order_release_parts.hpp"
#include "actors/production/release_checks.hpp"
#include "cluster/feature_level.hpp"

namespace millrace::actors::release_parts {

namespace {

/// Kept beyond the lots that cover the need, because other orders reserve at the same time.
constexpr std::size_t spare_lots = 3;

timestamp time_of_need(const pr::StateT& state, const context& ctx) {
  return in_force(ctx, feature::time_of_need) ? state.order->start : timestamp();
}

/// A need without a line comes from below feature level 3, where a search has one page.
void ask_next(made& d, const pr::NeedT& need, const pr::StateT& state, std::size_t index,
              std::string_view after, context& ctx) {
  const auto position = '/' + std::to_string(state.round) + '/' + std::to_string(index);
  if (need.searching && need.line == 0) {
    d.find("batch", {{"material", need.materials[need.searched]}}, "find" + position, 1000);
  } else if (need.searching) {
    find_lots(d, ctx, need.materials[need.searched], "find" + position, after, Lane::release);
  } else if (!need.asking.empty()) {
    millrace::batch::ReserveT ask;
    ask.order = ctx.id();
    ask.quantity = need.quantity - need.reserved;
    ask.unit = need.unit;
    ask.needed_at = time_of_need(state, ctx);
    ask.material = need.materials[need.searched - 1];
    d.ask<millrace::batch::schema>(need.asking, ask, "reserve" + position, Lane::release);
  }
}

/// Only the last answer of a round needs a draft, which copies the state with all its lines.
template <class Event>
made advance_need(made d, const pr::StateT& state, std::uint32_t index, Event event,
                  std::string_view after, context& ctx) {
  auto need = state.needs[index];
  update_need(need, event);
  const auto at = state.needs.begin() + index;
  if (is_busy(need) || std::any_of(at + 1, state.needs.end(), is_busy) ||
      std::any_of(state.needs.begin(), at, is_busy)) {
    ask_next(d, need, state, index, after, ctx);
    d.emit(std::move(event));
    return d;
  }
  draft work{ctx, state, {}};
  work.d = std::move(d);
  work.emit(std::move(event));
  conclude(work);
  return work.done();
}

/// Unusable lots are kept only while the need is short: their refusals explain the shortage.
void keep_best(pr::StockFoundT& event, const pr::NeedT& need, std::vector<lot_offer> offers,
               context& ctx) {
  const auto* item = ctx.look_up<material>(need.materials[need.searched]);
  const auto limit = page_size(ctx);
  auto open = need.quantity - need.reserved;
  std::size_t spare = 0;
  auto named = need.refused.size();
  for (auto& offer : offers) {
    if (!offer.usable.is_positive()) {
      if (!open.is_positive() || event.more_lots || ++named > blocked_lots_named) return;
    } else if (event.batches.size() >= limit || (!open.is_positive() && ++spare > spare_lots)) {
      event.more_lots = true;
      return;
    }
    open -= covered_by(item, offer.usable, offer.unit, open, need.unit);
    event.batches.push_back(std::move(offer.batch));
  }
}

/// A lot sets nothing aside for a rework order, so it would grant the same stock in every round.
decimal rework_left(const pr::StateT& state, const pr::NeedT& need, const pr::StockAnsweredT& e,
                    context& ctx) {
  const auto* source = ctx.look_up_state<millrace::batch::schema>(e.batch);
  const auto kept = source ? rework_stock(*source, ctx.id()) : decimal();
  if (kept.is_zero()) return e.granted;
  decimal counted;
  for (const auto& one : state.reservations)
    if (one.batch == e.batch && one.unit == need.unit) counted += one.quantity;
  if (need.line != 0 && need.line <= state.order->components.size())
    counted -= std::min(counted, state.order->components[need.line - 1].consumed);
  const auto covered = covered_by(ctx.look_up<material>(e.material), kept, source->unit,
                                  counted + e.granted, need.unit);
  return std::max(covered - counted, decimal());
}

}  // namespace

void plan_next(pr::NeedT& need) {
  need.asking.clear();
  need.searching = false;
  if (need.reserved >= need.quantity) {
    if (need.line != 0) need.candidates.clear();
  } else if (!need.candidates.empty()) {
    need.asking = need.candidates.front();
  } else {
    if (std::exchange(need.more_lots, false)) --need.searched;
    need.searching = need.searched < need.materials.size();
  }
}

void update_need(pr::NeedT& need, const pr::StockFoundT& e) {
  need.candidates = e.batches;
  need.more_lots = e.more_lots;
  if (e.continues) return;
  ++need.searched;
  plan_next(need);
}

void update_need(pr::NeedT& need, const pr::StockAnsweredT& e) {
  std::erase(need.candidates, e.batch);
  need.reserved += e.granted;
  plan_next(need);
  if (e.granted.is_positive()) return;
  if (need.line != 0) need.refused.push_back(e.batch);
  if (!e.reason.empty() && need.refused.size() <= blocked_lots_named)
    need.reason += (need.reason.empty() ? "" : ", ") + e.batch + ": " + e.reason;
}

void start_searches(made& d, const pr::StateT& state, std::string_view cursor, context& ctx) {
  if (std::ranges::none_of(state.needs, is_busy)) return;
  const auto range = state.needs.front().line == 0
                         ? page_range{0, state.needs.size(), false}
                         : next_range(d, ctx, "search/" + std::to_string(state.round),
                                      state.needs.size(), cursor, Lane::release);
  for (auto i = range.begin; i < range.end; ++i) ask_next(d, state.needs[i], state, i, {}, ctx);
}

made on_found(const pr::StateT& state, std::uint32_t index, const answer& a, context& ctx) {
  const auto& need = state.needs[index];
  auto ids = a.found;
  std::erase_if(ids, [&](auto id) { return std::ranges::count(need.refused, id) > 0; });
  ids.insert(ids.end(), need.candidates.begin(), need.candidates.end());
  auto offers = ranked_offers(ctx, ids, time_of_need(state, ctx));
  pr::StockFoundT event;
  event.need = index;
  if (need.line == 0) {
    for (auto& offer : offers) event.batches.push_back(std::move(offer.batch));
  } else {
    event.continues = a.truncated && !a.found.empty();
    event.more_lots = need.more_lots;
    keep_best(event, need, std::move(offers), ctx);
  }
  const auto after = event.continues ? a.found.back() : std::string_view();
  return advance_need({}, state, index, std::move(event), after, ctx);
}

made on_reserved(const pr::StateT& state, std::uint32_t index, const answer& a, context& ctx) {
  const auto& need = state.needs[index];
  pr::StockAnsweredT event;
  event.need = index;
  event.batch = split_local(a.from).second;
  event.reason = a.code;
  if (a.code == "batch.not_released" || a.code == "batch.held")
    if (const auto* stopped = ctx.look_up_state<millrace::batch::schema>(event.batch))
      event.reason += whole_lot_note(*stopped);
  if (a.granted()) {
    event.unit = need.unit;
    event.material = need.materials[need.searched - 1];
    event.granted = granted_by(a, ctx.look_up<material>(event.material),
                               need.quantity - need.reserved, need.unit);
    const auto reserved = a.event<millrace::batch::schema, millrace::batch::ReservedT>();
    if (reserved && reserved->rework) event.granted = rework_left(state, need, event, ctx);
  }
  made d;
  if (!event.granted.is_positive()) {
    return_grant(d, a, ctx);
  } else if (state.adjusting && need.line <= state.order->components.size()) {
    po::MarkReleasedT tell;
    tell.adjusts = true;
    add_set_aside(tell.set_aside, state.order->components[need.line - 1],
                  reservation_of(need, event, state.runs));
    if (!tell.set_aside.empty()) d.tell<po::schema>(ctx.id(), tell, Lane::release);
  }
  return advance_need(std::move(d), state, index, std::move(event), {}, ctx);
}

}  // namespace millrace::actors::release_parts
