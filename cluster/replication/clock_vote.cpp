// A node's clock does not step while it runs, so a majority's result holds until the next one.
#include "cluster/replication/clock_vote.hpp"

#include <algorithm>
#include <cstdlib>
#include <vector>

#include "cluster/replication/round_trips.hpp"

namespace millrace {
namespace {

/// Peers send an envelope at least once a second.
constexpr std::int64_t clock_sample_valid_ms = 10'000;
/// Smaller changes are noise from the network, and would make the corrected time jitter.
constexpr std::int64_t correction_step_us = 1'000'000;
/// A right clock can seem behind the journal by the tolerance and by the delay of its envelope.
constexpr std::int64_t refutation_us = 60'000'000;

}  // namespace

void clock_vote::on_envelope(node_number peer, const envelope_times& times) {
  if (times.wall_us <= 0 || times.wall_us > timestamp::last_us) return;
  const auto now_ms = own_.monotonic_us() / 1000;
  // An envelope that waited in a queue would make its sender's clock look late.
  const bool was_delayed = times.echo_ms != 0 && times.echo_ms + round_trips::round_trip_ms_max <
                                                     static_cast<std::uint64_t>(now_ms);
  if (was_delayed && (had_majority_ || peers_.contains(peer))) return;
  peers_[peer] = {times.wall_us - own_.now().micros(), now_ms};
  std::erase_if(peers_, [&](const auto& one) {
    return one.second.heard_ms + clock_sample_valid_ms < now_ms;
  });
  count();
}

std::int64_t clock_vote::correction_us(timestamp reached) const {
  const std::int64_t us = correction_us_;
  const bool is_refuted =
      us < 0 && !had_majority_ && own_.now().micros() + us + refutation_us < reached.micros();
  return is_refuted ? 0 : us;
}

void clock_vote::count() {
  std::vector<std::int64_t> clocks(peers_.size() + 1);  // the last one is this node's
  std::ranges::transform(peers_, clocks.begin(),
                         [](const auto& one) { return one.second.ahead_us; });
  std::ranges::sort(clocks);
  const auto median = clocks[(clocks.size() - 1) / 2];
  const auto agreeing = std::ranges::count_if(
      clocks, [&](auto one) { return std::abs(one - median) <= tolerance_us; });
  is_disputed_ = 2 * agreeing <= std::ssize(clocks);
  if (!is_disputed_ || !had_majority_) follow(median);
  if (!is_disputed_) had_majority_ = true;
}

void clock_vote::follow(std::int64_t ahead_us) {
  if (std::abs(ahead_us) <= tolerance_us)
    correction_us_ = 0;
  else if (std::abs(ahead_us - correction_us_) > correction_step_us)
    correction_us_ = ahead_us;
}

}  // namespace millrace
