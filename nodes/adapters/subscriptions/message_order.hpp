// Which of a subscription's messages must keep their order. Pure.
// Several actors report one hold: its lots and orders, and the processes that speak for all of
// them.
#pragma once

#include <algorithm>
#include <span>

#include "nodes/adapters/feed/feed_sink.hpp"
#include "nodes/adapters/feed/message_store.hpp"

namespace millrace::connectors::subscriptions {

enum class hold_change : std::uint8_t { none, start, end };

[[nodiscard]] inline hold_change hold_change_of(std::string_view type) {
  for (const auto* start : {"inventory.batch.hold_placed.v1", "inventory.batch.hold_inherited.v1",
                            "production.order.held.v1", "quality.hold.requested.v1",
                            "quality.supplier_containment.requested.v1"})
    if (type == start) return hold_change::start;
  for (const auto* end : {"inventory.batch.hold_released.v1", "inventory.batch.hold_lifted.v1",
                          "inventory.batch.hold_cleared.v1", "production.order.hold_released.v1",
                          "quality.hold.released.v1", "quality.supplier_containment.withdrawn.v1"})
    if (type == end) return hold_change::end;
  return hold_change::none;
}

/// `actor` is "kind/id".
[[nodiscard]] inline bool is_hold_process(std::string_view actor) {
  return actor.starts_with("hold/") || actor.starts_with("supplier_containment/");
}

/// The ids of the holds that an event, or a state in a snapshot, is about.
[[nodiscard]] inline std::vector<std::string> holds_named_by(const feed_event& event) {
  constexpr std::size_t depth_max = 64;
  if (is_hold_process(event.meta.kind + '/')) return {event.meta.id};
  if (event.data().find("\"hold") == std::string_view::npos) return {};
  const auto data = json_value::parse(event.data(), depth_max);
  if (!data) return {};
  std::vector<std::string> out;
  const auto add = [&](const json_value& hold) {
    std::string id = hold.is_string() ? hold.text() : hold.text("hold");
    if (!id.empty()) out.push_back(std::move(id));
  };
  if (const auto* one = data->find("hold")) add(*one);
  if (const auto* several = data->find("holds")) std::ranges::for_each(several->items(), add);
  return out;
}

/// Whether `later` must wait while the receiver lacks `earlier`. The lots of one hold do not wait
/// for each other, and an alarm of the hold waits for none of them.
[[nodiscard]] inline bool must_follow(const kept_message& later, const kept_message& earlier) {
  if (later.recipient != earlier.recipient) return false;
  if (!later.recipient.empty() || later.actor == earlier.actor) return true;
  if (std::ranges::find_first_of(later.holds, earlier.holds) == later.holds.end()) return false;
  const auto change = hold_change_of(later.type);
  if (is_hold_process(later.actor) && change == hold_change::end) return true;
  if (!is_hold_process(earlier.actor)) return false;
  const auto before = hold_change_of(earlier.type);
  return change != hold_change::none && before != hold_change::none && change != before;
}

[[nodiscard]] inline bool must_follow_any(const kept_message& later,
                                          std::span<const kept_message> earlier) {
  return std::ranges::any_of(earlier,
                             [&](const kept_message& one) { return must_follow(later, one); });
}

}  // namespace millrace::connectors::subscriptions
