// Times rise within a file. Files can overlap in time, after the clock was set back.
#include "nodes/services/messages/message_files.hpp"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <fstream>

#include "nodes/common/path.hpp"
#include "nodes/services/messages/compressed_file.hpp"
#include "schemas/native.hpp"
#include "schemas/text.hpp"

namespace millrace::messages {
namespace {

constexpr std::uint64_t log_file_bytes_max = 4 << 20, log_files_min = 8;
constexpr std::int64_t log_file_span_micros = 3'600'000'000;  // a message outlives its age by this
constexpr std::int64_t mtime_slack_micros = 2'000'000;
constexpr std::uint64_t free_bytes_min = 512 << 20;  // twice the node's own reserve
constexpr std::size_t hits_bytes_max = 2 << 20;      // a response between nodes has at most 8 MiB

error write_failed(int code) {
  return {"disk.failed", std::error_code(code, std::generic_category()).message()};
}

result<void> append_to_file(const std::filesystem::path& path, std::string_view data, bool is_new) {
  const int flags = O_WRONLY | O_APPEND | O_CLOEXEC | (is_new ? O_CREAT | O_EXCL : 0);
  const int descriptor = ::open(path.c_str(), flags, 0600);
  if (descriptor < 0) return write_failed(errno);
  const auto written = ::write(descriptor, data.data(), data.size());
  const int code = written < 0 ? errno : ENOSPC;
  ::close(descriptor);
  if (written != std::ssize(data)) return write_failed(code);
  return {};
}

std::filesystem::path compressed_path(std::filesystem::path plain) {
  return plain.replace_extension(".zst");
}

/// The writer may compress the file meanwhile, so the plain form is tried first.
std::optional<std::string> read_either_form(const std::filesystem::path& plain, std::size_t size) {
  std::ifstream in(plain, std::ios::binary);
  if (!in) return read_compressed(compressed_path(plain));
  std::string content(size, '\0');
  if (!in.read(content.data(), std::ssize(content))) return std::nullopt;
  return content;
}

/// A binary record, such as a compressed workbook, hides its numbers as a cut does.
bool is_cut_message(const stored_message& message) {
  for (std::size_t i = 0; i < message.exchanges(); ++i)
    if (!message.texts[stored_message::index_of(i, part::cut)].empty()) return true;
  return !message[field::cut].empty() || !message[field::omitted].empty() ||
         message[field::input].find('\0') != std::string_view::npos;
}

/// The search reads text that is not UTF-8 as Windows-1252, which is a guess for all but ASCII.
bool may_hide_number(const stored_message& message, std::string_view number) {
  const auto is_not_ascii = [](unsigned char c) { return c >= 0x80; };
  const auto is_guessed = [](std::string_view text) { return !is_utf8(text); };
  return is_cut_message(message) || (std::ranges::any_of(number, is_not_ascii) &&
                                     std::ranges::any_of(message.texts, is_guessed));
}

message_query without_number(message_query query) {
  query.number.clear();
  return query;
}

}  // namespace

/// One search through the files, newest first.
class message_files::scan {
 public:
  scan(const message_query& query, std::uint64_t node)
      : before(query.before.micros + (node < query.before.node ? 1 : 0)),
        query_(query),
        node_(node),
        filter_(query),
        any_number_(without_number(query)),
        scope_(any_number_) {}

