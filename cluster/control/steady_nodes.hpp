// Which nodes have been up for long enough to lead: one that has just come back catches up, and may
// go again. Pure.
#pragma once

#include <algorithm>
#include <chrono>
#include <map>
#include <vector>

#include "cluster/raft/log_entry.hpp"

namespace millrace {

/// Single-threaded.
class steady_nodes {
 public:
  using time_point = std::chrono::steady_clock::time_point;
  static constexpr auto steady_after = std::chrono::seconds(10);

  /// Who is up now. To be told every few seconds: who is missing begins anew, who was away only in
  /// between does not.
  void see(const std::vector<node_number>& up, time_point now) {
    std::erase_if(since_, [&](const auto& one) {
      return std::find(up.begin(), up.end(), one.first) == up.end();
    });
    for (const auto n : up) since_.emplace(n, now);
  }
  [[nodiscard]] bool has(node_number node, time_point now) const {
    const auto found = since_.find(node);
    return found != since_.end() && now - found->second >= steady_after;
  }

 private:
  std::map<node_number, time_point> since_;
};

}  // namespace millrace
