// What reaches a plant host from outside: requests with their checks, and verdicts of cells.
// What becomes of them is decided turn by turn (host_turn.cpp).
#include <algorithm>
#include <bit>
#include <cstdlib>

#include "cluster/base/check.hpp"
#include "cluster/base/traced_correlation.hpp"
#include "cluster/host/host.hpp"

namespace millrace {

namespace {

/// While the plant's time is ahead, the window's horizon can lie in the future, and every new key
/// would seem older. A key that was just made is then valid, if the window covers its age. Other
/// keys still expire, because a jump of the clock makes the window seem longer than it is.
bool key_has_expired(const idempotency_window& window, std::string_view key, timestamp real,
                     timestamp plant_time) {
  constexpr std::int64_t new_key_us_max = 60'000'000;
  if (!window.expired(key, real)) return false;
  if (window.horizon() <= real) return true;
  const auto covered_us = plant_time.micros() - window.horizon().micros();
  return std::abs(real.micros() - uuid7_time(key).micros()) > std::min(new_key_us_max, covered_us);
}

constexpr std::size_t pending_callers_max = 64;  // who wait for the answer of one pending command

System acting_system(const request& r, system_set owners, bool any) {
  if (r.system != System::none) return r.system;
  const auto may = static_cast<unsigned>(any ? r.from.systems : r.from.systems & owners);
  return may == 0 ? System::none : static_cast<System>(std::countr_zero(may));
}

/// The request as its actor gets it. `command` may be null where the request names a parked fact.
stimulus stimulus_of(request&& r, const table_model* command) {
  stimulus s;
  s.source =
      r.op == request::exception_op::none ? engine::Source::client : engine::Source::exception;
  s.command = r.command;
  s.dry_run = r.dry_run;
  s.wants_state = r.wants_state;
  s.op = r.op;
  s.system = acting_system(r, command != nullptr ? command->owners : system_set{0},
                           command == nullptr || command->any_owner);
  s.systems = r.from.systems;
  s.body = std::move(r.body);
  s.principal = std::move(r.from.name);
  s.on_behalf_of = std::move(r.from.on_behalf_of);
  s.signed_in_at = r.from.signed_in_at;
  s.correlation = std::move(r.correlation);
  append_trace_context(s.correlation, r.trace_context);
  s.causation = std::move(r.causation);
  s.if_match = std::move(r.if_match);
  s.exception = std::move(r.exception);
  s.reason = std::move(r.reason);
  s.signature_meaning = std::move(r.signature_meaning);
  s.signature_reason = std::move(r.signature_reason);
  return s;
}

}  // namespace

void plant_host::submit(std::vector<request> batch, std::shared_ptr<reply_sink> sink,
                        timestamp now) {
  if (leading_ && silent(now)) {
    told_ = now;
    for (const auto& r : batch) answer(sink, turned_away(r, no_lease()));
    return;
  }
  if (leading_) {
    for (auto& r : batch) take(r, sink, now);
    return;
  }
  if (!is_leader_ && leader_ != 0) {
    for (const auto& r : batch) answer(sink, turned_away(r, not_leader()));
    return;
  }
  if (early_count_ + batch.size() > options_.lanes.inputs_max) {
    for (const auto& r : batch)
      refuse_request(r, sink, "plant.overloaded", "too many requests wait for the plant's leader");
    return;
  }
  early_count_ += batch.size();
  early_.push_back({std::move(batch), std::move(sink), now});
}

void plant_host::refuse_request(const request& r, const std::shared_ptr<reply_sink>& sink,
                                std::string code, std::string detail) {
  reply out;
  out.tag = r.tag;
  out.outcome = engine::Outcome::refused;
  const auto status = http_status(code);
  out.retry_after_s = status == 429 || status == 503 ? 1 : 0;
  out.code = std::move(code);
  out.detail = std::move(detail);
  out.correlation = r.correlation;
  when_readable(sink, std::move(out));
}

error plant_host::refusal_of(const request& r, const kind** k, const table_model** command) const {
  if (r.body.size() > command_bytes_max)
    return {"request.too_large",
            "a command has at most " + std::to_string(command_bytes_max) + " bytes"};
  *k = kinds_->find(r.to.kind);
  if (*k == nullptr) return {"route.unknown", "no kind " + r.to.kind};
  *command = r.op == request::exception_op::none || r.command != 0
                 ? (*k)->model().command(r.command)
                 : nullptr;
  if (*command == nullptr && r.op == request::exception_op::none)
    return {"command.unknown", r.to.kind + " has no command " + std::to_string(r.command)};
  if (*command == nullptr) return {};
  const auto& c = **command;
  if (c.internal && r.op == request::exception_op::none)
    return {"command.unknown", r.to.kind + " takes " + c.wire_name + " from actors only"};
  const auto operations = system_set{1} << static_cast<unsigned>(System::ops);
  if (c.is_signed && r.op == request::exception_op::none &&
      (r.signature_meaning.empty() || r.signature_reason.empty()))
    return {"signature.missing", c.wire_name + " needs a signature with its meaning and reason"};
  if (c.internal) {  // an actor passed the fact on: the MES, whose reports they come from, corrects
                     // and discards
    const auto correctors = (system_set{1} << static_cast<unsigned>(System::mes)) | operations;
    const bool may = r.op == request::exception_op::retry || (r.from.systems & correctors) != 0;
    return may ? error{}
               : error{"command.not_owner", "corrections of this fact belong to mes, ops"};
  }
  const auto owners = r.op == request::exception_op::none
                          ? c.owners
                          : static_cast<system_set>(c.owners | operations);
  if (!c.any_owner && (r.from.systems & owners) == 0)
    return {"command.not_owner", c.wire_name + " belongs to " + system_names(c.owners)};
  return {};
}

/// Reserves room for the request in its lane.
result<void> plant_host::admit(const request& r, const std::string& local, Lane lane,
                               timestamp now) {
  const auto known = actors_.find(local);
  if (known != no_slot && actors_[known].waiting >= options_.slot_stash_max)
    return error{"plant.overloaded", "too many inputs wait for this actor"};
  if (known != no_slot && actors_[known].losses > losses_of_actor_max &&
      actors_[known].lost_at.plus_ms(60'000) > now)
    return error{
        "actor.quarantined",
        "The actor is quarantined after repeated failures. The node's log gives the cause."};
  if (known != no_slot && quarantine(known) != nullptr)
    return error{"actor.quarantined", *quarantine(known)};
  if (lane != Lane::hold &&
      tables_.streams().waiting(options_.plant, lane) >= options_.stream_waiting_max)
    return error{"plant.overloaded", "too many messages wait for the plant's actors"};
  if (lane != Lane::hold && r.op == request::exception_op::none && !r.dry_run)
    if (auto room = backlog_.admit(r.to.kind, r.command); !room) return room;
  if (!waiters_.admit(lane))
    return error{"plant.overloaded",
                 "Too many commands of this priority are waiting. Retry later."};
  return {};
}

void plant_host::take(request& r, const std::shared_ptr<reply_sink>& sink, timestamp now) {
  const kind* k = nullptr;
  const table_model* command = nullptr;
  if (auto no = refusal_of(r, &k, &command); !no.code.empty()) {
    refuse_request(r, sink, std::move(no.code), std::move(no.detail));
    return;
  }
  if (r.correlation.empty()) r.correlation = new_correlation(now);
  if (!r.trace_context.empty() && !port_->allows(feature::connectors)) r.trace_context.clear();
  const auto local = r.to.local();
  const bool keyed = !r.key.empty() && !r.dry_run;
  hash128 id;
  std::uint64_t fingerprint = 0;
  if (!r.key.empty()) {  // a dry run, too, hears what the key has brought already
    id = command_key(r.from.name, options_.plant, r.key);
    fingerprint = command_fingerprint(local, r.command, r.body) + static_cast<std::uint64_t>(r.op);
    if (answer_from_window(r, id, fingerprint, sink, now)) return;
    // Until it is corrected, a wrong clock can expire all new keys. A hold and the remedy are safe
    // to repeat.
    if (key_has_expired(tables_.window(), r.key, real_time(now), decision_time(now)) &&
        !sets_time_back(r) && (command == nullptr || command->wire_name != "place-hold"))
      return refuse_request(
          r, sink, "command.expired",
          "The idempotency key is older than the deduplication window, so this request was not "
          "executed. Check whether the original took effect before using a new key. If the key is "
          "new, a clock is wrong: the plant's time is " +
              decision_time(now).to_string() + '.');
  }
  if (!keyed) id = random_id();
  if (sets_time_back(r)) return begin_set_back({std::move(r), sink, id, fingerprint, {}}, now);
  const auto lane =
      static_cast<Lane>(command != nullptr ? std::min<std::uint8_t>(command->lane, 3) : 3);
  if (const auto room = admit(r, local, lane, now); !room)
    return refuse_request(r, sink, room.error().code, room.error().detail);
  const auto slot = actors_.intern(local, *k);
  waiter w;
  w.what = waiter::kind::client;
  w.where = waiter::place::lane;
  w.keyed = keyed;
  w.lane = lane;
  w.slot = slot;
  w.tag = r.tag;
  w.id = id;
  w.deadline = now.plus_ms(r.deadline_ms);
  w.sink = sink;
  w.correlation = r.correlation;
  std::string key;
  if (keyed && keeps_bodies_) key = std::move(r.key);
  auto s = stimulus_of(std::move(r), command);
  s.key = std::move(key);
  s.ticket = add_waiter(std::move(w));
  s.lane = lane;
  s.keyed = keyed;
  s.id = id;
  s.fingerprint = fingerprint;
  waiters_.enqueue(std::move(s));
}

bool plant_host::answer_from_window(const request& r, hash128 id, std::uint64_t fingerprint,
                                    const std::shared_ptr<reply_sink>& sink, timestamp now) {
  if (const auto* other = waiters_.fingerprint(id)) {
    if (*other == fingerprint)
      refuse_request(r, sink, "request.in_flight",
                     "The first request with this idempotency key is still running. Retry later.");
    else
      refuse_request(
          r, sink, "request.key_reused",
          "The idempotency key was already used for another command or body. Use a new key.");
    return true;
  }
  window_hit hit;
  bool known = tables_.window().find(id, hit);
  if (!known) {  // release 0.1 kept the quotes of a quoted Idempotency-Key
    id = command_key(r.from.name, options_.plant, '"' + r.key + '"');
    known = tables_.window().find(id, hit);
  }
  if (!known) return false;
  if (hit.fingerprint != fingerprint) {
    refuse_request(
        r, sink, "request.key_reused",
        "The idempotency key was already used for another command or body. Use a new key.");
    return true;
  }
  if (hit.outcome == engine::Outcome::pending) {
    if (const auto it = pending_.find(id);
        it != pending_.end() && it->second.size() >= pending_callers_max) {
      refuse_request(r, sink, "request.in_flight",
                     "Too many callers are waiting for this command. Retry later.");
      return true;
    }
    waiter w;
    w.what = waiter::kind::client;
    w.keyed = true;
    w.tag = r.tag;
    w.id = id;
    w.deadline = now.plus_ms(r.deadline_ms);
    w.sink = sink;
    w.correlation = r.correlation;
    w.replayed = true;
    pending_[id].push_back(std::move(w));
    return true;
  }
  ++counters_.replayed;
  auto again = replay(id, hit);
  if (!again && again.error().code == "cursor.expired") {  // what has to stay, stays: it will come
    refuse_request(r, sink, "node.not_ready",
                   "This replica is still fetching the plant's history. Retry later.");
    return true;
  }
  if (!again) {
    refuse_request(r, sink, again.error().code, again.error().detail);
    return true;
  }
  again->tag = r.tag;
  when_readable(sink, *std::move(again));
  return true;
}

result<reply> plant_host::replay(hash128 id, const window_hit& hit) const {
  auto entries = journal_->read(hit.index, hit.index, 0);
  if (!entries) return std::move(entries).error();
  if (entries->empty())
    return error{"journal.damaged", "entry " + std::to_string(hit.index) + " is missing"};
  const auto view = entry_view::trusted(*entries->front().payload);
  auto it = view.begin();
  while (it != view.end() && it.ordinal() < hit.ordinal) ++it;
  if (it == view.end())
    return error{"journal.damaged", "entry " + std::to_string(hit.index) + " is short"};
  const auto& r = **it;
  reply out = reply_of(r, hit.index);
  if ((r.id() == nullptr || flatbuffers::UnPack(*r.id()) != id) && r.settles() != nullptr)
    for (const auto* s : *r.settles())
      if (s->id() != nullptr && flatbuffers::UnPack(*s->id()) == id) settle_reply(*s, out);
  out.replayed = true;
  return out;
}

// ---- verdicts ----

void plant_host::on_proposal(slot_number slot, proposal p, timestamp now) {
  auto& s = actors_[slot];
  if (s.stale) return;  // decided for a leadership that is gone
  if (p.records.empty()) {
    for (auto& v : p.verdicts) verdict_out(v, 0, true, now);
    if (p.reload) actors_.load_slot(slot, true);
    return;
  }
  // What could not be decided comes again, before anything that comes from now on.
  std::erase_if(p.verdicts, [&](const verdict& v) {
    const auto* w = waiters_.find(v.ticket);
    if (v.record >= 0 || v.outcome != engine::Outcome::refused || w == nullptr ||
        w->what == waiter::kind::client)
      return false;
    lose_waiter(v.ticket, error{v.code, v.detail}, now);
    return true;
  });
  ++s.in_flight;
  if (!leading_) return reject(slot, p, not_leader(), now);
  if (overtakes(p))
    return reject(slot, p,
                  {"actor.quarantined",
                   "An earlier input of this actor could not be processed. Retry the command"},
                  now);
  const bool hold = of_hold(p);
  if (const auto room = backlog_.admit(p, hold); !room) return reject(slot, p, room.error(), now);
  pipeline_.add(slot, std::move(p), hold);
}

bool plant_host::must_wait(const waiter& w) const {
  return w.again && deferred_.blocks(actors_[w.slot].local, w.lane, w.arrival);
}

/// The cell may already have had later inputs when an earlier one was deferred.
bool plant_host::overtakes(const proposal& p) {
  return !deferred_.empty() && std::ranges::any_of(p.verdicts, [&](const verdict& v) {
    const auto* w = waiters_.find(v.ticket);
    return w != nullptr && must_wait(*w);
  });
}

/// One of its inputs came in the lane of holds. An actor has one proposal at a time, so that those
/// of several actors may change places.
bool plant_host::of_hold(const proposal& p) {
  return std::any_of(p.verdicts.begin(), p.verdicts.end(), [&](const auto& v) {
    const auto* w = waiters_.find(v.ticket);
    return w != nullptr && w->lane == Lane::hold;
  });
}

void plant_host::verdict_out(verdict& v, journal_index index, bool reading, timestamp now) {
  auto* w = waiters_.find(v.ticket);
  if (w == nullptr) return;
  if (w->what != waiter::kind::client && index == 0 && v.outcome == engine::Outcome::refused) {
    lose_waiter(v.ticket, error{v.code, v.detail}, now);  // could not be decided: it comes again
    return;
  }
  switch (w->what) {
    case waiter::kind::client: {
      if (w->answered) break;
      if (v.outcome == engine::Outcome::pending && index > 0) {
        waiter kept;
        kept.what = waiter::kind::client;
        kept.keyed = w->keyed;
        kept.tag = w->tag;
        kept.id = w->id;
        kept.deadline = w->deadline;
        kept.sink = std::move(w->sink);
        kept.correlation = std::move(w->correlation);
        pending_[kept.id].push_back(std::move(kept));
        break;
      }
      reply r;
      r.tag = w->tag;
      r.outcome = v.outcome;
      r.code = std::move(v.code);
      r.detail = std::move(v.detail);
      r.sequence = v.sequence;
      r.index = index;
      r.events = std::move(v.events);
      r.state = std::move(v.state);
      r.exception = std::move(v.exception);
      r.correlation = std::move(w->correlation);
      if (http_status(r.code) == 503) r.retry_after_s = 1;
      if (reading)
        when_readable(w->sink, std::move(r));
      else
        answer(w->sink, std::move(r));
      break;
    }
    case waiter::kind::delivery:
      if (index == 0 && w->again && w->again->consumed) {
        const auto number = w->again->consumed->number;
        tables_.deliveries().unsettle(number);
        if (auto caller = discards_.extract(number))
          caller.mapped()(error{"node.not_ready", "Nothing was committed. Try again."});
      }
      break;
    case waiter::kind::timer:  // moved by what was not committed in the end, it is due still
      if (const auto* t = w->again ? w->again->consumed.get() : nullptr;
          index == 0 && t != nullptr &&
          tables_.timers().pending(actors_[w->slot].local, t->timer, t->due))
        tables_.timers().hand_back(actors_[w->slot].local, t->timer);
      break;
    case waiter::kind::message:
    case waiter::kind::free:
      break;
  }
  drop_waiter(v.ticket);
}

void plant_host::reject(slot_number slot, proposal& p, const error& why, timestamp now) {
  auto& s = actors_[slot];
  check(s.in_flight > 0);
  --s.in_flight;
  for (const auto& v : p.verdicts) lose_waiter(v.ticket, why, now);
  s.reload = false;
  actors_.load_slot(slot, true);
}

void plant_host::lose_waiter(std::uint64_t ticket, const error& why, timestamp now) {
  auto* w = waiters_.find(ticket);
  if (w == nullptr) return;
  if (w->what == waiter::kind::client) {
    reply r;
    r.tag = w->tag;
    r.outcome = engine::Outcome::refused;
    r.code = why.code;
    r.detail = why.detail;
    r.retry_after_s = http_status(why.code) == 503 ? 1 : 0;
    r.correlation = w->correlation;
    if (!w->answered) answer(w->sink, std::move(r));
  } else if (w->again) {
    deferred_.defer({actors_[w->slot].local, w->arrival, std::move(*w->again)}, now);
  }
  drop_waiter(ticket);
}

}  // namespace millrace
