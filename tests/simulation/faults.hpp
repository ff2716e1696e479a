// Which faults a seed draws (swarm testing: every seed has its own mix), and what a run found
// wrong.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "tests/simulation/mutants.hpp"
#include "tests/simulation/world.hpp"

namespace millrace::simulation {

struct swarm {
  std::int64_t hop_us_max = 200;       // of every hop between host, cells, loop, disk
  std::int64_t sync_us_max = 0;        // how long a sync of the journal takes,
  std::int64_t state_sync_us_max = 0;  // and of the state
  std::int64_t crash_every_us = 0;     // mean time between power losses; 0 = none
  double state_lost = 0;               // probability per power loss that the state disk is gone
  std::int64_t flip_every_us = 0;  // mean time between bits that flip in the state's rows; 0 = none
  std::int64_t clock_step_us_max = 0;  // how far the business clock may jump, either way, at a boot
  double commit_fails = 0;  // probability that a commit fails with an I/O error (the process ends)
  double cell_lost = 0;     // probability per offer that an actor dies,
  double load_fails = 0;    // per activation that it cannot be loaded,
  double image_fails = 0;   // and per image that there is none to store
  double endpoint_error = 0;          // an attempt is answered with a temporary error
  double endpoint_silent = 0;         // it acts, and its answer is lost
  double endpoint_poison = 0;         // a delivery that it will never take
  std::int64_t endpoint_down_us = 0;  // mean length of outages; 0 = none
  bool endpoints = true;              // bound at all
  std::size_t checkpoint_records = 200;
  std::size_t resident_bytes_max = 1 << 30;
  unsigned plants = 1;
  bool enterprise = false;  // and the plant of that name, with a supplier of all of them
  unsigned clients = 4;
  double dry_runs = 0.02;               // of commands
  std::int64_t pause_us_max = 60'000;   // of a client between an answer and its next command
  unsigned nodes = 1;                   // that hold each plant together
  std::int64_t net_us_max = 300;        // of an envelope between nodes,
  double net_loss = 0;                  // that is lost,
  double net_double = 0;                // comes twice,
  double net_late = 0;                  // or up to half a second late
  std::int64_t partition_every_us = 0;  // mean time between partitions and their ends; 0 = none
  std::int64_t still_every_us = 0;      // mean time between pauses of a process; 0 = none
  std::uint64_t catch_up_max = 0;       // entries: who is further behind gets a snapshot; 0 = never
  double swap_dies = 0;  // power is lost between a snapshot's state and the journal's note of it
  std::int64_t down_us_max = 100'000;  // from a power loss to the next boot
  std::int64_t move_every_us = 0;      // mean time between moves to other machines; 0 = none
  std::int64_t lapse_every_us = 0;     // mean time that a machine hears the system group, and that
                                       // it does not: leases run out; 0 = always
  std::int64_t full_every_us = 0;      // mean time between spans with a nearly full disk; 0 = none
  double late_proposal = 0;   // of a plant's thread that is not given the processor for up to 2 s
  bool one_away = false;      // a machine stays off for a while when everything else is well again
  bool region_fails = false;  // region_failover.hpp
  bool late_results = false;  // late_erp.cpp
  // A slow ERP: see slow_erp.cpp.
  std::int64_t booking_us_max = 0;     // of a slow request; 0 = the ERP is quick and honours keys
  double booking_slow = 0;             // probability that a request is slow
  std::int64_t handover_every_us = 0;  // mean time between planned changes of leader; 0 = none
  bool only_handovers = false;         // nothing else goes wrong, so no booking is ever in doubt
  mutant off = mutant::none;

  /// The mix of a seed, with what may happen between several nodes.
  static swarm draw(world& w, unsigned nodes);
  /// The same as long as nothing goes wrong.
  [[nodiscard]] swarm calm() const;

 private:
  static swarm draw(world& w);
};

/// Leaves a guard out, and lets what it guards against happen often.
void leave_out(swarm& s, mutant guard);

/// The endpoints' timeout with a slow ERP. It is longer than the 5 s after which a hold is
/// repeated.
inline constexpr std::uint32_t slow_erp_timeout_ms = 10'000;

/// Adapts the faults of a seed to a run with a slow ERP.
[[nodiscard]] swarm slow_erp_faults(swarm drawn, world& w);

/// Violations of what is promised; a run with any is a failure.
class findings {
 public:
  void add(std::string what) {
    if (all_.size() < 20) all_.push_back(std::move(what));
  }
  [[nodiscard]] bool none() const { return all_.empty(); }
  [[nodiscard]] const std::vector<std::string>& all() const { return all_; }

 private:
  std::vector<std::string> all_;
};

}  // namespace millrace::simulation
