// The keeper's threads. Questions are sent without waiting for their answers; what gets none is
// asked again.
#include "cluster/control/failover_keeper.hpp"

#include <span>

#include <spdlog/spdlog.h>

#include "cluster/api/placement.hpp"
#include "schemas/system/failover_kind.hpp"

namespace millrace {

namespace {

constexpr auto leases_every = std::chrono::milliseconds(200);
constexpr auto branches_every = std::chrono::milliseconds(1'000);
constexpr std::int64_t wanted_us = 60'000'000;
constexpr std::int64_t doubt_us =
    1'000'000;  // until a node that seems to be left behind asks again

}  // namespace

failover_keeper::failover_keeper(node_engine& local, engine_api& cluster)
    : local_(local), cluster_(cluster), teller_(local, cluster) {}

failover_keeper::~failover_keeper() { stop(); }

void failover_keeper::start() {
  leases_thread_ = std::thread([this] { repeat(leases_every, &failover_keeper::renew); });
  branches_thread_ =
      std::thread([this] { repeat(branches_every, &failover_keeper::look_at_branches); });
}

void failover_keeper::stop() {
  {
    const std::scoped_lock lock(mutex_);
    stopping_ = true;
  }
  cv_.notify_all();
  for (auto* t : {&leases_thread_, &branches_thread_})
    if (t->joinable()) t->join();
}

void failover_keeper::repeat(std::chrono::milliseconds pause, void (failover_keeper::*what)()) {
  std::unique_lock lock(mutex_);
  while (!stopping_) {
    lock.unlock();
    (this->*what)();
    lock.lock();
    cv_.wait_for(lock, pause, [this] { return stopping_; });
  }
}

bool failover_keeper::leased(const std::string& plant) {
  const auto now = local_.time().now();
  const std::scoped_lock lock(mutex_);
  auto& l = leases_[plant];
  l.wanted = now;
  return l.until.micros() > now.micros() + lease_us / 2;
}

void failover_keeper::renew() {
  const auto now = local_.time().now();
  std::map<std::string, std::uint32_t> due;
  for (auto& [plant, generation] : local_.fenced_plants()) due.emplace(plant, generation);
  {
    const std::scoped_lock lock(mutex_);
    for (const auto& [plant, l] : leases_)
      if (l.wanted.given() && now.micros() < l.wanted.micros() + wanted_us) due.emplace(plant, 0);
    std::erase_if(due, [&](const auto& d) {
      auto& asked = leases_[d.first].asked;
      if (asked.given() && now.micros() < asked.micros() + lease_asked_us) return true;
      asked = now;
      return false;
    });
  }
  for (const auto& [plant, generation] : due)
    ask(plant, generation != 0 ? generation : local_.generation_of(plant));
}

void failover_keeper::ask(const std::string& plant, std::uint32_t generation) {
  const auto asked = local_.time().now();
  cluster_.read({std::string(system_plant), "failover", plant}, consistency::linearizable,
                [this, plant, generation, asked](const result<actor_view>& record) {
                  heard(plant, generation, asked, record);
                });
}

/// The answer holds for when the question left: the system group cannot have let the plant go on
/// elsewhere before that.
void failover_keeper::heard(const std::string& plant, std::uint32_t generation, timestamp asked,
                            const result<actor_view>& record) {
  const auto* taken = record && !record->state.empty()
                          ? flatbuffers::GetRoot<failover::State>(record->state.data())
                          : nullptr;
  if (taken != nullptr && taken->generation() > generation && taken->node() == local_.self())
    return take_over(plant, *taken);
  const std::scoped_lock lock(mutex_);
  auto& l = leases_[plant];
  if (!record && record.error().code != "actor.unknown") {
    l.asked = {};
    return;
  }
  // Answers overtake each other: what was given before stays given.
  const auto until = lease_of(asked, generation, taken != nullptr ? taken->generation() : 0);
  if (!until)  // or it has not read yet which generation it is in
    l.asked = timestamp::from_micros(asked.micros() - lease_asked_us + doubt_us);
  if (!until || *until < l.until) return;
  l.until = *until;
  local_.lease(plant, generation, *until);
}

/// Whoever declared it may have gone away while the last lease ran. Nobody else can lead the plant
/// from then on, even if the others are back.
void failover_keeper::take_over(const std::string& plant, const failover::State& declared) {
  if (last_.left_us(plant, declared.generation(), local_.time().monotonic_us()) > 0) return;
  const auto text = [](const flatbuffers::String* s) { return s != nullptr ? s->str() : ""; };
  const auto self = local_.self();
  local_.found_anew(plant,
                    {declared.generation(), membership::of_voters(std::span(&self, 1)),
                     text(declared.by()), text(declared.reason())},
                    [plant](const result<std::uint32_t>& done) {
                      if (!done) spdlog::warn("plant={}: {}", plant, done.error().detail);
                    });
}

/// Also copies what a log has that the plant went on without: that takes as long as the disk needs.
void failover_keeper::look_at_branches() {
  local_.put_superseded_aside();
  for (const auto& one : local_.branches().all()) teller_.tell(one);
}

}  // namespace millrace
