// The settings that all feeds share, and the choice of events that they make.
#pragma once

#include "nodes/adapters/feed/feed_sink.hpp"

namespace millrace::connectors {

/// `own` followed by the shared settings.
[[nodiscard]] std::vector<setting> with_feed_settings(std::vector<setting> own);
/// Checks the shared settings and then the connector's. Error: config.invalid.
[[nodiscard]] result<void> validate_feed(const feed_connector& feed,
                                         const endpoint_context& context);

/// `pattern` is a type, or a prefix that ends in *.
[[nodiscard]] bool type_matches(std::string_view pattern, std::string_view type);
/// Whether a feed sends any event of such a type.
[[nodiscard]] bool matches_published_type(std::string_view pattern);

class event_filter {
 public:
  event_filter(const feed_connector& feed, const setting_values& given);

  /// Whether the event itself is sent.
  [[nodiscard]] bool passes(const event_view& event) const;
  /// Whether the sink keeps the state of the event's actor.
  [[nodiscard]] bool follows(const event_view& event) const;
  [[nodiscard]] bool follows_any() const { return !followed_.empty(); }

 private:
  std::vector<std::string> included_, excluded_, followed_, wished_;
};

}  // namespace millrace::connectors
