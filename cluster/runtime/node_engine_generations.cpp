// Plants whose groups are founded anew while the node runs, here or elsewhere.
#include <spdlog/spdlog.h>

#include "cluster/runtime/node_engine.hpp"
#include "cluster/runtime/plant_shell.hpp"

namespace millrace {

void node_engine::start_generations() {
  generation_talk::seams around;
  around.send = [this](node_number to, bytes_view frame) {
    bulk_.send(to, bulk_tag::foundings, frame);
  };
  around.peers = [this] {
    std::vector<node_number> out;
    for (const auto& p : peers()) out.push_back(p.node);
    return out;
  };
  around.heard = [this](const std::string& plant, std::uint32_t generation) {
    for (const auto& shell : all())
      shell->post([plant, generation](plant_shell& s) { s.core().heard_of(plant, generation); });
  };
  around.superseded = [](const std::string& plant, const error& why) {
    spdlog::error("plant={} {}: {}", plant, why.code, why.detail);
  };
  around.put_aside = [this](const std::string& plant, log_position common) {
    const std::scoped_lock lock(superseded_mutex_);
    superseded_[plant] = common;
  };
  talk_ = std::make_unique<generation_talk>(std::move(around));
  bulk_.take(bulk_tag::foundings, [this](node_number from, bytes_view frame) {
    auto* loop = receiver_.load(std::memory_order_acquire);
    if (loop == nullptr) return;
    loop->call([this, from, frame = bytes(frame.begin(), frame.end())](loop_core& core) {
      talk_->receive(from, frame, core, now_ms());
    });
  });
}

void node_engine::speak_of_generations(std::string plant) {
  loop_->call([this, plant = std::move(plant)](loop_core& core) {
    talk_->speak(core, now_ms(), plant);
    if (!snapshots_) return;
    for (const auto* g : core.log().groups()) {  // their snapshots are of the same generation
      if (g->closed || g->generation == chain_generation) continue;
      snapshots_->call(
          [name = g->name, number = g->number, generation = g->generation](
              snapshot_keeper& k, std::uint64_t) { k.host(name, number, generation); });
    }
  });
}

void node_engine::found_anew(std::string plant, founding how, done<std::uint32_t> cb) {
  const auto shell = find(plant);
  if (!shell) return cb(error{"plant.unknown", "Plant " + plant + " is on other nodes"});
  loop_->call([this, plant = std::move(plant), group = shell->group_id(), how = std::move(how),
               cb = std::move(cb)](loop_core& core) {
    const auto seed = core.found_anew(group, how, clock_.now(), now_ms());
    if (!seed) return cb(seed.error());
    spdlog::info("plant={} was re-created at {} in generation {}: {}", plant,
                 seed->begins.before.index, seed->generation, how.statement);
    talk_->speak(core, now_ms(), plant);
    cb(seed->generation);
  });
}

void node_engine::log_ends(done<std::vector<log_end>> cb) {
  loop_->call([cb = std::move(cb)](loop_core& core) { cb(core.ends()); });
}

}  // namespace millrace
