// The plant's life is read before its onboarding: an onboarding begins only before the plant is
// active, so a plant that was active and then had none never has one.
#include "nodes/adapters/staged_sink.hpp"

#include <flatbuffers/flatbuffers.h>

#include <utility>

#include "actors/platform/onboarding.hpp"
#include "schemas/platform/plant_kind.hpp"

namespace millrace {
namespace {

constexpr std::uint32_t put_off_ms = 100;

attempt_result put_off(std::string why) {
  attempt_result out;
  out.what = attempt_result::verdict::retry;
  out.detail = std::move(why);
  out.retry_after_ms = put_off_ms;
  return out;
}

template <class Table>
typename Table::NativeTableType unpacked(const actor_view& view) {
  typename Table::NativeTableType out;
  flatbuffers::GetRoot<Table>(view.state.data())->UnPackTo(&out);
  return out;
}

/// A stage that began under a wrong clock precedes all that is enqueued after the correction.
bool may_leave(onboarding::StateT state, const attempt& a, const actors::wrong_times& wrong) {
  state.since = actors::earliest_time(wrong, state.since);
  return actors::leaves(state, a.actor, a.filed_at);
}

}  // namespace

void staged_sink::attempt_delivery(attempt a, done_attempt cb) {
  std::unique_lock lock(mutex_);
  const bool ordinary = ordinary_.contains(a.plant);
  lock.unlock();
  if (ordinary || a.accepted) return real_.attempt_delivery(std::move(a), std::move(cb));
  auto* engine = engine_.load();
  if (engine == nullptr) return cb(put_off("the node is starting"));
  address site{a.plant, "plant", a.plant};
  engine->read(std::move(site), consistency::local,
               [this, a = std::move(a), cb = std::move(cb)](result<actor_view> view) mutable {
                 if (!view && view.error().code != "actor.unknown")
                   return cb(put_off(view.error().detail));
                 const auto state = view ? unpacked<plant::State>(*view) : plant::StateT();
                 ask_stage(std::move(a), std::move(cb), state.life != plant::Life::commissioned,
                           state.wrong_times);
               });
}

void staged_sink::ask_stage(attempt a, done_attempt cb, bool was_active,
                            const actors::wrong_times& wrong) {
  address process{a.plant, "onboarding", std::string(actors::onboarding::its_id)};
  engine_.load()->read(std::move(process), consistency::local,
                       [this, was_active, wrong, a = std::move(a),
                        cb = std::move(cb)](result<actor_view> view) mutable {
                         if (!view && view.error().code != "actor.unknown")
                           return cb(put_off(view.error().detail));
                         if (view && !may_leave(unpacked<onboarding::State>(*view), a, wrong))
                           return keep_back(a, cb);
                         if (!view && was_active) {
                           const std::lock_guard lock(mutex_);
                           ordinary_.insert(a.plant);
                         }
                         real_.attempt_delivery(std::move(a), std::move(cb));
                       });
}

void staged_sink::keep_back(const attempt& a, const done_attempt& cb) {
  const auto made = dry_(a);
  for (const auto* not_the_message : {"node.not_ready", "endpoint.unknown", "config.invalid"})
    if (!made && made.error().code == not_the_message) return cb(put_off(made.error().detail));
  ++kept_back_;
  attempt_result out;
  out.not_sent = made.has_value();
  out.what = made ? attempt_result::verdict::acknowledged : attempt_result::verdict::dead;
  out.detail = made ? "kept back: the plant is not live" : made.error().detail;
  out.answered = true;
  cb(std::move(out));
}

}  // namespace millrace
