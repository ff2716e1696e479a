// Whether this node's region hears anything of the rest of the cluster, and its plants' knowledge
// of it: what a plant may decide alone is a business rule (actors/cut_off.hpp).
#pragma once

#include <cstdint>
#include <memory>
#include <mutex>
#include <string>
#include <vector>

#include "cluster/api/cluster_api.hpp"
#include "cluster/api/engine.hpp"

namespace millrace::gateway {

/// Cut off is who hears no node of another region, nor the leader of the system group, for a while.
/// The side that has that leader is the world, not what is cut off from it. Pure.
class isolation {
 public:
  static constexpr std::int64_t silent_us_max = 30'000'000;
  /// Takes what is known now; `now_us` is monotonic.
  [[nodiscard]] bool take(const cluster_surroundings& around, std::int64_t now_us);

 private:
  std::int64_t heard_us_ = -1;
};

/// Tells the plants that are led here. Level-triggered: it compares what a plant knows with what
/// is, and takes back only what it has said itself. Thread-safe.
class isolation_keeper : public std::enable_shared_from_this<isolation_keeper> {
 public:
  static constexpr const char* its_name = "millrace-isolation";
  explicit isolation_keeper(engine_api& engine) : engine_(engine) {}
  /// Called about once a second; looks every few seconds.
  void tick(const cluster_surroundings& around, std::int64_t now_us);

 private:
  void look_at(std::string plant, bool alone);
  void look_again();
  engine_api& engine_;
  std::mutex mutex_;
  isolation state_;
  bool settled_ = false;  // the plants have been looked at since it last changed
  bool alone_ = false;
  unsigned ticks_ = 0;
};

}  // namespace millrace::gateway
