// Three durable steps: stage the file, write its marker, rename the file into the folder. A marker
// with a staged file means that only the rename is missing; a marker alone means "published".
#include "nodes/compat/output_folder.hpp"

#include "cluster/base/durable_file.hpp"
#include "nodes/adapters/kit/files/folders.hpp"

namespace millrace::documents {

namespace fs = std::filesystem;

result<void> output_folder::publish(const std::string& name, std::string_view content) {
  const auto records = directory_ / ".millrace";
  const auto staged = records / (name + ".tmp");
  const auto marker = records / (name + ".sent");
  std::error_code failure;
  const auto failed = [&] {
    return error{"disk.failed",
                 "Cannot write to " + directory_.string() + ": " + failure.message() + '.'};
  };
  fs::create_directory(records, failure);
  if (failure) return failed();
  if (!fs::exists(marker, failure)) {
    if (failure) return failed();
    if (auto written = replace_file(staged, content); !written) return written;
    // Readable for those who may read the folder. Shares without permissions refuse this.
    const auto mode = fs::status(directory_, failure).permissions() & static_cast<fs::perms>(0666);
    if (!failure) fs::permissions(staged, mode, failure);
    if (auto written = replace_file(marker, ""); !written) return written;
  }
  if (fs::exists(staged, failure)) fs::rename(staged, directory_ / name, failure);
  if (failure) return failed();
  forget_old(records);
  return sync_directory(directory_);
}

void output_folder::forget_old(const fs::path& records) {
  using namespace std::chrono_literals;
  const auto now = std::chrono::steady_clock::now();
  if (now < next_cleanup_) return;
  next_cleanup_ = now + 24h;
  const auto files = files_in(records);
  if (!files) return;
  const auto limit = fs::file_time_type::clock::now() - 14 * 24h;  // deliveries retry for 3 days
  std::error_code failure;
  for (const auto& file : *files)
    if (file.extension() == ".sent" && fs::last_write_time(file, failure) < limit && !failure)
      fs::remove(file, failure);
}

}  // namespace millrace::documents
