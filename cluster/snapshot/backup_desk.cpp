// The desk's thread goes through the phases of one backup; callers look, hand in the cut, and read.
#include "cluster/snapshot/backup_desk.hpp"

#include <algorithm>
#include <chrono>
#include <utility>

#include <spdlog/spdlog.h>

#include "cluster/base/entropy.hpp"
#include "cluster/journal/journal.hpp"

namespace millrace {

namespace {

/// After this share of the idle limit, 90 s by default, a backup gives way to a new one. A client
/// that is alive asks more often.
constexpr int abandoned_after_percent = 15;

std::string new_id() {
  bytes raw(8);
  for (auto& b : raw) b = static_cast<std::uint8_t>(random_u64());
  return to_hex(raw);
}

error not_ready(std::string why) { return {"backup.not_ready", std::move(why)}; }

/// True of a full backup by release 0.1 or without history. Its increments would inherit the gap.
bool omits_retained_history(const backup_part& base, const snapshot_maker::source& of) {
  if (base.incremental || base.first <= 2) return false;  // entry 1 has no records
  const auto stored = of.journal.snapshot();
  return stored && read_journal(**stored, of.group, base.first - 1, base.first - 1, 0).has_value();
}

}  // namespace

backup_desk::backup_desk(store& state, store& journal, std::unique_ptr<file_area> files,
                         seams around, backup_limits limits)
    : state_(state),
      journal_(journal),
      files_(std::move(files)),
      around_(std::move(around)),
      limits_(limits) {
  if (const auto left = files_->names())
    for (const auto& name : *left)
      if (auto gone = files_->remove(name); !gone) spdlog::warn("backup: {}", gone.error().detail);
}

backup_desk::~backup_desk() { stop(); }

void backup_desk::stop() {
  {
    const std::scoped_lock lock(mutex_);
    ending_ = true;
  }
  cv_.notify_all();
  if (thread_.joinable()) thread_.join();
}

// ---- callers ----

result<std::string> backup_desk::begin(std::vector<std::string> plants, backup_scope scope) {
  std::unique_lock lock(mutex_);
  if (open_ && !asked_ && !now_.id.empty()) {
    spdlog::warn("backup {} gives way to a new one, because its client is silent", now_.id);
    now_.id.clear();
    cv_.notify_all();
    // Large files take longer to remove, and the caller's thread serves other requests too.
    cv_.wait_for(lock, std::chrono::seconds(1), [this] { return !open_; });
  }
  if (open_ || ending_)
    return error{"backup.under_way",
                 "this node makes one backup at a time. If the other was interrupted, retry in a "
                 "few minutes"};
  open_ = asked_ = true;
  lock.unlock();
  if (thread_.joinable()) thread_.join();  // of the last backup, which has ended
  lock.lock();
  now_ = {new_id(), phase::making, {}, {}};
  scope_ = std::move(scope);
  ahead_.clear();
  cut_.clear();
  names_.clear();
  std::vector<item> items;
  for (auto& p : plants) {
    auto file = "part-" + std::to_string(items.size());
    names_[p] = file;
    items.push_back({std::move(p), std::move(file), nullptr, 0, 0});
  }
  thread_ = std::thread([this, items = std::move(items)]() mutable { run(std::move(items)); });
  return now_.id;
}

/// With the lock. Whoever asks keeps the backup.
result<void> backup_desk::known(const std::string& id) {
  if (!open_ || now_.id != id)
    return error{"backup.unknown",
                 "There is no backup " + id +
                     ". It may have expired or given way to another. Run the backup again"};
  asked_ = true;
  cv_.notify_all();  // restarts the wait in await_next()
  return {};
}

result<backup_progress> backup_desk::look(const std::string& id) {
  const std::scoped_lock lock(mutex_);
  if (auto ok = known(id); !ok) return ok.error();
  return now_;
}

result<void> backup_desk::complete(const std::string& id,
                                   const std::map<std::string, journal_index>& cut) {
  {
    const std::scoped_lock lock(mutex_);
    if (auto ok = known(id); !ok) return ok;
    if (now_.at != phase::made) return not_ready("the plants' states are not written yet");
    for (const auto& [plant, to] : ahead_) {
      const auto at = cut.find(plant);
      if (at == cut.end()) return not_ready("the consistent cut omits plant " + plant);
      if (at->second < to)
        return not_ready("plant " + plant + " was written after the backup's consistent cut");
    }
    cut_ = cut;
    now_.at = phase::finishing;
  }
  cv_.notify_all();
  return {};
}

result<bytes> backup_desk::read(const std::string& id, const std::string& plant,
                                std::uint64_t offset) {
  std::string name;
  {
    const std::scoped_lock lock(mutex_);
    if (auto ok = known(id); !ok) return ok.error();
    if (now_.at != phase::ready)
      return not_ready("The backup is still being written. Retry later.");
    const auto file = names_.find(plant);
    if (file == names_.end()) return error{"backup.unknown", "It has no plant " + plant};
    name = file->second;
  }
  return files_->get(name, offset, limits_.read_bytes_max);
}

result<void> backup_desk::end(const std::string& id) {
  {
    const std::scoped_lock lock(mutex_);
    if (auto ok = known(id); !ok) return ok;
    now_.id.clear();
  }
  cv_.notify_all();
  return {};
}

// ---- the thread ----

/// Sleeps; false when the backup was ended, or the node stops.
bool backup_desk::pause(std::uint32_t ms) {
  std::unique_lock lock(mutex_);
  return !cv_.wait_for(lock, std::chrono::milliseconds(ms),
                       [this] { return ending_ || now_.id.empty(); });
}

/// Waits for the next phase as long as somebody asks. Clears `asked_` when the client seems gone.
bool backup_desk::await_next() {
  std::unique_lock lock(mutex_);
  const auto at = now_.at;
  if (at == phase::finishing) return true;  // the cut arrived before this thread began to wait
  const std::chrono::milliseconds idle(limits_.idle_ms_max);
  const auto abandoned = idle * abandoned_after_percent / 100;
  while (!ending_ && !now_.id.empty()) {
    if (now_.at != at) return true;
    const auto woken = cv_.wait_for(lock, asked_ ? abandoned : idle - abandoned);
    if (woken == std::cv_status::timeout && now_.at == at && !std::exchange(asked_, false)) break;
  }
  return false;
}

void backup_desk::settle(phase at) {
  const std::scoped_lock lock(mutex_);
  now_.at = at;
}

result<void> backup_desk::make(item& i) {
  const auto plant = around_.open(i.plant);
  if (!plant) return plant.error();
  const snapshot_maker::source of{state_, journal_, plant->group, i.plant, plant->generation};
  for (const auto& base : scope_.base)
    if (base.plant == i.plant && (scope_.without_history || !omits_retained_history(base, of)))
      i.maker = backup_part_maker::begin_increment(of, *files_, i.file, base);
  // The log hears of a finished checkpoint a moment after it is there.
  for (int tries = 0; !i.maker; ++tries) {
    auto maker = backup_part_maker::begin(of, *files_, i.file,
                                          scope_.without_history ? plant->needed_from : 1);
    if (maker)
      i.maker = std::move(*maker);
    else if (maker.error().code != "node.not_ready" || tries > 100 || !pause(100))
      return maker.error();
  }
  i.ahead_to = around_.applied(i.plant);
  const auto rest_ms =
      static_cast<std::uint32_t>(limits_.slice_bytes * 1000 / limits_.bytes_per_second);
  while (true) {
    if (!files_->has_room(limits_.slice_bytes))
      return error{"disk.failed", "the disk has no room for the backup of plant " + i.plant};
    const auto done = i.maker->step(limits_.slice_bytes);
    if (!done) return done.error();
    if (*done) return {};
    if (!pause(rest_ms)) return not_ready("it was cancelled");
  }
}

result<void> backup_desk::finish(item& i) {
  for (std::uint32_t waited = 0; around_.applied(i.plant) < i.cut; waited += 10)
    if (waited > limits_.behind_ms_max || !pause(10))
      return not_ready("plant " + i.plant + " is behind its leader here");
  for (auto size = i.maker->copy_chunk(i.cut); !size || *size > 0;
       size = i.maker->copy_chunk(i.cut)) {
    if (!size) return size.error();
    if (!files_->has_room(limits_.slice_bytes))
      return error{"disk.failed", "the disk has no room for the journal of plant " + i.plant +
                                      ": free some space, or use --base or --without-history"};
    if (!pause(static_cast<std::uint32_t>(*size * 1000 / limits_.bytes_per_second)))
      return not_ready("it was cancelled");
  }
  auto part = i.maker->end(i.cut);
  if (!part) return part.error();
  const std::scoped_lock lock(mutex_);
  now_.parts.push_back(std::move(*part));
  return {};
}

void backup_desk::run(std::vector<item> items) {
  result<void> ok;
  for (auto& i : items)
    if (ok) ok = make(i);
  if (ok) {
    {
      const std::scoped_lock lock(mutex_);
      for (const auto& i : items) ahead_[i.plant] = i.ahead_to;
      now_.at = phase::made;
    }
    if (!await_next()) ok = not_ready("it was not fetched in time");
  }
  for (auto& i : items) {
    if (!ok) break;
    i.cut = cut_[i.plant];
    ok = finish(i);
  }
  for (auto& i : items) {
    i.maker.reset();
    around_.close(i.plant);
  }
  if (!ok) {
    const std::scoped_lock lock(mutex_);
    now_.at = phase::failed;
    now_.why = ok.error();
  } else {
    settle(phase::ready);
  }
  (void)await_next();  // until it was fetched
  for (const auto& i : items)
    if (auto gone = files_->remove(i.file); !gone) spdlog::warn("backup: {}", gone.error().detail);
  const std::scoped_lock lock(mutex_);
  open_ = false;
  cv_.notify_all();
}

}  // namespace millrace
