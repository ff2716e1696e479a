// Each thread keeps its zstd contexts, which cost more to create than a small entry to compress.
#include "cluster/raft/payload_compression.hpp"

#include <zstd.h>

#include "cluster/base/check.hpp"
#include "cluster/raft/log_entry.hpp"

namespace millrace {

shared_bytes compress_payload(bytes_view payload) {
  constexpr std::size_t payload_bytes_min = 256;
  // Level -1 leaves literals as they are. A Huffman table pays only in larger entries.
  const int level = payload.size() < 8 * 1024 ? -1 : 1;
  if (payload.size() < payload_bytes_min || payload.size() > entry_bytes_max) return nullptr;
  thread_local const std::unique_ptr<ZSTD_CCtx, decltype(&ZSTD_freeCCtx)> zstd(ZSTD_createCCtx(),
                                                                               ZSTD_freeCCtx);
  check(zstd != nullptr);
  const auto capacity = payload.size() - payload.size() / 8;
  const auto frame = std::make_unique_for_overwrite<std::uint8_t[]>(capacity);
  const auto size =
      ZSTD_compressCCtx(zstd.get(), frame.get(), capacity, payload.data(), payload.size(), level);
  if (ZSTD_isError(size) != 0) return nullptr;
  return std::make_shared<const bytes>(frame.get(), frame.get() + size);
}

std::optional<std::size_t> decompressed_size(bytes_view frame) {
  const auto size = ZSTD_getFrameContentSize(frame.data(), frame.size());
  if (size > entry_bytes_max) return std::nullopt;  // includes zstd's error values
  return size;
}

shared_bytes decompress_payload(bytes_view frame) {
  const auto size = decompressed_size(frame);
  if (!size) return nullptr;
  thread_local const std::unique_ptr<ZSTD_DCtx, decltype(&ZSTD_freeDCtx)> zstd(ZSTD_createDCtx(),
                                                                               ZSTD_freeDCtx);
  check(zstd != nullptr);
  auto payload = std::make_shared<bytes>(*size);
  if (ZSTD_decompressDCtx(zstd.get(), payload->data(), *size, frame.data(), frame.size()) != *size)
    return nullptr;
  return payload;
}

}  // namespace millrace
