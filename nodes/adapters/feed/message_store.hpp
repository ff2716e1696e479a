// What a subscription keeps in the plant's journal besides its cursor, so that the next leader has
// it too: above all, the messages that it has set aside.
#pragma once

#include <cstddef>
#include <string>
#include <vector>

#include "schemas/result.hpp"

namespace millrace::connectors {

/// For whole messages, and once more for those that single recipients lack.
inline constexpr std::ptrdiff_t kept_messages_max = 1000;

/// A message that the receiver has not taken. The store has its event, so a retry maps it again.
struct kept_message {
  std::string event, type;     // the event's id and type
  std::string actor;           // "kind/id"
  std::string recipient = {};  // the only one that lacks it; empty = all
  std::string code = {}, reason = {};
  bool is_waiting = false;              // it is retried without an operator
  std::vector<std::string> holds = {};  // that the event is about

  [[nodiscard]] std::string key() const {
    return recipient.empty() ? event : event + " to " + recipient;
  }
};

/// One thread at a time. Calls block.
class message_store {
 public:
  virtual ~message_store() = default;
  /// False until the cluster's feature level allows messages to be set aside.
  [[nodiscard]] virtual bool can_keep() const = 0;
  /// Reads what an operator or another leader has changed.
  [[nodiscard]] virtual result<void> refresh() = 0;
  /// Oldest first.
  [[nodiscard]] virtual const std::vector<kept_message>& kept() const = 0;
  /// The CloudEvent.
  [[nodiscard]] virtual result<std::string> event_of(const kept_message& one) = 0;
  /// Adds the message, or changes the one with its key.
  [[nodiscard]] virtual result<void> keep(const kept_message& one, const std::string& event) = 0;
  [[nodiscard]] virtual result<void> remove(const kept_message& one) = 0;

  /// For rules with `once`. The record ends when an operator restarts the feed.
  [[nodiscard]] virtual result<bool> was_sent(const std::string& name) = 0;
  [[nodiscard]] virtual result<void> note_sent(const std::string& name) = 0;

  /// False once this node has stopped leading the plant.
  [[nodiscard]] virtual bool is_leading() const = 0;
  /// Whether an earlier run of the feed may have sent events that follow the cursor.
  [[nodiscard]] virtual bool is_resumed() const = 0;
  /// Whether a request has ended with this event, and a repeat must do the same.
  [[nodiscard]] virtual bool ends_group(const std::string& event) const = 0;
  [[nodiscard]] virtual result<void> note_group_end(const std::string& event) = 0;
};

}  // namespace millrace::connectors
