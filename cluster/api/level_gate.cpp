// Learning a level: durable first, then in force.
#include "cluster/api/level_gate.hpp"

#include <utility>

#include <spdlog/spdlog.h>

namespace millrace {

std::string too_old(level_number level) {
  const auto program = this_program();
  return "the cluster works at feature level " + std::to_string(level) + ", this binary (" +
         std::string(program.version) + ") reaches level " + std::to_string(program.highest) +
         ": start a newer one";
}

level_gate::level_gate(level_number known, std::function<result<void>(level_number)> keep)
    : level_(known), keep_(std::move(keep)) {}

bool level_gate::learn(level_number level) {
  if (level <= in_force()) return true;
  if (level > this_program().highest) {
    refuse(too_old(level));
    return false;
  }
  const std::scoped_lock lock(mutex_);
  if (level <= in_force()) return true;
  if (const auto kept = keep_(level); !kept) {
    spdlog::error("feature level {}: {}", level, kept.error().detail);
    return false;
  }
  level_.store(level, std::memory_order_release);
  spdlog::info("feature level {} is in force", level);
  return true;
}

void level_gate::refuse(std::string why) {
  const std::scoped_lock lock(mutex_);
  if (refused_.empty()) refused_ = std::move(why);
}

std::string level_gate::refused() const {
  const std::scoped_lock lock(mutex_);
  return refused_;
}

}  // namespace millrace
