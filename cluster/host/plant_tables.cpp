// Applies committed records to the replicated tables.
#include "cluster/host/plant_tables.hpp"

#include <algorithm>

#include "cluster/base/traced_correlation.hpp"
#include "cluster/base/uuid.hpp"
#include "schemas/fields.hpp"

#define XXH_INLINE_ALL
#include <xxhash.h>

namespace millrace {

namespace {

filing filing_of(const engine::Record& r, const engine::Delivery& d, timestamp stamp) {
  filing f;
  f.system = d.system();
  f.key = text(d.key());
  f.tag = text(d.tag());
  f.actor = text(r.actor());
  f.correlation = text(r.correlation());
  f.causation = to_hex(id_of(r.id()));
  f.kind = split_local(f.actor).first;
  f.member = d.type();
  f.lane = d.lane();
  f.filed_at = stamp;
  f.body = std::make_shared<const bytes>(octets(d.body()));
  f.booking = text(d.booking());
  f.keeps_booking = d.keeps_booking();
  f.fact = text(d.fact());
  return f;
}

}  // namespace

plant_tables::plant_tables(const host_options& options, store& state, journal_reader& journal,
                           outbox::random random, listener& observer)
    : options_(options),
      state_(&state),
      journal_(&journal),
      listener_(&observer),
      window_(options.window),
      outbox_(options.plant, options.outbox_, std::move(random)) {}

void plant_tables::end_entry(const log_entry& e) {
  applied_ = e.index;
  journal_size_.add(e.index, e.payload ? e.payload->size() : 0);
}

void plant_tables::apply(const engine::Record& r, const position& at) {
  if (r.correlation() != nullptr)
    correlations_.add(correlation_id_of(text(r.correlation())), at.index);
  if (r.consumed() != nullptr)
    apply_consumed(r, at);
  else if (r.source() == engine::Source::host)
    apply_operator(r, at);
  if (r.keyed())
    window_.add(id_of(r.id()), at.index, at.ordinal, r.fingerprint(), r.outcome(), at.stamp);
  if (r.effects() != nullptr) apply_effects(r, at);
  if (r.reply_to() != nullptr && r.ask() != nullptr) apply_answer(r, at);
  if (r.settles() != nullptr) apply_settles(r, at);
  if (r.parked() != nullptr || r.unparked() != nullptr) apply_exception(r, at);
  for (auto& notice : outbox_.take_notices())
    file_message(std::make_shared<engine::MessageT>(std::move(notice)), at.index);
}

void plant_tables::apply_effects(const engine::Record& r, const position& at) {
  for (const auto* box : *r.effects()) {
    switch (box->effect_type()) {
      case engine::Effect::Message: {
        auto m = std::make_shared<engine::MessageT>();
        box->effect_as_Message()->UnPackTo(m.get());
        if (m->from.empty()) m->from = text(r.actor());
        if (m->correlation.empty()) m->correlation = text(r.correlation());
        if (m->causation.empty()) m->causation = to_hex(id_of(r.id()));
        file_message(std::move(m), at.index);
        break;
      }
      case engine::Effect::Timer: {
        const auto* t = box->effect_as_Timer();
        timers_.arm(text(r.actor()), text(t->name()), time_of(t->due()));
        break;
      }
      case engine::Effect::Delivery: {
        if (filing_index_ != at.index) filing_place_ = 0;
        filing_index_ = at.index;
        auto f = filing_of(r, *box->effect_as_Delivery(), at.stamp);
        f.origin = {at.index, filing_place_++, 0};
        if (box->effect_as_Delivery()->replaces() && outbox_.replace(f, fetcher())) break;
        outbox_.file(std::move(f));
        break;
      }
      case engine::Effect::Booking: {
        engine::BookingT booking;
        box->effect_as_Booking()->UnPackTo(&booking);
        outbox_.book(std::move(booking), text(r.actor()), at.stamp);
        break;
      }
      case engine::Effect::NONE:
        break;
    }
  }
}

/// A delivery as the journal has it, with the body of its last edit. Null: the journal has not.
std::shared_ptr<const filing> plant_tables::filed_effect(std::uint64_t number,
                                                         const delivery_origin& from) const {
  const auto entry_at = [&](journal_index index) {
    auto entries = journal_->read(index, index, 0);
    return entries && !entries->empty() ? entries->front().payload : shared_bytes();
  };
  const auto filed = entry_at(from.index);
  if (!filed) return nullptr;
  std::shared_ptr<filing> out;
  std::uint32_t place = 0;
  const auto view = entry_view::trusted(*filed);
  for (const auto* r : view) {
    if (r->effects() == nullptr) continue;
    for (const auto* box : *r->effects())
      if (const auto* d = box->effect_as_Delivery(); d != nullptr && place++ == from.place)
        out = std::make_shared<filing>(filing_of(*r, *d, view.stamp()));
  }
  if (!out || from.edited == 0) return out;
  const auto edited = entry_at(from.edited);
  if (!edited) return nullptr;
  for (const auto* r : entry_view::trusted(*edited)) {
    if (const auto* d = r->delivery();
        d != nullptr && d->number() == number && d->body() != nullptr)
      out->body = std::make_shared<const bytes>(octets(d->body()));
    if (r->effects() == nullptr || text(r->actor()) != out->actor) continue;
    for (const auto* box : *r->effects())
      if (const auto* d = box->effect_as_Delivery();
          d != nullptr && d->replaces() && text(d->tag()) == out->tag)
        out->body = std::make_shared<const bytes>(octets(d->body()));
  }
  return out;
}

void plant_tables::file_message(std::shared_ptr<engine::MessageT> m, journal_index index) {
  const bool here = m->plant.empty() || m->plant == options_.plant;
  auto& out = streams_.out(here ? options_.plant : m->plant, m->lane);
  const auto generation = generations_.last().generation;
  if (!here && out.next() == 1 && out.foundings().empty() && generation > chain_generation)
    out.found(generation);  // its numbers mean nothing to who knows an earlier generation
  out.file(std::move(m), index);
}

void plant_tables::apply_answer(const engine::Record& r, const position& at) {
  ask a;
  a.reply_to = text(r.reply_to());
  a.tag = text(r.ask());
  a.correlation = text(r.correlation());
  a.origin = id_of(r.origin());
  if (r.consumed() != nullptr) a.lane = r.consumed()->lane();
  const auto exception = r.parked() != nullptr ? text(r.parked()->exception()) : std::string_view();
  if (r.outcome() != engine::Outcome::pending)
    file_answer(at.index, a, r, r.outcome(), text(r.code()), text(r.detail()), exception);
  if (r.outcome() == engine::Outcome::pending || (r.parked() != nullptr && r.parked()->waits())) {
    const auto id = id_of(r.id());
    open(asks_, id, std::move(a));
    dirty_asks_.insert(id);
  }
}

void plant_tables::file_answer(journal_index index, const ask& to, const engine::Record& from,
                               engine::Outcome outcome, std::string_view code,
                               std::string_view detail, std::string_view exception) {
  auto m = std::make_shared<engine::MessageT>();
  const auto [plant, local] = split_local(to.reply_to);
  if (plant != options_.plant) m->plant = plant;
  m->to = local;
  m->lane = to.lane;
  m->ask = to.tag;
  m->answer = true;
  m->outcome = outcome;
  m->code = code;
  m->detail = detail;
  m->exception = exception;
  if (from.events() != nullptr)
    for (const auto* e : *from.events()) m->events.emplace_back(e->UnPack());
  m->from = text(from.actor());
  m->correlation = to.correlation;
  m->causation = to_hex(id_of(from.id()));
  m->origin = to.origin;
  file_message(std::move(m), index);
}

void plant_tables::apply_settles(const engine::Record& r, const position& at) {
  for (const auto* s : *r.settles()) {
    const auto id = id_of(s->id());
    window_.settle(id, at.index, at.ordinal, s->outcome());
    if (const auto it = asks_.find(id); it != asks_.end()) {
      file_answer(at.index, it->second, r, s->outcome(), text(s->code()), text(s->detail()),
                  text(s->exception()));
      close(asks_, it);
      dirty_asks_.insert(id);
    }
    listener_->command_settled(r, *s, at.index);
  }
}

void plant_tables::apply_exception(const engine::Record& r, const position& at) {
  if (const auto* u = r.unparked()) {
    close(exceptions_, exceptions_.find(text(u->exception())));
    dirty_exceptions_.insert(std::string(text(u->exception())));
  }
  if (const auto* p = r.parked()) {
    const std::string id(text(p->exception()));
    open(exceptions_, id,
         {std::string(text(r.actor())), std::string(text(p->code())), at.index, at.ordinal});
    dirty_exceptions_.insert(id);
  }
}

void plant_tables::apply_consumed(const engine::Record& r, const position& at) {
  const auto& c = *r.consumed();
  switch (r.source()) {
    case engine::Source::message: {
      const auto from = text(c.plant());
      if (from.empty() || from == options_.plant) {
        auto& in = own_stream(c.lane());
        in.finish(c.number());
        streams_.out(options_.plant, c.lane()).acknowledge(in.watermark(), 0);
      } else {
        streams_.finish({std::string(from), c.generation(), c.lane()}, c.number());
        listener_->message_consumed({std::string(from), c.generation(), c.lane()});
      }
      return;
    }
    case engine::Source::timer:
      timers_.fire(text(r.actor()), text(c.timer()), time_of(c.due()));
      return;
    case engine::Source::delivery:
      end_filed(c.number(), r.delivery(), at);
      return;
    case engine::Source::host:
      if (text(r.code()) == stream_begins_code) {
        apply_begin({std::string(text(c.plant())), c.generation(), c.lane()}, c.number());
      } else if (c.plant() != nullptr) {
        auto& out = streams_.out(text(c.plant()), c.lane());
        out.acknowledge(c.number(), stream_history);
        listener_->stream_acknowledged({std::string(text(c.plant())), c.lane()});
      } else {
        apply_operator(r, at);
      }
      return;
    case engine::Source::client:
    case engine::Source::exception:
      return;
  }
}

void plant_tables::apply_operator(const engine::Record& r, const position& at) {
  if (r.delivery() != nullptr) end_filed(r.delivery()->number(), r.delivery(), at);
  if (r.acceptance() != nullptr) {
    engine::AcceptanceT accepted;
    r.acceptance()->UnPackTo(&accepted);
    outbox_.accept(accepted, at.stamp, at.index, fetcher());
  }
  if (text(r.code()) == founded_code && r.consumed() != nullptr)
    apply_founding(r.consumed()->generation(), at);
  if (text(r.code()) == time_set_back_code || text(r.code()) == time_jumped_code)
    apply_time_change(r, at);
  if (text(r.code()) != endpoint_pause_code || r.consumed() == nullptr) return;
  auto& window = pauses_[r.system()];
  const auto until = time_of(r.consumed()->due()), end = until.given() ? until : at.stamp;
  if (until.given() || r.consumed()->number() != 0)  // else it ends early, at the rate it had
    window.drain_per_s = static_cast<std::uint32_t>(r.consumed()->number());
  window = {end, std::string(text(r.detail())), window.drain_per_s};
  outbox_.pause(r.system(), end, window.reason, window.drain_per_s);
}

void plant_tables::apply_time_change(const engine::Record& r, const position& at) {
  if (r.consumed() == nullptr) return;
  const auto span_us = static_cast<std::int64_t>(r.consumed()->number());
  const bool has_jumped = text(r.code()) == time_jumped_code;
  window_.restamp(has_jumped ? span_us : 0, at.stamp);
  window_restamped_ = true;
  if (has_jumped) return;
  const auto reached = time_of(r.consumed()->due());
  // Every timer keeps its remaining duration. A kind that waits for a date arms it again.
  std::vector<timer_ref> armed;
  timers_.for_each([&](const auto& actor, const auto& name, timestamp due) {
    const auto left_us = std::max<std::int64_t>(due.micros() - reached.micros(), 0);
    armed.push_back({actor, name, timestamp::from_micros(at.stamp.micros() + left_us)});
  });
  for (const auto& one : armed) timers_.arm(one.actor, one.name, one.due);
  for (auto& [system, paused] : pauses_) {  // a resume has ended its window at a wrong stamp
    if (paused.until > reached || paused.until.micros() < reached.micros() - span_us) continue;
    paused.until = at.stamp;
    outbox_.pause(system, paused.until, paused.reason, paused.drain_per_s);
  }
  listener_->time_went_back();
}

void plant_tables::end_filed(std::uint64_t number, const engine::DeliveryDone* d,
                             const position& at) {
  const auto how = d != nullptr ? d->end() : engine::DeliveryEnd::acknowledged;
  if (how != engine::DeliveryEnd::acknowledged && how != engine::DeliveryEnd::discarded)
    outbox_.bring_back(number, fetcher());
  const auto edited = d != nullptr ? octets(d->body()) : bytes();
  if (d != nullptr) outbox_.remember_result(text(d->result_origin()));
  outbox_.end(number, how, d != nullptr ? text(d->document()) : std::string_view(),
              d != nullptr ? text(d->detail()) : std::string_view(),
              edited.empty() ? nullptr : &edited, at.stamp, at.index, d != nullptr && d->refused());
  listener_->delivery_ended(number);
}

/// What is filed from now on is of the new generation; what was filed before keeps its name.
void plant_tables::apply_founding(std::uint32_t generation, const position& at) {
  if (generation <= generations_.last().generation) return;
  generations_.found({generation, at.index, outbox_.next_number()});
  outbox_.name_by(generations_);
  for (auto& [key, out] : streams_.outgoing())
    if (key.plant != options_.plant) out.found(generation);
}

/// Another plant's group was founded anew: its streams go on from what both generations have.
void plant_tables::apply_begin(const stream_table::in_key& key, std::uint64_t common) {
  const auto lost = streams_.begin(key, common);
  listener_->stream_continued(key, common, lost);
}

journal_index plant_tables::needed_from() const {
  auto first = applied_ + 1;
  if (window_.size() > 0) first = std::min<journal_index>(first, window_.first_index());
  for (const auto& [id, e] : exceptions_) first = std::min(first, e.index);
  for (const journal_index oldest : {outbox_.oldest_index(), streams_.oldest_index()})
    if (oldest > 0) first = std::min(first, oldest);
  return first;
}

std::uint64_t plant_tables::hash_of(const std::pair<const hash128, ask>& a) {
  const auto& [id, what] = a;
  const auto reply_to = XXH3_64bits(what.reply_to.data(), what.reply_to.size());
  const std::uint64_t fields[] = {id.hi, id.lo, reply_to};
  return XXH3_64bits_withSeed(what.tag.data(), what.tag.size(), XXH3_64bits(fields, sizeof fields));
}

std::uint64_t plant_tables::hash_of(const std::pair<const std::string, open_exception>& e) {
  const std::uint64_t fields[] = {e.second.index, e.second.ordinal};
  return XXH3_64bits_withSeed(e.first.data(), e.first.size(), XXH3_64bits(fields, sizeof fields));
}

std::uint64_t plant_tables::hash() const {
  const std::uint64_t parts[] = {window_.hash(), timers_.hash(),     streams_.hash(),
                                 outbox_.hash(), open_hash_.value(), applied_};
  return XXH3_64bits(parts, sizeof parts);
}

}  // namespace millrace
