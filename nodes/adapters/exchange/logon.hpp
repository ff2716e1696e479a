// The state of one account's logon, which all requests of this node with that account share.
#pragma once

#include <mutex>

#include "nodes/adapters/exchange/session.hpp"
#include "nodes/adapters/kit/servers/logon_pause.hpp"

namespace millrace::exchange {

/// Thread-safe.
class logon {
 public:
  using clock = std::chrono::steady_clock;

  /// `account` has the settings and secrets that identify the server and the user.
  explicit logon(const connectors::setting_values& account) : pause_(account) {}
  /// The one that is in use for this account, or a new one.
  [[nodiscard]] static std::shared_ptr<logon> of(const connectors::setting_values& account);

  /// Null if there is no valid token.
  [[nodiscard]] credentials_ptr current() const;
  /// Calls `log_on` unless another thread obtains a token, or fails to, in the meantime. Its error
  /// auth.invalid starts a pause.
  [[nodiscard]] result<credentials_ptr> renew(
      clock::time_point deadline, std::chrono::milliseconds lifetime,
      const std::function<result<credentials_ptr>()>& log_on);
  /// The system has taken a request with this token, or has called the token expired.
  void note_use(const credentials_ptr& used, bool has_expired);
  void start_pause(error why) const { pause_.note_refusal(std::move(why)); }
  void end_pause() const { pause_.end(); }

  /// Sessions count themselves. The last one gets the token, if there is one, and must log off.
  void join();
  [[nodiscard]] credentials_ptr leave();

 private:
  const connectors::logon_pause pause_;
  std::timed_mutex renewal_;  // one logon at a time; guards the next two members
  error failure_;
  clock::time_point failed_at_;
  mutable std::mutex mutex_;  // guards the members below
  credentials_ptr current_;
  clock::time_point valid_until_;
  bool is_proven_ = false;  // a request has worked with `current_`
  std::size_t sessions_ = 0;
};

}  // namespace millrace::exchange
