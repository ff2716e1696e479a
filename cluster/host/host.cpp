// The plant host's start, its actors' life cycle, and how replies leave. Requests are in
// host_input.cpp, the committed log in host_apply.cpp.
#include "cluster/host/host.hpp"

#include <algorithm>

#include "cluster/base/check.hpp"
#include "cluster/base/uuid.hpp"

namespace millrace {

plant_host::plant_host(host_options options, const kind_registry& kinds, host_port& port,
                       store& state, journal_reader& journal, outbox::random random)
    : options_(std::move(options)),
      kinds_(&kinds),
      port_(&port),
      state_(&state),
      journal_(&journal),
      random_(random),
      tables_(options_, state, journal, random, *this),
      actors_(options_, port),
      checkpoints_(options_, port, state, tables_, actors_),
      waiters_(options_.lanes),
      pipeline_(options_),
      backlog_(options_, tables_.deliveries(), tables_.streams()) {
  tables_.deliveries().classify_by([&kinds](std::string_view name, std::uint8_t member) {
    const auto* k = kinds.find(name);
    const auto* message = k != nullptr ? k->model().delivery(member) : nullptr;
    return message != nullptr && message->sets_state;
  });
  tables_.deliveries().recognize_releases_by([&kinds](std::string_view name, std::uint8_t member) {
    const auto* k = kinds.find(name);
    const auto* message = k != nullptr ? k->model().delivery(member) : nullptr;
    return message != nullptr && message->releases;
  });
}

plant_host::~plant_host() = default;

result<void> plant_host::load() {
  auto snapshot = state_->snapshot();
  if (!snapshot) return std::move(snapshot).error();
  if (auto ok = tables_.load(**snapshot); !ok) return ok;
  if (auto ok = checkpoints_.load(**snapshot, *kinds_); !ok) return ok;
  if (applied() > 0) port_->marked(applied(), hash());
  return {};
}

// ---- checkpoints ----

void plant_host::checkpoint(timestamp now, std::function<void()> done_cb) {
  checkpoints_.begin(now, std::move(done_cb));
}

void plant_host::on_image(slot_number slot, std::shared_ptr<const actor_image> image,
                          std::size_t cell_bytes) {
  checkpoints_.on_image(slot, std::move(image), cell_bytes);
}

void plant_host::on_written(timestamp now) {
  if (!checkpoints_.running()) return;
  checkpoints_.on_written();
  end_turn(now);
}

journal_index plant_host::needed_from() const {
  return std::min(tables_.needed_from(), checkpoints_.needed_from());
}

// ---- slots ----

void plant_host::on_rested(slot_number slot, std::size_t cell_bytes) {
  actors_.set_size(slot, cell_bytes);
}

void plant_host::passivate_some(timestamp now) {
  if (!actors_.over_budget() || actors_.passivate_some(checkpoints_.completed()) > 0) return;
  if (actors_.any_dirty() && checkpoints_.wanted())
    checkpoint(now);  // only stored actors may leave
}

void plant_host::on_passivated(slot_number slot, bool gone, timestamp now) {
  actors_.on_passivated(slot, gone, checkpoints_.completed());
  if (!gone) offer_touched(now);
}

void plant_host::on_activated(slot_number slot, result<void> how, timestamp now, bool rebuilt) {
  auto& s = actors_[slot];
  if (s.state != slot_state::phase::loading) return;
  s.stale = s.inherits = false;
  if (!how) return break_actor(slot, how.error(), now);
  actors_.lift_quarantine(slot);
  if (rebuilt) s.relist = true;
  if (rebuilt) checkpoints_.store_again(slot);
  s.state = slot_state::phase::ready;
  if (!s.pending.empty()) actors_.touch(slot);
  offer_touched(now);
}

void plant_host::on_cell_lost(slot_number slot, std::string_view why, timestamp now) {
  auto& s = actors_[slot];
  if (s.state == slot_state::phase::free || s.state == slot_state::phase::broken) return;
  ++counters_.faults;
  actors_.cell_lost(slot, now);
  port_->alarm("kind.fault", s.local + ": " + std::string(why));
  // What it was given and had not proposed is lost with it; what it proposed stands and answers
  // when it has committed.
  const auto proposed = pipeline_.tickets_of(slot);
  waiters_.each([&](std::uint64_t ticket, const waiter& w) {
    if (w.slot == slot && w.where == waiter::place::cell && !proposed.contains(ticket))
      lose_waiter(ticket, error{"kind.fault", std::string(why)}, now);
  });
  s.state = slot_state::phase::loading;
  if (s.in_flight > 0) {
    s.reload = true;
    return;
  }
  actors_.load_slot(slot, true);
}

void plant_host::on_evolved(slot_number slot, changes what, timestamp now) {
  if (!actors_.end_evolve(slot)) return;
  apply_changes(slot, what, tables_.applied());
  if (!actors_.evolving()) begin_leading(now);
}

// ---- waiters and replies ----

std::uint64_t plant_host::add_waiter(waiter&& w) {
  ++actors_[w.slot].waiting;
  return waiters_.add(std::move(w));
}

void plant_host::drop_waiter(std::uint64_t ticket) {
  if (const auto* w = waiters_.find(ticket)) --actors_[w->slot].waiting;
  waiters_.drop(ticket);
}

void plant_host::answer(const std::shared_ptr<reply_sink>& sink, reply r) {
  if (!sink) return;
  r.generation = generation();
  if (!r.code.empty() && r.outcome != engine::Outcome::parked) ++counters_.refused;
  for (auto it = replies_.rbegin(); it != replies_.rend(); ++it)
    if (it->first == sink) {
      it->second.push_back(std::move(r));
      return;
    }
  replies_.emplace_back(sink, std::vector<reply>());
  replies_.back().second.push_back(std::move(r));
}

void plant_host::flush_replies() {
  if (replies_.empty()) return;
  auto out = std::move(replies_);
  replies_.clear();
  if (silent(told_))
    for (auto& [sink, replies] : out)
      for (auto& r : replies) r = withheld(r);
  for (auto& [sink, replies] : out) sink->on_replies(std::move(replies));
}

/// A read (rejection, replay): leaves when something proposed after it was decided has committed in
/// this term.
void plant_host::when_readable(const std::shared_ptr<reply_sink>& sink, reply r) {
  if (alone() || !leading_) {
    answer(sink, std::move(r));
    return;
  }
  pipeline_.add_read(sink, std::move(r));
}

hash128 plant_host::random_id() { return {random_(), random_() | 1}; }

std::string plant_host::new_correlation(timestamp now) {
  const auto a = random_();
  return uuid7(static_cast<std::uint64_t>(now.micros() / 1000), a, random_());
}

std::optional<slot_number> plant_host::resident(std::string_view local) const {
  const auto slot = actors_.find(local);
  if (slot == no_slot) return std::nullopt;
  return slot;
}

bool plant_host::leaving(std::string_view local) const {
  const auto slot = resident(local);
  return slot && actors_[*slot].state == slot_state::phase::passivating;
}

host_status plant_host::status() const {
  auto s = counters_;
  s.applied = tables_.applied();
  s.checkpoint = checkpoints_.index();
  s.checkpoints = checkpoints_.completed();
  s.resident = actors_.size();
  s.quarantined = actors_.broken().size();
  s.in_flight = pipeline_.in_flight();
  s.exceptions = tables_.exceptions().size();
  s.timers = tables_.timers().size();
  s.outbox = tables_.deliveries().size();
  s.dead = tables_.deliveries().dead_count();
  s.admitted = waiters_.admitted();
  s.resident_bytes = actors_.memory();
  s.window = tables_.window().size();
  for (const auto lane : {Lane::hold, Lane::release, Lane::confirmation, Lane::rest})
    s.messages_waiting += tables_.streams().waiting(options_.plant, lane);
  s.stamp = tables_.stamp();
  s.leading = leading_;
  return s;
}

}  // namespace millrace
