// The other process goes on meanwhile. The log is read before the tree, so that nothing between
// them is missing; a log that changed while it was read is read again.
#include "cluster/storage/followed_store.hpp"

#include <utility>

#include "cluster/storage/commit_log.hpp"
#include "cluster/storage/layered_snapshot.hpp"

namespace millrace {

namespace {

constexpr int readings_max = 10;  // of a log that changes while it is read

class followed_store final : public store {
 public:
  followed_store(std::unique_ptr<store> tree, log_files files)
      : tree_(std::move(tree)), files_(std::move(files)) {}

  result<std::unique_ptr<store_snapshot>> snapshot() override {
    for (int left = readings_max;; --left) {
      const auto files = read_files(files_);
      if (!files) return files.error();
      auto tree = tree_->snapshot();
      if (!tree) return tree;
      const auto mark = read_mark(**tree);
      if (!mark) return mark.error();
      if (!*mark) return tree;
      const auto records = read_commits(*files, (*mark)->settled, (*mark)->unlogged, (*mark)->salt);
      // What was written meanwhile may be there without what came before it, which is no damage.
      if (!records && left > 0) continue;
      if (!records) return records.error();
      if (records->empty()) return tree;
      const auto rows = std::make_shared<recent_rows>();
      for (const auto& r : *records) rows->add(r);
      return std::unique_ptr<store_snapshot>(std::make_unique<layered_snapshot>(
          layered_snapshot::layers{rows}, rows->last(), std::move(*tree)));
    }
  }
  result<void> commit(std::span<const write>) override {
    return error{"disk.failed", "opened for reading"};
  }
  result<store_space> space() const override { return tree_->space(); }

 private:
  std::unique_ptr<store> tree_;
  log_files files_;
};

}  // namespace

std::unique_ptr<store> follow_logged_store(std::unique_ptr<store> tree, log_files files) {
  return std::make_unique<followed_store>(std::move(tree), std::move(files));
}

}  // namespace millrace
