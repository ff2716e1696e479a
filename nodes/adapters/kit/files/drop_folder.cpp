// The folder is the cursor. After a crash or failover, the files in .processing/ are read again
// from their start, and the records that were committed count as duplicates.
#include "nodes/adapters/kit/files/drop_folder.hpp"

#include <fnmatch.h>

#include <algorithm>
#include <fstream>

#include "nodes/common/wall_clock.hpp"
#include "nodes/tables/output.hpp"
#include "schemas/text.hpp"

namespace millrace::documents {
namespace {

namespace fs = std::filesystem;

constexpr std::size_t page_records_max = 200;
constexpr std::size_t page_bytes_max = 8U << 20U;
constexpr std::size_t file_name_bytes_max = 200;  // leaves room for our prefixes and suffixes
constexpr std::string_view claim_folder = ".processing";
constexpr std::string_view unread_format = "unread: ";

/// The file's name in a form that is valid in messages and in the archive.
std::string portable_name(const fs::path& file) {
  auto name = file.filename().string();
  if (name.size() > file_name_bytes_max) name.erase(0, name.size() - file_name_bytes_max);
  if (!is_utf8(name))
    std::ranges::replace_if(
        name, [](unsigned char c) { return c > 127; }, '_');
  return name;
}

}  // namespace

drop_folder_input::drop_folder_input(connectors::endpoint_context served)
    : endpoint_(std::move(served)), directory_(endpoint_.settings.text("directory")) {}

std::optional<drop_folder_input::file_version> drop_folder_input::version_of(const path& file) {
  std::error_code failure;
  const file_version version{fs::last_write_time(file, failure), fs::file_size(file, failure)};
  return failure ? std::nullopt : std::optional(version);
}

result<void> drop_folder_input::scan() {
  if (auto interrupted = files_in(claims()); interrupted && !interrupted->empty()) {
    std::ranges::sort(*interrupted);
    candidates_.assign(interrupted->begin(), interrupted->end());
    return {};
  }
  const auto files = files_in(directory_);
  if (!files) return files.error();
  const auto pattern = endpoint_.settings.text("pattern");
  const auto now = clock::now();
  std::map<path, sighting> present;
  std::vector<std::pair<fs::file_time_type, path>> by_age;
  for (const auto& file : *files) {
    const auto name = file.filename().string();
    if (!is_final_name(name) || ::fnmatch(pattern.c_str(), name.c_str(), FNM_CASEFOLD) != 0)
      continue;
    const auto version = version_of(file);
    if (!version) continue;
    const auto before = seen_.find(file);
    const bool unchanged = before != seen_.end() && before->second.version == *version;
    present.emplace(file, unchanged ? before->second : sighting{*version, now, scanned_at_});
    by_age.emplace_back(version->modified, file);
  }
  seen_ = std::move(present);
  scanned_at_ = now;
  std::ranges::sort(by_age);
  for (auto& entry : by_age) candidates_.push_back(std::move(entry.second));
  return {};
}

bool drop_folder_input::is_finished(const path& file) {
  const auto& settings = endpoint_.settings;
  auto& seen = seen_[file];
  const auto unchanged_for = [&](const char* setting) {
    return scanned_at_ - seen.since >= std::chrono::milliseconds(settings.integer(setting));
  };
  std::error_code failure;
  if (settings.text("ready") == "marker" && !fs::exists(file.string() + ".done", failure))
    return false;
  if (settings.text("ready") == "stable") {
    if (!unchanged_for("settle_ms")) return false;
    if (!seen.cut_off) {
      const auto content = read_document_file(file);
      seen.cut_off = content ? !is_complete(*content) : content.error().code != "file.too_large";
    }
    if (seen.cut_off && !unchanged_for("incomplete_ms")) return false;
  }
  return !has_writer(file) && version_of(file) == seen.version;
}

result<void> drop_folder_input::claim(const path& file) {
  const auto location =
      claims() / (std::to_string(gateway::wall_clock().micros()) + '-' + portable_name(file));
  std::error_code ignored;  // `move_file` reports a missing folder
  fs::create_directory(directory_ / claim_folder, ignored);
  if (auto moved = move_file(file, location); !moved) return moved;
  fs::remove(file.string() + ".done", ignored);
  seen_.erase(file);
  load(location);
  return {};
}

fs::path drop_folder_input::claims() const {
  return directory_ / claim_folder / (endpoint_.plant + '.' + endpoint_.name);
}

void drop_folder_input::load(const path& location) {
  const auto claimed_name = location.filename().string();
  claimed_.push_back({location, claimed_name.substr(claimed_name.find('-') + 1)});
  auto& file = claimed_.back();
  // A marker that a crash left behind would vouch for the next file of this name.
  if (std::error_code ignored; !version_of(directory_ / file.name))
    fs::remove(directory_ / (file.name + ".done"), ignored);
  auto content = read_document_file(location);
  if (!content)
    return file.records.push_back(
        {claimed_name, {}, file.name, std::string(unread_format) + content.error().detail});
  connectors::pushed_message message{std::move(*content), {}, file.name};
  if (auto records = split(message)) {
    if (endpoint_.settings.text("ready") == "stable" && !records->empty() &&
        !is_complete(message.body))
      if (const auto kept = doubt(records->back()); !kept)
        return file.records.push_back(
            {claimed_name, {}, file.name, std::string(unread_format) + kept.error().detail});
    std::ranges::move(*records, std::back_inserter(file.records));
  } else {
    file.records.push_back({{}, std::move(message.body), file.name});
  }
}

result<connectors::input_page> drop_folder_input::poll(const std::string& cursor) {
  connectors::input_page page{{}, cursor};
  if (directory_.empty()) return page;
  if (const auto retired = retire_finished(); !retired) return retired.error();
  const auto previous_scan = scanned_at_;
  if (claimed_.empty() && candidates_.empty())
    if (const auto scanned = scan(); !scanned) return scanned.error();
  // A poll that only finishes earlier work, as after a failure, has not looked for new files.
  if (scanned_at_ == previous_scan) page.unread_since = scanned_at_;
  std::size_t size = 0;
  const auto full = [&] {
    return page.records.size() >= page_records_max || size > page_bytes_max;
  };
  for (std::size_t next = 0; !full() && (next < claimed_.size() || !candidates_.empty());) {
    if (next < claimed_.size()) {
      for (const auto& record : claimed_[next++].records) {
        if (full()) break;
        page.records.push_back(record);
        size += record.content.size();
      }
      continue;
    }
    const auto file = std::move(candidates_.front());
    candidates_.pop_front();
    if (file.parent_path() == claims()) {
      if (version_of(file)) load(file);
    } else if (is_finished(file)) {
      if (const auto taken = claim(file); !taken) return taken.error();
    }
  }
  page.more = full();
  // A file that is only waiting for `settle_ms` may be complete, and a recall must wait for it.
  const std::chrono::milliseconds settle(endpoint_.settings.integer("settle_ms"));
  if (endpoint_.settings.text("ready") == "stable")
    for (const auto& [file, seen] : seen_)
      if (scanned_at_ - seen.since < settle)
        page.unread_since = std::min(page.unread_since.value_or(seen.absent_at), seen.absent_at);
  return page;
}

result<void> drop_folder_input::acknowledge(const connectors::input_page& /*page*/,
                                            std::span<const connectors::record_outcome> outcomes) {
  for (auto& file : claimed_) {
    for (; !outcomes.empty() && !file.records.empty(); outcomes = outcomes.subspan(1)) {
      if (outcomes.front().status == connectors::record_status::rejected)
        file.rejections +=
            tables::single_line(file.records.front().source + ": " + outcomes.front().reason) +
            '\n';
      file.records.pop_front();
    }
  }
  return retire_finished();
}

result<void> drop_folder_input::retire_finished() {
  for (; !claimed_.empty() && claimed_.front().records.empty(); claimed_.pop_front()) {
    const auto& file = claimed_.front();
    if (!version_of(file.location)) continue;  // another leader has finished it
    const std::string outcome = file.rejections.empty() ? "archive" : "error";
    path folder = endpoint_.settings.text(outcome + "_directory");
    if (folder.empty()) folder = directory_ / outcome;
    auto target = folder / file.name;
    if (version_of(target)) target = folder / file.location.filename();
    if (auto moved = move_file(file.location, target); !moved) return moved;
    // Only a copy: the endpoint keeps the rejected records and their reasons.
    if (!file.rejections.empty()) std::ofstream(target.string() + ".error.txt") << file.rejections;
  }
  return {};
}

result<connectors::mapped_record> drop_folder_input::map(const connectors::input_record& record) {
  if (record.content.empty() && record.format.starts_with(unread_format))
    return rejection(record.format.substr(unread_format.size()));
  return translate(record);
}

}  // namespace millrace::documents
