// Request rates and open streams per client on one node.
#pragma once

#include <atomic>
#include <chrono>
#include <map>
#include <mutex>

#include "nodes/http/message.hpp"
#include "nodes/ingress/auth.hpp"
#include "nodes/ingress/settings.hpp"

namespace millrace::gateway {

struct rate_decision {
  std::uint32_t rate_per_s = 0;  // 0 = unlimited
  std::uint32_t remaining = 0;
  std::uint32_t retry_after_s = 0;  // 0 = admitted

  [[nodiscard]] error rejection() const;
};

/// Thread-safe. Each person who is signed in through OIDC counts as a client.
class client_limits {
 public:
  using clock = std::chrono::steady_clock;

  void configure(const settings& defaults);
  /// 0 = unlimited.
  [[nodiscard]] std::uint32_t rate_of(const identity& caller) const;

  /// Counts one request against a token bucket that holds one second's worth. Commands of the hold
  /// priority class have a separate bucket. `command` may be null.
  [[nodiscard]] rate_decision take(const identity& caller, const table_model* command,
                                   clock::time_point now = clock::now());
  /// Counts further commands of an admitted request. Later requests wait until the debt is paid.
  void charge(const identity& caller, std::size_t commands, clock::time_point now = clock::now());

  /// Error: client.rate_limited, and the exchange is left unanswered.
  [[nodiscard]] result<std::shared_ptr<http::stream>> open_stream(const identity& caller,
                                                                  http::exchange& on,
                                                                  http::response head);
  /// Closes streams whose token is no longer valid with the same rights, and drops idle buckets.
  void sweep(const authenticator& auth);

 private:
  struct bucket {
    double used = 0;
    std::uint32_t rate_per_s = 0;
    clock::time_point at;
    void drain(clock::time_point now);
  };
  struct client_stream {
    std::string client, authorization;
    identity caller;
    std::weak_ptr<http::stream> stream;
  };
  [[nodiscard]] std::size_t streams_max_of(const identity& caller) const;
  void drop_closed_streams();

  std::atomic<std::uint32_t> rate_per_s_{0};
  std::atomic<std::size_t> streams_max_{SIZE_MAX};
  std::atomic<bool> streams_max_given_{false};
  std::mutex mutex_;
  std::map<std::pair<std::string, bool>, bucket> buckets_;  // by client and "is a hold"
  std::vector<client_stream> streams_;
};

}  // namespace millrace::gateway
