// Whether an endpoint may be tried now: circuit breaker, rate limit, pause and concurrency in one
// place. closed -(failures in a row)-> open -(time)-> half_open -(one probe)-> closed | open for
// longer.
#pragma once

#include <algorithm>
#include <cstdint>
#include <string>

#include "schemas/native.hpp"

namespace millrace {

struct endpoint_limits {
  std::uint32_t failures_max = 5;          // in a row, until the breaker opens
  std::int64_t open_us_first = 1'000'000;  // doubles with every failed probe
  std::int64_t open_us_max = 30'000'000;
  std::uint32_t under_way_max = 32;  // attempts at the same time,
  std::uint32_t holds_extra = 8;     // and so many more that carry holds
  double rate_per_s = 0;             // 0 = unlimited
  double burst = 100;
};

enum class breaker : std::uint8_t { closed, open, half_open };

/// So many a second, and at most `burst` at once after a rest. Without a rate it lets all pass.
class token_bucket {
 public:
  token_bucket(double per_s, double burst) : per_s_(per_s), burst_(burst), have_(burst) {}

  void limit(double per_s, double burst) {
    per_s_ = per_s;
    burst_ = burst;
    have_ = std::min(have_, burst);
  }
  /// When the next may pass; not given = now.
  [[nodiscard]] timestamp next(timestamp now) const {
    const double have = level(now);
    if (per_s_ <= 0 || have >= 1) return {};
    return timestamp::from_micros(now.micros() +
                                  static_cast<std::int64_t>((1 - have) / per_s_ * 1e6) + 1);
  }
  void take(timestamp now) {
    if (per_s_ <= 0) return;
    have_ = level(now) - 1;
    filled_ = now;
  }

 private:
  [[nodiscard]] double level(timestamp now) const {
    const auto passed = filled_.given() ? now.micros() - filled_.micros() : 0;
    return std::min(burst_,
                    have_ + static_cast<double>(std::max<std::int64_t>(0, passed)) / 1e6 * per_s_);
  }
  double per_s_, burst_, have_;
  timestamp filled_;
};

/// Pure, not thread-safe.
class endpoint_gate {
 public:
  /// What an attempt carries, as far as it makes a difference here: a hold has attempts of its own;
  /// what has waited for the end of a maintenance window leaves at the window's rate.
  enum class load : std::uint8_t { usual, hold, waited };

  explicit endpoint_gate(const endpoint_limits& limits)
      : limits_(limits), rate_(limits.rate_per_s, limits.burst) {}

  /// True when an attempt may start; it is counted then.
  bool enter(timestamp now, load what = load::usual) {
    if (paused(now) || throttled(now, what) || under_way_ >= attempts_max(what)) return false;
    if (state_ == breaker::open && now >= open_until_) state_ = breaker::half_open;
    if (state_ == breaker::open || (state_ == breaker::half_open && under_way_ > 0)) return false;
    if (rate_.next(now).given() || (what == load::waited && drain_.next(now).given())) return false;
    rate_.take(now);
    if (what == load::waited) drain_.take(now);
    ++under_way_;
    return true;
  }
  /// An attempt ended. `healthy`: the endpoint answered sensibly (also with a refusal of this one
  /// message).
  void leave(bool healthy, timestamp now) {
    give_back();
    if (healthy) {
      failures_ = 0;
      state_ = breaker::closed;
      open_us_ = 0;
      return;
    }
    ++failures_;
    if (state_ == breaker::half_open ||
        (state_ == breaker::closed && failures_ >= limits_.failures_max)) {
      open_us_ = std::clamp(open_us_ * 2, limits_.open_us_first, limits_.open_us_max);
      open_until_ = timestamp::from_micros(now.micros() + open_us_);
      state_ = breaker::open;
    }
  }
  /// An attempt failed in a way that concerns every message: the breaker opens at once.
  void trip(timestamp now) {
    failures_ = std::max(failures_, limits_.failures_max);
    leave(false, now);
  }
  /// Only holds leave before `until`.
  void throttle(timestamp until) { throttled_until_ = std::max(throttled_until_, until); }
  void limit_concurrency(std::uint32_t attempts) { limits_.under_way_max = attempts; }
  /// An attempt ended that says nothing about the endpoint.
  void give_back() {
    if (under_way_ > 0) --under_way_;
  }
  /// When `enter` may succeed again, as far as time alone decides; not given = now.
  [[nodiscard]] timestamp next(timestamp now, load what = load::usual) const {
    if (paused(now)) return paused_until_;
    if (throttled(now, what)) return throttled_until_;
    if (state_ == breaker::open && now < open_until_) return open_until_;
    return std::max(rate_.next(now), what == load::waited ? drain_.next(now) : timestamp());
  }
  [[nodiscard]] bool full(load what = load::usual) const {
    return under_way_ >= attempts_max(what) || (state_ == breaker::half_open && under_way_ > 0);
  }
  void pause(timestamp until, std::string reason) {
    paused_until_ = until;
    pause_reason_ = std::move(reason);
  }
  /// A maintenance window: what was filed before its end leaves at `drain_per_s` then, 0 = at once.
  void maintain(timestamp until, std::string reason, std::uint32_t drain_per_s) {
    pause(until, std::move(reason));
    throttled_until_ = {};  // the operator overrules Retry-After
    window_end_ = until;
    drain_per_s_ = drain_per_s;
    drain_ = token_bucket(drain_per_s, 1 + drain_per_s / 10.0);  // a late wake-up makes up for it
  }
  /// Whether what is due since then has waited for the end of a window that drains slowly.
  [[nodiscard]] bool has_waited(timestamp since) const {
    return drain_per_s_ > 0 && since < window_end_;
  }
  [[nodiscard]] timestamp window_end() const { return window_end_; }
  [[nodiscard]] std::uint32_t drain_per_s() const { return drain_per_s_; }
  void limit_rate(double per_second, double burst) { rate_.limit(per_second, burst); }
  void restart() {
    under_way_ = 0;
    failures_ = 0;
    open_us_ = 0;
    state_ = breaker::closed;
  }
  [[nodiscard]] bool paused(timestamp now) const { return now < paused_until_; }
  [[nodiscard]] timestamp paused_until() const { return paused_until_; }
  [[nodiscard]] const std::string& pause_reason() const { return pause_reason_; }
  [[nodiscard]] breaker state() const { return state_; }
  [[nodiscard]] std::uint32_t under_way() const { return under_way_; }

 private:
  [[nodiscard]] bool throttled(timestamp now, load what) const {
    return what != load::hold && now < throttled_until_;
  }
  [[nodiscard]] std::uint32_t attempts_max(load what) const {
    return limits_.under_way_max + (what == load::hold ? limits_.holds_extra : 0);
  }

  endpoint_limits limits_;
  breaker state_ = breaker::closed;
  std::uint32_t failures_ = 0;
  std::uint32_t under_way_ = 0;
  std::int64_t open_us_ = 0;
  timestamp open_until_, paused_until_, window_end_, throttled_until_;
  std::string pause_reason_;
  std::uint32_t drain_per_s_ = 0;
  token_bucket rate_, drain_{0, 1};
};

}  // namespace millrace
