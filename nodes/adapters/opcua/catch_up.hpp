// Bridges the time between the last value that was read and the first of a new subscription, from
// the server's history. What the history cannot prove to be complete is reported as a gap.
#pragma once

#include "nodes/adapters/opcua/items.hpp"
#include "nodes/adapters/opcua/session.hpp"

namespace millrace::connectors::opcua {

class catch_up {
 public:
  /// `current` has the first value of each item. `server` and `items` must outlive this.
  catch_up(session& server, std::span<const item> items, std::vector<machines::reading> current)
      : server_(server), items_(items), current_(std::move(current)) {}

  /// Decides which items can be filled. Call it once, first.
  [[nodiscard]] result<void> plan(const json_value& position);
  /// Appends the next values, in the order of their times. True once it has reached `current`.
  [[nodiscard]] result<bool> advance(report_writer& writer,
                                     std::deque<machines::edge_report>& reports);

 private:
  struct fill {
    std::size_t index;
    machines::history_reader history;
    bool is_done = false;
  };

  result<void> plan_item(std::size_t index, const mark& last);
  [[nodiscard]] machines::history_reader history_of(std::size_t index, timestamp from,
                                                    timestamp to);
  void keep_devices_consistent();
  void give_up(std::size_t index, const std::string& reason);
  /// The next value of a fill, which ends with the item's current value. Null at its end.
  result<const machines::reading*> next_of(fill& one);
  void finish(report_writer& writer, std::deque<machines::edge_report>& reports);

  session& server_;
  std::span<const item> items_;
  std::vector<machines::reading> current_;
  std::vector<mark> last_;
  std::string started_;     // the server's start time
  timestamp restarted_at_;  // the same, if the cursor has an earlier one
  std::vector<fill> fills_;
  std::set<std::size_t> jumps_;  // items that continue from their current value
  std::set<std::size_t> lost_;   // those of them that were read before
  std::string first_reason_;
};

}  // namespace millrace::connectors::opcua
