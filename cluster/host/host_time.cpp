// Jumps of a plant's time. The host executes `set-time-back` itself, because groups without a plant
// actor need it too. No decision may straddle the change, so the leader first lets its actors
// finish, then commits one entry alone, and then lets the plant actor record the wrong times.
#include <cstdlib>

#include "cluster/host/host.hpp"
#include "cluster/journal/command_stamp.hpp"
#include "schemas/fields.hpp"
#include "schemas/platform/plant_generated.h"

namespace millrace {
namespace {

constexpr std::int64_t set_back_lead_ms_min = 10'000;  // as the doctor's `plant_time_ahead`
constexpr std::int64_t stated_time_error_us_max = 600'000'000;
/// A decision's time precedes its entry's stamp.
constexpr std::int64_t decision_age_ms_max = 60'000;

bool has_set_time_back(const log_entry& e) {
  if (e.type != entry_type::command) return false;
  const auto view = entry_view::trusted(*e.payload);
  return view.begin() != view.end() && text((*view.begin())->code()) == time_set_back_code;
}

engine::RecordT set_back_record(const request& asked, const plant::WrongTimesT& times) {
  plant::NoteTimeSetBackT note;
  note.times = std::make_unique<plant::WrongTimesT>(times);
  note.reason = unpack_table<plant::SetTimeBackT>(asked.body).reason;
  note.by = asked.from.on_behalf_of.empty() ? asked.from.name : asked.from.on_behalf_of;
  engine::RecordT r;
  r.source = engine::Source::host;
  r.code = time_set_back_code;
  r.detail = "from " + times.until.to_string() + ": " + note.reason;
  r.principal = asked.from.name;
  r.on_behalf_of = asked.from.on_behalf_of;
  r.correlation = time_set_back_code;  // by which later leaders find it
  r.keyed = !asked.key.empty();
  r.consumed = std::make_unique<engine::ConsumedT>();
  r.consumed->due = times.until;
  r.consumed->number = static_cast<std::uint64_t>(times.until.micros() - times.from.micros());
  engine::MessageT message;
  message.from = message.to = asked.to.local();
  message.lane = Lane::hold;
  message.command = static_cast<std::uint8_t>(plant::Command::NoteTimeSetBack);
  message.body = pack_table(note);
  message.correlation = asked.correlation;
  r.effects.emplace_back(std::make_unique<engine::EffectBoxT>())->effect.Set(std::move(message));
  return r;
}

reply set_back_reply(const request& asked, journal_index index) {
  reply out;
  out.outcome = engine::Outcome::accepted;
  out.tag = asked.tag;
  out.correlation = asked.correlation;
  out.index = index;
  return out;
}

}  // namespace

bool plant_host::sets_time_back(const request& r) {
  return r.command == static_cast<std::uint8_t>(plant::Command::SetTimeBack) &&
         r.op == request::exception_op::none && r.to.kind == "plant" && r.to.id == r.to.plant;
}

result<void> plant_host::check_set_back(const request& r, timestamp now) const {
  if (!port_->allows(feature::time_set_back))
    return error{"command.unknown",
                 "set-time-back needs feature level 6. Finish the cluster upgrade first."};
  const auto real = real_time(now);
  const timestamp stated = unpack_table<plant::SetTimeBackT>(r.body).now;
  if (std::abs(stated.micros() - real.micros()) > stated_time_error_us_max)
    return error{
        "plant.clock_differs",
        "The leader's clock shows " + real.to_string() +
            ". If that is wrong, correct it and restart the node. Otherwise correct `now`."};
  if (decision_time(now) <= real.plus_ms(set_back_lead_ms_min))
    return error{"plant.not_ahead", "The plant's time is not ahead, so nothing was changed."};
  return {};
}

void plant_host::begin_set_back(time_request wish, timestamp now) {
  if (setting_back_)
    return refuse_request(wish.asked, wish.sink, "plant.overloaded",
                          "The plant's time is being set back. Retry the command.");
  if (const auto ok = check_set_back(wish.asked, now); !ok)
    return refuse_request(wish.asked, wish.sink, ok.error().code, ok.error().detail);
  if (wish.asked.dry_run) return when_readable(wish.sink, set_back_reply(wish.asked, 0));
  wish.deadline = now.plus_ms(time_request::phase_ms_max);
  setting_back_ = std::make_unique<time_request>(std::move(wish));
}

/// Takes the place of the leader's usual turn.
void plant_host::continue_set_back(timestamp now) {
  const auto state = setting_back_->state;
  if (state == time_request::phase::proposed) return;
  if (now > setting_back_->deadline)
    return abandon_set_back(
        {"plant.overloaded", "The plant's actors did not finish in time. Retry the command."});
  auto plant_slot = no_slot;
  if (state == time_request::phase::noting) {
    dispatch(now);
    plant_slot = actors_.find(setting_back_->asked.to.local());
    if (plant_slot != no_slot) offer_pending(plant_slot, now);
  }
  bool is_busy = !pipeline_.is_idle(now);
  waiters_.each([&](std::uint64_t, const waiter& w) {
    is_busy |=
        w.where == waiter::place::cell || (w.where == waiter::place::slot && w.slot == plant_slot);
  });
  if (is_busy) return build_entries(now);
  if (state == time_request::phase::draining) return propose_set_back(now);
  setting_back_.reset();
}

void plant_host::propose_set_back(timestamp now) {
  if (const auto ok = check_set_back(setting_back_->asked, now); !ok)
    return abandon_set_back(ok.error());
  const auto real = real_time(now);
  const auto around = stamps_around(real);
  if (!around) return abandon_set_back(around.error());
  plant::WrongTimesT times;
  times.from = std::max(real, around->second.plus_ms(-decision_age_ms_max));
  times.until = decision_time(now);
  times.set_back_to = real;
  // Unless the whole jump lies between the two stamps, the first may have been ahead too.
  if (around->second.plus_ms(decision_age_ms_max).micros() - around->first.micros() >=
      times.until.micros() - real.micros())
    times.happened_after = around->first;
  auto record = set_back_record(setting_back_->asked, times);
  record.id = setting_back_->id;
  record.fingerprint = setting_back_->fingerprint;
  setting_back_->state = time_request::phase::proposed;
  host_record(std::move(record), [this](const result<void>& committed) {
    if (!committed) return abandon_set_back(committed.error());
    answer(setting_back_->sink, set_back_reply(setting_back_->asked, tables_.applied() + 1));
    setting_back_->state = time_request::phase::noting;
    setting_back_->deadline = told_.plus_ms(time_request::phase_ms_max);
  });
  pipeline_.forget_stamp();
  std::vector<part> oversized;
  ++counters_.entries;
  port_->propose(pipeline_.next_entry(now, real, *port_, oversized), term_);
}

void plant_host::abandon_set_back(const error& why) {
  const auto wish = std::move(setting_back_);
  if (wish && wish->state != time_request::phase::noting)
    answer(wish->sink, turned_away(wish->asked, why));
}

/// The last stamp up to `time` and the first after it. Stamps only grow since the last
/// `set-time-back`. If retention hides them, the first is not given and the second is `time`.
result<std::pair<timestamp, timestamp>> plant_host::stamps_around(timestamp time) const {
  const auto earlier = correlated_entries(time_set_back_code);
  if (!earlier) return earlier.error();
  journal_index low = 1, high = tables_.applied() + 1;
  for (const auto index : *earlier)
    if (const auto read = journal_->read(index, index, 0);
        read && !read->empty() && has_set_time_back(read->front()))
      low = std::max(low, index);
  timestamp before, found = time;
  bool is_hidden = false;
  while (low < high) {
    const auto middle = low + (high - low) / 2;
    const auto stamp = next_command_stamp(*journal_, middle - 1, tables_.applied());
    if (!stamp && stamp.error().code != "cursor.expired") return stamp.error();
    if (stamp && (!stamp->given() || *stamp > time)) {
      high = middle;
      found = std::max(time, *stamp);
    } else {
      low = middle + 1;
      before = stamp ? *stamp : timestamp();
      is_hidden = !stamp && middle > 1;  // entry 1 is a configuration
    }
  }
  return std::pair(before, is_hidden ? time : found);
}

void plant_host::time_went_back() {
  clock_ = {};
  pipeline_.forget_stamp();
  waiters_.each([this](std::uint64_t, const waiter& w) {  // these fire again at their new times
    if (w.what != waiter::kind::timer) return;
    for (auto& queued : actors_[w.slot].pending)
      if (queued.source == engine::Source::timer)
        queued.stale = !tables_.timers().pending(actors_[w.slot].local, queued.consumed->timer,
                                                 queued.consumed->due);
  });
}

/// A single node cannot tell a long stop from a wrong clock. In the second case, clients still
/// repeat the keys that now look old. So jumps age no key beyond 12 of its 14 days. A lower
/// limit would move the horizon, and reject keys that clients have queued during a real stop.
void plant_host::note_time_jump(timestamp now) {
  if (noting_jump_ || !pipeline_.has_queued() || tables_.window().size() == 0) return;
  const auto jump_us = real_time(now).micros() - tables_.stamp().micros();
  const auto reserve_us = options_.window.age_us_max / 7;
  if (jump_us <= reserve_us) return;
  const auto age_us = real_time(now).micros() - tables_.window().first_stamp().micros();
  const auto excess_us = std::min(jump_us, age_us + reserve_us - options_.window.age_us_max);
  if (excess_us <= 0 || !port_->allows(feature::time_set_back)) return;
  engine::RecordT r;
  r.source = engine::Source::host;
  r.code = time_jumped_code;
  r.detail = "no entry since " + tables_.stamp().to_string();
  r.consumed = std::make_unique<engine::ConsumedT>();
  r.consumed->number = static_cast<std::uint64_t>(excess_us);
  noting_jump_ = true;
  host_record(std::move(r), [this](const result<void>&) { noting_jump_ = false; });
}

}  // namespace millrace
