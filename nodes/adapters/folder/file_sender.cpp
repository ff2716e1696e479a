// Three steps: stage the file as .millrace/RECORD.tmp, write .millrace/RECORD.sent, and rename the
// file into the folder. So a repeat can tell what happened:
//
//   no record                 nothing was published; start again
//   record and staged file    only the rename is missing
//   record alone              published
//
// A marker is staged and renamed in the same way, after its file. With `remember_sent=false` there
// are no records. A staged file then still proves "not published", but its absence proves nothing.
#include "nodes/adapters/folder/file_sender.hpp"

#include <algorithm>

#include "nodes/adapters/folder/file_names.hpp"
#include "nodes/adapters/kit/redaction.hpp"
#include "nodes/common/wall_clock.hpp"

namespace millrace::transports::folder {
namespace {

constexpr std::string_view record_suffix = ".sent";
constexpr std::chrono::hours record_lifetime{14 * 24};  // deliveries retry for 3 days
constexpr std::chrono::hours cleanup_interval{24};
constexpr std::int64_t occupied_pause_s = 2;
constexpr std::size_t cleanups_per_file_max = 8;

struct staged_file {
  std::string staged, published;
};

struct publication {
  staged_file file;
  std::optional<staged_file> marker = {};
  std::string record = {};  // empty with remember_sent=false
};

enum class progress : std::uint8_t { none, staged, published, unknown };

response failed_as(response::outcome what, const error& failure) {
  if (failure.code == "file.exists")
    return {.what = what, .failure = failure.detail, .retry_after_s = occupied_pause_s};
  // A folder that refuses one file, for lack of space or permission, refuses all.
  return {
      .what = what, .failure = failure.detail, .concerns_all = failure.code != "client.connection"};
}

class file_sender final : public sender {
 public:
  file_sender(std::unique_ptr<file_store> store, const connectors::setting_values& settings)
      : store_(std::move(store)),
        directory_(settings.text("output_directory")),
        records_(settings.text("remember_sent") == "false" ? "" : path_in(directory_, ".millrace")),
        marker_(settings.text("output_marker")) {}

  response send(const request& message) override {
    using enum response::outcome;
    const auto name = file_name_of(message);
    if (!name) return {.what = refused, .failure = name.error().detail};
    const auto plan = plan_for(message, *name);
    if (plan.marker && plan.marker->published == plan.file.published)
      return {.what = refused, .failure = "The file " + *name + " has the name of its own marker."};
    if (message.timeout_ms > 0)
      store_->set_deadline(clock::now() + std::chrono::milliseconds(message.timeout_ms));
    const auto reached = progress_of(plan, message);
    if (!reached) return failed_as(unsent, reached.error());
    if (*reached == progress::unknown)
      return {.what = unknown,
              .failure = "The file " + *name +
                         " is not in the folder. The other system may have taken it, or it was "
                         "never written. With remember_sent=false, Millrace cannot tell.",
              .stays_unknown = true};
    if (*reached != progress::published) {
      if (const auto ready = prepare(plan, *name, message.body, *reached); !ready)
        return failed_as(unsent, ready.error());
      if (auto failure = publish(plan.file)) return *std::move(failure);
    }
    if (const auto done = finish(plan); !done) return failed_as(unknown, done.error());
    forget_old_records();
    return {.what = stored, .status = 200, .note = "written as " + *name};
  }

 private:
  using clock = std::chrono::steady_clock;

  [[nodiscard]] publication plan_for(const request& message, const std::string& name) const {
    const auto base =
        path_in(records_.empty() ? directory_ : records_, record_name_of(message, name));
    publication plan{{base + ".tmp", path_in(directory_, name)}};
    if (!marker_.empty())
      plan.marker = staged_file{base + ".marker.tmp", marker_of(plan.file.published, marker_)};
    if (!records_.empty()) plan.record = base + std::string(record_suffix);
    return plan;
  }

  result<bool> exists(const std::string& path) {
    const auto found = store_->find(path);
    if (!found) return found.error();
    return found->has_value();
  }

  result<progress> progress_of(const publication& plan, const request& message) {
    if (plan.record.empty())
      return message.may_repeat ? progress_without_record(plan, message.body) : progress::none;
    const auto recorded = exists(plan.record);
    if (!recorded) return recorded.error();
    if (!*recorded) return progress::none;
    const auto staged = exists(plan.file.staged);
    if (!staged) return staged.error();
    if (*staged) return progress::staged;
    if (!message.is_resent) return progress::published;
    const auto is_waiting = has_content(plan.file.published, message.body);
    if (!is_waiting) return is_waiting.error();
    if (*is_waiting) return progress::published;
    if (const auto removed = store_->remove(plan.record); !removed) return removed.error();
    return progress::none;
  }

