// One subscription, driven by its own Publish requests (Part 4, 5.13).
// The library's subscriptions would hide a missing message, and fall silent after a server restart.
#pragma once

#include "nodes/adapters/opcua/session.hpp"
#include "nodes/adapters/opcua/stack/channel.hpp"
#include "nodes/adapters/opcua/stack/values.hpp"

namespace millrace::connectors::opcua {

/// See `session::subscribe` and `session::publish`.
class subscription {
 public:
  [[nodiscard]] result<sampling> start(channel& link, std::span<const std::string> nodes,
                                       const namespace_table& namespaces, const sampling& wanted);
  [[nodiscard]] result<publication> publish(channel& link);

 private:
  result<void> monitor(channel& link, std::span<const std::string> nodes,
                       const namespace_table& namespaces, const sampling& wanted,
                       sampling& granted);
  /// Returns whether the server has more.
  result<bool> receive_message(channel& link, publication& out);

  std::uint32_t id_ = 0, silence_ms_max_ = 0;
  std::uint32_t next_sequence_ = 0, unacknowledged_ = 0;  // 0 = none
  std::size_t items_ = 0, watched_ = 0;  // all, and those that the caller has named
};

}  // namespace millrace::connectors::opcua
