// The manifest says `incomplete` from before the first change until the files have been read back,
// so that `apply` never takes half an export for a whole one.
#include "nodes/cli/config_files/file_export.hpp"

#include <algorithm>
#include <fstream>

#include "nodes/cli/config_files/file_text.hpp"
#include "nodes/cli/config_files/item_checks.hpp"
#include "nodes/common/path.hpp"
#include "schemas/text.hpp"

namespace millrace::cli::config_files {
namespace {

namespace fs = std::filesystem;
using file_groups = std::map<std::string, file_group>;

result<void> check_exportable(const configuration& config, const connector_catalogue& connectors) {
  std::vector<finding> faults;
  std::set<std::string> folded;
  for (const auto& [key, item] : config.items) {
    for (const auto& why : credential_faults(key, item, connectors))
      faults.push_back({key.path(), why});
    if (key.type == item_type::endpoint && !gateway::is_plant_name(key.name))
      faults.push_back({key.path(), "the name cannot be a file name"});
    if ((key.type == item_type::plant || key.type == item_type::endpoint) &&
        !folded.insert(fold_case(key.path())).second)
      faults.push_back(
          {key.path(),
           "another name differs only in letter case, so Windows would keep one of the two"});
  }
  if (faults.empty()) return {};
  return error{"config.invalid", "The configuration cannot be exported.", faults};
}

/// The manifest that is there; an empty one for a directory that has no configuration yet.
result<directory_manifest> earlier_manifest(const fs::path& directory) {
  std::error_code ignored;
  if (fs::exists(directory / manifest_file, ignored)) return read_manifest(directory);
  for (const auto* name : {rules_file, clients_file, "plants"})
    if (fs::exists(directory / name, ignored))
      return error{"config.invalid",
                   (directory / name).string() +
                       " exists and is not from an export. Choose another directory."};
  return directory_manifest{false};
}

directory_manifest next_manifest(directory_manifest earlier, const configuration& config) {
  std::erase_if(earlier.node_file, [&](const auto& entry) {
    return config.scope.whole_cluster || entry.starts_with("rules/") ||
           std::ranges::any_of(config.scope.plants, [&](const auto& plant) {
             return is_at_or_below(entry, "plants/" + plant);
           });
  });
  earlier.node_file.insert(config.node_file.begin(), config.node_file.end());
  return {earlier.whole_cluster || config.scope.whole_cluster, false, earlier.node_file};
}

bool has_same_meaning(const file_group& a, const file_group& b) {
  return std::ranges::equal(a, b, [](const auto& x, const auto& y) {
    return x.first == y.first && comparable_content(x.second) == comparable_content(y.second);
  });
}

class directory_writer {
 public:
  directory_writer(const configuration& config, fs::path directory,
                   const connector_catalogue& connectors)
      : config_(config),
        directory_(std::move(directory)),
        connectors_(connectors),
        wanted_(render_files(config, connectors)) {}

  result<export_report> run(const directory_manifest& earlier, bool prune) {
    const auto stale = stale_files();
    if (!stale) return stale.error();
    error refusal{"config.invalid",
                  "Nothing was written. Apply, correct or delete these, or pass --prune.",
                  compare_earlier_files(earlier)};
    for (const auto& path : *stale)
      refusal.findings.push_back({path, "the cluster has no such item"});
    if (!refusal.findings.empty() && !prune) return refusal;
    auto manifest = next_manifest(earlier, config_);
    auto content = read_back();
    const bool changes = !stale->empty() || !differing(content).empty();
    if (changes) {
      manifest.incomplete = true;
      if (const auto ok = write(manifest_file, render_manifest(manifest)); !ok) return ok.error();
      manifest.incomplete = false;
      for (const auto& path : *stale)
        if (const auto ok = remove(path); !ok) return ok.error();
      content = write_differences();
      if (!content) return content.error();
    }
    if (const auto ok = handle_unused(content->unused, prune); !ok) return ok.error();
    if (changes || manifest != earlier)
      if (const auto ok = write(manifest_file, render_manifest(manifest)); !ok) return ok.error();
    return report_;
  }

 private:
  [[nodiscard]] result<directory_content> read_back() const {
    return read_directory(
        directory_, {},
        config_.scope.whole_cluster ? std::set<std::string>() : config_.scope.plants, {},
        connectors_);
  }

  /// The directory as an earlier export and later edits left it, within the scope of this export.
  [[nodiscard]] result<directory_content> read_earlier(const directory_manifest& earlier) const {
    std::error_code ignored;
    auto plants = config_.scope.whole_cluster ? std::set<std::string>() : config_.scope.plants;
    std::erase_if(
        plants, [&](const auto& one) { return !fs::exists(directory_ / "plants" / one, ignored); });
    if (earlier.incomplete || (!config_.scope.whole_cluster && plants.empty()))
      return directory_content{};
    return read_directory(directory_, earlier, plants, {}, connectors_);
  }

