// Limits are keyed by the client's name, so rotating a token does not reset them.
#include "nodes/ingress/client_limits.hpp"

#include <algorithm>
#include <cmath>

#include "schemas/common_generated.h"

namespace millrace::gateway {
namespace {

/// A person from On-Behalf-Of is the client's choice, and must not give it another allowance.
std::string limit_key(const identity& caller) {
  if (caller.persons || caller.who.on_behalf_of.empty()) return caller.who.name;
  return caller.who.name + '\n' + caller.who.on_behalf_of;
}

bool has_same_rights(const identity& a, const identity& b) {
  return a.plants == b.plants && a.who.systems == b.who.systems && a.read_only == b.read_only;
}

}  // namespace

error rate_decision::rejection() const {
  return {"client.rate_limited",
          "This client is limited to " + std::to_string(rate_per_s) +
              " requests per second. The request was not executed. Retry in " +
              std::to_string(retry_after_s) + " s."};
}

void client_limits::bucket::drain(clock::time_point now) {
  if (now <= at) return;
  used = std::max(0.0, used - std::chrono::duration<double>(now - at).count() * rate_per_s);
  at = now;
}

void client_limits::configure(const settings& defaults) {
  rate_per_s_ = defaults.client_rate_per_s;
  streams_max_given_ = defaults.client_streams_max != 0;
  streams_max_ = defaults.client_streams_max != 0 ? defaults.client_streams_max
                                                  : defaults.streams_max - defaults.streams_max / 4;
}

std::uint32_t client_limits::rate_of(const identity& caller) const {
  return caller.rate_per_s != 0 ? caller.rate_per_s : rate_per_s_.load();
}

rate_decision client_limits::take(const identity& caller, const table_model* command,
                                  clock::time_point now) {
  const auto rate = rate_of(caller);
  if (rate == 0) return {};
  const bool is_hold = command != nullptr && static_cast<Lane>(command->lane) == Lane::hold;
  const std::lock_guard lock(mutex_);
  auto& own = buckets_[{limit_key(caller), is_hold}];
  own.rate_per_s = rate;
  own.drain(now);
  const double excess = own.used + 1 - rate;
  if (excess > 0) return {rate, 0, static_cast<std::uint32_t>(std::ceil(excess / rate))};
  own.used += 1;
  return {rate, static_cast<std::uint32_t>(-excess), 0};
}

void client_limits::charge(const identity& caller, std::size_t commands, clock::time_point now) {
  const auto rate = rate_of(caller);
  if (rate == 0) return;
  const std::lock_guard lock(mutex_);
  auto& own = buckets_[{limit_key(caller), false}];
  own.rate_per_s = rate;
  own.drain(now);
  own.used += static_cast<double>(commands);
}

/// A token in the node's file may use all of the node's streams unless a limit is configured.
std::size_t client_limits::streams_max_of(const identity& caller) const {
  if (caller.streams_max != 0) return caller.streams_max;
  if (caller.source == identity_source::file && !streams_max_given_) return SIZE_MAX;
  return streams_max_;
}

void client_limits::drop_closed_streams() {
  std::erase_if(streams_, [](const client_stream& one) {
    const auto stream = one.stream.lock();
    return !stream || stream->closed();
  });
}

result<std::shared_ptr<http::stream>> client_limits::open_stream(const identity& caller,
                                                                 http::exchange& on,
                                                                 http::response head) {
  const std::size_t limit = streams_max_of(caller);
  const auto key = limit_key(caller);
  const std::lock_guard lock(mutex_);
  drop_closed_streams();
  if (static_cast<std::size_t>(std::ranges::count(streams_, key, &client_stream::client)) >= limit)
    return error{"client.rate_limited", "This client is limited to " + std::to_string(limit) +
                                            " open streams. Close one, or raise its streams_max."};
  auto opened = on.open(std::move(head));
  streams_.push_back({key, std::string(on.request().get("Authorization")), caller, opened});
  return opened;
}

void client_limits::sweep(const authenticator& auth) {
  std::unique_lock lock(mutex_);
  const auto now = clock::now();
  for (auto& entry : buckets_) entry.second.drain(now);
  std::erase_if(buckets_, [](const auto& entry) { return entry.second.used <= 0; });
  drop_closed_streams();
  const auto open = streams_;
  lock.unlock();
  for (const auto& one : open) {
    const auto caller = auth.header(one.authorization);
    if (caller && has_same_rights(*caller, one.caller)) continue;
    if (const auto stream = one.stream.lock()) stream->close();
  }
}

}  // namespace millrace::gateway
