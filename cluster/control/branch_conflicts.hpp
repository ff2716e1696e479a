// What a sealed branch holds as conflicts: each command of a client that was acknowledged there.
// Pure.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "cluster/raft/log_entry.hpp"
#include "schemas/model.hpp"
#include "schemas/platform/branch_generated.h"

namespace millrace {

/// Reads entries of one branch in order.
class branch_conflicts {
 public:
  explicit branch_conflicts(const schema_model& model) : model_(model) {}
  /// Refusals changed nothing and are none. Error: journal.damaged.
  [[nodiscard]] result<std::vector<branch::ConflictT>> of(const log_entry& entry);

 private:
  const schema_model& model_;
  std::map<std::string, std::uint64_t, std::less<>> before_;  // "kind/id": its version at the start
};

}  // namespace millrace
