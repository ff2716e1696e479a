// A missing folder is an error and is never created, because it may be a share that is not mounted
// yet.
#include "nodes/adapters/folder/folder_transport.hpp"

#include <sys/stat.h>

#include <filesystem>
#include <fstream>

#include "cluster/base/durable_file.hpp"
#include "nodes/adapters/folder/file_transport.hpp"
#include "nodes/adapters/kit/files/folders.hpp"

namespace millrace::transports::folder {
namespace {

error refusal_of(const std::string& action, const std::error_code& why) {
  return {"disk.failed", "Cannot " + action + ": " + why.message() + '.'};
}

class local_store final : public file_store {
 public:
  /// With an output folder, files are written durably, and for those who may read that folder.
  explicit local_store(std::string output_folder) : output_folder_(std::move(output_folder)) {}

  result<std::vector<std::string>> list(const std::string& folder) override {
    const auto files = documents::files_in(folder);
    if (!files) return files.error();
    std::vector<std::string> names;
    for (const auto& file : *files) names.push_back(file.filename().string());
    return names;
  }

  result<std::optional<file_version>> find(const std::string& path) override {
    constexpr std::int64_t ns_per_s = 1'000'000'000;
    struct stat status {};
    const int failure = ::stat(path.c_str(), &status) == 0 ? 0 : errno;
    if (failure != 0 && failure != ENOENT)
      return refusal_of("look for " + path, {failure, std::generic_category()});
    if (failure != 0 || !S_ISREG(status.st_mode)) return std::optional<file_version>();
    return std::optional(file_version{status.st_mtim.tv_sec * ns_per_s + status.st_mtim.tv_nsec,
                                      static_cast<std::uint64_t>(status.st_size)});
  }

  result<std::string> read(const std::string& path) override {
    return documents::read_document_file(path);
  }

  result<void> write(const std::string& path, std::string_view content) override {
    namespace fs = std::filesystem;
    if (output_folder_.empty()) {
      if (std::ofstream(path, std::ios::binary) << content << std::flush) return {};
      return error{"disk.failed", "Cannot write " + path + '.'};
    }
    if (auto written = replace_file(path, content); !written) return written;
    std::error_code ignored;  // shares without permissions refuse this
    const auto mode =
        fs::status(output_folder_, ignored).permissions() & static_cast<fs::perms>(0666);
    if (!ignored) fs::permissions(path, mode, ignored);
    return {};
  }

  result<void> rename(const std::string& from, const std::string& to) override {
    return documents::move_file(from, to);
  }

  result<void> remove(const std::string& path) override {
    std::error_code failure;
    std::filesystem::remove(path, failure);
    return failure ? refusal_of("delete " + path, failure) : result<void>();
  }

  result<void> make_folder(const std::string& path) override {
    std::error_code failure;
    std::filesystem::create_directory(path, failure);
    return failure ? refusal_of("write to " + folder_of(path), failure) : result<void>();
  }

  bool has_writer(const std::string& path) override { return documents::has_writer(path); }
  result<void> sync(const std::string& folder) override { return sync_directory(folder); }
  [[nodiscard]] bool is_remote() const override { return false; }

 private:
  const std::string output_folder_;
};

}  // namespace

transports::transport transport() {
  auto out = transport_over([](const connectors::endpoint_context& endpoint,
                               store_use use) -> result<std::unique_ptr<file_store>> {
    const auto& settings = endpoint.settings;
    if (const auto valid = documents::validate_file_settings(settings); !valid)
      return valid.error();
    return std::unique_ptr<file_store>(std::make_unique<local_store>(
        use == store_use::sending ? settings.text("output_directory") : ""));
  });
  out.name = "file";
  out.summary = "Reads and writes files in folders of the node.";
  out.check = documents::check_folders;
  return out;
}

}  // namespace millrace::transports::folder
