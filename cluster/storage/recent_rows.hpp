// Rows of commits that are in the log and not in the tree yet: every version of each, so that a
// snapshot goes on seeing what was there when it was taken.
#pragma once

#include <array>
#include <cstring>
#include <deque>
#include <map>
#include <optional>
#include <shared_mutex>
#include <vector>

#include "cluster/storage/commit_log.hpp"
#include "cluster/storage/store.hpp"

namespace millrace {

/// One thread adds, any threads read. Views that it gives live as long as it does.
class recent_rows {
 public:
  struct version {
    std::uint64_t commit = 0;
    bytes_view value;
    bool gone = false;
    const version* older = nullptr;
  };
  struct place {
    bytes_view key;
    const version* what = nullptr;
  };
  /// [from, to) of a table was erased, in what lies below as well; an empty `to` = to its end.
  struct erased_range {
    std::uint64_t commit = 0;
    table_id table = 0;
    bytes_view from, to;
    [[nodiscard]] bool has(bytes_view key) const;
  };

  void add(const commit_record& record);
  [[nodiscard]] std::size_t size_bytes() const { return size_bytes_; }
  [[nodiscard]] bool empty() const { return records_.empty(); }
  [[nodiscard]] std::uint64_t last() const { return last_; }  // commit

  // ---- as of a commit ----
  /// Null: nothing is known of the key here.
  [[nodiscard]] const version* find(table_id table, bytes_view key, std::uint64_t upto) const;
  /// The first key at or above `key` (or only above it), gone ones included.
  [[nodiscard]] std::optional<place> after(table_id table, bytes_view key, bool above,
                                           std::uint64_t upto) const;
  /// The last key below `key`; an empty one = the table's last.
  [[nodiscard]] std::optional<place> before(table_id table, bytes_view key,
                                            std::uint64_t upto) const;
  /// A range that hides the key in what lies below.
  [[nodiscard]] std::optional<erased_range> hides(table_id table, bytes_view key,
                                                  std::uint64_t upto) const;

  /// What brings the tree to where the last commit was; nothing may be added any more.
  [[nodiscard]] std::vector<write> all() const;

 private:
  struct by_bytes {
    bool operator()(bytes_view a, bytes_view b) const;
  };
  using table_rows = std::map<bytes_view, const version*, by_bytes>;
  void set(table_rows& in, bytes_view key, bytes_view value, bool gone);
  void erase(table_id table, bytes_view from, bytes_view to);

  mutable std::shared_mutex mutex_;
  std::array<table_rows, store_tables_max> tables_;
  std::deque<version> versions_;
  std::vector<erased_range> ranges_;
  std::vector<shared_bytes> records_;
  std::size_t size_bytes_ = 0;
  std::uint64_t last_ = 0;
};

}  // namespace millrace
