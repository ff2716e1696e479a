// Reads the replicated evidence about a plant's external systems.
#pragma once

#include "actors/quality/doubts/systems.hpp"
#include "nodes/gateway/domain/read_group.hpp"

namespace millrace::gateway {

/// `out.plant` names the plant. `out` must outlive the reads, here and below.
void read_systems(read_group& reads, actors::doubts::plant_systems& out);
/// In the same round of reads as `read_systems`.
void read_history_start(read_group& reads, actors::doubts::plant_systems& out);

/// Adds the connection if `systems` lacks it.
actors::doubts::connection& input_named(actors::doubts::plant_systems& systems,
                                        const std::string& endpoint);

}  // namespace millrace::gateway
