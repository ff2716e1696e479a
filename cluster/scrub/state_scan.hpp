// One pass over the state environment that compares its rows with their digests. The pass can be
// spread over many snapshots, because a long-lived snapshot keeps LMDB from reusing pages.
#pragma once

#include <map>
#include <set>
#include <string>

#include "cluster/state/state_digest.hpp"

namespace millrace {

/// What is wrong with one plant's rows.
struct state_damage {
  std::set<table_id> mismatched;  // tables that differ from their digest
  std::set<table_id> bad_rows;    // tables with a row that fails its own checksum
  std::set<std::string> actors;   // "kind/id" of the first such actor and child rows

  /// Readers detect this damage themselves, and the rest of the plant keeps working.
  [[nodiscard]] bool contained() const;
  [[nodiscard]] std::string describe() const;
};

struct state_findings {
  std::map<std::string, state_damage, std::less<>> plants;  // damage outside the index table
  std::set<std::string> indexes;                            // plants with damaged index rows
};

class state_scan {
 public:
  /// Reads about `bytes_max`; true at the end of the pass. Error: disk.failed.
  [[nodiscard]] result<bool> step(store_snapshot& state, std::size_t bytes_max);
  /// Counts one row. A caller that reads all rows itself uses this instead of step().
  void take(table_id table, bytes_view key, bytes_view value);
  /// Counts the rows that another scan has taken.
  void add(const state_scan& other);
  /// Treats the index table as empty.
  void forget_indexes();
  /// A commit between steps changed a row, and with it the table's digest by `delta`.
  void changed(table_id table, bytes_view key, std::uint64_t delta);
  /// At the end of the pass. Without digests, only the rows' own checksums count.
  [[nodiscard]] state_findings findings(std::optional<state_digests> expected) const;
  [[nodiscard]] const state_digests& sums() const { return sums_; }

 private:
  table_id table_ = 0;
  std::string next_;  // rows of `table_` below this key are in `sums_`
  state_digests sums_;
  state_findings found_;
};

}  // namespace millrace
