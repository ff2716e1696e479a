// All work on a log runs on the replication loop's thread, except copying a divergent suffix.
#include "cluster/runtime/node/generation_recovery.hpp"

#include <future>

#include <spdlog/spdlog.h>

namespace millrace {

generation_recovery::generation_recovery(replication_loop& loop, store& journal_store,
                                         const clock& time, std::unique_ptr<sealed_branches> sealed,
                                         seams around)
    : loop_(loop),
      journal_(journal_store),
      clock_(time),
      branches_(std::move(sealed)),
      around_(std::move(around)),
      talk_(talk_seams()) {}

generation_talk::seams generation_recovery::talk_seams() {
  generation_talk::seams out;
  out.send = around_.send;
  out.peers = around_.peers;
  out.heard = around_.heard;
  out.superseded = [](const std::string& plant, const error& why) {
    spdlog::error("plant={} {}: {}", plant, why.code, why.detail);
  };
  out.put_aside = [this](const std::string& plant, log_position common) {
    on_superseded(plant, common);
  };
  return out;
}

void generation_recovery::receive(node_number from, bytes_view frame) {
  loop_.call([this, from, copy = bytes(frame.begin(), frame.end())](loop_core& core) {
    talk_.receive(from, copy, core, now_ms());
  });
}

void generation_recovery::announce() {
  loop_.call([this](loop_core& core) {
    talk_.speak(core, now_ms());
    for (const auto* g : core.log().groups())
      if (!g->closed && g->generation != chain_generation) around_.recreated(*g);
  });
}

void generation_recovery::on_superseded(const std::string& plant, log_position common) {
  const std::scoped_lock lock(superseded_mutex_);
  superseded_[plant] = common;
}

void generation_recovery::recreate(std::string plant, founding how, done<std::uint32_t> cb) {
  const auto group = around_.group_of(plant);
  if (group == 0) return cb(error{"plant.unknown", "Plant " + plant + " is on other nodes"});
  loop_.call([this, plant = std::move(plant), group, how = std::move(how),
              cb = std::move(cb)](loop_core& core) {
    const auto seed = core.found_anew(group, how, clock_.now(), now_ms());
    if (!seed) return cb(seed.error());
    spdlog::info("plant={} was re-created at {} in generation {}: {}", plant,
                 seed->begins.before.index, seed->generation, how.statement);
    talk_.speak(core, now_ms(), plant);
    cb(seed->generation);
  });
}

void generation_recovery::seal_superseded() {
  std::map<std::string, log_position> due;
  {
    const std::scoped_lock lock(superseded_mutex_);
    due.swap(superseded_);
  }
  for (const auto& [plant, common] : due) {
    const auto done = seal(plant, common);
    const std::scoped_lock lock(superseded_mutex_);
    if (done) {
      superseded_.erase(plant);  // said again meanwhile, of the log that has gone
      continue;
    }
    spdlog::warn(
        "plant={} has a new generation; the divergent local log cannot be saved yet: {} {}", plant,
        done.error().code, done.error().detail);
    superseded_.try_emplace(plant, common);
  }
}

result<void> generation_recovery::seal(const std::string& plant, log_position common) {
  const auto group = around_.group_of(plant);
  if (group == 0) return {};
  using open_log = std::optional<journal_group>;
  auto frozen = std::make_shared<std::promise<result<open_log>>>();
  auto log = frozen->get_future();
  loop_.call([frozen, group](loop_core& core) {
    const auto* g = core.log().find(group);
    if (g == nullptr || g->closed) return frozen->set_value(open_log());
    // A frozen group gets no more turns, so its log would never follow the new state.
    if (core.installing(group))
      return frozen->set_value(error{"node.not_ready", "a snapshot is being installed"});
    core.freeze(group);
    frozen->set_value(open_log(*g));
  });
  const auto found = log.get();
  if (!found) return found.error();
  const auto& old = *found;
  if (!old) return {};
  if (auto sealed = branches_->seal(journal_, *old, common.index); !sealed) return sealed;
  spdlog::warn(
      "plant={} has a new generation from entry {}; the local log up to {} is kept for review",
      plant, common.index, old->last);
  return around_.remove(plant,
                        [group, common](loop_core& core) { return core.put_aside(group, common); });
}

}  // namespace millrace
