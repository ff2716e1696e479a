// The writer, and the thread that brings the tree up.
#include "cluster/storage/logged_store.hpp"

#include <pthread.h>

#include <atomic>
#include <condition_variable>
#include <mutex>
#include <optional>
#include <thread>
#include <utility>

#include "cluster/base/entropy.hpp"
#include "cluster/storage/commit_log.hpp"
#include "cluster/storage/followed_store.hpp"
#include "cluster/storage/layered_snapshot.hpp"

namespace millrace {

namespace {

class logged_store final : public store {
 public:
  logged_store(std::unique_ptr<store> tree, log_files files, logged_options options,
               std::optional<log_mark> mark)
      : tree_(std::move(tree)),
        files_(std::move(files)),
        options_(options),
        mark_(mark),
        last_(mark ? mark->settled : 0) {
    if (options_.background) {
      thread_ = std::thread([this] { settle_in_turn(); });
      pthread_setname_np(thread_.native_handle(), "journal tree");
    }
  }
  ~logged_store() override;

  result<std::unique_ptr<store_snapshot>> snapshot() override;
  result<void> commit(std::span<const write> writes) override;
  result<store_space> space() const override;

 private:
  using lock = std::unique_lock<std::mutex>;
  [[nodiscard]] result<void> begin();
  [[nodiscard]] result<std::size_t> room_for(std::size_t size);
  [[nodiscard]] result<void> commit_to_tree(std::span<const write> writes);
  [[nodiscard]] result<void> settle();
  void settle_in_turn();
  void take_turns();
  [[nodiscard]] result<void> put(std::vector<write> writes);
  [[nodiscard]] result<void> fail(error why);

