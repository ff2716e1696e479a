// One node's log of inbound records and delivery attempts. It is outside the journal, and never
// makes a delivery wait: a thread of its own writes it, and what does not fit is dropped and
// counted.
#pragma once

#include <condition_variable>
#include <functional>
#include <optional>
#include <span>
#include <thread>

#include "nodes/services/messages/message_files.hpp"

namespace millrace::messages {

inline constexpr std::size_t log_queue_bytes_max = 32 << 20;

/// Thread-safe.
class message_log {
 public:
  /// Fills in an empty message. It runs later, on the log's thread.
  using description = std::function<void(new_message&)>;

  message_log(const std::filesystem::path& directory, log_limits limits);
  /// Writes what is queued.
  ~message_log();

  /// Messages wait until this is called. The node must own its data directory by then.
  void start();
  /// Call it once the node cannot return to a version without compressed files.
  void allow_compression() { files_.allow_compression(); }
  [[nodiscard]] bool is_on() const { return limits_.bytes_max > 0; }
  /// Does not block. `bytes` is roughly the memory that `describe` holds.
  void add(std::size_t bytes, description describe);

  /// Sees the messages that were added before. Blocks for a few seconds at most. The result:
  /// {node, items, complete_from, gaps: string[], log: {node, bytes, bytes_max, days, oldest?}}.
  [[nodiscard]] json_value search(message_query query, std::uint64_t node);
  /// Since this process started.
  [[nodiscard]] std::uint64_t dropped() const;

 private:
  struct queued {
    std::int64_t micros;
    description describe;
  };
  /// Messages that were not written.
  struct gap {
    std::int64_t first = 0, last = 0;
    std::uint64_t count = 0;  // 0 = unknown
    std::string reason = {};
  };

  void work();
  void write(std::span<queued> batch);
  /// The caller of these two holds the mutex, and may be delivering, so they do no I/O.
  void note_gap(const gap& lost);
  void merge_oldest_gaps();
  /// The time for which the previous process may have lost messages, if it did not stop cleanly.
  [[nodiscard]] std::optional<gap> crash_gap() const;
  void load_gaps();
  void save_gaps();
  /// False if the writer did not catch up in time.
  [[nodiscard]] bool await_writer();

  const log_limits limits_;
  const std::filesystem::path gaps_file_;
  const std::filesystem::path running_file_;  // has the start time; a clean stop removes it
  message_files files_;
  mutable std::mutex mutex_;  // guards the members below
  std::condition_variable wanted_, progressed_;
  std::vector<queued> queue_;
  std::size_t queued_bytes_ = 0;
  std::int64_t last_micros_ = 0;
  std::uint64_t added_ = 0, finished_ = 0, dropped_ = 0;
  std::vector<gap> gaps_;
  std::string unlogged_reason_;  // of a new gap, until the writer has warned of it
  bool gaps_changed_ = false, is_awaited_ = false, stopping_ = false;
  std::thread thread_;
};

}  // namespace millrace::messages
