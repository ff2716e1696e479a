// Reads the stored values of one tag in the order of their times, a page at a time.
#pragma once

#include <deque>
#include <functional>

#include "nodes/adapters/kit/machines/readings.hpp"

namespace millrace::connectors::machines {

struct history_page {
  std::vector<reading> readings = {};  // oldest first
  bool more = false;
  /// Why the source cannot give this history, such as an unknown tag. Asking again does not help.
  std::string refusal = {};
};

/// The first values from `from` to `to`, both included. It may return values outside of that time.
/// An error is temporary.
using history_query = std::function<result<history_page>(timestamp from, timestamp to)>;

/// Each page is a query of its own, so the source keeps nothing between two calls.
class history_reader {
 public:
  history_reader(history_query query, timestamp from, timestamp to)
      : query_(std::move(query)), from_(from), to_(to) {}

  /// The next value; null at the end, and after a refusal. Valid until `pop`. May block.
  [[nodiscard]] result<const reading*> peek();
  void pop() { ready_.pop_front(); }
  /// The values that `peek` has loaded, starting with the next one.
  [[nodiscard]] const std::deque<reading>& loaded() const { return ready_; }
  [[nodiscard]] const std::string& refusal() const { return refusal_; }

 private:
  result<void> load();

  history_query query_;
  timestamp from_, to_;
  std::size_t seen_at_from_ = 0;  // the next page repeats this many values
  bool more_ = true;
  std::deque<reading> ready_;
  std::string refusal_;
};

}  // namespace millrace::connectors::machines
