// Reports an input as failing while its poller is stuck in the connector, where it cannot report
// anything itself. The next poll that succeeds clears the failure.
#pragma once

#include <spdlog/spdlog.h>

#include "nodes/services/endpoints/endpoint_factory.hpp"
#include "nodes/services/endpoints/input_ledger.hpp"
#include "nodes/services/endpoints/repeating_task.hpp"

namespace millrace::endpoints {

class stall_watch {
 public:
  stall_watch(blocking_engine& engine, std::string plant, const definition& endpoint,
              std::function<bool()> leading)
      : plant_(std::move(plant)),
        name_(endpoint.name),
        ledger_(engine, plant_, name_),
        leading_(std::move(leading)),
        limit_(limit_for(endpoint)) {
    task_.start([this] {
      check();
      return std::chrono::milliseconds(1'000);
    });
  }

  /// The poller calls this before each step.
  void beat() { beaten_ = true; }

 private:
  using steady = std::chrono::steady_clock;

  /// A poll can take several requests.
  static std::chrono::milliseconds limit_for(const definition& endpoint) {
    std::int64_t timeout_ms = 30'000;
    if (const auto* protocol = connectors::find_connector(endpoint.connector))
      if (const auto values =
              connectors::validate_settings(protocol->settings, values_of(endpoint));
          values && values->has("timeout_ms"))
        timeout_ms = values->integer("timeout_ms");
    return std::chrono::milliseconds(std::max<std::int64_t>(4 * timeout_ms, 30'000));
  }

  void check() {
    const auto now = steady::now();
    if (beaten_.exchange(false) || !leading_()) {
      alive_at_ = now;
      return;
    }
    const auto state = ledger_.state(consistency::local);
    // A large page takes long, but its records keep arriving.
    if (!state || std::exchange(received_, state->received) != state->received) alive_at_ = now;
    if (now - alive_at_ < limit_) return;
    const auto failure = "client.timeout: The connector has not returned for more than " +
                         std::to_string(limit_.count() / 1'000) +
                         " s. If it does not, restart the node that leads the plant.";
    if (state->failure != failure && ledger_.report_failure(failure))
      spdlog::warn("plant={} endpoint={} input fails: {}", plant_, name_, failure);
  }

  std::string plant_, name_;
  input_ledger ledger_;
  std::function<bool()> leading_;
  std::chrono::milliseconds limit_;
  std::atomic<bool> beaten_{true};
  steady::time_point alive_at_;
  std::uint64_t received_ = 0;
  repeating_task task_;
};

}  // namespace millrace::endpoints