  /// Returns what the export would delete from inside a file, and notes the values that it
  /// replaces. The content of a file with a fault is unknown, so the fault counts as a loss.
  [[nodiscard]] std::vector<finding> compare_earlier_files(const directory_manifest& earlier) {
    const auto content = read_earlier(earlier);
    if (!content) return content.error().findings;
    std::vector<finding> losses;
    for (const auto& [key, item] : content->config.items) {
      const auto* present = config_.find(key);
      if (present == nullptr) {
        // `stale_files` has those with a file of their own.
        if (key.type != item_type::plant && key.type != item_type::endpoint &&
            (key.type != item_type::service_level ||
             item.fields != built_in_service_level(key.name)))
          losses.push_back({key.path(), "the cluster has no such item"});
        continue;
      }
      std::set<std::string> replaced;
      for (const auto& [name, value] : item.fields)
        if (!present->fields.contains(name) || present->fields.at(name) != value)
          replaced.insert(name);
      for (const auto& [name, values] : item.settings) {
        const auto found = present->settings.find(name);
        if (found == present->settings.end() && !values.empty())
          losses.push_back({key.path(), "the cluster's endpoint has no setting " + name});
        else if (found != present->settings.end() &&
                 !std::ranges::equal(values, found->second, {}, comparable_content,
                                     comparable_content))
          replaced.insert(name);
      }
      if (!replaced.empty())
        report_.notes.push_back("Replaced with the cluster's value in " + key.path() + ": " +
                                comma_list(replaced) + '.');
    }
    return losses;
  }

  [[nodiscard]] file_groups differing(const result<directory_content>& content) const {
    if (!content) return wanted_;
    const auto present = render_files(content->config, connectors_);
    auto out = wanted_;
    std::erase_if(out, [&](const auto& group) {
      const auto found = present.find(group.first);
      return found != present.end() && has_same_meaning(found->second, group.second);
    });
    return out;
  }

  /// A second round is for a file that was kept, and refers to a mapping that the first one
  /// changed.
  result<directory_content> write_differences() {
    for (std::size_t round = 0;; ++round) {
      auto content = read_back();
      const auto groups = differing(content);
      if (content && groups.empty()) return content;
      if (round == 2)
        return error{"config.invalid",
                     "The exported files do not read back as the cluster's configuration.",
                     content ? std::vector<finding>{{groups.begin()->first, "differs"}}
                             : content.error().findings};
      for (const auto& [name, group] : groups)
        for (const auto& [path, text] : group)
          if (const auto ok = write(path, text); !ok) return ok.error();
    }
  }

  /// The TOML files of plants and endpoints that the cluster does not have.
  [[nodiscard]] result<std::set<std::string>> stale_files() const {
    std::set<std::string> out;
    const auto folders = entries_of(directory_ / "plants");
    if (!folders) return folders.error();
    for (const auto& folder : *folders) {
      std::error_code ignored;
      if (!config_.scope.covers(folder.filename().string()) || !fs::is_directory(folder, ignored))
        continue;
      auto files = entries_of(folder / "endpoints");
      if (!files) return files.error();
      if (fs::exists(folder / plant_file, ignored)) files->push_back(folder / plant_file);
      const bool gone = !wanted_.contains(relative(folder / plant_file));
      for (const auto& file : *files)
        if (file.extension() == ".toml" ? !wanted_.contains(relative(file))
                                        : gone && is_setting_file(file))
          out.insert(relative(file));
    }
    return out;
  }

  /// NAME.SETTING.json, as an export names it.
  [[nodiscard]] bool is_setting_file(const fs::path& file) const {
    const auto setting = file.stem().extension().string();
    const auto* all = connectors_.list.find("items");
    return (file.extension() == ".json" || file.extension() == ".txt") && !setting.empty() &&
           all != nullptr && std::ranges::any_of(all->items(), [&](const auto& one) {
             return connectors_.type_of(one.text("name"), setting.substr(1)) == "file";
           });
  }

  result<void> handle_unused(const std::vector<fs::path>& files, bool prune) {
    for (const auto& file : files) {
      if (!prune || !is_setting_file(file))
        report_.notes.push_back(file.string() + " is not used.");
      else if (auto ok = remove(relative(file)); !ok)
        return ok;
    }
    return {};
  }

  [[nodiscard]] std::string relative(const fs::path& file) const {
    return file.lexically_relative(directory_).generic_string();
  }

  result<void> write(const std::string& path, const std::string& text) {
    const auto file = directory_ / path;
    const auto temporary = file.parent_path() / ('.' + file.filename().string() + ".new");
    std::error_code failed;
    fs::create_directories(file.parent_path(), failed);
    std::ofstream out(temporary, std::ios::binary | std::ios::trunc);
    out << text;
    out.close();
    if (out) fs::rename(temporary, file, failed);
    if (!out || failed) return error{"file.unreadable", file.string() + " cannot be written."};
    report_.written.insert(path);
    return {};
  }

  /// Also removes the folders that it leaves empty.
  result<void> remove(const std::string& path) {
    std::error_code failed;
    fs::remove(directory_ / path, failed);
    if (failed) return error{"file.unreadable", path + " cannot be removed: " + failed.message()};
    report_.removed.insert(path);
    for (auto folder = fs::path(path).parent_path(); !folder.empty() && !failed;
         folder = folder.parent_path())
      if (!fs::is_symlink(directory_ / folder, failed)) fs::remove(directory_ / folder, failed);
    return {};
  }

  const configuration& config_;
  fs::path directory_;
  const connector_catalogue& connectors_;
  file_groups wanted_;
  export_report report_;
};

}  // namespace

result<export_report> export_files(const configuration& config, const fs::path& directory,
                                   const connector_catalogue& connectors, bool prune) {
  if (const auto ok = check_exportable(config, connectors); !ok) return ok.error();
  const auto earlier = earlier_manifest(directory);
  if (!earlier) return earlier.error();
  if (earlier->incomplete && earlier->whole_cluster && !config.scope.whole_cluster)
    return error{"config.invalid",
                 "An export of the whole cluster was interrupted. Repeat it without --plant."};
  return directory_writer(config, directory, connectors).run(*earlier, prune);
}

}  // namespace millrace::cli::config_files
