// Which replicas are unfit to lead their plant, and how badly. A leader hands over only to a voter
// with a lower rank, so leadership comes to rest even if every replica has the same problem.
// Each node repeats its notices every second, as bodies of bulk_tag::quarantines envelopes:
//
//   notice := plant                              this replica cannot lead at all
//           | "/" (plant " " rank:decimal "\n")*   all unfit replicas of the node; feature level 4
#pragma once

#include <map>
#include <mutex>
#include <set>
#include <string>
#include <vector>

#include "cluster/raft/group.hpp"

namespace millrace {

enum class unfit_reason : std::uint8_t {
  none,
  disk_low,
  secret_missing,
  restarting,
  actors_failing,
  no_lease,
  damaged,
  disk_reserve,
  quarantined,
  clock_differs
};

/// 0 is fit. A replica of rank `cannot_lead` would reject every command.
using unfit_rank = std::uint32_t;
inline constexpr unfit_rank cannot_lead = 1'000;

struct unfitness {
  unfit_reason reason = unfit_reason::none;
  std::vector<std::string> secrets = {};  // the names that are missing

  [[nodiscard]] unfit_rank rank() const;
  /// The name of the reason; empty if the replica is fit.
  [[nodiscard]] std::string code() const;
  /// The problem and its remedy, for operators.
  [[nodiscard]] std::string detail() const;
  bool operator==(const unfitness&) const = default;
};

/// Thread-safe; time is an argument.
class leader_fitness {
 public:
  using by_plant = std::map<std::string, unfitness, std::less<>>;
  static constexpr std::int64_t notice_valid_us = 3'000'000;

  explicit leader_fitness(node_number self) : self_(self) {}

  /// Replaces the list of this node's unfit replicas, and returns the notices for every peer.
  /// Without `ranked`, peers understand only "cannot lead", so lesser reasons are ignored.
  [[nodiscard]] std::vector<std::string> update(by_plant unfit, bool ranked);
  /// A malformed line is ignored.
  void on_notice(node_number from, std::string_view notice, std::int64_t now_us);

  [[nodiscard]] unfitness own(std::string_view plant) const;
  /// A peer without a valid notice counts as fit.
  [[nodiscard]] unfit_rank rank(std::string_view plant, node_number node,
                                std::int64_t now_us) const;
  /// Whether this node should now hand the plant over. Call after each update() for each unfit
  /// replica.
  [[nodiscard]] bool should_step_aside(const std::string& plant, bool leads, std::int64_t now_us);
  /// Of the voters in `up` with a rank under `below`, the fittest, then the one with the longest
  /// log; 0 if there is none. This node leads `raft`.
  [[nodiscard]] node_number successor(std::string_view plant, const group& raft,
                                      const std::set<node_number>& up, unfit_rank below,
                                      std::int64_t now_us) const;

 private:
  struct peer_notice {
    unfit_rank rank = 0;
    std::int64_t until_us = 0;
  };

  node_number self_;
  mutable std::mutex mutex_;
  by_plant own_;
  std::map<std::string, std::int64_t> unfit_leader_since_us_;
  std::map<node_number, std::map<std::string, peer_notice, std::less<>>> peers_;
};

}  // namespace millrace
