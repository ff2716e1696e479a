// The echo includes the time for which the peer held it, so an envelope need not answer another.
#include "cluster/replication/round_trips.hpp"

#include <algorithm>

namespace millrace {
namespace {

constexpr std::uint64_t round_trip_period_ms = 500;

}  // namespace

envelope_times round_trips::times_for(node_number peer, std::uint64_t now_ms) const {
  const auto known = links_.find(peer);
  if (known == links_.end()) return {now_ms, 0};
  return {now_ms, known->second.peer_sent_ms + (now_ms - known->second.received_ms)};
}

std::optional<std::uint32_t> round_trips::on_envelope(node_number peer, envelope_times times,
                                                      std::uint64_t now_ms) {
  if (times.sent_ms == 0) return std::nullopt;  // an earlier release
  auto& to = links_[peer];
  to.peer_sent_ms = times.sent_ms;
  to.received_ms = now_ms;
  if (times.echo_ms == 0) return std::nullopt;
  // Rounding can put the echo just ahead of the clock. More than that is from before a reboot.
  if (times.echo_ms > now_ms + 2) return std::nullopt;
  if (now_ms >= to.period_start_ms + round_trip_period_ms) {
    to.period_start_ms = now_ms;
    to.period = (to.period + 1) % to.shortest_ms.size();
    to.shortest_ms.at(to.period).reset();
  }
  auto shortest = static_cast<std::uint32_t>(
      std::min<std::uint64_t>(now_ms - std::min(now_ms, times.echo_ms), round_trip_ms_max));
  auto& current = to.shortest_ms.at(to.period);
  current = std::min(shortest, current.value_or(shortest));
  for (const auto& one : to.shortest_ms) shortest = std::min(shortest, one.value_or(shortest));
  return shortest;
}

}  // namespace millrace
