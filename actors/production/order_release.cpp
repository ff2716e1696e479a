// The release process's front: commands, answers, timers and deliveries, and how its events change
// it. The steps are in order_release_round.cpp (checks and reservations) and
// order_release_dispatch.cpp (outer systems).
#include "actors/production/order_release.hpp"

#include <algorithm>
#include <charconv>

#include "actors/common/requests.hpp"
#include "actors/masterdata/material.hpp"
#include "actors/policy/rules.hpp"
#include "actors/production/lot_selection.hpp"
#include "actors/production/order_release_parts.hpp"

namespace millrace::actors {

namespace release_parts {

namespace {

std::int64_t seconds_of(context& ctx, std::string_view rule, std::int64_t fallback) {
  const auto text = rule_of(ctx, rule);
  std::int64_t value = 0;
  const auto [end, failed] = std::from_chars(text.data(), text.data() + text.size(), value);
  return failed == std::errc() && end == text.data() + text.size() && value > 0 &&
                 value < 1'000'000'000
             ? value
             : fallback;
}

bool at_work(pr::Status status) { return status <= pr::Status::dispatching; }

made start(const pr::StateT& state, const pr::StartT& c, context& ctx) {
  if (ctx.sequence() != 0 && at_work(state.status))
    return made::refuse(pr::Refusal::under_way, "A release of this order is already running.");
  draft work{ctx, state, {}};
  pr::ReleaseStartedT event;
  event.mode = c.mode;
  event.order = std::make_unique<po::SnapshotT>(*c.order);
  event.operations = c.operations;
  event.quantity = c.quantity;
  event.holds = c.holds;
  event.deadline = ctx.now().plus_ms(1000 * seconds_of(ctx, "release.timeout_s", 7 * 24 * 3600));
  work.d.timer(timeout_timer, event.deadline);
  work.emit(std::move(event));
  begin_round(work);
  return work.done();
}

made recheck(const pr::StateT& state, const std::string& cause, context& ctx) {
  if (state.recheck && state.status == pr::Status::checking) return {};
  draft work{ctx, state, {}};
  check_again(work, cause);
  return work.done();
}

void recheck_on_request(draft& work, const pr::RecheckT& c) {
  send_hold_again(work, c.cause);
  follow_holds(work);
  check_again(work, c.cause);
}

made give_back_reservations(const pr::StateT& state, context& ctx) {
  draft work{ctx, state, {}};
  give_back(work);
  return work.done();
}

made time_out(const pr::StateT& state, context& ctx) {
  if (state.status > pr::Status::parked) return {};
  draft work{ctx, state, {}};
  po::MarkReleaseEndedT ended;
  ended.code = "order." + po::schema::refusal_name(po::Refusal::release_timed_out);
  ended.reason = state.reason.empty() ? "The release took too long."
                                      : "Timed out while it waited: " + state.reason;
  work.d.tell<po::schema>(ctx.id(), ended, Lane::release);
  give_back(work);
  work.d.cancel_timer(recheck_timer);
  pr::TimedOutT event;
  event.reason = ended.reason;
  work.emit(std::move(event));
  return work.done();
}

result<void> take(pr::StateT& state, const pr::ReleaseStartedT& e, timestamp stamp) {
  if (!e.order) return error{"kind.fault", "ReleaseStarted without an order"};
  auto kept = std::move(state.reservations);  // of earlier partial releases
  auto held = std::move(state.held);
  const auto runs = state.runs + 1;
  const auto round = state.round;
  const auto hold_messages = std::tuple(state.holds_sent, state.holds_failed, state.holds_ignored);
  state = pr::StateT();
  std::tie(state.holds_sent, state.holds_failed, state.holds_ignored) = hold_messages;
  state.reservations = std::move(kept);
  state.held = std::move(held);
  state.runs = runs;
  state.round = round;
  state.mode = e.mode;
  state.order = std::make_unique<po::SnapshotT>(*e.order);
  state.operations = e.operations;
  state.quantity = e.quantity;
  state.holds = e.holds;
  state.deadline = e.deadline;
  state.requested_at = stamp;
  return {};
}

/// Whether the need waits for this very answer.
bool awaits(const pr::NeedT& need, std::string_view what, std::string_view from) {
  if (what == "find") return need.searching;
  return !need.asking.empty() && split_local(from).second == need.asking;
}

result<void> take(pr::StateT& state, const pr::OrderUpdatedT& e) {
  if (!e.order) return error{"kind.fault", "OrderUpdated without an order"};
  state.order = std::make_unique<po::SnapshotT>(*e.order);
  state.change = e.change;
  if (!e.adjust) return {};
  state.adjusting =
      state.status == pr::Status::dispatching || state.status == pr::Status::completed;
  state.adjust_operations = e.operations;
  state.adjust_quantity = e.quantity;
  return {};
}

result<void> take(pr::StateT& state, const pr::ReservationsAdjustedT& e) {
  state.needs = e.needs;
  state.adjusting = !e.needs.empty();
  state.recheck = false;
  ++state.round;
  for (auto& need : state.needs) plan_next(need);
  return {};
}

result<void> take(pr::StateT& state, const pr::ChecksBegunT& e) {
  if (!e.order) return error{"kind.fault", "ChecksBegun without an order"};
  state.status = pr::Status::checking;
  state.checks = e.checks;
  state.needs = e.needs;
  state.order = std::make_unique<po::SnapshotT>(*e.order);
  state.recheck = false;
  ++state.round;
  for (auto& need : state.needs) plan_next(need);
  return {};
}

result<void> take(pr::StateT& state, const pr::StockFoundT& e) {
  if (e.need >= state.needs.size()) return error{"kind.fault", "StockFound for no need"};
  update_need(state.needs[e.need], e);
  return {};
}

result<void> take(pr::StateT& state, const pr::StockAnsweredT& e) {
  if (e.need >= state.needs.size()) return error{"kind.fault", "StockAnswered for no need"};
  auto& need = state.needs[e.need];
  update_need(need, e);
  if (e.granted.is_positive()) state.reservations.push_back(reservation_of(need, e, state.runs));
  return {};
}

void take(pr::StateT& state, const pr::ReservationLostT& e) {
  for (auto& one : take_lost(state.reservations, e))
    if (e.waits) state.held.push_back(std::move(one));
}

result<void> take(pr::StateT& state, const pr::HoldEndedT& e) {
  std::erase_if(state.held,
                [&](const auto& one) { return one.batch == e.batch && one.hold == e.hold; });
  return {};
}

void take(pr::StateT& state, const pr::CallEndedT& e, timestamp stamp) {
  if (e.call == "dispatch") {
    state.mes = e.end;
    if (!e.document.empty()) state.mes_document = e.document;
    if (e.end == pr::Call::acknowledged) state.dispatched_at = stamp;
  } else if (e.call == "erp_release") {
    state.erp = e.end;
    if (!e.document.empty()) state.erp_document = e.document;
  } else if (e.call == "change") {
    state.change = e.end;
  } else if (e.call == "cancel") {
    state.cancel = e.end;
  } else if (e.call == "hold" && state.holds_sent != 0) {
    if (e.end != pr::Call::dead) --state.holds_sent;  // a dead letter ends once more
    state.holds_ignored = e.not_sent;
    state.holds_failed = e.end != pr::Call::acknowledged;
  }
  state.reason = e.reason;
}

}  // namespace

result<void> apply(pr::StateT& state, const pr::schema::event& event, timestamp stamp) {
  using pr::Event;
  switch (event.type) {
    case Event::ReleaseStarted:
      return take(state, *event.AsReleaseStarted(), stamp);
    case Event::ChecksBegun:
      return take(state, *event.AsChecksBegun());
    case Event::StockFound:
      return take(state, *event.AsStockFound());
    case Event::StockAnswered:
      return take(state, *event.AsStockAnswered());
    case Event::RecheckNoted:
      state.recheck = true;
      return {};
    case Event::Parked:
      state.status = pr::Status::parked;
      state.checks = event.AsParked()->checks;
      state.reason = event.AsParked()->reason;
      return {};
    case Event::Passed:
      state.status = pr::Status::dispatching;
      state.checks = event.AsPassed()->checks;
      state.mes = event.AsPassed()->mes;
      state.erp = event.AsPassed()->erp;
      state.passed_at = stamp;
      state.reason.clear();
      state.needs.clear();
      return {};
    case Event::CallEnded:
      take(state, *event.AsCallEnded(), stamp);
      return {};
    case Event::Completed:
      state.status = pr::Status::completed;
      if (!state.dispatched_at.given()) state.dispatched_at = stamp;
      return {};
    case Event::OrderUpdated:
      return take(state, *event.AsOrderUpdated());
    case Event::CancelAsked:
      state.cancel = pr::Call::sent;
      return {};
    case Event::ReleaseCancelled:
      state.status = pr::Status::cancelled;
      state.reason = event.AsReleaseCancelled()->reason;
      return {};
    case Event::TimedOut:
      state.status = pr::Status::timed_out;
      state.reason = event.AsTimedOut()->reason;
      return {};
    case Event::ReservationLost:
      take(state, *event.AsReservationLost());
      return {};
    case Event::ReservationsReturned:
      state.reservations.clear();
      state.held.clear();
      return {};
    case Event::HoldEnded:
      return take(state, *event.AsHoldEnded());
    case Event::HoldsNoted:
      state.holds = event.AsHoldsNoted()->holds;
      if (event.AsHoldsNoted()->sent) ++state.holds_sent;
      return {};
    case Event::ReservationsAdjusted:
      return take(state, *event.AsReservationsAdjusted());
    case Event::ReservationsReduced:
      state.reservations = event.AsReservationsReduced()->reservations;
      return {};
    case Event::NONE:
      break;
  }
  return error{"kind.fault", "an event without a type"};
}

bool read_tag(std::string_view tag, std::string_view& what, std::uint32_t& round,
              std::uint32_t& need) {
  const auto first = tag.find('/');
  const auto second = first == std::string_view::npos ? first : tag.find('/', first + 1);
  if (second == std::string_view::npos) return false;
  what = tag.substr(0, first);
  const auto number = [](std::string_view text, std::uint32_t& out) {
    return std::from_chars(text.data(), text.data() + text.size(), out).ec == std::errc();
  };
  return number(tag.substr(first + 1, second - first - 1), round) &&
         number(tag.substr(second + 1), need);
}

void tell_blocked(draft& work, std::vector<po::BlockerT> blockers) {
  po::MarkBlockedT tell;
  tell.blockers = std::move(blockers);
  work.d.tell<po::schema>(work.ctx.id(), tell, Lane::release);
}

}  // namespace release_parts

decision<order_release::schema> order_release::decide(const schema::state& state,
                                                      const schema::command& command,
                                                      context& ctx) {
  using namespace release_parts;
  using pr::Command;
  const auto drafted = [&](auto step, const auto* c) {
    release_parts::draft work{ctx, state, {}};
    step(work, *c);
    return work.done();
  };
  switch (command.type) {
    case Command::Start:
      return start(state, *command.AsStart(), ctx);
    case Command::Recheck:
      return drafted(recheck_on_request, command.AsRecheck());
    case Command::Change:
      return drafted(ask_change, command.AsChange());
    case Command::Cancel:
      return drafted(cancel, command.AsCancel());
    case Command::ReservationRevoked:
      return revoked(state, *command.AsReservationRevoked(), ctx);
    case Command::GiveBack:
      return give_back_reservations(state, ctx);
    case Command::NoteHolds:
      return drafted(note_holds, command.AsNoteHolds());
    case Command::NONE:
      break;
  }
  return made::fault("a command without a type");
}

decision<order_release::schema> order_release::on_answer(const schema::state& state,
                                                         const answer& a, context& ctx) {
  using namespace release_parts;
  std::string_view what;
  std::uint32_t round = 0;
  std::uint32_t need = 0;
  if (!read_tag(a.tag, what, round, need)) return made::fault("an unexpected response");
  const bool wanted = is_searching(state) && need < state.needs.size();
  const auto waiting = wanted ? std::optional(requests::awaited{state.round}) : std::nullopt;
  made late;
  if (requests::match({std::string(what), std::to_string(need), round}, a, waiting, [&] {
        if (what == "reserve") return_grant(late, a, ctx);
      }) == requests::standing::superseded)
    return late;
  if (!awaits(state.needs[need], what, a.from)) return made();  // heard before
  return what == "find" ? on_found(state, need, a, ctx) : on_reserved(state, need, a, ctx);
}

decision<order_release::schema> order_release::on_continue(const schema::state& state,
                                                           const continuation& c, context& ctx) {
  using namespace release_parts;
  made d;
  if (is_searching(state) && c.task == "search/" + std::to_string(state.round))
    start_searches(d, state, c.cursor, ctx);
  return d;
}

decision<order_release::schema> order_release::on_timer(const schema::state& state,
                                                        std::string_view name, context& ctx) {
  using namespace release_parts;
  if (name == timeout_timer) return time_out(state, ctx);
  if (name == recheck_timer) return recheck(state, "timer", ctx);
  release_parts::draft work{ctx, state, {}};
  if (name == held_timer) follow_holds(work);
  return work.done();
}

decision<order_release::schema> order_release::on_delivered(const schema::state& state,
                                                            const delivered& in, context& ctx) {
  return release_parts::on_call(state, in, ctx);
}

result<void> order_release::evolve(schema::state& state, const schema::event& event,
                                   evolution& evo) {
  return release_parts::apply(state, event, evo.stamp());
}

}  // namespace millrace::actors
