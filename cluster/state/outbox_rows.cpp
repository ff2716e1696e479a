// The outbox's rows in the state environment, which bodies stay in memory, and what operators see
// of it and order. row := version:u8=2 system:u8 lane:u8 member:u8 flags:u8 filed_at key tag actor
// correlation causation kind error body index:u64 place:u32 edited:u64 [retried:u64
// [booking:u64 keeps_booking:u8 [fact [acceptance]]]]
// flags: 1 dead, 2 damaged, 4 refused; version 1 ends with the body
#include <algorithm>
#include <charconv>

#include "cluster/api/lost_time.hpp"
#include "cluster/state/outbox.hpp"

#define XXH_INLINE_ALL
#include <xxhash.h>

#include "cluster/base/traced_correlation.hpp"

namespace millrace {

namespace {

constexpr std::uint8_t row_version = 2;

bytes row_of(const filing& f, bool dead, bool damaged, bool refused, std::string_view why,
             const delivery_origin& origin, journal_index retried, std::uint64_t booking,
             bool keeps_booking, const acceptance* accepted) {
  row_writer w;
  w.u8(row_version)
      .u8(static_cast<std::uint8_t>(f.system))
      .u8(static_cast<std::uint8_t>(f.lane))
      .u8(f.member)
      .u8(static_cast<std::uint8_t>((dead ? 1 : 0) | (damaged ? 2 : 0) | (refused ? 4 : 0)));
  w.time(f.filed_at)
      .text(f.key)
      .text(f.tag)
      .text(f.actor)
      .text(f.correlation)
      .text(f.causation)
      .text(f.kind)
      .text(why);
  w.blob(*f.body);
  w.u64(origin.index).u32(origin.place).u64(origin.edited);
  const bool has_tail = booking != 0 || !f.fact.empty() || accepted != nullptr;
  if (retried != 0 || has_tail) w.u64(retried);  // older programs read the row without it
  if (has_tail) w.u64(booking).u8(keeps_booking ? 1 : 0);
  if (!f.fact.empty() || accepted != nullptr) w.text(f.fact);
  if (accepted != nullptr) accepted->save(w);
  return w.seal();
}

struct stored {
  filing what;
  bool dead = false;
  bool damaged = false;
  std::string why;
  journal_index retried = 0;
  std::uint64_t booking = 0;
  bool refused = false;
  std::optional<acceptance> accepted;
};

journal_index entry_of(const std::map<std::uint64_t, journal_index>& entries,
                       std::uint64_t number) {
  const auto it = entries.find(number);
  return it != entries.end() ? it->second : 0;
}

result<stored> parse(bytes_view row) {
  auto in = row_reader::open(row, "outbox");
  if (!in) return std::move(in).error();
  stored out;
  const auto version = in->u8();
  if (version < 1 || version > row_version)
    return error{"state.damaged", "outbox: the row has an unknown version"};
  out.what.system = static_cast<System>(in->u8());
  out.what.lane = static_cast<Lane>(in->u8());
  out.what.member = in->u8();
  const auto flags = in->u8();
  out.dead = (flags & 1) != 0;
  out.damaged = (flags & 2) != 0;
  out.refused = (flags & 4) != 0;
  out.what.filed_at = in->time();
  for (auto* text : {&out.what.key, &out.what.tag, &out.what.actor, &out.what.correlation,
                     &out.what.causation, &out.what.kind, &out.why})
    *text = in->text();
  const auto body = in->blob();
  out.what.body = std::make_shared<const bytes>(body.begin(), body.end());
  if (version > 1) {
    out.what.origin.index = in->u64();
    out.what.origin.place = in->u32();
    out.what.origin.edited = in->u64();
    if (!in->at_end()) out.retried = in->u64();
    if (!in->at_end()) {
      out.booking = in->u64();
      out.what.keeps_booking = in->u8() != 0;
    }
    if (!in->at_end()) out.what.fact = in->text();
    if (!in->at_end()) out.accepted = acceptance::load(*in, out.what.system);
  }
  if (!in->ok()) return error{"state.damaged", "outbox: the row is short"};
  return out;
}

std::size_t weight(const filing& f) { return f.body->size() + 256; }

}  // namespace

void outbox::keep(item& i, std::shared_ptr<const filing> f) {
  resident_bytes_ += weight(*f);
  i.what = std::move(f);
}

void outbox::drop(item& i) {
  if (!i.what) return;
  resident_bytes_ -= weight(*i.what);
  i.what.reset();
}

delivery_origin outbox::origin_of(std::uint64_t number, const item& i) const {
  return {i.index, i.place, entry_of(edits_, number)};
}

std::shared_ptr<const filing> outbox::content(std::uint64_t number, const item& i,
                                              const fetch& load, bool* rebuilt) const {
  if (i.what && !i.damaged) return i.what;
  if (load.row && !i.damaged)
    if (const auto row = load.row(number))
      if (auto parsed = parse(*row); parsed && !parsed->damaged)
        return std::make_shared<const filing>(std::move(parsed->what));
  if (!load.effect || i.index == 0) return nullptr;
  auto f = load.effect(number, origin_of(number, i));
  if (f && rebuilt != nullptr) *rebuilt = true;
  return f;
}

/// `rebuilt`: its row does not have it, and is written again.
void outbox::take_content(std::uint64_t number, item& i, std::shared_ptr<const filing> f,
                          bool rebuilt) {
  if (i.what && !i.damaged) return;
  drop(i);
  keep(i, std::move(f));
  i.damaged = false;
  if (rebuilt) dirty_.insert(number);
}

bool outbox::bring_back(std::uint64_t number, const fetch& load) {
  const auto p = find(number);
  if (p.what == nullptr) return false;
  bool rebuilt = false;
  auto f = content(number, *p.what, load, &rebuilt);
  if (!f) return false;
  take_content(number, *p.what, std::move(f), rebuilt);
  return true;
}

journal_index outbox::oldest_index() const {
  journal_index first = 0;
  for (const auto& [system, e] : endpoints_)
    for (const auto& [number, i] : e.items) {
      if (i.index == 0) continue;  // filed before rows said where
      if (first == 0 || i.index < first) first = i.index;
      break;  // numbers rise with the journal
    }
  return first;
}

std::vector<std::pair<std::uint64_t, bytes>> outbox::take_dirty() {
  std::vector<std::pair<std::uint64_t, bytes>> out;
  out.reserve(dirty_.size());
  for (const auto number : dirty_) {
    const auto p = find(number);
    if (p.what == nullptr) {
      out.emplace_back(number, bytes());
      continue;
    }
    if (!p.what->what) continue;
    const bool dead = p.what->state == phase::dead;
    out.emplace_back(number,
                     row_of(*p.what->what, dead, p.what->damaged, p.what->refused,
                            dead ? std::string_view(p.what->last_error) : std::string_view(),
                            origin_of(number, *p.what), entry_of(retries_, number), p.what->booking,
                            p.what->keeps_booking, acceptances_.find(number)));
  }
  bookings_.take_dirty(out);
  dirty_.clear();
  unsaved_from_ = next_;
  return out;
}

void outbox::rows_written(std::uint64_t below) {
  for (auto& [system, e] : endpoints_) {
    if (resident_bytes_ <= limits_.resident_bytes_max) return;
    for (auto it = e.items.rbegin();
         it != e.items.rend() && resident_bytes_ > limits_.resident_bytes_max; ++it) {
      auto& i = it->second;
      if (it->first >= below || dirty_.contains(it->first)) continue;
      if (i.state == phase::waiting || i.state == phase::dead) drop(i);
    }
  }
}

result<void> outbox::load(std::uint64_t number, bytes_view row) {
  if (bookings::is_row(row)) {
    set_next(std::max(next_, number + 1));
    return bookings_.load(number, row);
  }
  auto parsed = parse(row);
  if (!parsed) return std::move(parsed).error();
  item i;
  i.lane = parsed->what.lane;
  i.filed_at = parsed->what.filed_at;
  i.size = static_cast<std::uint32_t>(parsed->what.body->size());
  i.state = parsed->dead ? phase::dead : phase::waiting;
  i.damaged = parsed->damaged;
  i.last_error = std::move(parsed->why);
  i.index = parsed->what.origin.index;
  i.place = parsed->what.origin.place;
  i.booking = parsed->booking;
  i.keeps_booking = parsed->what.keeps_booking;
  i.refused = parsed->refused;
  if (parsed->accepted) {
    i.accepted = !parsed->dead;
    i.overtook = parsed->accepted->overtook;
    acceptances_.add(number, std::move(*parsed->accepted));
  }
  if (parsed->what.origin.edited != 0) edits_[number] = parsed->what.origin.edited;
  if (parsed->retried != 0) retries_[number] = parsed->retried;
  const auto system = parsed->what.system;
  const auto key = parsed->what.key;
  if (resident_bytes_ + weight(parsed->what) <= limits_.resident_bytes_max)
    keep(i, std::make_shared<const filing>(std::move(parsed->what)));
  enqueue(number, system, key, std::move(i));
  set_next(std::max(next_, number + 1));
  return {};
}

std::string outbox::queue_name(System system, std::string_view key) {
  return std::string(1, static_cast<char>(system)).append(key);
}

outbox::endpoint& outbox::at(System system) {
  return endpoints_.try_emplace(system, limits_.endpoint).first->second;
}

outbox::place outbox::find(std::uint64_t number) {
  for (auto& [system, e] : endpoints_)
    if (const auto it = e.items.find(number); it != e.items.end()) return {&e, &it->second};
  return {};
}

const outbox::endpoint* outbox::find(System system) const {
  const auto it = endpoints_.find(system);
  return it == endpoints_.end() ? nullptr : &it->second;
}

endpoint_view outbox::view(System system, timestamp now) const {
  endpoint_view v;
  v.plant = plant_;
  v.system = system;
  v.breaker = "closed";
  const auto* e = find(system);
  if (e == nullptr) return v;
  switch (e->gate.state()) {
    case breaker::closed:
      break;
    case breaker::open:
      v.breaker = "open";
      break;
    case breaker::half_open:
      v.breaker = "half_open";
      break;
  }
  v.paused = e->gate.paused(now);
  if (v.paused) {
    v.paused_until = e->gate.paused_until();
    v.pause_reason = e->gate.pause_reason();
  }
  if (v.paused || !e->ready_waited.empty()) v.drain_per_s = e->gate.drain_per_s();
  v.dead = e->dead;
  v.waiting = e->items.size() - e->dead;
  v.acknowledged = e->acknowledged;
  v.attempts = e->attempts;
  v.failures = e->failures;
  v.last_success = e->last_success;
  v.last_failure = e->last_failure;
  v.last_error = e->last_error;
  auto unattended_since = now;
  for (const auto number : e->holds) {
    const auto& i = e->items.at(number);
    const auto queued_at = std::min(i.filed_at, i.due_from);  // withholding advances due_from
    if (queued_at >= unattended_since) break;
    const bool copy_is_due = queues_[i.queue].front != number && i.next_attempt.given();
    if (i.state != phase::dead && (copy_is_due || !waits_for_result(number)))
      unattended_since =
          std::min(unattended_since, std::max({queued_at, i.retried_at, i.last_attempt}));
  }
  v.hold_wait_s = static_cast<std::uint64_t>(now.micros() - unattended_since.micros()) / 1'000'000;
  for (const auto& [number, i] : e->items) {
    if (i.state == phase::dead || waits_for_result(number)) continue;
    v.oldest = std::min(i.filed_at, i.due_from);
    break;
  }
  for (const auto& [number, one] : acceptances_.all()) {
    if (one.system != system || dead_.contains(number)) continue;
    ++v.accepted;
    if (one.due <= now) ++v.overdue;
  }
  return v;
}

std::string outbox::reference(std::uint64_t number) const {
  if (const auto* i = item_of(number); i != nullptr && i->what && !i->what->fact.empty())
    return "msg_" + plant_ + '_' + i->what->fact;
  return "msg_" + plant_ + '_' + std::to_string(generations_.of_delivery(number)) + '_' +
         std::to_string(number);
}

std::string outbox::message_id(std::uint64_t number) const {
  auto id = reference(number);
  const auto renamed = std::max(entry_of(edits_, number), entry_of(retries_, number));
  if (renamed == 0) return id;
  return id + '-' + std::to_string(generations_.at(renamed)) + '-' + std::to_string(renamed);
}

std::vector<System> outbox::systems() const {
  std::vector<System> out;
  for (const auto& [system, e] : endpoints_) out.push_back(system);
  return out;
}

bool outbox::view(std::uint64_t number, const fetch& load, delivery_view& out) const {
  for (const auto& [system, e] : endpoints_) {
    const auto it = e.items.find(number);
    if (it == e.items.end()) continue;
    const auto& i = it->second;
    out.id = id_of(number);
    out.plant = plant_;
    out.key = queues_[i.queue].key;
    out.system = system;
    if (const auto f = content(number, i, load)) {
      out.tag = f->tag;
      out.actor = f->actor;
      out.correlation = correlation_id_of(f->correlation);
      out.kind = f->kind;
      out.member = f->member;
      out.body = *f->body;
    }
    out.attempts = i.attempts;
    out.filed_at = i.filed_at;
    out.last_attempt = i.last_attempt;
    out.next_attempt = i.next_attempt;
    out.last_error = i.last_error;
    if (i.accepted) {
      const auto& known = *acceptances_.find(number);
      out.state = "accepted";
      out.document = known.ticket;
      out.reference = known.reference;
      out.accepted_at = known.at;
      out.result_due = known.due;
      return true;
    }
    switch (i.state) {
      case phase::waiting:
        out.state = i.attempts > 0 ? "retrying" : "waiting";
        name_blocker(number, load, out);
        break;
      case phase::sending:
        out.state = "sending";
        break;
      case phase::settling:
        out.state = "sending";
        break;
      case phase::dead:
        out.state = "dead";
        break;
    }
    return true;
  }
  return view_booking(number, load, out);
}

std::vector<std::uint64_t> outbox::queued(std::string_view key, std::size_t limit) const {
  if (key == withheld_key) return withheld(limit);
  if (key.starts_with(subject_key)) return of_subject(key.substr(subject_key.size()), limit);
  std::vector<std::uint64_t> out;
  if (key.starts_with(accepted_key)) {  // a number may follow, after which the list starts
    std::uint64_t after = 0;
    std::from_chars(key.data() + accepted_key.size(), key.data() + key.size(), after);
    const auto& all = acceptances_.all();
    for (auto it = all.upper_bound(after); it != all.end() && out.size() < limit; ++it)
      if (!dead_.contains(it->first)) out.push_back(it->first);
    return out;
  }
  for (const auto& [system, e] : endpoints_) {
    const auto found = queue_of_.find(queue_name(system, key));
    if (found == queue_of_.end()) continue;
    const auto full = out.size() + limit;
    for (auto number = queues_[found->second].front; number != 0 && out.size() < full;
         number = e.items.at(number).behind)
      out.push_back(number);
  }
  return out;
}

std::vector<std::uint64_t> outbox::dead(std::uint64_t after, std::size_t limit) const {
  std::vector<std::uint64_t> out;
  for (auto it = dead_.upper_bound(after); it != dead_.end() && out.size() < limit; ++it)
    out.push_back(*it);
  return out;
}

std::uint64_t outbox::hash_of(std::uint64_t number, const item& i) const {
  const auto& q = queues_[i.queue];
  const std::uint64_t fields[] = {static_cast<std::uint64_t>(q.system), number, i.size,
                                  i.accepted               ? 2U
                                  : i.state == phase::dead ? 1U
                                                           : 0U,
                                  static_cast<std::uint64_t>(i.filed_at.micros())};
  return XXH3_64bits_withSeed(fields, sizeof fields, XXH3_64bits(q.key.data(), q.key.size()));
}

std::uint64_t outbox::hash() const {
  const std::uint64_t fields[] = {next_, hash_.value() + bookings_.hash()};
  return XXH3_64bits(fields, sizeof fields);
}

bool outbox::has_room(System system, Lane lane, std::size_t deliveries, std::size_t size) const {
  return within(system, lane == Lane::hold ? 100 : 100 - limits_.reserve_percent, deliveries, size);
}

bool outbox::within(System system, std::uint32_t percent, std::size_t deliveries,
                    std::size_t size) const {
  const auto* e = find(system);
  if (e == nullptr) return true;
  return e->items.size() + deliveries <= limits_.deliveries_max / 100 * percent +
                                             limits_.deliveries_max % 100 * percent / 100 &&
         e->bytes + size <= limits_.bytes_max / 100 * percent;
}

bool outbox::holds(System system, std::string_view key, std::string_view tag,
                   timestamp filed_at) const {
  const auto* e = find(system);
  const auto found = queue_of_.find(queue_name(system, key));
  if (e == nullptr || found == queue_of_.end()) return false;
  for (auto number = queues_[found->second].front; number != 0;) {
    const auto& i = e->items.find(number)->second;
    if (i.filed_at == filed_at && (!i.what || i.what->tag == tag)) return true;
    number = i.behind;
  }
  return false;
}

void outbox::pause(System system, timestamp until, std::string reason, std::uint32_t drain_per_s) {
  auto& e = at(system);
  e.gate.maintain(until, std::move(reason), drain_per_s);
  // Whatever is due now was filed before the window's end.
  drain_per_s > 0 ? e.ready_waited.merge(e.ready) : e.ready.merge(e.ready_waited);
}

void outbox::limit_rate(System system, double per_second, double burst) {
  at(system).gate.limit_rate(per_second, burst);
}

void outbox::configure(timestamp now, const std::function<delivery_limits(System)>& limits_of) {
  for (auto& [system, e] : endpoints_) {
    if (now < e.configured_until) continue;
    e.configured_until = now.plus_ms(1000);
    const auto given = limits_of(system);
    const auto& usual = limits_.endpoint;
    e.timeout_ms = given.timeout_ms;
    e.asks_results = given.asks_results;
    e.gate.limit_concurrency(given.concurrency > 0 ? given.concurrency : usual.under_way_max);
    if (given.rate_per_s > 0)
      e.gate.limit_rate(given.rate_per_s, 1 + given.rate_per_s / 10);
    else
      e.gate.limit_rate(usual.rate_per_s, usual.burst);
  }
}

bool outbox::replace(const filing& f, const fetch& load) {
  const bool removes = f.member == 0;
  const auto queue = queue_of_.find(queue_name(f.system, f.key));
  if (queue == queue_of_.end()) return removes;
  const auto matches = [&](std::uint64_t candidate) {
    const auto filed = content(candidate, *find(candidate).what, load, nullptr);
    return filed && filed->tag == f.tag && filed->actor == f.actor;
  };
  auto number = queues_[queue->second].front;
  if (!removes) {
    if (!matches(number) || !bring_back(number, load)) return false;
    end(number, engine::DeliveryEnd::edited, {}, {}, f.body.get(), f.filed_at, f.origin.index);
    return true;
  }
  while (number != 0) {
    const auto behind = find(number).what->behind;
    if (matches(number)) remove(at(f.system), number);
    number = behind;
  }
  return true;
}

bool outbox::alarm(System system) const {
  const auto* e = find(system);
  return e != nullptr && (e->items.size() * 10 >= limits_.deliveries_max * 8 ||
                          e->bytes / 8 >= limits_.bytes_max / 10);
}

}  // namespace millrace
