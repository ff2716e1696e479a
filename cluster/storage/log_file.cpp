// Plain writes and fdatasync. The file grows in steps, by zeros: a write over blocks that are there
// changes nothing but their content, so its sync is one trip to the disk.
#include "cluster/storage/log_file.hpp"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <cstring>
#include <string>
#include <utility>

#include "cluster/base/durable_file.hpp"

namespace millrace {

namespace {

namespace fs = std::filesystem;

constexpr std::uint64_t growth_bytes = 1024 * 1024;

error failed(const fs::path& path) {
  return error{"disk.failed", path.string() + ": " + std::strerror(errno)};
}

class disk_log_file final : public log_file {
 public:
  disk_log_file(fs::path path, bool read_only) : path_(std::move(path)), read_only_(read_only) {}
  ~disk_log_file() override {
    if (fd_ >= 0) ::close(fd_);
  }
  disk_log_file(const disk_log_file&) = delete;
  disk_log_file& operator=(const disk_log_file&) = delete;

  /// Opens it when it is there by now.
  result<void> find() {
    if (fd_ >= 0) return {};
    fd_ = ::open(path_.c_str(), O_CLOEXEC | (read_only_ ? O_RDONLY : O_RDWR));
    if (fd_ < 0) return errno == ENOENT ? result<void>() : failed(path_);
    struct stat found {};
    if (::fstat(fd_, &found) != 0) return failed(path_);
    size_ = static_cast<std::uint64_t>(found.st_size);
    return {};
  }

  result<bytes> read() override {
    bytes out;
    if (auto ok = find(); !ok) return ok.error();
    if (fd_ < 0) return out;
    struct stat now {};
    if (::fstat(fd_, &now) != 0) return failed(path_);
    out.resize(static_cast<std::size_t>(now.st_size));
    std::size_t have = 0;
    while (have < out.size()) {
      const auto n = ::pread(fd_, out.data() + have, out.size() - have, static_cast<off_t>(have));
      if (n < 0 && errno == EINTR) continue;
      if (n < 0) return failed(path_);
      if (n == 0) break;
      have += static_cast<std::size_t>(n);
    }
    out.resize(have);
    return out;
  }

  result<void> write(std::uint64_t offset, bytes_view content) override {
    if (!named_)
      if (auto ok = name(); !ok) return ok;
    if (offset + content.size() > size_)
      if (auto ok = grow(offset + content.size()); !ok) return ok;
    if (auto ok = put(offset, content); !ok) return ok;
    if (::fdatasync(fd_) != 0) return failed(path_);
    return {};
  }

 private:
  /// Makes the file when there is none. Its name is synced also when it was there: who made it may
  /// have ended before.
  result<void> name() {
    if (fd_ < 0) fd_ = ::open(path_.c_str(), O_CLOEXEC | O_RDWR | O_CREAT | O_EXCL, 0600);
    if (fd_ < 0) return failed(path_);
    auto synced = sync_directory(path_.parent_path());
    named_ = synced.has_value();
    return synced;
  }

  result<void> put(std::uint64_t offset, bytes_view content) {
    while (!content.empty()) {
      const auto n = ::pwrite(fd_, content.data(), content.size(), static_cast<off_t>(offset));
      if (n < 0 && errno == EINTR) continue;
      if (n == 0) errno = ENOSPC;
      if (n <= 0) return failed(path_);
      offset += static_cast<std::uint64_t>(n);
      content = content.subspan(static_cast<std::size_t>(n));
    }
    return {};
  }

  result<void> grow(std::uint64_t least) {
    const bytes zeros(growth_bytes);
    for (; size_ < least; size_ += zeros.size())
      if (auto ok = put(size_, zeros); !ok) return ok;
    if (::fsync(fd_) != 0) return failed(path_);
    return {};
  }

  fs::path path_;
  bool read_only_;
  int fd_ = -1;
  bool named_ = false;  // its name is on the disk
  std::uint64_t size_ = 0;
};

}  // namespace

result<std::unique_ptr<log_file>> open_log_file(const fs::path& path, bool read_only) {
  auto file = std::make_unique<disk_log_file>(path, read_only);
  if (auto ok = file->find(); !ok) return ok.error();
  return std::unique_ptr<log_file>(std::move(file));
}

}  // namespace millrace