  std::unique_ptr<store> tree_;
  log_files files_;
  logged_options options_;
  std::optional<log_mark> mark_;  // as in the tree; of whoever settles
  bool begun_ = false;            // the files are this store's
  mutable std::mutex mutex_;
  std::condition_variable changed_;
  std::shared_ptr<recent_rows> fresh_ = std::make_shared<recent_rows>();
  std::shared_ptr<const recent_rows> settling_;  // of the file that is not written
  std::size_t file_ = 0, offset_ = 0;            // where the next commit goes, behind the head
  std::uint64_t last_;                           // commit
  bool writing_ = false;                         // a commit is on its way to the file
  bool overdue_ = false;                         // what is fresh has waited long enough
  bool ending_ = false;
  std::atomic<bool> failed_{false};
  error why_;  // written once, before failed_
  std::thread thread_;
};

logged_store::~logged_store() {
  {
    const std::scoped_lock guard(mutex_);
    ending_ = true;
  }
  changed_.notify_all();
  if (thread_.joinable()) thread_.join();
  // So that a clean end leaves everything in the tree. Otherwise the next start does it.
  while (!failed_ && (settling_ || !fresh_->empty())) {
    take_turns();
    if (!settle()) return;
  }
  if (failed_ || !begun_) return;
  mark_.reset();
  static_cast<void>(put({}));  // else the next start reads the files
}

result<void> logged_store::fail(error why) {
  {
    const std::scoped_lock guard(mutex_);
    if (!failed_) why_ = why;
    failed_ = true;
  }
  changed_.notify_all();
  return why;
}

result<std::unique_ptr<store_snapshot>> logged_store::snapshot() {
  const std::scoped_lock guard(mutex_);
  if (failed_) return why_;
  layered_snapshot::layers above;
  if (!fresh_->empty()) above.push_back(fresh_);
  if (settling_) above.push_back(settling_);
  auto tree = tree_->snapshot();
  if (!tree) return tree;
  return std::unique_ptr<store_snapshot>(
      std::make_unique<layered_snapshot>(std::move(above), last_, std::move(*tree)));
}

/// The fresh rows begin to settle, and the other file is written. Only when nothing settles.
void logged_store::take_turns() {
  if (settling_ || fresh_->empty()) return;
  settling_ = std::exchange(fresh_, std::make_shared<recent_rows>());
  file_ = 1 - file_;
  offset_ = 0;
  overdue_ = false;
}

/// Makes the files this store's; the tree has everything that they had.
result<void> logged_store::begin() {
  if (mark_) {
    mark_.reset();
    if (auto ok = put({}); !ok) return ok;
  }
  const log_mark fresh{random_u64(), last_, last_};
  for (std::size_t place = 0; place < files_.size(); ++place)
    if (auto ok = files_[place]->write(0, encode_log_head(fresh.salt, place)); !ok) return ok;
  mark_ = fresh;
  if (auto ok = put({}); !ok) return ok;
  begun_ = true;
  return {};
}

/// Where in the file a record of that size goes; waits for the tree when there is no room.
result<std::size_t> logged_store::room_for(std::size_t size) {
  lock guard(mutex_);
  const auto full = [&] { return offset_ + size > options_.file_bytes_max; };
  if (options_.background) changed_.wait(guard, [&] { return failed_ || !settling_ || !full(); });
  if (failed_) return why_;
  if (full() || overdue_ || offset_ >= options_.settle_bytes) {
    take_turns();
    if (!options_.background) {
      guard.unlock();
      if (auto ok = settle(); !ok) return ok.error();
      guard.lock();
    }
    changed_.notify_all();
  }
  writing_ = true;
  return offset_;
}

result<void> logged_store::commit(std::span<const write> writes) {
  if (failed_) return why_;
  if (writes.empty()) return {};
  if (!begun_)
    if (auto ok = begin(); !ok) return fail(ok.error());
  const auto size = commit_bytes(writes);
  if (size > options_.file_bytes_max) return commit_to_tree(writes);
  const auto at = room_for(size);
  if (!at) return at.error();
  const commit_record record{last_ + 1, encode_commit(writes, last_ + 1, mark_->salt)};
  if (auto ok = files_[file_]->write(log_head_bytes + *at, *record.content); !ok)
    return fail(ok.error());
  const std::scoped_lock guard(mutex_);
  fresh_->add(record);
  last_ = record.number;
  offset_ += size;
  writing_ = false;
  return {};
}

/// What no log file can hold: after everything before it is there.
result<void> logged_store::commit_to_tree(std::span<const write> writes) {
  lock guard(mutex_);
  while (!failed_ && (settling_ || !fresh_->empty())) {
    take_turns();
    changed_.notify_all();
    if (options_.background) {
      changed_.wait(guard, [&] { return failed_ || !settling_; });
      continue;
    }
    guard.unlock();
    if (auto ok = settle(); !ok) return ok;
    guard.lock();
  }
  if (failed_) return why_;
  // Nothing settles and nothing is fresh: the mark is this thread's. Readers wait, so that none
  // sees the tree ahead of `last_`.
  mark_->settled = mark_->unlogged = last_ + 1;
  if (auto ok = put({writes.begin(), writes.end()}); !ok) {
    guard.unlock();
    return fail(ok.error());
  }
  ++last_;
  return {};
}

/// To the tree, with the mark.
result<void> logged_store::put(std::vector<write> writes) {
  const log_mark_row mark(mark_);
  writes.push_back(mark.as_write());
  return tree_->commit(writes);
}

/// Into the tree with what has its turn.
result<void> logged_store::settle() {
  if (!settling_) return {};
  mark_->settled = settling_->last();
  if (auto ok = put(settling_->all()); !ok) return fail(ok.error());
  std::shared_ptr<const recent_rows> done;  // freed outside the lock
  {
    const std::scoped_lock guard(mutex_);
    done = std::exchange(settling_, nullptr);
  }
  changed_.notify_all();
  return {};
}

void logged_store::settle_in_turn() {
  lock guard(mutex_);
  while (!ending_ && !failed_) {
    const auto due = [this] { return ending_ || failed_ || settling_ != nullptr; };
    if (!changed_.wait_for(guard, std::chrono::milliseconds(options_.settle_ms), due)) {
      overdue_ = writing_;  // then the next commit sees to it
      if (!writing_) take_turns();
    }
    if (!settling_) continue;
    guard.unlock();
    static_cast<void>(settle());  // who commits next is told
    guard.lock();
  }
}

/// The loop asks ten times a second: a tree that fails beside the work ends the process as well.
result<store_space> logged_store::space() const {
  if (failed_) return why_;
  auto space = tree_->space();
  if (!space) return space;
  const std::scoped_lock guard(mutex_);
  const auto waiting = fresh_->size_bytes() + (settling_ ? settling_->size_bytes() : 0);
  space->free_bytes -= std::min<std::uint64_t>(space->free_bytes, 2 * waiting);
  return space;
}

}  // namespace

result<std::unique_ptr<store>> open_logged_store(std::unique_ptr<store> tree, log_files files,
                                                 logged_options options) {
  auto snapshot = tree->snapshot();
  if (!snapshot) return snapshot.error();
  auto mark = read_mark(**snapshot);
  if (!mark) return mark.error();
  snapshot->reset();
  if (*mark) {
    const auto content = read_files(files);
    if (!content) return content.error();
    if (auto ok = bring_up(*tree, *content, **mark); !ok) return ok.error();
  }
  return std::unique_ptr<store>(
      std::make_unique<logged_store>(std::move(tree), std::move(files), options, *mark));
}

result<std::unique_ptr<store>> open_logged_lmdb(const std::filesystem::path& directory,
                                                lmdb_options tree, logged_options options) {
  tree.tables = store_tables_max;  // the log's row is in the last
  auto opened = open_lmdb_store(directory, tree);
  if (!opened) return opened;
  if (!tree.read_only)
    if (auto ok = settle_first_format(**opened, directory); !ok) return ok.error();
  log_files files;
  for (std::size_t place = 0; place < files.size(); ++place) {
    auto one = open_log_file(directory / log_file_names[place], tree.read_only);
    if (!one) return one.error();
    files[place] = std::move(*one);
  }
  if (tree.read_only) return follow_logged_store(std::move(*opened), std::move(files));
  auto logged = open_logged_store(std::move(*opened), std::move(files), options);
  if (!logged && logged.error().code == "directory.refused")
    return error{logged.error().code, directory.string() + ": " + logged.error().detail};
  return logged;
}

}  // namespace millrace
