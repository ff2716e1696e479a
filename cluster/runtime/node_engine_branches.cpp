// Plants that went on without this node: leases that say they have not, and what becomes of a log
// that others do not have.
#include <future>

#include <spdlog/spdlog.h>

#include "cluster/api/placement.hpp"
#include "cluster/runtime/node_engine.hpp"
#include "cluster/runtime/plant_shell.hpp"

namespace millrace {

result<void> node_engine::start_branches() {
  auto files = open_file_area(directory_.path() / "branches");
  if (!files) return files.error();
  auto opened = sealed_branches::open(std::move(*files));
  if (!opened) return opened.error();
  branches_ = std::move(*opened);
  return {};
}

/// A sole voter needs no lease, but does from when it gets company.
std::vector<std::pair<std::string, std::uint32_t>> node_engine::fenced_plants() const {
  std::vector<std::pair<std::string, std::uint32_t>> out;
  for (const auto& shell : all()) {
    if (shell->group().standbys > 0 && shell->plant() != system_plant)
      out.emplace_back(shell->plant(), shell->generation());
  }
  return out;
}

/// A group that was founded anew meanwhile may keep the lease: nobody had taken over what it began
/// with.
void node_engine::lease(const std::string& plant, std::uint32_t generation, timestamp until) {
  if (const auto shell = find(plant))
    shell->post([generation, until](plant_shell& s) {
      if (s.generation() >= generation) s.core().lease(until);
    });
}

std::uint32_t node_engine::generation_of(std::string_view plant) const {
  const auto shell = find(plant);
  return shell ? shell->generation() : 0;
}

void node_engine::put_superseded_aside() {
  std::map<std::string, log_position> due;
  {
    const std::scoped_lock lock(superseded_mutex_);
    due.swap(superseded_);
  }
  for (const auto& [plant, common] : due) {
    const auto done = put_aside(plant, common);
    const std::scoped_lock lock(superseded_mutex_);
    if (done) {
      superseded_.erase(plant);  // said again meanwhile, of the log that has gone
      continue;
    }
    spdlog::warn("plant={} went on without this node, whose log cannot be put aside yet: {} {}",
                 plant, done.error().code, done.error().detail);
    superseded_.try_emplace(plant, common);
  }
}

result<void> node_engine::put_aside(const std::string& plant, log_position common) {
  const auto shell = find(plant);
  if (!shell || stopping_) return {};
  const auto group = shell->group_id();
  auto frozen = std::make_shared<std::promise<std::optional<journal_group>>>();
  auto log = frozen->get_future();
  loop_->call([frozen, group](loop_core& core) {
    const auto* g = core.log().find(group);
    if (g == nullptr || g->closed) return frozen->set_value(std::nullopt);
    core.freeze(group);
    frozen->set_value(*g);
  });
  const auto old = log.get();
  if (!old) return {};
  if (auto sealed = branches_->seal(*journal_, *old, common.index); !sealed) return sealed;
  spdlog::warn("plant={} went on elsewhere from entry {}: this node's log up to {} is put aside",
               plant, common.index, old->last);
  return end_plant(plant, 0,
                   [group, common](loop_core& core) { return core.put_aside(group, common); });
}

}  // namespace millrace
