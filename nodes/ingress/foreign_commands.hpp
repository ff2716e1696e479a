// Commands of systems that do not own them: taken as the owner's where the plant has delegated
// them, else refused, and the attempt is an event of the plant. For the gateway and the client
// port.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <mutex>
#include <string>

#include "cluster/api/engine.hpp"
#include "cluster/state/endpoint_gate.hpp"
#include "nodes/ingress/metrics.hpp"
#include "schemas/model.hpp"
#include "schemas/platform/ownership_kind.hpp"

namespace millrace::gateway {

/// Which refusals become events: the first of a kind at once, the next of the same after a minute,
/// with how often it was tried meanwhile; all together at most so many a second, so that a flood of
/// wrong commands cannot fill a journal. Pure, not thread-safe.
class violation_book {
 public:
  static constexpr std::int64_t again_us = 60'000'000;
  static constexpr double events_per_s = 1;
  static constexpr double events_at_once_max = 60;
  static constexpr std::size_t kept_max = 1'000;

  /// How often `what` was tried since its last event, this time included; 0 = no event now. A
  /// repeat under the idempotency key of the last attempt is none.
  [[nodiscard]] std::uint32_t take(const std::string& what, std::string_view key, timestamp now);

 private:
  struct entry {
    timestamp told;
    std::uint32_t since = 0;
    std::string key;
  };
  std::map<std::string, entry, std::less<>> known_;
  token_bucket rate_{events_per_s, events_at_once_max};
};

/// What a plant has delegated; null = nothing.
using delegations = std::shared_ptr<const millrace::ownership::StateT>;

/// Thread-safe.
class foreign_commands {
 public:
  /// Both must outlive it.
  foreign_commands(engine_api& engine, metrics& counters) : engine_(engine), counters_(counters) {}

  /// `cb` may run on an engine thread. Errors: those of reading it (5xx).
  void read(const std::string& plant, done<delegations> cb);
  /// Makes the request its owner's when it is delegated to a system of the caller: speaks for that,
  /// and names the delegation as its cause where it has none. `r` has its address and caller.
  [[nodiscard]] static bool lend(const delegations& from, const table_model& command, request& r);
  /// 403, naming the owner; counted, and on record at the plant.
  [[nodiscard]] error refuse(const address& to, const table_model& command, const principal& who,
                             std::string_view key, std::string_view correlation);

 private:
  engine_api& engine_;
  metrics& counters_;
  std::mutex mutex_;
  violation_book book_;
};

}  // namespace millrace::gateway
