// Who is to carry each plant when there is a machine more than it needs: other members are named
// again and again while everything else goes wrong. Stands for the placements of the system group;
// who leads a plant takes it there, and who is none of its members any more forgets it at a boot.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "cluster/replication/loop_core.hpp"
#include "tests/simulation/faults.hpp"

namespace millrace::simulation {

class moves {
 public:
  moves(world& w, const swarm& faults) : world_(w), faults_(faults) {}
  /// From now on members are named anew, also before the last ones are there.
  void start(std::vector<std::string> plants);
  /// All machines are to be members for good.
  void heal();

  /// None: its members stay.
  [[nodiscard]] std::optional<regroup_order> order(const std::string& plant) const;
  void settled(const std::string& plant, std::uint64_t move, log_position at);
  /// What who leads the plant does next, for people.
  void stands(const std::string& plant, std::string how) { plants_.at(plant).how = std::move(how); }
  [[nodiscard]] std::string open() const;
  /// Up to where a machine may forget the plant, as of the last move that ended: it may not have
  /// heard of the one that takes it in again.
  [[nodiscard]] std::optional<log_position> left(const std::string& plant, node_number n) const;
  /// All are where they are to be.
  [[nodiscard]] bool done() const;
  [[nodiscard]] std::uint64_t ended() const { return ended_; }

 private:
  struct placed {
    wanted_members to;
    std::uint64_t move = 0, ended = 0;
    wanted_members last;  // members of the last move that ended,
    log_position at;      // and what they have
    std::string how;
  };
  void plan();
  void draw(placed& p);

  world& world_;
  const swarm& faults_;
  std::map<std::string, placed> plants_;
  bool healed_ = false;
  std::uint64_t ended_ = 0;
};

}  // namespace millrace::simulation
