// Polls the leader, because most nodes of a large cluster host no replica of the system group.
// The copy on disk is: SHA-256 of the rest in hex, "GENERATION SEQUENCE\n", the actor's State.
#include "nodes/services/actor_mirror.hpp"

#include <spdlog/spdlog.h>

#include <fstream>
#include <sstream>

#include "actors/policy/rules.hpp"
#include "cluster/api/placement.hpp"
#include "cluster/base/durable_file.hpp"
#include "cluster/base/sha256.hpp"

namespace millrace::gateway {
namespace {

constexpr std::chrono::milliseconds mirror_poll_interval{500};
constexpr std::chrono::milliseconds first_mirror_poll_interval{100};
constexpr std::size_t checksum_digits = 64;

}  // namespace

address cluster_wide_address(bool clustered, std::string kind, std::string_view id) {
  return {std::string(clustered ? system_plant : actors::enterprise_plant), std::move(kind),
          std::string(id)};
}

actor_mirror::actor_mirror(address home, std::filesystem::path file, std::function<bool()> enabled,
                           listener changed)
    : home_(std::move(home)),
      file_(std::move(file)),
      enabled_(std::move(enabled)),
      changed_(std::move(changed)) {}

bool actor_mirror::is_clustered() const { return home_.plant == system_plant; }

void actor_mirror::start(engine_api& api) {
  engine_.attach(api);
  task_.start([this, &api] {
    if (!enabled_()) {
      if (api.ready()) {
        const std::lock_guard lock(mutex_);
        if (!installed_) install({}, {});
      }
      return first_mirror_poll_interval;
    }
    // A single node that is still replaying its journal would look like one without the actor.
    if (!is_clustered() && !api.ready()) return first_mirror_poll_interval;
    const bool known = poll(api.ready());
    save_copy();
    return known ? mirror_poll_interval : first_mirror_poll_interval;
  });
}

void actor_mirror::stop() {
  engine_.stop();
  task_.join();
  save_copy();
}

void actor_mirror::install(version at, bytes state) {
  changed_(at, state);
  installed_ = at;
  state_ = std::move(state);
}

void actor_mirror::apply(const actor_view& view) {
  const version at{view.generation, view.sequence};
  const std::lock_guard lock(mutex_);
  if (at <= installed_ || !view.quarantined.empty()) return;
  install(at, view.state);
  task_.wake();
}

bool actor_mirror::poll(bool ready) {
  std::unique_lock lock(mutex_);
  const auto before = installed_;
  lock.unlock();
  auto view = engine_.read(home_);
  const bool absent = !view && (view.error().code == "actor.unknown" ||
                                (!is_clustered() && view.error().code == "plant.unknown"));
  if (!view && !absent) view = engine_.read(home_, consistency::local);
  if (view) apply(*view);
  lock.lock();
  // A sole voter that is replaying its journal reports the actor as absent, too.
  if (absent && installed_ == before && (!before || ready)) install({}, {});
  return installed_.has_value();
}

void actor_mirror::load_copy() {
  const std::ifstream in(file_, std::ios::binary);
  if (!in) return;
  std::ostringstream content;
  content << in.rdbuf();
  const auto text = content.str();
  const auto rest = text.substr(std::min(checksum_digits, text.size()));
  if (!text.starts_with(sha256_hex(rest)))
    return spdlog::warn("{} is damaged; waiting for the system group's copy", file_.string());
  std::istringstream(rest) >> saved_.first >> saved_.second;
  const auto state = rest.substr(rest.find('\n') + 1);
  install(saved_, bytes(state.begin(), state.end()));
}

void actor_mirror::save_copy() {
  const std::lock_guard writing(file_mutex_);
  std::unique_lock lock(mutex_);
  const auto at = installed_.value_or(saved_);
  if (file_.empty() || at == saved_) return;
  const auto text = std::to_string(at.first) + ' ' + std::to_string(at.second) + '\n' +
                    std::string(state_.begin(), state_.end());
  lock.unlock();
  const auto written = replace_file(file_, sha256_hex(text) + text);
  if (written) {
    saved_ = at;
  } else if (!save_failed_) {
    spdlog::warn("cannot save {}: {}", file_.string(), written.error().detail);
    std::error_code ignored;
    std::filesystem::remove(file_, ignored);  // an outdated copy could revive a revoked token
  }
  save_failed_ = !written;
}

}  // namespace millrace::gateway
