// Sends a plant's open holds again when its external systems may not have them: in a new
// generation, which may have lost a release that they carried out, when a system becomes bound,
// and when its endpoint gets another target or is removed. Also sends the releases that an unbound
// system missed.
#pragma once

#include <deque>
#include <map>

#include "nodes/services/endpoints/endpoint_factory.hpp"

namespace millrace::endpoints {

class endpoint_service;

/// One thread at a time.
class hold_resender {
 public:
  hold_resender(blocking_engine& target, std::uint64_t node) : engine_(target), node_(node) {}

  /// Call it regularly with the plants that this node leads, from feature level 4. It costs two
  /// local reads per plant unless something has changed. Blocks.
  void step(const std::vector<std::string>& plants) { step(plants, nullptr); }
  /// From feature level 5. With `service`, a new address in a secret is a new target too.
  void step(const std::vector<std::string>& plants, endpoint_service* service);

 private:
  struct queued_hold {
    std::string id;
    std::uint32_t lots = 0, sent = 0;
    bool unsent_only = false;
    bool has_failed = false;
  };
  struct plant_work {
    std::string bindings;  // with the generation
    int scans_left = 0;
    timestamp known_until;  // as in SendAgain
    std::deque<queued_hold> queue;
    std::string cursor;  // to store once the queue is empty; empty if the holds are not repeated
    std::string secret_changes = {};  // as in that cursor
  };
  struct seen_plant {
    std::pair<std::uint32_t, std::uint64_t> version;  // generation and sequence of the set
    endpoint_set::StateT set;
    plant_work work;
  };
  result<void> scan(const std::string& plant, const actor_view& set_view, plant_work& work);
  result<void> enqueue(const std::string& plant, const endpoint_set::StateT& set, bool repeats,
                       plant_work& work);
  void send_queued(const std::string& plant, plant_work& work);
  result<void> send(const std::string& plant, queued_hold& one, timestamp known_until);

  blocking_engine& engine_;
  const std::uint64_t node_;
  std::map<std::string, seen_plant> seen_;
};

}  // namespace millrace::endpoints
