// Deliveries that a system has accepted, and whose result comes later.
//
// The next delivery of the key waits for that result, because the system may process its queue in
// any order, or reject the first one. A hold cannot wait, so a copy of it is sent ahead. The copy
// ends nothing: an accepted release may still undo it, so only the hold's own turn counts.
#include <algorithm>

#include "cluster/api/retry_rule.hpp"
#include "cluster/api/short_reference.hpp"
#include "cluster/api/unknown_outcome.hpp"
#include "cluster/state/outbox.hpp"

namespace millrace {
namespace {

using verdict_kind = attempt_result::verdict;
using ending = acceptances::ending;

constexpr std::uint32_t question_doublings_first = 2;  // the first question comes after about 1 s

/// A later message with the same actor and subject sets the same state. A tag is "request~subject".
std::pair<std::string, std::string> state_set_by(const filing& f) {
  return {f.actor, f.tag.substr(f.tag.find('~') + 1)};
}

error repeated_result() { return {"result.repeated", "The message already has this result."}; }

error early_result() {
  return {"result.early", "No accepted message has this name yet, but messages are being sent."};
}

error judge_ended(ending how, bool booked) {
  if (how == ending::copy || how == (booked ? ending::booked : ending::rejected))
    return repeated_result();
  return {"result.conflict",
          std::string(how == ending::booked ? "The message was reported as booked before."
                                            : "The message was discarded or sent again before.") +
              " Check it in the other system, and then discard this record."};
}

}  // namespace

void outbox::propose_acceptance(std::uint64_t number, item& i, const attempt_result& r,
                                std::vector<delivery_end>& ended) {
  if (r.document.size() > ticket_bytes_max) {
    attempt_result unusable;
    unusable.unknown = true;
    unusable.detail = "the system accepted it under a ticket of more than 4096 bytes";
    return settle(number, i, engine::DeliveryEnd::dead, unusable, ended);
  }
  engine::AcceptanceT what;
  what.number = number;
  what.ticket = r.document;
  what.detail = r.detail;
  what.result_within_s = r.result_within_s > 0 ? r.result_within_s : result_within_s_default;
  what.polled = r.polled;
  what.overtook = i.overtook;
  what.repeated = i.in_doubt && !(i.what && sets_state(*i.what));
  settle(number, i, engine::DeliveryEnd::acknowledged, r, ended);
  ended.back().acceptance = std::move(what);
  if (r.retry_after_ms > 0) i.next_attempt = i.last_attempt.plus_ms(r.retry_after_ms);
}

void outbox::accept(const engine::AcceptanceT& what, timestamp at_time, journal_index index,
                    const fetch& load) {
  const auto number = what.number;
  const auto p = find(number);
  if (p.what == nullptr || p.what->accepted || p.what->state == phase::dead) return;
  auto& e = *p.where;
  auto& i = *p.what;
  bring_back(number, load);
  wake(number);
  unready(e, number, i);
  if (e.under_way.erase(number) > 0) e.gate.give_back();
  e.holds_in_outage.erase(number);
  acceptances_.add(number, {queues_[i.queue].system, message_id(number), reference(number),
                            what.ticket, at_time, at_time.plus_ms(1000LL * what.result_within_s),
                            index, what.polled, what.overtook, what.repeated});
  hash_.remove(hash_of(number, i));
  i.accepted = true;
  hash_.add(hash_of(number, i));
  i.overtook = what.overtook;
  i.answered = 0;
  i.last_error.clear();
  dirty_.insert(number);
  const retry_limits waits{.backoff_first_us = limits_.backoff_first_us};
  const auto first_question = timestamp::from_micros(
      std::min(at_time, now_).micros() + waits.backoff_us(1 + question_doublings_first));
  make_ready(
      e, number, i,
      i.next_attempt > i.last_attempt && i.last_attempt.given() ? i.next_attempt : first_question);
  if (i.behind != 0 && !e.holds.empty()) {
    for (auto next = i.behind; next != 0; next = e.items.at(next).behind)
      e.items.at(next).sent_ahead = false;
    holds_behind_.insert(number);
  }
  wake_yielding();
}

/// A question says nothing about the endpoint's health, and has no limit of attempts.
void outbox::take_answer(endpoint& e, std::uint64_t number, item& i, const attempt_result& r,
                         timestamp now, std::vector<delivery_end>& ended) {
  e.gate.give_back();
  const bool booked = r.what == verdict_kind::acknowledged && !r.not_sent && !r.pending;
  if (booked || (r.what == verdict_kind::dead && !r.unknown)) {
    e.last_success = now;
    i.state = phase::settling;
    ended.push_back(end_by_result(number, *i.what, {{}, booked, r.document, r.detail}));
    return;
  }
  const bool is_overdue = acceptances_.find(number)->due <= now;
  i.last_error = r.what == verdict_kind::accepted && !is_overdue ? std::string() : r.detail;
  if (i.answered < UINT8_MAX) ++i.answered;
  const auto wait_us = std::max(backoff(1 + question_doublings_first + i.answered),
                                std::int64_t{r.retry_after_ms} * 1000);
  make_ready(e, number, i, timestamp::from_micros(now.micros() + wait_us));
}

delivery_end outbox::end_by_result(std::uint64_t number, const filing& f,
                                   const late_result& reported) const {
  const auto* known = acceptances_.find(number);
  delivery_end d;
  d.number = number;
  d.actor = f.actor;
  d.tag = f.tag;
  d.correlation = f.correlation;
  d.system = f.system;
  d.lane = f.lane;
  d.result_origin = reported.origin;
  if (reported.booked) {
    d.document = reported.document.empty() && known != nullptr ? known->ticket : reported.document;
    d.overtook = known != nullptr ? known->overtook : item_of(number)->overtook;
    return d;
  }
  d.end = engine::DeliveryEnd::dead;
  // A system may reject a repeat because it has booked the original.
  d.unknown = known == nullptr || known->repeated;
  d.refused = !d.unknown;
  d.detail = std::string(d.unknown ? unknown_outcome_prefix : "") +
             (reported.reason.empty() ? "the system rejected it" : reported.reason);
  return d;
}

/// A dead letter whose acceptance may have been lost, or 0.
std::uint64_t outbox::dead_in_doubt(System system, std::string_view name, const fetch& load) const {
  for (const auto number : dead_) {
    const auto& i = *item_of(number);
    if (queues_[i.queue].system != system || !has_unknown_outcome(i.last_error)) continue;
    const auto f = content(number, i, load);
    if (!f) continue;
    const auto own = f->fact.empty() ? reference(number) : "msg_" + plant_ + '_' + f->fact;
    if (name == own || name == message_id(number) || name == short_reference_of(own)) return number;
  }
  return 0;
}

bool outbox::may_accept_soon(System system) const {
  return std::ranges::any_of(queues_, [&](const key_queue& q) {
    if (q.front == 0 || q.system != system) return false;
    const auto& i = *item_of(q.front);
    if (i.accepted || i.state == phase::dead) return false;
    return i.in_doubt || i.state != phase::waiting;
  });
}

result<delivery_end> outbox::match(System system, const late_result& reported,
                                   const fetch& load) const {
  if (acceptances_.recall(System::none, reported.origin)) return repeated_result();
  const auto named = acceptances_.named(system, reported.name);
  const auto open = std::ranges::find_if(named, [&](auto one) { return item_of(one)->accepted; });
  auto number = open != named.end() ? *open : named.empty() ? 0 : named.front();
  const auto before = acceptances_.recall(system, reported.name);
  if (number == 0 && before && before->is_final) return judge_ended(before->how, reported.booked);
  if (number == 0) number = dead_in_doubt(system, reported.name, load);
  if (number == 0) {
    if (may_accept_soon(system)) return early_result();
    if (before) return judge_ended(before->how, reported.booked);
    return error{"result.unknown", "No open message has this reference or ticket."};
  }
  const auto& i = *item_of(number);
  if (i.state == phase::settling) return early_result();
  if (i.state == phase::dead && !reported.booked) {
    if (!named.empty()) return repeated_result();
    return error{"result.conflict",
                 "The message is the dead letter " + id_of(number) +
                     ". If the system rejected every copy of it, retry that dead letter."};
  }
  const auto f = content(number, i, load);
  if (!f) return error{"state.damaged", "The content of " + id_of(number) + " is lost."};
  return end_by_result(number, *f, reported);
}

/// No delivery goes to System::none, so an origin cannot be taken for a delivery's name.
void outbox::remember_result(std::string_view origin) {
  acceptances_.remember(System::none, origin, {});
}

bool outbox::reserve(std::uint64_t number) {
  const auto p = find(number);
  if (p.what == nullptr || !p.what->accepted) return true;
  if (p.what->state == phase::settling) return false;
  unready(*p.where, number, *p.what);
  if (p.where->under_way.erase(number) > 0) p.where->gate.give_back();
  p.what->state = phase::settling;
  return true;
}

bool outbox::waits_for_result(std::uint64_t number) const {
  const auto* cause = acceptances_.all().empty() ? nullptr : item_of(cause_of(number));
  return cause != nullptr && cause->accepted;
}

void outbox::ready_copies(const fetch& load) {
  for (const auto front : std::exchange(holds_behind_, {})) {
    const auto p = find(front);
    if (p.what == nullptr || !p.what->accepted) continue;
    auto& e = *p.where;
    std::map<std::pair<std::string, std::string>, std::uint64_t> latest;  // 0 = a release
    for (auto number = p.what->behind; number != 0; number = e.items.at(number).behind) {
      const auto& i = e.items.at(number);
      const auto f = i.lane == Lane::hold ? content(number, i, load) : nullptr;
      if (f && sets_state(*f))
        latest[state_set_by(*f)] = releases_ && releases_(f->kind, f->member) ? 0 : number;
    }
    for (const auto& [state, number] : latest) {
      if (number == 0) continue;
      auto& i = e.items.at(number);
      if (!i.sent_ahead && i.state == phase::waiting && !i.next_attempt.given())
        make_ready(e, number, i, i.due_from);
    }
  }
}

/// With the hold's own names, a system that drops repeats would drop the hold at its turn.
void outbox::name_copy(item& i, attempt& a) {
  const auto suffix = "-ahead-" + std::to_string(acceptances_.find(queues_[i.queue].front)->index);
  a.id += suffix;
  a.reference += suffix;
  i.sent_ahead = true;
  for (const auto& name : {a.id, a.reference, short_reference_of(a.reference)})
    acceptances_.remember(a.system, name, {ending::copy, true});
}

void outbox::take_copy_verdict(endpoint& e, std::uint64_t number, item& i, const attempt_result& r,
                               timestamp now) {
  const bool failed = r.what == verdict_kind::retry || r.what == verdict_kind::gone;
  if (r.withheld || !r.tried)
    e.gate.give_back();
  else
    e.gate.leave(!failed, now);
  const auto& q = queues_[i.queue];
  if (r.what == verdict_kind::accepted) acceptances_.remember(q.system, r.document, {ending::copy});
  i.last_error = failed || r.what == verdict_kind::dead ? r.detail : std::string();
  i.state = phase::waiting;
  i.next_attempt = {};
  if (q.front == number) return make_ready(e, number, i, now);
  if (failed) {
    i.sent_ahead = false;
    const auto wait_us = std::max(backoff(i.attempts), std::int64_t{r.retry_after_ms} * 1000);
    make_ready(e, number, i, timestamp::from_micros(now.micros() + wait_us));
  } else if (!i.sent_ahead) {  // another delivery was accepted meanwhile
    holds_behind_.insert(q.front);
  }
}

}  // namespace millrace