  void read(const log_file& file, const std::filesystem::path& path) {
    auto& words = *file.words;
    std::unique_lock lock(words.mutex);
    found.is_damaged |= words.is_damaged;
    const auto needed = words.has_cut_message ? scope_.words() : filter_.words();
    if (words.bytes >= file.bytes && !words.filter.may_contain(needed)) return;
    const auto content = read_either_form(path, file.bytes);
    if (!content) {
      std::error_code ignored;  // if both are gone, the file was just pruned
      found.is_damaged |= std::filesystem::exists(path, ignored) ||
                          std::filesystem::exists(compressed_path(path), ignored);
      return;
    }
    const auto frames = split_frames(*content);
    found.is_damaged |= words.is_damaged = frames.is_damaged;
    if (!filter_.words().empty()) {
      for (; words.frames < frames.payloads.size(); ++words.frames) {
        if (!read_payload(frames.payloads[words.frames], message_)) continue;
        message_filter::add_words(message_, words.filter);
        words.has_cut_message |= is_cut_message(message_);
      }
      words.bytes = std::max(words.bytes, file.bytes);
    }
    lock.unlock();
    collect(frames);
    trim();
  }

  [[nodiscard]] found_messages finish() {
    for (auto& one : hits_)
      if (one.micros >= found.complete_from) found.items.push_back(std::move(one.shown));
    return std::move(found);
  }

  const std::int64_t before;
  found_messages found;

 private:
  struct hit {
    std::int64_t micros;
    std::size_t bytes;
    json_value shown;
  };

  /// Takes one hit more than fits, which tells `trim` that there are more.
  void collect(const frame_list& frames) {
    std::size_t count = 0, total = 0;
    for (auto payload = frames.payloads.rbegin(); payload != frames.payloads.rend(); ++payload) {
      if (!read_payload(*payload, message_) || message_.micros >= before) continue;
      if (message_.micros < std::max(query_.since_micros, found.complete_from)) return;
      if (!filter_.accepts(message_)) {
        found.passed_cut_message |=
            may_hide_number(message_, query_.number) && scope_.accepts(message_) &&
            !(query_.wants_links &&
              message_json(message_, node_, query_.level).find("links")->items().empty());
        continue;
      }
      auto shown = message_json(message_, node_, query_.level);
      const auto size = shown.dump().size();
      hits_.push_back({message_.micros, size, std::move(shown)});
      total += size;
      if (++count > query_.limit || (count > 1 && total > hits_bytes_max)) return;
    }
  }

  void trim() {
    std::ranges::stable_sort(hits_, std::greater(), &hit::micros);
    std::size_t total = 0;
    for (std::size_t i = 0; i < hits_.size(); ++i) {
      total += hits_[i].bytes;
      if (i == 0 || (i < query_.limit && total <= hits_bytes_max)) continue;
      hits_.erase(hits_.begin() + static_cast<std::ptrdiff_t>(i), hits_.end());
      found.complete_from = hits_.back().micros;
    }
  }

