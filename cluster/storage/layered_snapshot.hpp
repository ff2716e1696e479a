// What a logged store shows at one moment: the tree's snapshot below, rows that are in the log only
// above it.
#pragma once

#include <memory>
#include <vector>

#include "cluster/storage/recent_rows.hpp"
#include "cluster/storage/store.hpp"

namespace millrace {

class layered_snapshot final : public store_snapshot {
 public:
  using layers = std::vector<std::shared_ptr<const recent_rows>>;  // the newest first

  /// `upto`: the last commit that it shows. What `tree` has is no newer than the oldest layer's
  /// end.
  layered_snapshot(layers above, std::uint64_t upto, std::unique_ptr<store_snapshot> tree)
      : above_(std::move(above)), upto_(upto), tree_(std::move(tree)) {}
  [[nodiscard]] result<std::optional<bytes_view>> get(table_id table, bytes_view key) override;
  [[nodiscard]] result<std::unique_ptr<store_cursor>> scan(table_id table) override;

 private:
  layers above_;
  std::uint64_t upto_;
  std::unique_ptr<store_snapshot> tree_;
};

}  // namespace millrace
