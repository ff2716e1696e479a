// A missing drop folder is an error and is never created, because it may be a share that is not
// mounted yet.
#include <fcntl.h>
#include <sys/vfs.h>
#include <unistd.h>
#include <csignal>
#include "nodes/tables/decoder.hpp"

#include <algorithm>
#include <fstream>
#include <set>

#include "nodes/adapters/kit/files/folders.hpp"
#include "nodes/adapters/kit/value_reader.hpp"
#include "schemas/text.hpp"

namespace millrace::documents {
namespace {

constexpr const char* folder_setting_names[] = {"directory", "archive_directory", "error_directory",
                                                "output_directory", "reply_directory"};

}  // namespace

std::vector<connectors::setting> drop_folder_settings() {
  constexpr auto integer = connectors::setting_type::integer;
  std::vector<connectors::setting> all{
      {.name = "directory", .help = "Drop folder to read. Without it, input is by HTTP only."},
      {.name = "pattern", .default_value = "*", .help = "File names to take, as a shell pattern."},
      {.name = "archive_directory", .help = "For processed files. Default: `directory`/archive."},
      {.name = "error_directory",
       .help = "For files with a rejected record. Default: `directory`/error."},
      {.name = "ready",
       .default_value = "stable",
       .help = "When a file is finished: it stops changing, it gets its final name, or NAME.done "
               "appears.",
       .choices = {"stable", "rename", "marker"}},
      {.name = "settle_ms",
       .type = integer,
       .default_value = "2000",
       .help = "With `stable`: how long a file must stay unchanged."},
      {.name = "incomplete_ms",
       .type = integer,
       .default_value = "60000",
       .help = "With `stable`: the same for a file that looks truncated."},
      {.name = "poll_interval_ms",
       .type = integer,
       .default_value = "1000",
       .help = "Time between scans of the folder.",
       .min = 10},
      {.name = "encoding",
       .help = "Encoding of files that are not UTF-8 and do not declare one, e.g. windows-1252."}};
  for (auto& one : connectors::value_settings()) all.push_back(std::move(one));
  return all;
}

result<void> validate_reading_settings(const connectors::setting_values& settings) {
  if (const auto encoding = settings.text("encoding");
      !encoding.empty() && !tables::is_encoding(encoding))
    return error{"config.invalid", "The encoding " + encoding + " is not known."};
  return connectors::validate_value_settings(settings);
}

result<void> validate_file_settings(const connectors::setting_values& settings) {
  std::set<std::filesystem::path> used;
  for (const std::string name : folder_setting_names) {
    const std::filesystem::path folder = settings.text(name);
    if (folder.empty()) continue;
    if (!folder.is_absolute())
      return error{"config.invalid", '`' + name + "` must be an absolute path."};
    if (!used.insert((folder / "").lexically_normal()).second)
      return error{"config.invalid", '`' + name + "` must differ from the other folders."};
  }
  return validate_reading_settings(settings);
}

std::vector<connectors::check_result> check_folders(const connectors::endpoint_context& endpoint) {
  using verdict = connectors::check_result::verdict;
  std::vector<connectors::check_result> out;
  for (const auto* name : folder_setting_names) {
    const auto folder = endpoint.settings.text(name);
    if (folder.empty()) continue;
    const int failure = ::access((folder + "/.").c_str(), R_OK | W_OK | X_OK) == 0 ? 0 : errno;
    const auto finding =
        failure == 0 ? "readable and writable" : std::generic_category().message(failure);
    out.push_back(
        {name, failure == 0 ? verdict::passed : verdict::failed, folder + ": " + finding});
  }
  return out;
}

bool is_final_name(const std::string& name) {
  const auto folded = fold_case(name);
  for (const auto* suffix :
       {".tmp", ".temp", ".part", ".partial", ".filepart", ".crdownload", ".lock", ".done", "~"})
    if (folded.ends_with(suffix)) return false;
  return !name.starts_with('.') && !name.starts_with('~');
}

bool has_writer(const std::filesystem::path& file) {
  const int fd = ::open(file.c_str(), O_RDONLY | O_CLOEXEC | O_NONBLOCK | O_NOFOLLOW);
  if (fd < 0) return errno == EWOULDBLOCK;
  struct statfs volume {};
  // NFS and SMB clients refuse leases with EAGAIN for other reasons too.
  constexpr std::uint32_t remote[] = {0x6969, 0xFF534D42, 0xFE534D42};
  const bool local = ::fstatfs(fd, &volume) == 0 &&
                     std::ranges::count(remote, static_cast<std::uint32_t>(volume.f_type)) == 0;
  // A broken lease raises SIGIO, which would end the process. SIGURG is ignored by default.
  const bool busy = local && ::fcntl(fd, F_SETSIG, SIGURG) == 0 &&
                    ::fcntl(fd, F_SETLEASE, F_RDLCK) != 0 && errno == EAGAIN;
  ::close(fd);
  return busy;
}

result<std::string> read_document_file(const std::filesystem::path& file) {
  std::error_code failure;
  const auto size = std::filesystem::file_size(file, failure);
  if (failure) return error{"file.unreadable", "Cannot read the file: " + failure.message() + '.'};
  if (size > file_bytes_max)
    return error{"file.too_large", "The file is larger than 64 MiB. Split it."};
  std::string content(size, '\0');
  std::ifstream in(file, std::ios::binary);
  if (!in.read(content.data(), static_cast<std::streamsize>(size)))
    return error{"file.unreadable", "Cannot read the file. Check its permissions."};
  return content;
}

result<std::vector<std::filesystem::path>> files_in(const std::filesystem::path& folder) {
  std::vector<std::filesystem::path> out;
  std::error_code failure;
  std::error_code vanished;
  for (std::filesystem::directory_iterator entry(folder, failure), end; !failure && entry != end;
       entry.increment(failure))
    if (!entry->is_symlink(vanished) && entry->is_regular_file(vanished))
      out.push_back(entry->path());
  if (failure)
    return error{"file.unreadable",
                 "Cannot list " + folder.string() + ": " + failure.message() + '.'};
  return out;
}

result<void> move_file(const std::filesystem::path& from, const std::filesystem::path& to) {
  std::error_code failure;
  std::filesystem::create_directory(to.parent_path(), failure);
  if (!failure) std::filesystem::rename(from, to, failure);
  if (failure == std::errc::cross_device_link && std::filesystem::copy_file(from, to, failure))
    std::filesystem::remove(from, failure);
  if (!failure) return {};
  return error{"disk.failed", "Cannot move a file to " + to.parent_path().string() + ": " +
                                  failure.message() + '.'};
}

}  // namespace millrace::documents
