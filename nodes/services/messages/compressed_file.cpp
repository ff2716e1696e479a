// A whole file shrinks to about an eighth. Single messages would not, since they share most of
// their text with their neighbours.
#include "nodes/services/messages/compressed_file.hpp"

#include <zstd.h>

#include <fstream>
#include <memory>

#include "cluster/base/durable_file.hpp"

namespace millrace::messages {
namespace {

constexpr std::uint64_t original_bytes_max = 64 << 20;  // a damaged header may claim any size
constexpr std::uint64_t zstd_header_bytes = 18;

std::optional<std::string> first_bytes(const std::filesystem::path& file, std::uint64_t count) {
  std::error_code missing;
  const auto size = std::filesystem::file_size(file, missing);
  if (missing) return std::nullopt;
  std::string content(std::min<std::uint64_t>(size, count), '\0');
  if (!std::ifstream(file, std::ios::binary).read(content.data(), std::ssize(content)))
    return std::nullopt;
  return content;
}

std::optional<std::uint64_t> size_in_header(const std::optional<std::string>& frame) {
  if (!frame) return std::nullopt;
  const std::uint64_t size = ZSTD_getFrameContentSize(frame->data(), frame->size());
  if (size > original_bytes_max) return std::nullopt;  // includes zstd's error values
  return size;
}

}  // namespace

result<void> compress_file(const std::filesystem::path& from, const std::filesystem::path& to) {
  const auto content = first_bytes(from, original_bytes_max + 1);
  const std::unique_ptr<ZSTD_CCtx, decltype(&ZSTD_freeCCtx)> zstd(ZSTD_createCCtx(), ZSTD_freeCCtx);
  const error failed{"disk.failed", from.string() + " cannot be compressed"};
  if (!content || content->size() > original_bytes_max || !zstd) return failed;
  ZSTD_CCtx_setParameter(zstd.get(), ZSTD_c_compressionLevel, 1);
  ZSTD_CCtx_setParameter(zstd.get(), ZSTD_c_checksumFlag, 1);
  const auto capacity = ZSTD_compressBound(content->size());
  const auto frame = std::make_unique_for_overwrite<char[]>(capacity);
  const auto size =
      ZSTD_compress2(zstd.get(), frame.get(), capacity, content->data(), content->size());
  if (ZSTD_isError(size) != 0) return failed;
  if (auto written = replace_file(to, {frame.get(), size}); !written) return written;
  // A start takes the time of the last message from the file, and the clock may have been set back.
  std::error_code ignored;
  if (const auto written = std::filesystem::last_write_time(from, ignored); !ignored)
    std::filesystem::last_write_time(to, written, ignored);
  std::filesystem::remove(from, ignored);  // else the next start does
  return {};
}

std::optional<std::uint64_t> original_size(const std::filesystem::path& file) {
  return size_in_header(first_bytes(file, zstd_header_bytes));
}

std::optional<std::string> read_compressed(const std::filesystem::path& file) {
  const auto frame = first_bytes(file, ZSTD_compressBound(original_bytes_max));
  const auto size = size_in_header(frame);
  if (!frame || !size) return std::nullopt;
  std::string content(*size, '\0');
  if (ZSTD_decompress(content.data(), *size, frame->data(), frame->size()) != *size)
    return std::nullopt;
  return content;
}

}  // namespace millrace::messages
