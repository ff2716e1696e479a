// Cuts the records of a page or message into groups that are committed together. A record joins a
// group only if every earlier record that it depends on is settled. Pure.
#pragma once

#include <deque>

#include "nodes/services/endpoints/record_footprint.hpp"

namespace millrace::endpoints {

/// For each group: map the records of `due`, pass each to `plan`, then run those of `take_group`.
/// Records are named by their position.
class record_schedule {
 public:
  /// `records` must outlive it.
  record_schedule(std::span<const connectors::input_record> records, std::size_t group_max)
      : records_(records), group_max_(group_max), lookahead_(group_max) {}

  [[nodiscard]] bool is_finished() const { return queue_.empty() && next_ == records_.size(); }
  /// The records to map now, in order. The first is the oldest that is not settled.
  [[nodiscard]] std::vector<std::size_t> due();
  /// False if no later record can join this group, so that mapping more is of no use.
  [[nodiscard]] bool plan(std::size_t record, record_footprint footprint);
  /// The footprints that were planned since `due`, for `add_links`. None if only one record is.
  [[nodiscard]] std::vector<record_footprint*> new_footprints();
  /// Never empty. All of them were planned since `due`, and must be settled before the next call.
  [[nodiscard]] std::vector<std::size_t> take_group();

 private:
  struct entry {
    std::size_t record = 0;
    std::optional<record_footprint> footprint = {};
    bool is_current = false;  // mapped since the last group was settled
    /// The length of the chain of unsettled records on whose changes its mapping depends.
    std::size_t depth = 0;
  };
  class claim_table;
  struct selection {
    std::vector<std::size_t> records = {};
    std::size_t examined = 0;  // entries up to the first fence
  };
  /// `is_final` takes only current entries, and completes their footprints.
  [[nodiscard]] selection select(bool is_final);
  [[nodiscard]] bool may_pass(const entry& later, const entry& unclear) const;

  std::span<const connectors::input_record> records_;
  std::size_t group_max_;
  std::size_t lookahead_;
  std::size_t next_ = 0;     // the first record that has not entered the queue
  std::deque<entry> queue_;  // unsettled records in order; those with a footprint come first
};

}  // namespace millrace::endpoints
