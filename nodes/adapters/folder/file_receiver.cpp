// The folder is the cursor. After a crash or failover, the claimed files are read again from their
// start, and the records that were committed count as duplicates.
//
// A claim is DIRECTORY/.processing/PLANT.ENDPOINT/MICROS-NAME. On a server, whose account often may
// not create folders, it is DIRECTORY/MICROS-NAME.PLANT.ENDPOINT.lock.
#include "nodes/adapters/folder/file_receiver.hpp"

#include <fnmatch.h>

#include <algorithm>
#include <deque>
#include <map>

#include "nodes/adapters/folder/file_names.hpp"
#include "nodes/adapters/kit/files/folders.hpp"
#include "nodes/adapters/kit/translation.hpp"
#include "nodes/common/wall_clock.hpp"

namespace millrace::transports::folder {
namespace {

constexpr std::size_t batch_files_max = 200, batch_bytes_max = 8U << 20U;
constexpr std::size_t claim_owner_bytes_max = 32;
constexpr std::chrono::seconds batch_time_max{1};  // on a server, each file takes round trips

/// The file's name in a form that is valid in messages and in the archive.
std::string portable_name(std::string name) {
  if (name.size() > file_name_bytes_max) name.erase(0, name.size() - file_name_bytes_max);
  return as_utf8(std::move(name));
}

/// Claims are kept apart by endpoint, since several may read one folder with different patterns.
struct claim_place {
  std::string folder, suffix;
};

claim_place claim_place_of(const connectors::endpoint_context& endpoint, bool is_remote) {
  const auto directory = endpoint.settings.text("directory");
  const auto owner = endpoint.plant + '.' + endpoint.name;
  if (!is_remote) return {path_in(directory, ".processing/" + owner), ""};
  const bool fits = owner.size() <= claim_owner_bytes_max;
  return {directory, '.' + (fits ? owner : documents::fingerprint(owner)) + ".lock"};
}

class file_receiver final : public receiver {
 public:
  file_receiver(std::unique_ptr<file_store> store, const connectors::endpoint_context& endpoint,
                completeness_test is_complete)
      : store_(std::move(store)),
        settings_(endpoint.settings),
        is_complete_(std::move(is_complete)),
        directory_(settings_.text("directory")),
        ready_(settings_.text("ready")),
        marker_(settings_.text("marker").empty() ? "{name}.done" : settings_.text("marker")),
        claims_(claim_place_of(endpoint, store_->is_remote())) {}

  result<arrivals> receive(const std::string& position) override {
    arrivals out{.position = position};
    if (directory_.empty()) return out;
    const auto previous_scan = scanned_at_;
    if (const auto filled = fill_batch(); !filled) {
      // A claim may have succeeded unseen, and only a scan finds it. A file that the store refuses
      // is passed over until the next scan.
      if (is_unreachable(filled.error())) start_again();
      return filled.error();
    }
    out.messages = std::exchange(batch_, {});
    out.more = !claimed_.empty() || !candidates_.empty() || is_full(out.messages);
    // A call that only finishes earlier work, as after a failure, has not looked for new files.
    if (scanned_at_ == previous_scan) out.unread_since = scanned_at_;
    // A file that is only waiting for `settle_ms` may be complete, and a recall must wait for it.
    if (ready_ == "stable")
      for (const auto& [name, seen] : seen_)
        if (!is_unchanged_for(seen, "settle_ms"))
          out.unread_since = std::min(out.unread_since.value_or(seen.absent_at), seen.absent_at);
    return out;
  }

  result<void> settle(std::span<const message> messages,
                      std::span<const std::string> rejections) override {
    for (std::size_t i = 0; i < messages.size(); ++i)
      if (auto retired = retire(messages[i], rejections[i]); !retired) {
        start_again();
        return retired;
      }
    return {};
  }

 private:
  using clock = std::chrono::steady_clock;
  struct sighting {
    file_version version;
    clock::time_point since;
    clock::time_point absent_at = {};  // the scan before the first that found this version
    bool cut_off = false;
  };

  static bool is_full(const std::vector<message>& batch) {
    std::size_t size = 0;
    for (const auto& one : batch) size += one.body.size();
    return batch.size() >= batch_files_max || size > batch_bytes_max;
  }

  void start_again() {
    claimed_.clear();
    candidates_.clear();
    batch_.clear();
  }

