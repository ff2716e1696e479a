// The outbox's queues and states; rows, lookups and views are in outbox_rows.cpp.
// Order per key hangs on a list through the items: a million waiting keys cost a few words each.
#include "cluster/state/outbox.hpp"

#include <algorithm>
#include <array>

#include "cluster/api/repeat_rule.hpp"
#include "cluster/api/retry_rule.hpp"
#include "cluster/api/unknown_outcome.hpp"
#include "cluster/base/check.hpp"
#include "cluster/base/traced_correlation.hpp"

namespace millrace {

namespace {
constexpr std::uint16_t settling_doublings_max = 5;  // about 3 s between lookups

/// What may go, in the order in which it is looked at: what has waited for the end of a window is
/// slow already, and comes before the rest. Questions for results come last.
template <class Endpoint>
auto ready_sets(Endpoint& e) {
  using load = endpoint_gate::load;
  return std::array{std::pair{&e.ready_holds, load::hold}, std::pair{&e.ready_waited, load::waited},
                    std::pair{&e.ready, load::usual}, std::pair{&e.ready_questions, load::usual}};
}

/// The outer system has refused it for certain: 422, or a refusal that it repeats ("HTTP 409 again:
/// why", as the adapter says). After any other end it may have been taken, and keeps its id.
bool was_refused(std::string_view error) {
  return error.starts_with("HTTP 422") ||
         (error.starts_with("HTTP 2") && error.find(" rejected") == 8) ||
         (error.starts_with("HTTP 4") && error.size() > 8 && error.substr(8).starts_with(" again"));
}

/// Dead letters of earlier versions lack `unknown_outcome_prefix`, so only the known rejections are
/// trusted.
bool may_be_booked(std::string_view error) {
  return !was_refused(error) && !error.starts_with("HTTP 4") && !error.starts_with("mapping.");
}

acceptances::ending ending_without_booking(bool is_dead) {
  return is_dead ? acceptances::ending::rejected : acceptances::ending::withdrawn;
}

retry_limits retry_limits_of(const outbox_limits& all) {
  return {all.attempts_max, all.outage_us_max, all.backoff_first_us, all.backoff_us_max};
}
}  // namespace

outbox::outbox(std::string plant, outbox_limits limits, random rnd)
    : plant_(std::move(plant)), limits_(limits), random_(std::move(rnd)) {}

std::string outbox::compatible_reason(std::string reason) {
  if (was_refused(reason) && !reason.starts_with("HTTP 4")) return "HTTP 422 equivalent: " + reason;
  return reason;
}

std::uint64_t outbox::file(filing f) {
  const auto number = next_++;
  item i;
  i.lane = f.lane;
  i.filed_at = f.filed_at;
  i.size = static_cast<std::uint32_t>(f.body->size());
  i.index = f.origin.index;
  i.place = f.origin.place;
  i.booking = bookings_.number_of(f.system, f.booking);
  i.keeps_booking = f.keeps_booking;
  bookings_.set_refused(i.booking, false);
  if (i.size == 0) note_wait_of_hold(i);
  const auto system = f.system;
  auto shared = std::make_shared<const filing>(std::move(f));
  keep(i, shared);
  enqueue(number, system, shared->key, std::move(i));
  dirty_.insert(number);
  return number;
}

void outbox::enqueue(std::uint64_t number, System system, std::string_view key, item i) {
  auto& e = at(system);
  auto name = queue_name(system, key);
  const auto found = queue_of_.find(name);
  std::uint32_t queue = 0;
  if (found != queue_of_.end()) {
    queue = found->second;
  } else {
    if (free_queues_.empty()) {
      queue = static_cast<std::uint32_t>(queues_.size());
      queues_.emplace_back();
    } else {
      queue = free_queues_.back();
      free_queues_.pop_back();
    }
    queues_[queue] = {system, std::string(key), 0, 0};
    queue_of_.emplace(std::move(name), queue);
  }
  i.queue = queue;
  i.due_from = std::min(i.filed_at, now_);
  e.bytes += i.size;
  if (i.lane == Lane::hold) e.holds.insert(number);
  if (i.state == phase::dead) {
    ++e.dead;
    dead_.insert(number);
  }
  ++size_;
  auto& q = queues_[queue];
  auto& placed = e.items.emplace_hint(e.items.end(), number, std::move(i))->second;
  hash_.add(hash_of(number, placed));
  bookings_.attach(placed.booking, number);
  if (q.back != 0) {
    e.items.find(q.back)->second.behind = number;
    q.back = number;
    wake(q.front);  // it may have to give way
    auto& front = e.items.find(q.front)->second;
    if (front.accepted && placed.lane == Lane::hold) holds_behind_.insert(q.front);
    if (front.withheld && front.state == phase::waiting) {  // likewise
      unready(e, q.front, front);
      front.withheld = false;
      make_ready(e, q.front, front, front.due_from);
    }
  } else {
    q.front = q.back = number;
    if (placed.state == phase::waiting) make_ready(e, number, placed, placed.due_from);
  }
}

outbox::ready_set& outbox::ready_of(endpoint& e, const item& i) {
  if (i.accepted) return e.ready_questions;
  // Withheld deliveries are offered again and again, and would use up the attempts for holds.
  if (i.lane == Lane::hold && (!i.withheld || i.behind != 0)) return e.ready_holds;
  return e.gate.has_waited(std::max(i.due_from, i.retried_at)) ? e.ready_waited : e.ready;
}

void outbox::unready(endpoint& e, std::uint64_t number, const item& i) {
  const std::pair key{i.next_attempt.micros(), number};
  for (auto* ready : {&e.ready, &e.ready_holds, &e.ready_waited, &e.ready_questions})
    if (ready->erase(key) > 0) return;
}

void outbox::make_ready(endpoint& e, std::uint64_t number, item& i, timestamp when) {
  i.state = phase::waiting;
  if (i.accepted && !acceptances_.find(number)->polled) {
    i.next_attempt = {};
    return;
  }
  i.next_attempt = when;
  ready_of(e, i).emplace(when.micros(), number);
}

void outbox::remove(endpoint& e, std::uint64_t number) {
  const auto it = e.items.find(number);
  auto& i = it->second;
  hash_.remove(hash_of(number, i));
  auto& q = queues_[i.queue];
  unready(e, number, i);
  if (e.under_way.erase(number) > 0) e.gate.leave(true, i.last_attempt);
  if (i.state == phase::dead) {
    --e.dead;
    dead_.erase(number);
  }
  acceptances_.remove(number, ending_without_booking(i.state == phase::dead));
  holds_behind_.erase(number);
  end_booking(number, i);
  drop(i);
  e.holds_in_outage.erase(number);
  edits_.erase(number);
  retries_.erase(number);
  e.bytes -= i.size;
  e.holds.erase(number);
  if (q.front == number) {
    q.front = i.behind;
  } else {  // in the middle: only an operator's discard of one that waits
    auto before = q.front;
    while (e.items.find(before)->second.behind != number)
      before = e.items.find(before)->second.behind;
    e.items.find(before)->second.behind = i.behind;
    if (q.back == number) q.back = before;
  }
  const auto next = q.front;
  if (next == 0) {
    queue_of_.erase(queue_name(q.system, q.key));
    free_queues_.push_back(i.queue);
    q = {};
  }
  e.items.erase(it);
  --size_;
  if (number >= unsaved_from_)
    dirty_.erase(number);
  else
    dirty_.insert(number);
  if (next == 0) return;
  auto& front = e.items.find(next)->second;
  if (front.state == phase::waiting && front.next_attempt == timestamp())
    make_ready(e, next, front, front.due_from);
}

bool outbox::end(std::uint64_t number, engine::DeliveryEnd how, std::string_view,
                 std::string_view detail, const bytes* edited, timestamp at_time,
                 journal_index index, bool refused) {
  const auto p = find(number);
  if (p.what == nullptr) {
    const bool discards = how == engine::DeliveryEnd::discarded && bookings_.find(number);
    if (discards) close_booking(number);
    return discards;
  }
  auto& e = *p.where;
  auto& i = *p.what;
  switch (how) {
    case engine::DeliveryEnd::acknowledged:
      ++e.acknowledged;
      acceptances_.remove(number, acceptances::ending::booked);
      remove(e, number);
      return true;
    case engine::DeliveryEnd::discarded:
      remove(e, number);
      return true;
    case engine::DeliveryEnd::dead:
      if (i.state == phase::dead) return false;
      wake(number);
      unready(e, number, i);
      if (e.under_way.erase(number) > 0) e.gate.leave(true, at_time);
      hash_.remove(hash_of(number, i));
      i.state = phase::dead;
      i.accepted = false;
      i.refused = refused;
      hash_.add(hash_of(number, i));
      i.last_error = detail;
      if (!i.what) {  // the host has tried to bring it back: a row that says where it belongs stays
        i.damaged = true;
        filing left;
        left.system = queues_[i.queue].system;
        left.key = queues_[i.queue].key;
        left.lane = i.lane;
        left.filed_at = i.filed_at;
        left.body = std::make_shared<const bytes>();
        keep(i, std::make_shared<const filing>(std::move(left)));
      }
      ++e.dead;
      dead_.insert(number);
      dirty_.insert(number);
      wake_yielding();
      return true;
    case engine::DeliveryEnd::edited:
    case engine::DeliveryEnd::retried:
      break;
  }
  const bool edits = edited != nullptr && !edited->empty();
  const bool was_dead = i.state == phase::dead;
  if (!was_dead && (edits || !i.accepted)) return false;
  if (edits && (!i.what || i.damaged)) return false;  // the host brings it back before it edits it
  hash_.remove(hash_of(number, i));
  if (edits) {
    auto changed = *i.what;
    changed.body = std::make_shared<const bytes>(*edited);
    drop(i);
    e.bytes += edited->size() - i.size;
    i.size = static_cast<std::uint32_t>(edited->size());
    keep(i, std::make_shared<const filing>(std::move(changed)));
    edits_[number] = index;
  } else if (was_dead && (i.refused || was_refused(i.last_error))) {
    retries_[number] = index;
  }
  e.dead -= dead_.erase(number);
  unready(e, number, i);
  if (e.under_way.erase(number) > 0) e.gate.give_back();
  i.is_resent = acceptances_.find(number) != nullptr;
  acceptances_.remove(number, ending_without_booking(was_dead));
  dirty_.insert(number);
  i.answered = 0;
  if (was_dead) i.attempts = 0;  // else a question may be under way, whose number must not recur
  i.in_doubt = !was_dead || (!i.refused && may_be_booked(i.last_error));
  i.accepted = i.refused = i.unbooked = false;
  i.retried_at = std::min(at_time, now_);
  bookings_.set_refused(i.booking, false);
  make_ready(e, number, i, i.retried_at);
  hash_.add(hash_of(number, i));
  return true;
}

std::vector<attempt> outbox::poll(timestamp now, const fetch& load, std::size_t limit,
                                  std::vector<delivery_end>& ended) {
  std::vector<attempt> out;
  if (!took_over_.given()) took_over_ = now;
  ready_copies(load);
  for (auto& [system, e] : endpoints_)
    for (const auto& [ready, what] : ready_sets(e))
      while (out.size() < limit && !ready->empty() && ready->begin()->first <= now.micros()) {
        const auto number = ready->begin()->second;
        auto& i = e.items.find(number)->second;
        if (e.gate.next(now, what).given() || e.gate.full(what)) break;
        if (suspended_ && ready != &e.ready_holds) break;
        if (i.accepted && !e.asks_results) break;
        const auto front = queues_[i.queue].front;
        i.is_copy = front != number;
        if (i.is_copy && !e.items.at(front).accepted) {  // its own turn is near
          ready->erase(ready->begin());
          i.next_attempt = {};
          continue;
        }
        if (!i.accepted && !i.is_copy && hold_back(e, number, i)) continue;
        bool rebuilt = false;
        auto f = content(number, i, load, &rebuilt);
        if (!f && i.is_copy) {
          ready->erase(ready->begin());
          i.next_attempt = {};
          continue;
        }
        if (!f) {
          ready->erase(ready->begin());
          attempt_result lost;
          lost.unknown = i.accepted;
          lost.detail = "damaged: neither its row nor the journal has its content";
          settle(number, i, engine::DeliveryEnd::dead, lost, ended);
          continue;
        }
        if (f->member == 0 && i.booking != 0) {  // it only waited for its booking
          take_content(number, i, f, rebuilt);
          ready->erase(ready->begin());
          settle(number, i, engine::DeliveryEnd::acknowledged, {}, ended);
          continue;
        }
        if (suspended_ && !sets_state(*f)) {
          ready->erase(ready->begin());
          suspended_holds_.insert(number);
          continue;
        }
        if (!e.gate.enter(now, what)) break;
        take_content(number, i, f, rebuilt);  // its end will need it
        ready->erase(ready->begin());
        out.push_back(begin(system, e, number, i, std::move(f), now));
      }
  return out;
}

attempt outbox::begin(System system, endpoint& e, std::uint64_t number, item& i,
                      std::shared_ptr<const filing> f, timestamp now) {
  e.holds_in_outage.erase(number);
  i.state = phase::sending;
  // It may have waited for a withheld delivery, and that time is no outage.
  if (i.attempts == 0) i.due_from = std::max(i.due_from, std::min(e.withheld_at, now));
  i.others_pass = i.attempts == 0 || e.success_started > i.last_attempt;
  i.last_attempt = now;
  ++i.attempts;
  if (!i.accepted) ++e.attempts;
  const auto timeout_ms = timeout_ms_of(e);
  const auto until = now.plus_ms(attempt_ms_of(timeout_ms));
  e.overdue_from = e.under_way.empty() ? until : std::min(e.overdue_from, until);
  e.under_way[number] = until;
  attempt a;
  a.plant = plant_;
  a.system = system;
  a.number = number;
  a.id = message_id(number);
  a.key = f->key;
  a.tag = f->tag;
  a.correlation = correlation_id_of(f->correlation);
  a.trace_context = trace_context_of(f->correlation);
  a.causation = f->causation;
  a.actor = f->actor;
  a.kind = f->kind;
  a.member = f->member;
  a.lane = f->lane;
  a.body = f->body;
  a.attempt = i.attempts;
  a.filed_at = f->filed_at;
  a.timeout_ms = timeout_ms;
  a.reference = reference(number);
  a.names_fact = !f->fact.empty();
  a.after_restore = a.names_fact && generations_.last().generation > chain_generation;
  a.sets_state = sets_state(*f);
  if (i.accepted) {
    a.accepted = true;
    a.ticket = acceptances_.find(number)->ticket;
    return a;
  }
  if (i.is_copy) {
    name_copy(i, a);
    a.overtakes = true;
    return a;
  }
  i.overtook |= bookings_.overtakes(i.booking);
  a.overtakes = i.overtook;
  add_doubt(number, i, now, a);
  return a;
}

void outbox::add_doubt(std::uint64_t number, item& i, timestamp now, attempt& to) const {
  if (std::exchange(i.unbooked, false) && !to.sets_state) i.in_doubt = i.inherited = false;
  // A new generation may have lost the acknowledgements of any delivery filed before it.
  if (!i.retried_at.given() && generations_.of_delivery(number) != generations_.last().generation)
    i.in_doubt = i.inherited = true;
  to.may_repeat = i.in_doubt;
  if (!i.in_doubt) return;
  // The largest age stands for an operator's retry, which waits for nothing.
  if (i.retried_at > std::max(i.unknown_at, took_over_)) {
    to.repeat_age_ms = UINT32_MAX;
    to.is_resent = i.is_resent;
    return;
  }
  // A former leader may have begun an attempt just before this one took over.
  const auto lasts_ms = i.inherited && !to.sets_state ? attempt_ms_of(to.timeout_ms) : 0;
  const auto ended = std::max(i.unknown_at, took_over_.plus_ms(lasts_ms));
  to.repeat_age_ms = static_cast<std::uint32_t>(
      std::clamp<std::int64_t>((now.micros() - ended.micros()) / 1000, 0, INT32_MAX));
}

void outbox::verdict(std::uint64_t number, std::uint32_t attempt, const attempt_result& r,
                     timestamp now, std::vector<delivery_end>& ended) {
  const auto p = find(number);
  if (p.what == nullptr || p.what->state != phase::sending || p.what->attempts != attempt) return;
  auto& e = *p.where;
  e.under_way.erase(number);
  if (p.what->accepted) return take_answer(e, number, *p.what, r, now, ended);
  if (p.what->is_copy) return take_copy_verdict(e, number, *p.what, r, now);
  p.what->withheld = r.withheld;
  if (r.unknown) {
    p.what->in_doubt = true;
    p.what->unknown_at = now;
  }
  switch (r.what) {
    case attempt_result::verdict::acknowledged:
    case attempt_result::verdict::accepted:
      on_recovery(e, now);
      e.gate.leave(true, now);
      if (!r.not_sent) e.last_success = now;  // it is shown as the last contact
      e.success_started = std::max(e.success_started, p.what->last_attempt);
      if (r.what == attempt_result::verdict::accepted)
        return propose_acceptance(number, *p.what, r, ended);
      settle(number, *p.what, engine::DeliveryEnd::acknowledged, r, ended);
      return;
    case attempt_result::verdict::dead:
      on_recovery(e, now);
      e.gate.leave(true, now);
      ++e.failures;
      e.last_failure = now;
      e.last_error = r.detail;
      settle(number, *p.what, engine::DeliveryEnd::dead, r, ended);
      return;
    case attempt_result::verdict::gone:
    case attempt_result::verdict::retry:
      fail(e, number, r, now, ended);
      return;
  }
}

void outbox::fail(endpoint& e, std::uint64_t number, const attempt_result& r, timestamp now,
                  std::vector<delivery_end>& ended) {
  auto& i = e.items.find(number)->second;
  if (r.withheld) {
    e.gate.give_back();
    --i.attempts;
    i.due_from = e.withheld_at = now;  // the wait is no outage
    wake_passing_holds(now);
    i.last_error = r.detail;
    return make_ready(e, number, i, now.plus_ms(r.retry_after_ms));
  }
  // Time in which no leader ran says nothing about the endpoint.
  const auto since = std::max({i.due_from, i.retried_at, e.gate.window_end(), took_over_});
  const auto step =
      step_after_failure(r, {i.answered, i.others_pass, i.in_doubt, now.micros() - since.micros()},
                         retry_limits_of(limits_));
  if (step.gone_us > 0)
    e.gate.pause(timestamp::from_micros(now.micros() + step.gone_us),
                 "the endpoint returned 410 Gone");
  if (r.endpoint_failure && !r.answered)
    e.gate.trip(now);
  else
    r.tried ? e.gate.leave(false, now) : e.gate.give_back();
  if (r.throttled) e.gate.throttle(now.plus_ms(r.retry_after_ms));
  e.configured_until = {};
  // Waiting for a former leader's attempt is no failure of the endpoint. It takes many lookups,
  // which must not double the wait either.
  const auto timeout_ms = timeout_ms_of(e);
  const bool awaits_former =
      i.inherited && !r.tried && now < took_over_.plus_ms(attempt_ms_of(timeout_ms) + timeout_ms);
  if (!awaits_former) {
    ++e.failures;
    e.last_failure = now;
  }
  e.last_error = r.detail;
  i.last_error = r.detail;
  i.answered = static_cast<std::uint16_t>(step.errors);
  if (step.gives_up) {
    auto last = r;
    last.unknown = step.in_doubt;
    settle(number, i, engine::DeliveryEnd::dead, last, ended);
    return;
  }
  const auto wait = step.wait_us(
      backoff(awaits_former ? std::min(i.attempts, settling_doublings_max) : i.attempts));
  make_ready(e, number, i, timestamp::from_micros(now.micros() + wait));
  // An outage may not have opened the breaker yet. But a hold that keeps failing while other
  // deliveries pass has a problem of its own.
  const bool outage = i.attempts < limits_.endpoint.failures_max && (!r.answered || !i.others_pass);
  if (i.lane == Lane::hold && (outage || r.retry_after_ms > 0))
    e.holds_in_outage[number] = now.plus_ms(r.retry_after_ms);
}

/// The endpoint responds. After an outage its holds have the longest delays, since they were its
/// probes. Call before the breaker closes.
void outbox::on_recovery(endpoint& e, timestamp now) {
  if (e.gate.state() != breaker::closed)
    for (const auto& [due, number] : e.ready_holds) e.holds_in_outage.try_emplace(number, now);
  for (const auto& [number, not_before] : std::exchange(e.holds_in_outage, {})) {
    auto& i = e.items.find(number)->second;
    if (e.ready_holds.erase({i.next_attempt.micros(), number}) > 0)
      make_ready(e, number, i, std::min(i.next_attempt, std::max(now, not_before)));
  }
}

void outbox::settle(std::uint64_t number, item& i, engine::DeliveryEnd how, const attempt_result& r,
                    std::vector<delivery_end>& ended) {
  i.state = phase::settling;
  delivery_end d;
  d.number = number;
  if (i.what) {
    d.actor = i.what->actor;
    d.tag = i.what->tag;
    d.correlation = i.what->correlation;
  }
  d.system = queues_[i.queue].system;
  d.lane = i.lane;
  d.end = how;
  d.document = r.document;
  d.unknown = how == engine::DeliveryEnd::dead && r.unknown;
  d.pending = how == engine::DeliveryEnd::acknowledged && r.pending;
  d.refused = how == engine::DeliveryEnd::dead && r.refused && !r.unknown;
  d.attempts = i.attempts;
  if (i.attempts > 1) d.last_failure = i.last_error;
  d.not_sent = r.not_sent;
  d.overtook = how == engine::DeliveryEnd::acknowledged && i.overtook;
  d.detail = d.unknown ? std::string(unknown_outcome_prefix) + r.detail : r.detail;
  i.in_doubt |= how == engine::DeliveryEnd::acknowledged;  // in case this end is not journaled
  ended.push_back(std::move(d));
}

std::int64_t outbox::backoff(std::uint32_t attempts) {
  const auto base = retry_limits_of(limits_).backoff_us(attempts);
  return base / 2 +
         static_cast<std::int64_t>(random_() % static_cast<std::uint64_t>(base));  // 50 % .. 150 %
}

void outbox::expire(timestamp now, std::vector<delivery_end>& ended) {
  for (auto& [system, e] : endpoints_) {
    if (e.under_way.empty() || now < e.overdue_from) continue;
    std::vector<std::uint64_t> overdue;
    e.overdue_from = now.plus_ms(2ll * limits_.attempt_timeout_ms);
    for (const auto& [number, until] : e.under_way) {
      if (until <= now) overdue.push_back(number);
      if (until > now) e.overdue_from = std::min(e.overdue_from, until);
    }
    attempt_result silence;
    silence.detail = "the connector did not respond in time";
    silence.unknown = true;
    for (const auto number : overdue)
      verdict(number, e.items.find(number)->second.attempts, silence, now, ended);
  }
}

void outbox::unsettle(std::uint64_t number) {
  const auto p = find(number);
  if (p.what == nullptr || p.what->state != phase::settling) return;
  make_ready(*p.where, number, *p.what, std::max(p.what->last_attempt, p.what->due_from));
}

void outbox::restart() {
  took_over_ = {};
  suspended_ = false;
  suspended_holds_.clear();
  held_back_.clear();
  yielding_.clear();
  repeated_holds_.clear();
  for (auto& [system, e] : endpoints_) {
    e.under_way.clear();
    e.holds_in_outage.clear();
    e.gate.restart();
    // What this node saw when it last led says nothing about the endpoint now.
    e.attempts = e.failures = 0;
    e.last_success = e.last_failure = {};
    e.last_error.clear();
    for (const auto& [ready, what] : ready_sets(e)) ready->clear();
    // Rows are loaded before the time is known.
    for (auto& [number, i] : e.items) i.due_from = std::min(i.due_from, now_);
    for (const auto number : e.holds) {  // copies
      auto& i = e.items.at(number);
      i.sent_ahead = false;
      if (queues_[i.queue].front == number) continue;
      i.state = phase::waiting;
      i.next_attempt = {};
    }
  }
  for (const auto& q : queues_) {
    if (q.front == 0) continue;
    auto& e = at(q.system);
    auto& i = e.items.find(q.front)->second;
    i.withheld = i.unbooked = false;
    if (i.state == phase::dead) continue;
    i.answered = 0;
    i.attempts = i.accepted ? 1 : 0;
    if (i.accepted && i.behind != 0) holds_behind_.insert(q.front);
    i.in_doubt = i.inherited = true;  // the previous leader may have sent it
    make_ready(e, q.front, i, i.due_from);
  }
}

timestamp outbox::next_wake(timestamp now) const {
  timestamp wake;
  const auto sooner = [&](timestamp t) {
    if (!wake.given() || t < wake) wake = t;
  };
  if (!holds_behind_.empty()) sooner(now);
  for (const auto& [system, e] : endpoints_) {
    if (!e.under_way.empty()) sooner(e.overdue_from);
    for (const auto& [ready, what] : ready_sets(e)) {
      if (ready == &e.ready_questions && !ready->empty() && !e.asks_results) {
        // The endpoint may get a connector that can ask.
        sooner(std::max(e.configured_until, now.plus_ms(1000)));
        continue;
      }
      if (ready->empty() || e.gate.full(what) || (suspended_ && ready != &e.ready_holds)) continue;
      sooner(std::max(timestamp::from_micros(std::max<std::int64_t>(ready->begin()->first, 1)),
                      e.gate.next(now, what)));
    }
  }
  return wake;
}

}  // namespace millrace
