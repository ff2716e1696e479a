// Written and synced beside the old one, then renamed, then the directory is synced.
#include "cluster/base/durable_file.hpp"

#include <fcntl.h>
#include <unistd.h>

#include <cerrno>
#include <cstring>
#include <system_error>

namespace millrace {

namespace {

namespace fs = std::filesystem;

error failed(const fs::path& path, int why) {
  return error{"disk.failed", path.string() + ": " + std::strerror(why)};
}

/// 0, or what went wrong.
int write_all(int fd, std::string_view text) {
  while (!text.empty()) {
    const auto n = ::write(fd, text.data(), text.size());
    if (n < 0 && errno == EINTR) continue;
    if (n <= 0) return n == 0 ? ENOSPC : errno;
    text.remove_prefix(static_cast<std::size_t>(n));
  }
  return ::fsync(fd) == 0 ? 0 : errno;
}

}  // namespace

result<void> sync_directory(const fs::path& directory) {
  const int fd = ::open(directory.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC);
  if (fd < 0) return failed(directory, errno);
  const int why = ::fsync(fd) == 0 ? 0 : errno;
  ::close(fd);
  return why == 0 ? result<void>() : failed(directory, why);
}

result<void> make_directory(const fs::path& directory) {
  const auto whole = fs::absolute(directory / ".").parent_path();  // without a slash at the end
  std::error_code ec;
  if (fs::is_directory(whole, ec)) return {};
  if (whole.has_parent_path() && whole != whole.parent_path())
    if (auto ok = make_directory(whole.parent_path()); !ok) return ok;
  fs::create_directory(whole, ec);
  if (ec) return error{"directory.refused", whole.string() + ": " + ec.message()};
  return sync_directory(whole.parent_path());
}

result<void> replace_file(const fs::path& file, std::string_view text) {
  auto fresh = file;
  fresh += ".new";
  const int fd = ::open(fresh.c_str(), O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600);
  if (fd < 0) return failed(fresh, errno);
  const int why = write_all(fd, text);
  ::close(fd);
  if (why != 0) return failed(fresh, why);
  if (::rename(fresh.c_str(), file.c_str()) != 0) return failed(file, errno);
  return sync_directory(fs::absolute(file).parent_path());
}

}  // namespace millrace
