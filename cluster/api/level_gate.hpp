// The feature level in force, as one node knows it: from the system group, and from every node that
// says something. It is kept in the node's directory before anybody acts on it, and only rises.
#pragma once

#include <atomic>
#include <functional>
#include <mutex>
#include <string>

#include "cluster/feature_level.hpp"
#include "schemas/result.hpp"

namespace millrace {

/// Thread-safe.
class level_gate {
 public:
  /// `keep` makes a level durable.
  level_gate(level_number known, std::function<result<void>(level_number)> keep);
  [[nodiscard]] level_number in_force() const { return level_.load(std::memory_order_acquire); }
  /// Somebody works at that level. False: this program does not reach it, or the level could not be
  /// kept; nothing of who says so may be taken.
  [[nodiscard]] bool learn(level_number level);
  /// The cluster does not want this program, and why: the node has to end.
  void refuse(std::string why);
  /// Why the node has to end; empty = it has not.
  [[nodiscard]] std::string refused() const;

 private:
  std::atomic<level_number> level_;
  std::function<result<void>(level_number)> keep_;
  mutable std::mutex mutex_;
  std::string refused_;
};

/// What an operator reads who has started too old a program.
[[nodiscard]] std::string too_old(level_number level);

}  // namespace millrace
