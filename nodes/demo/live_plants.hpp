// What the default demo leaves running for the console.
// Two plants keep producing, and there are problems to resolve.
#pragma once

#include "nodes/demo/world.hpp"

namespace millrace::demo {

/// Continues the scenario `discrete`. Its systems replace that scenario's.
[[nodiscard]] result<scenario> live_plants_scenario();
/// Releases a new order or executes the last one, in alternating plants. Count `step` up from 0.
/// Rejections are ignored, because the user may have held the material or paused the plant.
void advance_production(world& w, std::uint64_t step);
/// Gives the cluster a new key for signing recall drills, and writes its public part to
/// drill-key.pub. Error: demo.not_started.
[[nodiscard]] result<void> install_drill_key(world& w);
/// Connects the systems by endpoints that the user can open and change, and adds an input with
/// some messages to replay. Error: demo.not_started.
[[nodiscard]] result<void> install_endpoints(world& w, const std::vector<scenario_system>& systems);

}  // namespace millrace::demo
