// Reads what a pure search for doubts asks for. See actors/quality/doubts/records.hpp.
#pragma once

#include "actors/quality/doubts/records.hpp"
#include "nodes/gateway/domain/read_group.hpp"

namespace millrace::gateway {

/// Adds the reads that `known` wants now. It must live until `reads` has run.
void read_wanted(read_group& reads, actors::doubts::records& known);
/// Calls `search` now, and again after each round of reads until `known` suffices. That is so when
/// `reads` has run. `known` must live until then.
void feed_search(read_group& reads, actors::doubts::records& known,
                 const std::function<void()>& search);

}  // namespace millrace::gateway