  result<void> fill_batch() {
    if (batch_.empty() && claimed_.empty() && candidates_.empty())
      if (auto scanned = scan(); !scanned) return scanned;
    const auto due = store_->is_remote() ? clock::now() + batch_time_max : clock::time_point::max();
    while (!is_full(batch_) && (batch_.empty() || clock::now() < due)) {
      if (claimed_.empty() && candidates_.empty()) break;
      auto& queue = claimed_.empty() ? candidates_ : claimed_;
      const auto name = std::move(queue.front());
      queue.pop_front();
      if (auto taken = &queue == &claimed_ ? load(name) : claim_if_finished(name); !taken)
        return taken;
    }
    return {};
  }

  /// Finds the claims of an interrupted run, or else the files that wait, the oldest first.
  result<void> scan() {
    auto names = store_->list(claims_.folder);
    if (names) {
      for (const auto& name : *names)
        if (name.ends_with(claims_.suffix))
          claimed_.push_back(name.substr(0, name.size() - claims_.suffix.size()));
      std::ranges::sort(claimed_);
      if (!claimed_.empty()) return {};
    }
    if (claims_.folder != directory_) names = store_->list(directory_);
    if (!names) return names.error();
    const auto now = clock::now();
    std::map<std::string, sighting> present;
    std::vector<std::pair<std::int64_t, std::string>> by_age;
    for (const auto& name : *names) {
      if (!is_wanted(name)) continue;
      const auto found = version_of(path_in(directory_, name));
      if (!found) return found.error();
      const auto& version = *found;
      if (!version) continue;
      const auto before = seen_.find(name);
      const bool unchanged = before != seen_.end() && before->second.version == *version;
      present.emplace(name, unchanged ? before->second : sighting{*version, now, scanned_at_});
      by_age.emplace_back(version->modified, name);
    }
    // Asking a server about many files takes time, in which the last of them may have changed.
    const auto finished = store_->is_remote() ? clock::now() : now;
    for (auto& [name, seen] : present)
      if (seen.since == now) seen.since = finished;
    seen_ = std::move(present);
    scanned_at_ = now;
    std::ranges::sort(by_age);
    for (auto& entry : by_age) candidates_.push_back(std::move(entry.second));
    return {};
  }

  /// As `find`, but a file about which the store refuses to tell counts as absent.
  result<std::optional<file_version>> version_of(const std::string& path) {
    auto found = store_->find(path);
    if (found || is_unreachable(found.error())) return found;
    return std::optional<file_version>();
  }

  [[nodiscard]] bool is_wanted(const std::string& name) const {
    return documents::is_final_name(name) && !is_marker(name, marker_) &&
           ::fnmatch(settings_.text("pattern").c_str(), name.c_str(), FNM_CASEFOLD) == 0;
  }

  [[nodiscard]] bool is_unchanged_for(const sighting& seen, std::string_view setting) const {
    const std::chrono::milliseconds needed(settings_.integer(setting));
    return std::max(scanned_at_, seen.since) - seen.since >= needed;
  }

  result<bool> is_finished(const std::string& path, sighting& seen) {
    if (ready_ == "marker") {
      const auto marker = version_of(marker_of(path, marker_));
      if (!marker) return marker.error();
      if (!*marker) return false;
    }
    if (ready_ == "stable") {
      if (!is_unchanged_for(seen, "settle_ms")) return false;
      if (!seen.cut_off && is_complete_) {
        const auto content = store_->read(path);
        if (!content && is_unreachable(content.error())) return content.error();
        seen.cut_off = content ? !is_complete_(*content) : content.error().code != "file.too_large";
      }
      if (seen.cut_off && !is_unchanged_for(seen, "incomplete_ms")) return false;
    }
    if (store_->has_writer(path)) return false;
    const auto version = version_of(path);
    if (!version) return version.error();
    return *version == seen.version;
  }

  [[nodiscard]] std::string location_of(const std::string& claim) const {
    return path_in(claims_.folder, claim + claims_.suffix);
  }

  result<void> claim_if_finished(const std::string& name) {
    const auto path = path_in(directory_, name);
    const auto finished = is_finished(path, seen_[name]);
    if (!finished) return finished.error();
    if (!*finished) return {};
    if (claims_.folder != directory_)
      for (const auto& needed : {folder_of(claims_.folder), claims_.folder})
        if (auto made = store_->make_folder(needed); !made) return made;
    const auto claim = std::to_string(gateway::wall_clock().micros()) + '-' + portable_name(name);
    if (auto moved = store_->rename(path, location_of(claim)); !moved) return moved;
    seen_.erase(name);
    claimed_.push_back(claim);
    return remove_marker(path);
  }

