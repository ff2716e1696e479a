// The first pauses are short, because a server may refuse everyone for a moment while it starts.
#include "nodes/adapters/kit/servers/logon_pause.hpp"

#include <array>
#include <atomic>
#include <mutex>

#include "cluster/base/sha256.hpp"

namespace millrace::connectors {
namespace {

constexpr std::array logon_pauses_s{2, 10, 120, 900};

struct refused_logons {
  std::size_t count = 0;
  std::chrono::steady_clock::time_point paused_until;
  error last;
};

std::mutex refusals_mutex;
std::map<std::string, refused_logons> refusals_by_credentials;
std::atomic<bool> has_refusals = false;  // spares each request the mutex while the map is empty

}  // namespace

logon_pause::logon_pause(const setting_values& given) {
  std::string all;
  for (const auto* name :
       {"host", "port", "brokers", "odbc", "username", "password", "url", "secret_url", "token",
        "token_url", "client_secret", "secret_headers", "client_id", "scope", "client_auth",
        "private_key", "private_key_password"})
    all += given.text(name) + '\n';
  credentials_ = sha256_hex(all);
}

result<void> logon_pause::check() const {
  if (!has_refusals) return {};
  const std::lock_guard lock(refusals_mutex);
  const auto found = refusals_by_credentials.find(credentials_);
  if (found == refusals_by_credentials.end() ||
      std::chrono::steady_clock::now() >= found->second.paused_until)
    return {};
  return found->second.last;
}

error logon_pause::note_refusal(error why) const {
  why.detail +=
      " To avoid a lockout, logons pause for up to 15 minutes, or until the credentials change or "
      "you run `millrace endpoint test` against the plant's leader.";
  const std::lock_guard lock(refusals_mutex);
  auto& known = refusals_by_credentials[credentials_];
  has_refusals = true;
  const auto pause_s = logon_pauses_s[std::min(known.count++, logon_pauses_s.size() - 1)];
  known.paused_until = std::chrono::steady_clock::now() + std::chrono::seconds(pause_s);
  return known.last = std::move(why);
}

void logon_pause::end() const {
  if (!has_refusals) return;
  const std::lock_guard lock(refusals_mutex);
  refusals_by_credentials.erase(credentials_);
  has_refusals = !refusals_by_credentials.empty();
}

}  // namespace millrace::connectors
