// A replacing event keeps its own position, so it never overtakes an event between the two.
#include "nodes/gateway/feeds/pending_events.hpp"

#include <utility>

#include "nodes/gateway/feeds/feed_events.hpp"

namespace millrace::gateway::feeds {

void pending_events::add(const event_view& event, std::string replacement_key) {
  const auto at = position_of(event);
  if (!replacement_key.empty()) {
    const auto [latest, is_first] = latest_.try_emplace(std::move(replacement_key), at);
    if (!is_first) events_.erase(std::exchange(latest->second, at));
  }
  events_.emplace_hint(events_.end(), at, event);
}

std::vector<connectors::feed_event> pending_events::render(const std::string& plant) && {
  std::vector<connectors::feed_event> out;
  out.reserve(events_.size());
  for (auto& one : events_) out.push_back(published(plant, std::move(one.second)));
  return out;
}

}  // namespace millrace::gateway::feeds