  /// A marker that stayed behind would vouch for the next file of its name.
  result<void> remove_marker(const std::string& path) {
    if (store_->is_remote() && ready_ != "marker") return {};
    const auto marker = marker_of(path, marker_);
    const auto found = version_of(marker);
    if (!found) return found.error();
    const auto removed = *found ? store_->remove(marker) : result<void>();
    return store_->is_remote() ? removed : result<void>();
  }

  result<void> load(const std::string& claim) {
    message file{.body = {}, .source = claim.substr(claim.find('-') + 1), .handle = claim};
    if (auto tidied = remove_orphaned_marker(path_in(directory_, file.source)); !tidied) {
      start_again();
      return tidied;
    }
    auto content = store_->read(location_of(claim));
    if (content) {
      file.may_be_cut = ready_ == "stable" && is_complete_ && !is_complete_(*content);
      file.body = *std::move(content);
    } else {
      if (is_unreachable(content.error())) return content.error();
      const auto version = version_of(location_of(claim));
      if (!version) return version.error();
      if (!*version) return {};  // another leader has finished it
      file.id = claim;
      file.failure = content.error().detail;
    }
    batch_.push_back(std::move(file));
    return {};
  }

  /// After a crash between the claim and the removal of its marker.
  result<void> remove_orphaned_marker(const std::string& path) {
    if (store_->is_remote() && ready_ != "marker") return {};
    const auto successor = version_of(path);
    if (!successor) return successor.error();
    return *successor ? result<void>() : remove_marker(path);
  }

  result<void> retire(const message& file, const std::string& rejections) {
    const auto location = location_of(file.handle);
    const auto version = version_of(location);
    if (!version) return version.error();
    if (!*version) return {};  // another leader has finished it
    const bool is_clean = rejections.empty() && file.failure.empty();
    if (is_clean && settings_.text("after_reading") == "delete") return store_->remove(location);
    const std::string outcome = is_clean ? "archive" : "error";
    const auto folder = retirement_folder(settings_, outcome);
    auto target = path_in(folder, file.source);
    const auto earlier = version_of(target);
    if (!earlier) return earlier.error();
    if (*earlier) target = path_in(folder, file.handle);
    if (auto moved = move_into(folder, location, target); !moved) {
      auto failure = std::move(moved).error();
      if (store_->is_remote() && !is_unreachable(failure))
        failure.detail += " Let the account write there, or set `" + outcome + "_directory`" +
                          (is_clean ? " or `after_reading`." : ".");
      return failure;
    }
    // Only a copy: the endpoint keeps the rejected records and their reasons.
    if (!rejections.empty()) static_cast<void>(store_->write(target + ".error.txt", rejections));
    return {};
  }

  result<void> move_into(const std::string& folder, const std::string& from,
                         const std::string& to) {
    auto moved = store_->rename(from, to);
    if (moved || is_unreachable(moved.error())) return moved;
    if (auto made = store_->make_folder(folder); !made) return made;
    return store_->rename(from, to);
  }

  const std::unique_ptr<file_store> store_;
  const connectors::setting_values settings_;
  const completeness_test is_complete_;
  const std::string directory_, ready_, marker_;
  const claim_place claims_;
  std::map<std::string, sighting> seen_;
  clock::time_point scanned_at_;
  std::deque<std::string> candidates_;  // names in the folder
  std::deque<std::string> claimed_;     // MICROS-NAME, not read yet
  std::vector<message> batch_;          // read, and not handed out yet
};

}  // namespace

std::unique_ptr<receiver> receiver_over(std::unique_ptr<file_store> store,
                                        const connectors::endpoint_context& endpoint,
                                        completeness_test is_complete) {
  return std::make_unique<file_receiver>(std::move(store), endpoint, std::move(is_complete));
}

std::string retirement_folder(const connectors::setting_values& settings,
                              const std::string& outcome) {
  const auto given = settings.text(outcome + "_directory");
  return given.empty() ? path_in(settings.text("directory"), outcome) : given;
}

}  // namespace millrace::transports::folder
