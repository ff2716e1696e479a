// The events that wait for a feed's next write. They are rendered only then, because a later event
// can replace an earlier one.
#pragma once

#include <map>

#include "nodes/gateway/feeds/feed_reader.hpp"

namespace millrace::gateway::feeds {

class pending_events {
 public:
  /// Removes the earlier event with the same `replacement_key`, unless that is empty.
  void add(const event_view& event, std::string replacement_key);
  [[nodiscard]] std::size_t size() const { return events_.size(); }
  /// In the order of the journal.
  [[nodiscard]] std::vector<connectors::feed_event> render(const std::string& plant) &&;

 private:
  std::map<position, event_view> events_;
  std::map<std::string, position> latest_;  // by replacement key
};

}  // namespace millrace::gateway::feeds
