// What a leader does with committed effects: hands messages to their actors or to other plants,
// fires timers, makes attempts at deliveries, and journals how they end. Operators' orders are here
// too, since they are records of the host.
#include <algorithm>

#include "cluster/base/clock.hpp"
#include "cluster/base/row.hpp"
#include "cluster/base/traced_correlation.hpp"
#include "cluster/host/host.hpp"
#include "schemas/fields.hpp"

namespace millrace {

namespace {
// Messages and timers handed out in one turn and lane: what comes meanwhile, holds too, waits.
constexpr std::size_t dispatch_turn_max = 256;
constexpr std::size_t attempts_turn_max = 256;
constexpr std::uint32_t found_max = 1000;

hash128 place_id(std::string_view what, std::string_view where, std::uint64_t a, std::uint64_t b) {
  std::string key;
  append_key(key, a);
  append_key(key, b);
  return command_key(what, where, key);
}

stimulus delivery_input(std::string_view plant, const delivery_end& d,
                        std::unique_ptr<engine::DeliveryDoneT> how) {
  stimulus s;
  s.source = engine::Source::delivery;
  s.system = d.system;
  s.lane = d.lane;
  s.id = place_id("delivery", plant, how->number, static_cast<std::uint64_t>(how->end));
  s.correlation = d.correlation;
  s.consumed = std::make_unique<engine::ConsumedT>();
  s.consumed->number = how->number;
  s.delivery = std::move(how);
  s.tag = d.tag;
  return s;
}

result<id_page> open_changes(const outbox& deliveries, const std::vector<std::string>& subjects) {
  id_page page;
  for (const auto& subject : subjects)
    for (auto& line : deliveries.open_changes(subject)) page.ids.push_back(std::move(line));
  return page;
}

}  // namespace

// ---- messages ----

void plant_host::dispatch(timestamp now) {
  if (now.micros() >= resent_at_.micros() + stream_resend_us) {
    resent_at_ = now;
    tables_.streams().resend(options_.plant, now.micros());
  }
  for (auto& [key, out] : tables_.streams().outgoing()) {
    if (!out.has_work()) continue;
    if (key.plant != options_.plant) {
      const auto messages = out.take(stream_frame_messages, stream_frame_bytes);
      message_frame frame{key.plant,      options_.plant,          generation(),
                          key.lane,       messages.front().number, {},
                          out.foundings()};
      for (const auto& m : messages) frame.messages.push_back(m.message);
      tables_.streams().sent(out, messages.front().number, now.micros());
      port_->send(std::move(frame));
      continue;
    }
    auto& in = tables_.own_stream(key.lane);
    for (const auto& m : out.take(dispatch_turn_max, stream_frame_bytes))
      if (!in.is_done(m.number)) dispatch_message({}, generation(), key.lane, m);
  }
  for (const auto& due : watermarks_due_)
    port_->send(
        watermark_frame{due.plant, options_.plant, due.generation, due.lane,
                        tables_.streams().in(due.plant, due.generation, due.lane).watermark()});
  watermarks_due_.clear();
}

void plant_host::dispatch_message(std::string_view source_plant, std::uint32_t generation,
                                  Lane lane, const numbered_message& m) {
  const auto [kind_name, id] = split_local(m.message->to);
  if (kind_name == "_find") {
    answer_find(source_plant, generation, lane, m);
    return;
  }
  if (kind_name == "_booking") {  // another plant has delivered what was announced here
    auto r = message_record(source_plant, generation, lane, m);
    flatbuffers::Verifier verifier(m.message->body.data(), m.message->body.size());
    if (verifier.VerifyBuffer<engine::Booking>(nullptr))
      r.effects.emplace_back(std::make_unique<engine::EffectBoxT>())
          ->effect.Set(unpack_table<engine::BookingT>(m.message->body));
    host_record(std::move(r));
    return;
  }
  const auto* k = kinds_->find(kind_name);
  if (k == nullptr || id.empty() || id.size() > id_bytes_max) {
    engine::RecordT r = message_record(source_plant, generation, lane, m);
    r.outcome = engine::Outcome::refused;
    r.code = "actor.unknown";
    r.detail = m.message->to + " is not an actor";
    host_record(std::move(r));
    return;
  }
  stimulus s;
  s.source = engine::Source::message;
  s.lane = lane;
  s.id = place_id(source_plant.empty() ? options_.plant : source_plant, options_.plant,
                  std::uint64_t{generation} << 8 | static_cast<std::uint64_t>(lane), m.number);
  s.message = m.message;
  s.consumed = std::make_unique<engine::ConsumedT>();
  s.consumed->plant = source_plant;
  s.consumed->generation = generation;
  s.consumed->lane = lane;
  s.consumed->number = m.number;
  give(actors_.intern(m.message->to, *k), waiter::kind::message, std::move(s));
}

engine::RecordT plant_host::message_record(std::string_view source_plant, std::uint32_t generation,
                                           Lane lane, const numbered_message& m) const {
  engine::RecordT r;
  r.source = engine::Source::message;
  r.command = m.message->command;
  r.id = place_id(source_plant.empty() ? options_.plant : source_plant, options_.plant,
                  std::uint64_t{generation} << 8 | static_cast<std::uint64_t>(lane), m.number);
  r.correlation = m.message->correlation;
  r.causation = m.message->causation;
  r.consumed = std::make_unique<engine::ConsumedT>();
  r.consumed->plant = source_plant;
  r.consumed->generation = generation;
  r.consumed->lane = lane;
  r.consumed->number = m.number;
  const auto from =
      (source_plant.empty() ? options_.plant : std::string(source_plant)) + '/' + m.message->from;
  r.principal = from;
  if (!m.message->ask.empty() && !m.message->answer) {
    r.reply_to = from;
    r.ask = m.message->ask;
    r.origin = m.message->origin;
  }
  return r;
}

void plant_host::answer_find(std::string_view source_plant, std::uint32_t generation, Lane lane,
                             const numbered_message& m) {
  auto r = message_record(source_plant, generation, lane, m);
  r.reply_to.clear();  // the answer is an effect of this record: it carries what was found
  r.ask.clear();
  list_query q;
  q.plant = options_.plant;
  q.kind = split_local(m.message->to).second;
  q.after = m.message->cursor;
  q.limit = std::clamp<std::uint32_t>(m.message->limit, 1, found_max);
  for (std::size_t i = 0; i + 1 < m.message->filters.size(); i += 2)
    q.filters.emplace_back(m.message->filters[i], m.message->filters[i + 1]);
  auto page =
      q.kind == "_bookings" ? open_changes(tables_.deliveries(), m.message->filters) : list(q);
  engine::MessageT back;
  back.plant = source_plant;
  back.to = m.message->from;
  back.lane = lane;
  back.ask = m.message->ask;
  back.answer = true;
  back.from = m.message->to;
  back.origin = m.message->origin;
  if (page) {
    back.found = std::move(page->ids);
    back.truncated = !page->next.empty();
  } else {
    back.outcome = engine::Outcome::refused;
    back.code = page.error().code;
    back.detail = page.error().detail;
  }
  auto box = std::make_unique<engine::EffectBoxT>();
  box->effect.Set(std::move(back));
  r.effects.push_back(std::move(box));
  host_record(std::move(r));
}

void plant_host::host_record(engine::RecordT r, std::function<void(result<void>)> cb) {
  flatbuffers::FlatBufferBuilder builder(512);
  builder.Finish(engine::Record::Pack(builder, &r));
  part p;
  p.record.assign(builder.GetBufferPointer(), builder.GetBufferPointer() + builder.GetSize());
  p.done_cb = std::move(cb);
  pipeline_.add_record(std::move(p));
}

// ---- timers ----

void plant_host::fire_timers(timestamp now) {
  for (auto& t : tables_.timers().take_due(decision_time(now), dispatch_turn_max)) {
    clock_.reach(t.due, now);
    const auto* k = kinds_->find(split_local(t.actor).first);
    if (k == nullptr) continue;
    stimulus s;
    s.source = engine::Source::timer;
    s.id = place_id("timer", t.actor + '/' + t.name, static_cast<std::uint64_t>(t.due.micros()), 0);
    s.correlation = new_correlation(now);
    s.consumed = std::make_unique<engine::ConsumedT>();
    s.consumed->timer = t.name;
    s.consumed->due = t.due;
    give(actors_.intern(t.actor, *k), waiter::kind::timer, std::move(s));
  }
}

// ---- deliveries ----

void plant_host::start_attempts(timestamp now) {
  if (tables_.deliveries().size() == 0) return;
  std::vector<delivery_end> ended;
  tables_.deliveries().configure(
      now, [this](System system) { return port_->endpoint_settings(system); });
  tables_.deliveries().expire(now, ended);
  for (auto& a : tables_.deliveries().poll(now, tables_.fetcher(), attempts_turn_max, ended)) {
    // The growth from one voter starts a generation too, but loses nothing.
    a.after_restore = a.after_restore && tables_.has_lost_time();
    port_->attempt_delivery(std::move(a));
  }
  for (auto& d : ended) end_delivery(std::move(d));
}

void plant_host::on_attempt(std::uint64_t number, std::uint32_t attempt, attempt_result r,
                            timestamp now) {
  if (!leading_) return;  // whoever leads makes it again
  std::vector<delivery_end> ended;
  if (delivery_view v; r.endpoint_failure && !r.answered &&
                       tables_.deliveries().view(number, tables_.fetcher(), v) &&
                       tables_.deliveries().view(v.system, now).breaker == "closed")
    port_->alarm("endpoint.failing",
                 std::string("Deliveries to ") + EnumNameSystem(v.system) +
                     " are waiting. Check the endpoint's URL and credentials: " + r.detail);
  if (r.what == attempt_result::verdict::accepted && !port_->allows(feature::late_outcomes)) {
    r.what = attempt_result::verdict::dead;
    r.unknown = true;
    r.detail = "the system has accepted it, but waiting for a result needs feature level 7";
  }
  tables_.deliveries().verdict(number, attempt, r, now, ended);
  for (auto& d : ended) end_delivery(std::move(d));
}

void plant_host::record_acceptance(delivery_end d) {
  engine::RecordT r;
  r.source = engine::Source::host;
  r.system = d.system;
  r.correlation = std::move(d.correlation);
  r.acceptance = std::make_unique<engine::AcceptanceT>(std::move(*d.acceptance));
  host_record(std::move(r));
}

void plant_host::settle_delivery(System system, const late_result& reported, std::string by,
                                 bool dry_run, timestamp now, done<void> cb) {
  if (!leading_) return cb(not_leader());
  auto end = tables_.deliveries().match(system, reported, tables_.fetcher());
  if (!end) return cb(end.error());
  if (dry_run) return cb({});
  if (discards_.contains(end->number) || !tables_.deliveries().reserve(end->number))
    return cb(error{"result.early", "Another outcome of the message is being committed."});
  discards_[end->number] = std::move(cb);
  end->by = std::move(by);
  end_delivery(std::move(*end));
  end_turn(now);
}

void plant_host::end_delivery(delivery_end d) {
  if (d.acceptance) return record_acceptance(std::move(d));
  auto done_how = std::make_unique<engine::DeliveryDoneT>();
  done_how->number = d.number;
  done_how->end = d.end;
  done_how->document = std::move(d.document);
  done_how->detail = std::move(d.detail);
  if (d.end == engine::DeliveryEnd::dead && !port_->allows(feature::connectors))
    done_how->detail = outbox::compatible_reason(std::move(done_how->detail));
  done_how->by = std::move(d.by);
  done_how->unknown = d.unknown;
  done_how->not_sent = d.not_sent;
  done_how->overtook = d.overtook;
  done_how->refused = d.refused && port_->allows(feature::late_outcomes);
  if (port_->allows(feature::late_outcomes)) done_how->result_origin = std::move(d.result_origin);
  if (port_->allows(feature::connectors)) {
    done_how->attempts = d.attempts;
    done_how->last_failure = std::move(d.last_failure);
  }
  const auto* k = kinds_->find(split_local(d.actor).first);
  if (k == nullptr || d.pending) {  // filed by the host itself, or nothing to tell the actor yet
    engine::RecordT r;
    r.source = engine::Source::host;
    r.system = d.system;
    r.correlation = d.correlation;
    r.delivery = std::move(done_how);
    host_record(std::move(r));
    return;
  }
  give(actors_.intern(d.actor, *k), waiter::kind::delivery,
       delivery_input(options_.plant, d, std::move(done_how)));
}

// ---- operators ----

void plant_host::deadletter(std::uint64_t number, engine_api::deadletter_op op, bytes edited,
                            std::string by, timestamp now, done<void> cb) {
  delivery_view v;
  if (!tables_.deliveries().view(number, tables_.fetcher(), v)) {
    cb(error{"deadletter.unknown", "no delivery " + std::to_string(number)});
    return;
  }
  // A booking without a delivery can only be given up, and no actor waits for that.
  const bool booking = v.state == "expected" || v.state == "refused";
  const bool accepted = v.state == "accepted" && edited.empty();
  if (booking ? op != engine_api::deadletter_op::discard : v.state != "dead" && !accepted) {
    cb(error{"deadletter.not_open", "the delivery is " + v.state});
    return;
  }
  if (!leading_) {
    cb(not_leader());
    return;
  }
  if (discards_.contains(number) || !tables_.deliveries().reserve(number)) {
    cb(error{"deadletter.not_open", "it is being discarded or retried"});
    return;
  }
  delivery_end d;
  d.number = number;
  if (!booking) d.actor = v.actor;
  d.tag = v.tag;
  d.system = v.system;
  d.correlation = v.correlation;
  switch (op) {
    case engine_api::deadletter_op::retry: {
      engine::RecordT r;
      r.source = engine::Source::host;
      r.principal = by;
      r.system = v.system;
      r.correlation = v.correlation;
      r.delivery = std::make_unique<engine::DeliveryDoneT>();
      r.delivery->number = number;
      r.delivery->end = edited.empty() ? engine::DeliveryEnd::retried : engine::DeliveryEnd::edited;
      r.delivery->body = std::move(edited);
      r.delivery->by = std::move(by);
      const auto* k = kinds_->find(split_local(v.actor).first);
      if (accepted) {  // its actor still waits for the first outcome
        discards_[number] = std::move(cb);
        host_record(std::move(r));
        break;
      }
      if (k == nullptr || !k->receives_retries() || !port_->allows(feature::connectors)) {
        host_record(std::move(r), std::move(cb));
        break;
      }
      r.delivery->unknown = true;  // from now on it may be booked
      discards_[number] = std::move(cb);
      give(actors_.intern(v.actor, *k), waiter::kind::delivery,
           delivery_input(options_.plant, d, std::move(r.delivery)));
      break;
    }
    case engine_api::deadletter_op::discard: {
      discards_[number] = std::move(cb);
      d.end = engine::DeliveryEnd::discarded;
      d.by = std::move(by);
      end_delivery(std::move(d));
      break;
    }
  }
  end_turn(now);
}

void plant_host::pause_endpoint(System system, window_order window, std::string by, timestamp now,
                                done<void> cb) {
  if (!leading_) {
    cb(not_leader());
    return;
  }
  engine::RecordT r;
  // A resume ends the window at its entry's stamp. If that is far ahead of this node's clock,
  // deliveries would wait for it, so the record names its own time as the end.
  if (!window.until.given() &&
      decision_time(now).micros() > now.micros() + node_clock::step_us_max) {
    r.at = window.until = std::min(now, real_time(now));
    if (window.drain_per_s == 0)
      window.drain_per_s = tables_.deliveries().view(system, now).drain_per_s;
  }
  r.source = engine::Source::host;
  r.system = system;
  r.code = endpoint_pause_code;
  r.detail = std::move(window.reason);
  r.principal = std::move(by);
  r.consumed = std::make_unique<engine::ConsumedT>();
  r.consumed->due = window.until;
  r.consumed->number = window.drain_per_s;
  host_record(std::move(r), std::move(cb));
  end_turn(now);
}

void plant_host::replay_endpoint(System system, journal_index from, std::string by, timestamp now,
                                 done<void> cb) {
  if (!leading_) {
    cb(not_leader());
    return;
  }
  std::size_t filed = 0;
  for (auto at = std::max<journal_index>(from, 1);
       at <= tables_.applied() && filed < replay_deliveries_max;) {
    auto entries = journal_->read(at, tables_.applied(), stream_frame_bytes);
    if (!entries || entries->empty()) {
      cb(entries ? error{"journal.damaged", "entry " + std::to_string(at) + " is missing"}
                 : entries.error());
      return;
    }
    for (const auto& e : *entries) {
      at = e.index + 1;
      if (e.type == entry_type::command) filed += refile(e, system, by);
    }
  }
  host_record(
      [&] {
        engine::RecordT r;
        r.source = engine::Source::host;
        r.system = system;
        r.code = "endpoint.replay";
        r.detail = std::to_string(filed) + " deliveries enqueued again";
        r.principal = by;
        return r;
      }(),
      std::move(cb));
  end_turn(now);
}

std::size_t plant_host::refile(const log_entry& e, System system, const std::string& by) {
  std::size_t filed = 0;
  const auto view = entry_view::trusted(*e.payload);
  for (const auto* r : view) {
    if (r->effects() == nullptr || r->source() == engine::Source::host) continue;
    for (const auto* box : *r->effects()) {
      const auto* d = box->effect_as_Delivery();
      if (d == nullptr || d->system() != system || d->key() == nullptr) continue;
      if (d->type() == 0) continue;
      if (tables_.deliveries().holds(system, text(d->key()), text(d->tag()), view.stamp()))
        continue;  // has not been acknowledged yet: it comes by itself
      engine::RecordT again;
      again.source = engine::Source::host;
      again.principal = by;
      again.correlation = correlation_id_of(flatbuffers::GetStringView(r->correlation()));
      auto out = std::make_unique<engine::EffectBoxT>();
      engine::DeliveryT copy;
      d->UnPackTo(&copy);
      copy.replaces = false;
      copy.booking.clear();
      copy.fact.clear();  // the system is to process it again
      out->effect.Set(std::move(copy));
      again.effects.push_back(std::move(out));
      host_record(std::move(again));
      ++filed;
    }
  }
  return filed;
}

}  // namespace millrace
