// Turns events into a subscriber's messages, by the section "events" of a mapping. Pure.
// docs/reference/mappings.md has the grammar.
#pragma once

#include "nodes/adapters/feed/feed_sink.hpp"

namespace millrace::connectors::subscriptions {

struct message {
  const feed_event* event;
  std::string method = "POST", path = {};
  std::string body = {};
  bool is_latest = false;        // it describes its actor, and replaces the earlier one at its path
  mapped_request exchange = {};  // how to read the response and to look it up; without the body
  bool knows_errors = false;     // its rule says how the receiver reports a failure
  std::string once = {};         // only the first message with this text is sent
  std::optional<error> fault = {};  // why it cannot be made
  std::string resets = {};          // after this message, one with this `once` is sent again
};

class event_rules {
 public:
  /// From the setting `mapping` or `template`. Without both, each event is sent as it is.
  /// Error: config.invalid.
  [[nodiscard]] static result<event_rules> of(const setting_values& given);

  /// Null if events are sent as they are.
  [[nodiscard]] const mapping* source() const { return mapping_.get(); }
  /// `source` without the parts that concern deliveries and records, so that a subscription needs
  /// only its own secrets. The canonical mapping if events are sent as they are.
  [[nodiscard]] result<std::shared_ptr<const mapping>> request_source() const;
  /// Those that a rule names; empty = all.
  [[nodiscard]] std::vector<std::string> types() const;
  [[nodiscard]] std::vector<std::string> snapshot_kinds() const;
  /// Those of `snapshot_kinds` that have a `latest` rule.
  [[nodiscard]] std::vector<std::string> state_kinds() const;
  /// The paths of the rules, with 0 for each value.
  [[nodiscard]] std::set<std::string> sample_paths() const;
  /// False if no rule for the event looks at its actor's state.
  [[nodiscard]] bool needs_state(const feed_event& event) const;
  /// The event's first rule, if that is `latest` and has no condition on the event. Else null.
  [[nodiscard]] const json_value* sole_latest_rule(const feed_event& event) const;
  /// The index of that rule.
  [[nodiscard]] std::optional<std::size_t> sole_latest_index(const event_view& event) const;
  /// Nothing if no rule applies. Errors: mapping.*.
  [[nodiscard]] result<std::optional<message>> render(const feed_event& event,
                                                      const json_value& state,
                                                      const mapping_context& context) const;
  /// The same with the lot's row of the receipt that a made-from report has brought, or null.
  [[nodiscard]] result<std::optional<message>> render(const feed_event& event,
                                                      const json_value& state,
                                                      const json_value& receipt,
                                                      const mapping_context& context) const;

 private:
  struct rule {
    const json_value* node;
    std::vector<std::string> types;
    std::string snapshot;
    bool reads_state;
    std::shared_ptr<const mapping> request;  // has the rule as that of every delivery

    [[nodiscard]] bool serves(const event_view& event) const;
  };

  std::shared_ptr<const mapping> mapping_;
  std::vector<rule> rules_;
};

}  // namespace millrace::connectors::subscriptions
