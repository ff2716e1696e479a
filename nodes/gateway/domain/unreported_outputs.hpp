// Finds the outputs that a recall omits because nobody reported which lot of a recalled material
// their orders used: the material was not reported at all, or a backflush chose another lot where a
// recalled one lay. The orders come from the index `unreported`.
#pragma once

#include "actors/quality/doubts/unreported_outputs.hpp"
#include "nodes/gateway/domain/read_group.hpp"

namespace millrace::gateway {

/// The referenced values must outlive the reads.
using unreported_query = actors::doubts::unreported_query;

/// Adds a reason to `gaps` for each such output, then calls `then`. `reads` must be idle.
void find_unreported_outputs(const std::shared_ptr<read_group>& reads, unreported_query query,
                             std::set<std::string>& gaps, std::function<void()> then);

}  // namespace millrace::gateway
