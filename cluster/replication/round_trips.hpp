// Measures the round trip to each peer from two times in every envelope, as TCP timestamps do
// (RFC 7323). The clocks of two nodes need not agree. Pure.
#pragma once

#include <array>
#include <cstdint>
#include <map>
#include <optional>

#include "cluster/transport/peer_wire.hpp"

namespace millrace {

class round_trips {
 public:
  /// A longer round trip counts as this one, which bounds the timeouts that follow from it.
  static constexpr std::uint32_t round_trip_ms_max = 2'000;

  /// For the envelope that is sent to `peer` now.
  [[nodiscard]] envelope_times times_for(node_number peer, std::uint64_t now_ms) const;
  /// Returns the shortest round trip of the last few seconds, because a busy disk or a queue delays
  /// single envelopes. Nothing if the peer has not echoed a time.
  std::optional<std::uint32_t> on_envelope(node_number peer, envelope_times times,
                                           std::uint64_t now_ms);

 private:
  struct link {
    std::uint64_t peer_sent_ms = 0, received_ms = 0;
    /// The minimum of each period. A silent peer starts no period, so its last values stay.
    std::array<std::optional<std::uint32_t>, 8> shortest_ms;
    std::size_t period = 0;
    std::uint64_t period_start_ms = 0;
  };
  std::map<node_number, link> links_;
};

}  // namespace millrace
