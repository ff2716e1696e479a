// What a command can reach without naming it: an order's components, work centers and outputs, a
// lot's material, and a material's bill of materials and routing.
#pragma once

#include <map>

#include "nodes/services/endpoints/blocking_engine.hpp"

namespace millrace::endpoints {

struct actor_links {
  std::string material = {};                   // of an order or a lot
  std::string planned_lot = {};                // of an order's output
  std::string location = {};                   // a material's default
  std::vector<std::string> components = {};    // materials, with their alternatives
  std::vector<std::string> work_centers = {};  // one for each operation, which may be empty
  std::vector<std::string> output_lots = {};
  bool has_more_outputs = false;  // than `output_lots` lists
  bool spreads_hold = false;      // what is made from this lot may be held
  bool backflushes = false;       // the order's reports take stock of its components
  bool is_complete = true;        // false if the actor, or a part of it, could not be read
};

using actor_name = std::pair<std::string, std::string>;  // kind and id

/// Remembers what it has read, so it must not outlive a command. One thread at a time.
class link_reader {
 public:
  link_reader(blocking_engine& engine, std::string plant)
      : engine_(engine), plant_(std::move(plant)) {}

  /// Reads these actors at the same time.
  void prefetch(std::span<const actor_name> actors);
  /// For an order, a batch or a material. One that does not exist has no links.
  [[nodiscard]] const actor_links& of(const actor_name& actor);

 private:
  blocking_engine& engine_;
  std::string plant_;
  std::map<actor_name, actor_links> known_;
};

}  // namespace millrace::endpoints
