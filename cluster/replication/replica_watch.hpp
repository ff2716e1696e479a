// Compares this node's replicas with those of the other nodes, beside everything else: marks of the
// own plants go to whoever else has them, theirs come back, and what differs has consequences.
//
//   plant host ─ marked ─▶ queue ─ turn, each second ─▶ + hash of the log ─▶ peers
//                                     ▲ receive                          └─▶ state_marks.judge
#pragma once

#include <atomic>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <mutex>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "cluster/replication/state_marks.hpp"

namespace millrace {

class replica_watch {
 public:
  static constexpr std::size_t waiting_max = 4'096;  // marks of a second; beyond it the oldest go
  static constexpr std::int64_t say_again_us = 10'000'000;
  static constexpr std::int64_t alarm_again_us = 60'000'000;

  struct seams {
    std::function<void(node_number to, bytes_view marks)> send;
    std::function<std::vector<node_number>(const std::string& plant)> others;
    /// Nothing: the plant is not here, in that generation.
    std::function<std::optional<group_status>(const std::string& plant, std::uint32_t generation)>
        group;
    /// Of the chain's head at that entry; nothing: it is not in the journal (yet).
    std::function<std::optional<std::uint64_t>(const std::string& plant, journal_index)> log_hash;
    std::function<void(const std::string& plant, const std::string& detail)> alarm;
    /// The plant is led from here, and that node's replica gets its state anew.
    std::function<void(const std::string& plant, node_number member)> restore;
    /// The plant is led from here, by the replica that differs.
    std::function<void(const std::string& plant)> step_aside;
  };

  replica_watch(node_number self, seams around) : self_(self), around_(std::move(around)) {}

  /// Any thread: costs a lock and an element of a queue.
  void marked(const std::string& plant, std::uint32_t generation, journal_index index,
              std::uint64_t tables);
  /// Any thread.
  void receive(node_number from, bytes_view marks);
  /// Whether the replica here has what most have, as far as is known. Any thread.
  [[nodiscard]] bool trusted(std::string_view plant) const;
  /// Replicas of that plant that differ, of any node. Any thread.
  [[nodiscard]] std::map<node_number, state_difference> differing(std::string_view plant) const;
  /// About each second, on one thread.
  void turn(std::int64_t now_us);

 private:
  struct watched {
    std::uint32_t generation = 1;
    state_marks marks;
    std::optional<state_mark> newest;  // of this node
    std::int64_t alarmed_us = 0, restored_us = 0;
    std::map<node_number, state_difference> differing;
  };
  struct heard {
    node_number from = 0;
    plant_mark what;
  };
  [[nodiscard]] std::vector<plant_mark> take_own(std::vector<heard>& all);
  void tell(const std::vector<plant_mark>& fresh, std::int64_t now_us);
  void judge(const std::string& plant, watched& w, std::int64_t now_us);

  const node_number self_;
  const seams around_;
  mutable std::mutex mutex_;
  std::deque<heard> waiting_;
  std::map<std::string, std::map<node_number, state_difference>, std::less<>> known_;
  std::atomic<bool> any_{false};           // of known_: readers need no lock while all is well
  std::map<std::string, watched> plants_;  // the turn's
  std::int64_t said_us_ = 0;
};

}  // namespace millrace
