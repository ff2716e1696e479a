// Finds the journal entries of a transaction by its correlation id.
//
//   key   := plant name first:u64 ordinal:u32    name: see correlation_name; the ordinal is unused
//   value := gap:varint*                         to each later entry; from feature::compression
#pragma once

#include <functional>
#include <string>
#include <vector>

#include "cluster/state/state_tables.hpp"

namespace millrace {

class correlation_index {
 public:
  /// Entries come in ascending order.
  void add(std::string_view correlation, journal_index index);
  /// Writes what was added since the last call. Without `compact`, each entry gets its own row.
  void save(std::string_view plant, bool compact, const std::function<write_batch&()>& slice);
  /// The rows of the last save() are on disk.
  void saved() { saving_ = std::vector<run>(); }
  /// The first `limit` entries up to `applied`, ascending. They may include entries of other
  /// transactions whose long id starts alike. Error: disk.failed.
  [[nodiscard]] result<std::vector<journal_index>> find(store_snapshot& state,
                                                        std::string_view plant,
                                                        std::string_view correlation,
                                                        journal_index applied,
                                                        std::size_t limit) const;

 private:
  /// Consecutive entries of one transaction.
  struct run {
    std::string correlation;
    journal_index first = 0, last = 0;
    std::string gaps = {};
  };

  std::vector<run> added_, saving_;
  /// By hash, the position in added_ of a recent run. After a collision a new run starts.
  std::vector<std::uint32_t> recent_;
};

}  // namespace millrace
