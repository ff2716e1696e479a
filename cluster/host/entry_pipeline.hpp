// Packs a leader's proposals into journal entries, and tracks the entries until they commit.
#pragma once

#include <deque>
#include <functional>
#include <optional>
#include <set>
#include <utility>
#include <vector>

#include "cluster/host/host_port.hpp"
#include "cluster/journal/entry.hpp"

namespace millrace {

class entry_pipeline {
 public:
  struct part {  // of an entry: one proposal, or one record of the host's own
    slot_number slot = no_slot;
    std::uint32_t first = 0, count = 0;  // ordinals
    std::size_t size = 0;                // of the proposal's records in an entry
    bool urgent = false;                 // goes before what waits for the next entry
    proposal what;
    bytes record;
    std::function<void(result<void>)> done_cb;
  };
  struct flight {  // an entry that was proposed
    shared_bytes payload;
    std::vector<part> parts;
    std::vector<std::pair<std::shared_ptr<reply_sink>, reply>> reads;  // leave with it
  };

  /// `options` outlives it.
  explicit entry_pipeline(const host_options& options) : options_(options) {}

  /// Queues an actor's proposal. Urgent ones go first, in their own order.
  void add(slot_number slot, proposal&& p, bool urgent);
  /// Queues a record of the host itself.
  void add_record(part&& p) { host_records_.push_back(std::move(p)); }
  /// Queues a record that the log refused. The host's records then wait for a second.
  void retry_record(part&& p, timestamp now);
  /// Queues a reply that may be sent once the next entry has committed.
  void add_read(const std::shared_ptr<reply_sink>& sink, reply r) {
    reads_.emplace_back(sink, std::move(r));
  }

  /// The next entry to propose, stamped no earlier than `applied_stamp`. Null if nothing waits or
  /// the pipeline is full. Parts that fit into no entry are moved to `oversized`.
  [[nodiscard]] shared_bytes next_entry(timestamp now, timestamp applied_stamp,
                                        const host_port& port, std::vector<part>& oversized);
  [[nodiscard]] bool is_oldest(const shared_bytes& payload) const {
    return !flights_.empty() && flights_.front().payload == payload;
  }
  /// Removes an entry that was committed or refused.
  [[nodiscard]] std::optional<flight> take(const shared_bytes& payload);
  [[nodiscard]] std::deque<flight> take_proposed() { return std::exchange(flights_, {}); }
  /// Removes everything that is in no entry yet.
  [[nodiscard]] flight take_queued();

  [[nodiscard]] std::size_t in_flight() const { return flights_.size(); }
  [[nodiscard]] bool has_queued() const {
    return !ready_.empty() || !host_records_.empty() || !reads_.empty();
  }
  /// A record that is added now would be proposed at once, and alone.
  [[nodiscard]] bool is_idle(timestamp now) const {
    return flights_.empty() && ready_.empty() && host_records_.empty() && now >= blocked_until_;
  }
  /// Lets the next entry be stamped before the last one.
  void forget_stamp() { proposed_stamp_ = {}; }
  /// The inputs of an actor whose results are queued or proposed.
  [[nodiscard]] std::set<std::uint64_t> tickets_of(slot_number slot) const;
  /// When delayed records can be proposed. Not given while they wait for a commit anyway.
  [[nodiscard]] timestamp next_wake() const {
    return !host_records_.empty() && flights_.size() < options_.pipeline_max ? blocked_until_
                                                                             : timestamp();
  }

 private:
  void reserve(flight& f);

  const host_options& options_;
  std::deque<part> ready_;         // proposals for the next entries
  std::deque<part> host_records_;  // records of the host's own, likewise
  std::deque<flight> flights_;
  std::vector<std::pair<std::shared_ptr<reply_sink>, reply>> reads_;  // leave with the next entry
  timestamp blocked_until_, proposed_stamp_;
  entry_builder builder_;
};

}  // namespace millrace
