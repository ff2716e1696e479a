// The settings that all feeds share, and the choice of events that they make.
#pragma once

#include "nodes/adapters/feed/feed_sink.hpp"

namespace millrace::connectors {

/// `own` followed by the shared settings.
[[nodiscard]] std::vector<setting> with_feed_settings(std::vector<setting> own);
/// Checks the shared settings and then the connector's. Error: config.invalid.
[[nodiscard]] result<void> validate_feed(const feed_connector& feed,
                                         const endpoint_context& context);

class event_filter {
 public:
  event_filter(const feed_connector& feed, const setting_values& given);

  /// Whether the event itself is sent.
  [[nodiscard]] bool passes(const event_view& event) const;
  /// Whether the sink keeps the state of the event's actor.
  [[nodiscard]] bool follows(const event_view& event) const;
  [[nodiscard]] bool follows_any() const { return !followed_.empty(); }

 private:
  std::vector<std::string> included_, excluded_, followed_;
};

}  // namespace millrace::connectors
