// A turn takes what came, sends what is new here, judges, and acts on what differs.
#include "cluster/replication/replica_watch.hpp"

#include <utility>

namespace millrace {

namespace {
constexpr std::int64_t restore_again_us = 2'000'000;  // an offer that came too early, or was lost
}

void replica_watch::marked(const std::string& plant, std::uint32_t generation, journal_index index,
                           std::uint64_t tables) {
  const std::scoped_lock lock(mutex_);
  if (waiting_.size() >= waiting_max) waiting_.pop_front();
  waiting_.push_back({self_, {plant, generation, {index, tables, 0}}});
}

void replica_watch::receive(node_number from, bytes_view marks) {
  auto all = decode_marks(marks);
  if (!all || from == self_) return;
  const std::scoped_lock lock(mutex_);
  for (auto& m : *all) {
    if (waiting_.size() >= waiting_max) waiting_.pop_front();
    waiting_.push_back({from, std::move(m)});
  }
}

bool replica_watch::trusted(std::string_view plant) const {
  if (!any_.load(std::memory_order_acquire)) return true;
  return !differing(plant).contains(self_);
}

std::map<node_number, state_difference> replica_watch::differing(std::string_view plant) const {
  const std::scoped_lock lock(mutex_);
  const auto found = known_.find(plant);
  return found == known_.end() ? std::map<node_number, state_difference>() : found->second;
}

/// Own marks with the hash of the log; those whose entry the journal does not have yet wait.
std::vector<plant_mark> replica_watch::take_own(std::vector<heard>& all) {
  std::vector<plant_mark> own;
  std::vector<heard> early;
  for (auto& h : all) {
    if (h.from != self_) continue;
    const auto group = around_.group(h.what.plant, h.what.generation);
    const auto log = group ? around_.log_hash(h.what.plant, h.what.mark.index) : std::nullopt;
    if (log) {
      h.what.mark.log = *log;
      own.push_back(h.what);
    } else if (group && h.what.mark.index > group->durable) {
      early.push_back(h);
    }
  }
  const std::scoped_lock lock(mutex_);
  waiting_.insert(waiting_.begin(), early.begin(), early.end());
  return own;
}

void replica_watch::tell(const std::vector<plant_mark>& fresh, std::int64_t now_us) {
  std::map<node_number, std::vector<plant_mark>> out;
  const auto add = [&](const plant_mark& m) {
    for (const auto node : around_.others(m.plant)) out[node].push_back(m);
  };
  for (const auto& m : fresh) add(m);
  // Envelopes get lost, and nodes begin anew. Who differs has to hear of it at once.
  if (now_us - said_us_ >= say_again_us || any_.load(std::memory_order_relaxed)) {
    said_us_ = now_us;
    for (const auto& [plant, w] : plants_)
      if (w.newest) add({plant, w.generation, *w.newest});
  }
  for (const auto& [node, marks] : out) around_.send(node, encode_marks(marks));
}

void replica_watch::turn(std::int64_t now_us) {
  std::vector<heard> all;
  {
    const std::scoped_lock lock(mutex_);
    all.assign(std::make_move_iterator(waiting_.begin()), std::make_move_iterator(waiting_.end()));
    waiting_.clear();
  }
  const auto own = take_own(all);
  const auto note = [&](node_number by, const plant_mark& m) {
    auto& w = plants_[m.plant];
    if (w.generation != m.generation) w = {m.generation, {}, {}, 0, 0, {}};
    w.marks.note(by, m.mark, now_us);
    if (by == self_) w.newest = m.mark;
  };
  for (const auto& m : own) note(self_, m);
  for (const auto& h : all)
    if (h.from != self_ && around_.group(h.what.plant, h.what.generation)) note(h.from, h.what);
  tell(own, now_us);
  for (auto& [plant, w] : plants_) judge(plant, w, now_us);
}

void replica_watch::judge(const std::string& plant, watched& w, std::int64_t now_us) {
  const auto group = around_.group(plant, w.generation);
  if (!group) return;
  const auto& now = w.marks.judge(group->leader, group->voters, now_us);
  if (now != w.differing) {
    const std::scoped_lock lock(mutex_);
    if (now.size() > w.differing.size()) w.alarmed_us = 0;
    w.differing = now;
    if (now.empty())
      known_.erase(plant);
    else
      known_[plant] = now;
    any_.store(!known_.empty(), std::memory_order_release);
  }
  if (now.empty()) return;
  if (w.alarmed_us == 0 || now_us - w.alarmed_us >= alarm_again_us) {
    w.alarmed_us = now_us;
    for (const auto& [node, d] : now)
      around_.alarm(plant, "node " + std::to_string(node) + " has another " +
                               (d.log ? "journal" : "state") + " than most at index " +
                               std::to_string(d.index));
  }
  if (group->role != group_role::leader) return;
  if (now.contains(self_)) return around_.step_aside(plant);
  if (w.restored_us != 0 && now_us - w.restored_us < restore_again_us) return;
  w.restored_us = now_us;
  for (const auto& [node, d] : now)
    if (!d.log) around_.restore(plant, node);
}

}  // namespace millrace
