// The writes to a referenced actor's child rows that no checkpoint holds yet. Other actors read
// them from their own threads, as of the last sequence number that was published as committed.
#pragma once

#include <mutex>
#include <optional>
#include <vector>

#include "cluster/state/overlay_rows.hpp"

namespace millrace {

class published_rows {
 public:
  using row_bytes = std::shared_ptr<const std::vector<std::uint8_t>>;  // null = erased

  void add(std::uint64_t sequence, std::string name, row_bytes row) {
    const auto hash = row_names::hash(name);
    const std::lock_guard lock(mutex_);
    writes_.push_back({sequence, hash, std::move(name), std::move(row)});
  }
  /// The last write up to `sequence`. Without one, the store has the row.
  [[nodiscard]] std::optional<row_bytes> find(std::string_view name, std::uint64_t sequence) const {
    const auto hash = row_names::hash(name);
    const std::lock_guard lock(mutex_);
    for (auto it = writes_.rbegin(); it != writes_.rend(); ++it)
      if (it->hash == hash && it->sequence <= sequence && it->name == name) return it->row;
    return std::nullopt;
  }
  /// The store has everything up to `sequence`.
  void stored(std::uint64_t sequence) {
    const std::lock_guard lock(mutex_);
    std::erase_if(writes_, [&](const write& w) { return w.sequence <= sequence; });
    writes_.shrink_to_fit();
  }

 private:
  struct write {
    std::uint64_t sequence;
    std::uint32_t hash;
    std::string name;
    row_bytes row;
  };
  mutable std::mutex mutex_;
  std::vector<write> writes_;
};

}  // namespace millrace
