// Compares this node's clock with those of its peers. Every consensus envelope carries its sender's
// time, so a node knows the clocks of a majority before it can win an election.
#pragma once

#include <atomic>
#include <cstdint>
#include <map>

#include "cluster/base/clock.hpp"
#include "cluster/transport/peer_wire.hpp"

namespace millrace {

/// For the replication loop's thread. Any thread may call correction_us().
class clock_vote {
 public:
  /// Clocks that differ by no more than this agree.
  static constexpr std::int64_t tolerance_us = node_clock::step_us_max;

  /// `own` outlives this.
  explicit clock_vote(const clock& own) : own_(own) {}

  [[nodiscard]] timestamp own_time() const { return own_.now(); }
  /// An envelope of an earlier release has no time, and is ignored.
  void on_envelope(node_number peer, const envelope_times& times);

  /// What must be added to this node's time to get the majority's; 0 if they agree.
  /// A node that has never seen a majority takes the earlier clock, because a plant's time cannot
  /// return from the future. It does not if that clock is behind `reached`, a stamp in the journal.
  [[nodiscard]] std::int64_t correction_us(timestamp reached = {}) const;
  /// No majority of the known clocks agrees, as with two nodes that differ.
  [[nodiscard]] bool is_disputed() const { return is_disputed_; }
  /// The last majority differed from this node, or there is a dispute and none has confirmed it.
  [[nodiscard]] bool is_suspect() const {
    return correction_us_ != 0 || (is_disputed_ && !had_majority_);
  }

 private:
  struct sample {
    std::int64_t ahead_us = 0;  // of this node
    std::int64_t heard_ms = 0;
  };
  void count();
  void follow(std::int64_t ahead_us);

  const clock& own_;
  std::map<node_number, sample> peers_;
  std::atomic<std::int64_t> correction_us_{0};
  std::atomic<bool> had_majority_{false};
  bool is_disputed_ = false;
};

}  // namespace millrace