  result<bool> has_content(const std::string& path, const std::string& body) {
    const auto content = store_->read(path);
    if (!content && is_unreachable(content.error())) return content.error();
    return content && *content == body;
  }

  result<progress> progress_without_record(const publication& plan, const std::string& body) {
    const auto staged = exists(plan.file.staged);
    if (!staged) return staged.error();
    if (*staged) return progress::none;  // it may be incomplete
    const auto marker_staged = plan.marker ? exists(plan.marker->staged) : false;
    if (!marker_staged) return marker_staged.error();
    if (*marker_staged) return progress::published;
    const auto is_waiting = has_content(plan.file.published, body);
    if (!is_waiting) return is_waiting.error();
    return *is_waiting ? progress::published : progress::unknown;
  }

  /// Everything before the rename.
  result<void> prepare(const publication& plan, const std::string& name, const std::string& body,
                       progress reached) {
    const auto occupied = exists(plan.file.published);
    if (!occupied) return occupied.error();
    if (*occupied)
      return error{"file.exists", "Another file is named " + plan.file.published +
                                      ". This one is written when that has been taken."};
    auto folder = directory_;
    const auto subfolders = folder_of(name);
    for (const auto part : connectors::split_at_any(subfolders, "/")) {
      folder = path_in(folder, part);
      if (auto made = store_->make_folder(folder); !made) return made;
    }
    if (reached == progress::staged) return {};
    if (auto staged = stage(plan.file.staged, body); !staged) return staged;
    if (plan.marker)
      if (auto staged = store_->write(plan.marker->staged, ""); !staged) return staged;
    return plan.record.empty() ? result<void>() : store_->write(plan.record, "");
  }

  result<void> stage(const std::string& path, const std::string& body) {
    auto written = store_->write(path, body);
    if (written || records_.empty() || is_unreachable(written.error())) return written;
    const auto made = store_->make_folder(records_);
    if (made) return store_->write(path, body);
    auto failure = made.error();
    if (!store_->is_remote() || is_unreachable(failure)) return failure;
    if (const auto present = store_->list(directory_); !present) return present.error();
    failure.detail += " Let the account create or use it, or set `remember_sent` to false.";
    return failure;
  }

  /// Nothing if it has succeeded.
  std::optional<response> publish(const staged_file& file) {
    const auto renamed = store_->rename(file.staged, file.published);
    if (renamed) return std::nullopt;
    const auto staged = is_unreachable(renamed.error()) ? false : exists(file.staged);
    return failed_as(staged && *staged ? response::outcome::unsent : response::outcome::unknown,
                     renamed.error());
  }

  result<void> finish(const publication& plan) {
    const auto folder = folder_of(plan.file.published);
    if (auto synced = store_->sync(folder); !synced || !plan.marker) return synced;
    const auto staged = exists(plan.marker->staged);
    if (!staged) return staged.error();
    if (!*staged) return {};
    const auto occupied = exists(plan.marker->published);
    if (!occupied) return occupied.error();
    auto done = *occupied ? store_->remove(plan.marker->staged)
                          : store_->rename(plan.marker->staged, plan.marker->published);
    return done ? store_->sync(folder) : done;
  }

  /// A few at a time, so that no message waits long. Failures wait for the next round.
  void forget_old_records() {
    if (records_.empty()) return;
    const auto limit = timestamp::from_micros(gateway::wall_clock().micros() -
                                              record_lifetime / std::chrono::microseconds(1));
    if (clock::now() >= next_cleanup_) {
      next_cleanup_ = clock::now() + cleanup_interval;
      if (auto names = store_->list(records_)) old_records_ = *std::move(names);
      // A record is younger than its message, whose time is in its name.
      std::erase_if(old_records_, [youngest = sequence_of(limit, 0)](const std::string& name) {
        return !name.ends_with(record_suffix) || name >= youngest;
      });
    }
    for (std::size_t n = 0; n < cleanups_per_file_max && !old_records_.empty(); ++n) {
      const auto path = path_in(records_, old_records_.back());
      old_records_.pop_back();
      const auto found = store_->find(path);
      if (!found) return;
      if (const auto& version = *found; version && version->modified < limit.micros() * 1000)
        static_cast<void>(store_->remove(path));
    }
  }

  const std::unique_ptr<file_store> store_;
  const std::string directory_, records_, marker_;
  clock::time_point next_cleanup_;
  std::vector<std::string> old_records_;
};

}  // namespace

std::unique_ptr<sender> sender_over(std::unique_ptr<file_store> store,
                                    const connectors::setting_values& settings) {
  return std::make_unique<file_sender>(std::move(store), settings);
}

}  // namespace millrace::transports::folder
