// Parts that have been taken out of their assembly. Their links stay, because the order may be
// closed, and a hold on the part should still reach what it was once in.
#pragma once

#include <memory>

#include "actors/inventory/genealogy.hpp"
#include "nodes/gateway/domain/read_group.hpp"

namespace millrace::gateway {

/// Moves the edges of such parts from an upward genealogy's `edges` to its `removed`, once the
/// reads have ended. `inputs` must outlive them.
void set_removed_parts_aside(read_group& reads, actors::genealogy_result& inputs);

}  // namespace millrace::gateway
