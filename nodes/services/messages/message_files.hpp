// The files of one node's message log. Frames are appended without a sync and without an index, and
// the oldest file is deleted as a whole. A file is named after the time of its first message.
// It is compressed when the next one begins. Sizes and limits count the bytes before compression.
#pragma once

#include <atomic>
#include <chrono>
#include <filesystem>
#include <memory>
#include <mutex>

#include "nodes/services/messages/message_query.hpp"

namespace millrace::messages {

struct log_limits {
  std::uint64_t bytes_max = 0;  // 0 = no log
  std::uint32_t days = 0;

  [[nodiscard]] std::int64_t oldest_micros(std::int64_t now) const {
    return now - std::int64_t{days} * 86'400'000'000;
  }
};

/// Frames in the order of their times.
struct frame_run {
  std::string frames = {};
  std::int64_t first = 0, last = 0;
  std::size_t count = 0;
};

struct found_messages {
  json_value::array items = {};  // newest first
  /// If not 0, `items` has the hits from this time on, and there may be earlier ones.
  std::int64_t complete_from = 0;
  bool passed_cut_message = false;  // the number may be in the part that was not logged
  bool is_damaged = false;
};

/// One thread writes. Any number may search meanwhile.
class message_files {
 public:
  message_files(std::filesystem::path directory, log_limits limits);

  /// Finds the files of earlier runs. Call it before the others.
  void open();
  /// Earlier versions do not read compressed files. Thread-safe.
  void allow_compression() { may_compress_ = true; }
  /// Error: disk.failed, also if the disk is nearly full.
  [[nodiscard]] result<void> append(const frame_run& run);
  /// Deletes files that are too old, and makes room for `bytes` more.
  void prune(std::int64_t now_micros, std::uint64_t bytes = 0);
  /// Returns early, with `complete_from`, at the deadline or when the response is full.
  [[nodiscard]] found_messages search(const message_query& query, std::uint64_t node,
                                      std::chrono::steady_clock::time_point deadline) const;

  [[nodiscard]] std::uint64_t file_bytes_max() const;
  [[nodiscard]] std::uint64_t bytes() const;
  /// 0 if there is no message.
  [[nodiscard]] std::int64_t first_micros() const;

 private:
  /// The first search that needs a file's words collects them.
  struct file_words {
    std::mutex mutex;
    word_filter filter;
    std::size_t frames = 0;
    std::uint64_t bytes = 0;
    bool is_damaged = false, has_cut_message = false;
  };
  struct log_file {
    std::int64_t first = 0, last = 0;  // `last` may be later than its last message
    std::uint64_t bytes = 0;
    std::shared_ptr<file_words> words = std::make_shared<file_words>();
  };
  class scan;

  [[nodiscard]] std::filesystem::path path_of(const log_file& file) const;
  [[nodiscard]] bool continues_last_file(const frame_run& run) const;

  const std::filesystem::path directory_;
  const log_limits limits_;
  std::atomic<bool> may_compress_{false};
  mutable std::mutex mutex_;     // the writer reads `files_` without it
  std::vector<log_file> files_;  // oldest first
  bool may_continue_ = false;    // the last file ends with a whole frame of this process
};

}  // namespace millrace::messages
