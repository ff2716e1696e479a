// Part of the interface of release 0.2. The engine uses cluster/replication/leader_fitness.hpp.
#pragma once

#include <map>
#include <mutex>
#include <string>

#include "cluster/raft/log_entry.hpp"

namespace millrace {

/// Thread-safe; time is an argument.
class peer_quarantines {
 public:
  static constexpr std::int64_t valid_us = 3'000'000;

  void on_notice(node_number node, std::string_view plant, std::int64_t now_us) {
    const std::scoped_lock lock(mutex_);
    std::erase_if(until_us_, [&](const auto& notice) { return notice.second <= now_us; });
    until_us_[{node, std::string(plant)}] = now_us + valid_us;
  }

  [[nodiscard]] bool contains(node_number node, std::string_view plant, std::int64_t now_us) const {
    const std::scoped_lock lock(mutex_);
    const auto found = until_us_.find({node, std::string(plant)});
    return found != until_us_.end() && now_us < found->second;
  }

 private:
  mutable std::mutex mutex_;
  std::map<std::pair<node_number, std::string>, std::int64_t> until_us_;
};

}  // namespace millrace
