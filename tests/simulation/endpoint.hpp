// The outer systems of the simulation: they honour the key of a delivery, keep a ledger, and fail
// as the seed says.
#pragma once

#include <functional>
#include <map>
#include <set>
#include <string>

#include "cluster/api/engine.hpp"
#include "tests/simulation/faults.hpp"

namespace millrace::simulation {

/// All outer systems together. Outlives every process.
class outer_systems {
 public:
  outer_systems(world& w, const swarm& faults, findings& found)
      : world_(w), faults_(faults), found_(found) {}
  /// Takes an attempt; `answer` comes later or never.
  void take(const attempt& a, std::function<void(attempt_result)> answer);
  /// From now on they are down now and then.
  void begin_faults() {
    if (faults_.endpoint_down_us > 0) plan_outage();
  }
  /// No more faults, and poison is taken: what is dead can be retried now.
  void heal();
  /// Ids that had an effect, once each.
  [[nodiscard]] std::size_t effects() const { return done_.size(); }
  [[nodiscard]] bool has(const std::string& id) const { return done_.contains(id); }

 private:
  void plan_outage();
  void act(const attempt& a);
  // slow_erp.cpp
  void look_up_and_post(const attempt& a, const std::function<void(attempt_result)>& answer);
  void post(const attempt& a, const std::function<void(attempt_result)>& answer);

  // late_erp.cpp
  struct queued {
    enum class step : std::uint8_t { absent, waiting, booked, rejected } state = step::absent;
    bool asked = false, told_rejected = false;
  };
  attempt_result queue_or_tell(const attempt& a);
  attempt_result tell_result(const attempt& a);
  void process(attempt a);

  std::map<std::string, queued> queued_;  // by id
  world& world_;
  const swarm& faults_;
  findings& found_;
  bool down_ = false;
  bool healed_ = false;
  std::set<std::string> poison_;
  std::map<std::string, std::string> done_;    // id -> body
  std::map<std::string, std::uint64_t> last_;  // plant/system/key -> highest number with an effect
  std::set<std::string> overtaken_;            // ids that were dead once: they may come late
};

}  // namespace millrace::simulation