  const message_query& query_;
  const std::uint64_t node_;
  const message_filter filter_;
  const message_query any_number_;
  const message_filter scope_;
  stored_message message_;
  std::vector<hit> hits_;
};

message_files::message_files(std::filesystem::path directory, log_limits limits)
    : directory_(std::move(directory)), limits_(limits) {}

std::filesystem::path message_files::path_of(const log_file& file) const {
  return directory_ / (std::to_string(file.first) + ".log");
}

std::uint64_t message_files::file_bytes_max() const {
  return std::min(log_file_bytes_max, limits_.bytes_max / log_files_min);
}

void message_files::open() {
  const std::lock_guard lock(mutex_);
  std::error_code failed;
  for (std::filesystem::directory_iterator one(directory_, failed), end; !failed && one != end;
       one.increment(failed)) {
    const auto& path = one->path();
    const std::int64_t first = gateway::parse_number(path.stem().string(), timestamp::last_us);
    struct stat status {};
    // A crash during compression leaves a draft, or both forms.
    std::error_code ignored;
    const bool is_plain = path.extension() == ".log";
    if (path.string().ends_with(".zst.new") ||
        (is_plain && std::filesystem::exists(compressed_path(path), ignored)))
      std::filesystem::remove(path, ignored);
    if (first < 0 || (!is_plain && path.extension() != ".zst") ||
        ::stat(path.c_str(), &status) != 0)
      continue;
    const auto stored = static_cast<std::uint64_t>(status.st_size);
    const std::int64_t written = status.st_mtime * timestamp::scale_us + mtime_slack_micros;
    // A damaged header may claim any size. It must not take the room of more than one file.
    const auto claimed = is_plain ? stored : original_size(path).value_or(stored);
    files_.push_back({first, std::clamp(written, first, first + log_file_span_micros),
                      claimed <= file_bytes_max() ? claimed : stored});
  }
  std::ranges::sort(files_, {}, &log_file::first);
}

bool message_files::continues_last_file(const frame_run& run) const {
  if (!may_continue_ || files_.empty()) return false;
  const auto& file = files_.back();
  std::error_code ignored;
  return run.first > file.last && run.last - file.first <= log_file_span_micros &&
         file.bytes + run.frames.size() <= file_bytes_max() &&
         std::filesystem::exists(path_of(file), ignored);
}

result<void> message_files::append(const frame_run& run) {
  prune(run.last, run.frames.size());
  const bool is_new = !continues_last_file(run);
  if (is_new && ::mkdir(directory_.c_str(), 0700) != 0 && errno != EEXIST)
    return write_failed(errno);
  std::error_code unknown;
  if (std::filesystem::space(directory_, unknown).available < free_bytes_min)
    return error{"disk.failed", "less than 512 MiB are free"};
  // If that fails, the file stays readable as it is.
  if (is_new && may_continue_ && may_compress_)
    (void)compress_file(path_of(files_.back()), compressed_path(path_of(files_.back())));
  auto file = is_new ? log_file{run.first} : files_.back();
  auto written = append_to_file(path_of(file), run.frames, is_new);
  may_continue_ = written.has_value();
  if (!written) {
    if (is_new) std::filesystem::remove(path_of(file), unknown);
    return written;
  }
  file.last = run.last;
  file.bytes += run.frames.size();
  const std::lock_guard lock(mutex_);
  (is_new ? files_.emplace_back() : files_.back()) = std::move(file);
  return {};
}

void message_files::prune(std::int64_t now_micros, std::uint64_t more) {
  auto total = bytes() + more;
  for (std::size_t i = 0; i < files_.size();) {
    const auto& file = files_[i];
    if (total <= limits_.bytes_max && file.last >= limits_.oldest_micros(now_micros)) {
      ++i;
      continue;
    }
    total -= file.bytes;
    may_continue_ &= i + 1 < files_.size();
    std::error_code ignored;
    std::filesystem::remove(path_of(file), ignored);
    std::filesystem::remove(compressed_path(path_of(file)), ignored);
    const std::lock_guard lock(mutex_);
    files_.erase(files_.begin() + static_cast<std::ptrdiff_t>(i));
  }
}

std::uint64_t message_files::bytes() const {
  const std::lock_guard lock(mutex_);
  std::uint64_t total = 0;
  for (const auto& file : files_) total += file.bytes;
  return total;
}

std::int64_t message_files::first_micros() const {
  const std::lock_guard lock(mutex_);
  return files_.empty() ? 0 : std::ranges::min_element(files_, {}, &log_file::first)->first;
}

found_messages message_files::search(const message_query& query, std::uint64_t node,
                                     std::chrono::steady_clock::time_point deadline) const {
  std::unique_lock lock(mutex_);
  auto files = files_;
  lock.unlock();
  std::ranges::sort(files, std::greater(), &log_file::last);
  scan current(query, node);
  bool has_read = false;
  for (const auto& file : files) {
    if (file.last < std::max(query.since_micros, current.found.complete_from)) break;
    if (file.first >= current.before) continue;
    if (has_read && file.last + 1 < current.before && std::chrono::steady_clock::now() > deadline) {
      current.found.complete_from = file.last + 1;
      break;
    }
    current.read(file, path_of(file));
    has_read = true;
  }
  return current.finish();
}

}  // namespace millrace::messages
