// An entry's payload as one zstd frame, for the journal's rows and for replication. The hash chain
// and backups see the original bytes.
#pragma once

#include <optional>

#include "cluster/storage/write_batch.hpp"

namespace millrace {

/// Null if the payload is too small or too random to be worth it. Any thread.
[[nodiscard]] shared_bytes compress_payload(bytes_view payload);
/// Read from the frame's header. Nothing if that is invalid or exceeds the size of an entry.
[[nodiscard]] std::optional<std::size_t> decompressed_size(bytes_view frame);
/// Null if the frame is invalid. Any thread.
[[nodiscard]] shared_bytes decompress_payload(bytes_view frame);

}  // namespace millrace
