// A notice has its own outbound connection. The removed node's key stays refused.
#include "cluster/transport/removal_notices.hpp"

#include <algorithm>
#include <utility>

#include <spdlog/spdlog.h>

#include "cluster/base/row.hpp"

namespace millrace {

void removal_notices::set(std::vector<peer_entry> removed, std::uint32_t system_generation) {
  generation_ = system_generation;
  const std::scoped_lock lock(mutex_);
  removed_ = std::move(removed);
}

void removal_notices::on_refused(std::string_view key, const curve_key& own, std::int64_t now_us) {
  const std::scoped_lock lock(mutex_);
  for (const auto& peer : removed_) {
    if (std::ranges::count(peer.keys, key) == 0) continue;
    auto& n = open_[peer.node];
    n.refused_us = now_us;
    if (n.outlet) continue;
    spdlog::warn("the removed node {} is running. Sending it a notice of its removal at {}",
                 peer.node, peer.consensus);
    n.outlet = std::make_unique<peer_outlet>(context_, limits_, head_);
    n.key = key;
    n.address.assign(peer.consensus);
    try {
      if (!n.address.resolved().empty()) n.outlet->aim(own, {n.address.resolved(), {n.key}});
    } catch (const zmq::error_t& failure) {
      spdlog::warn("cannot connect to {}: {}", peer.consensus, failure.what());
    }
  }
}

void removal_notices::send(const curve_key& own, std::int64_t now_us) {
  constexpr std::int64_t quiet_us_max = 10'000'000;
  std::erase_if(open_, [&](const auto& n) { return now_us - n.second.refused_us > quiet_us_max; });
  for (auto& [number, n] : open_) {
    n.outlet->look();
    if (!n.outlet->connected() && n.address.refresh())
      n.outlet->aim(own, {n.address.resolved(), {n.key}});
    n.outlet->retry();
    const auto body = row_writer().u64(number).u32(generation_).seal();
    (void)n.outlet->send(frame_kind::removed, body);
  }
}

}  // namespace millrace
