// Some systems allow one session for each user, so a second logon would end the first.
#include "nodes/adapters/exchange/logon.hpp"

#include "cluster/base/sha256.hpp"

namespace millrace::exchange {

std::shared_ptr<logon> logon::of(const connectors::setting_values& account) {
  static std::mutex mutex;
  static std::map<std::string, std::weak_ptr<logon>> in_use;
  std::string all;
  for (const auto& one : account.values) all += one.first + '=' + account.text(one.first) + '\n';
  const std::lock_guard lock(mutex);
  std::erase_if(in_use, [](const auto& one) { return one.second.expired(); });
  auto& known = in_use[sha256_hex(all)];
  auto out = known.lock();
  if (!out) known = out = std::make_shared<logon>(account);
  return out;
}

credentials_ptr logon::current() const {
  const std::lock_guard lock(mutex_);
  return clock::now() < valid_until_ ? current_ : nullptr;
}

result<credentials_ptr> logon::renew(clock::time_point deadline, std::chrono::milliseconds lifetime,
                                     const std::function<result<credentials_ptr>()>& log_on) {
  const auto started = clock::now();
  // ThreadSanitizer does not see a wait on the steady clock.
  const std::unique_lock alone(renewal_, std::chrono::system_clock::now() + (deadline - started));
  if (!alone) return error{"client.timeout", "Another request is still logging on."};
  if (auto known = current()) return known;
  if (const auto allowed = pause_.check(); !allowed) return allowed.error();
  if (failed_at_ > started) return failure_;
  const auto asked_at = clock::now();
  auto made = log_on();
  if (!made) {
    failed_at_ = clock::now();
    return failure_ = made.error().code == "auth.invalid" ? pause_.note_refusal(made.error())
                                                          : made.error();
  }
  const std::lock_guard lock(mutex_);
  valid_until_ = lifetime.count() > 0 ? asked_at + lifetime * 9 / 10 : clock::time_point::max();
  is_proven_ = false;
  return current_ = *std::move(made);
}

// A logon page can return a cookie for a wrong password too. So only a request that works ends the
// pause, and a token that never worked counts as a refusal.
void logon::note_use(const credentials_ptr& used, bool has_expired) {
  const std::lock_guard lock(mutex_);
  if (used != current_) return;
  if (!has_expired) {
    if (!std::exchange(is_proven_, true)) pause_.end();
    return;
  }
  current_.reset();
  if (!is_proven_)
    pause_.note_refusal({"auth.invalid",
                         "The system calls a new logon expired. Check the credentials, and where "
                         "the mapping sends the token."});
}

void logon::join() {
  const std::lock_guard lock(mutex_);
  ++sessions_;
}

credentials_ptr logon::leave() {
  const std::lock_guard lock(mutex_);
  return --sessions_ == 0 ? std::exchange(current_, nullptr) : nullptr;
}

}  // namespace millrace::exchange
