// A plant's leader moves it step by step, a former member drops its replica, and the leader of the
// system group moves plants off leaving nodes.
#include "cluster/control/placement_controller.hpp"

#include <algorithm>

#include <spdlog/spdlog.h>

namespace millrace {

namespace {

constexpr std::size_t moves_at_once = 2;  // that make progress, of those led from here
constexpr auto step_every = std::chrono::milliseconds(100);
constexpr auto wait_every = std::chrono::milliseconds(1'000);
constexpr auto settle_again = std::chrono::seconds(1);
constexpr std::size_t sent_at_once = 8;              // moves off a leaving node
constexpr auto farewell = std::chrono::seconds(10);  // for it to learn that its plants are gone
constexpr std::size_t leads_moved_max = 4;           // at a time, two seconds apart

}  // namespace

void placement_controller::on_view(placement_view view, time_point now) {
  view_ = std::move(view);
  std::vector<node_number> up;
  for (const auto& n : view_.nodes)
    if (n.up) up.push_back(n.node);
  steady_.see(up, now);
  host();
  leave();
  if (local_.leads(std::string(system_plant))) {
    see_off(now);
    if (view_.auto_replicate) replicate_single_voters();
  }
  const auto mine = std::ranges::find(view_.nodes, self_, &placed_node::node);
  if (mine != view_.nodes.end() && mine->drained)
    give_leads_away(now);
  else
    share_leads(now);
}

void placement_controller::host() {
  for (const auto& [plant, p] : view_.plants) {
    if (local_.has_plant(plant) || !p.members().role_of(self_)) continue;
    // A node that is not a founder joins with an empty log.
    local_.host(plant, membership::of_voters(p.founders.empty() ? p.voters : p.founders));
  }
}

/// Drops the replicas of plants whose move to other nodes has ended.
void placement_controller::leave() {
  for (const auto& [plant, p] : view_.plants) {
    const bool part = p.members().role_of(self_).has_value() ||
                      std::ranges::find(p.leaving, self_) != p.leaving.end();
    if (part || p.moving || p.settled.index == 0 || !local_.has_plant(plant)) continue;
    const auto ended = local_.leave(plant, p.settled, p.voters.front());
    if (!ended)
      spdlog::warn("plant={}: the local replica cannot be removed yet: {} {}", plant,
                   ended.error().code, ended.error().detail);
  }
}

std::chrono::milliseconds placement_controller::regroup(bool all, time_point now) {
  std::size_t at_work = 0;
  auto next = std::chrono::milliseconds(0);
  for (const auto& placed : view_.plants) {
    const auto& plant = placed.first;
    const auto& p = placed.second;
    // After a failover, the sole voter takes the placed members back when they return.
    const bool changed = p.moves > 0 || local_.generation_of(plant) > 1;
    if (!(p.moving || (all && changed)) || !local_.leads(plant)) continue;
    if (at_work >= moves_at_once) break;
    // A move adds standbys, and a leader without a lease stops serving with the first one.
    if (p.moving && plant != system_plant && !local_.leased(plant)) {
      next = step_every;
      continue;
    }
    // A leader that leaves hands over to the first of the voters.
    auto wanted = p.members();
    std::map<node_number, unfit_rank> ranks;
    for (const auto node : wanted.voters) ranks[node] = local_.unfitness_of(plant, node);
    std::ranges::sort(wanted.voters, {}, [&](node_number n) { return std::pair(ranks[n], n); });
    const auto report = local_.regroup(plant, wanted, p.moves);
    if (!report.leads || (report.settled && !p.moving)) continue;
    const bool waits = report.step.what == regroup_do::wait;
    at_work += waits || report.settled ? 0 : 1;
    if (!waits)
      next = step_every;
    else if (next.count() == 0)
      next = wait_every;
    if (report.settled) {
      settle(plant, p.moves, *report.settled, now);
      continue;
    }
    const auto step = describe(report.step);
    if (std::exchange(logged_[plant], step) != step)
      spdlog::info("plant={} moves: {}", plant, step);
  }
  return next;
}

void placement_controller::settle(const std::string& plant, std::uint64_t moves, log_position at,
                                  time_point now) {
  if (now - settle_sent_at_ < settle_again && logged_[plant] == "settled") return;
  settle_sent_at_ = now;
  logged_[plant] = "settled";
  system_.settle(plant, moves, at);
}

/// A group that was created or restored on one node, and that no operator has moved since, grows to
/// three voters.
void placement_controller::replicate_single_voters() {
  auto available = view_.nodes;
  std::erase_if(available, [](const auto& n) { return !n.up || n.drained; });
  if (available.size() < voters_wanted) return;
  for (const auto& [plant, p] : view_.plants) {
    if (p.voters.size() != 1 || (p.moves != 0 && !p.grows) || (!p.serving && plant != system_plant))
      continue;
    auto voters = choose_voters(available, view_.plants, plant, p.region);
    if (std::ranges::count(voters, p.voters.front()) == 0) voters.back() = p.voters.front();
    std::ranges::sort(voters);
    // One at a time: the move's event brings the next view.
    return system_.move(plant, {std::move(voters), {}}, "three nodes are available");
  }
}

/// The system group has a placement of its own, so that it moves as other plants do.
void placement_controller::see_off(time_point now) {
  if (!view_.plants.contains(system_plant)) return;
  auto plants = view_.plants;
  for (const auto& n : view_.nodes) {
    if (!n.leaving) continue;
    std::size_t left = 0, sent = 0;
    for (auto& [plant, p] : plants) {
      const bool carries = p.members().role_of(n.node).has_value();
      if (!carries && std::ranges::find(p.leaving, n.node) == p.leaving.end()) continue;
      ++left;
      if (!carries || sent == sent_at_once) continue;
      const auto next = without_node(view_.nodes, plants, plant, n.node);
      if (!next) {
        spdlog::warn("node {} cannot leave yet: {}", n.node, next.error().detail);
        continue;
      }
      ++sent;
      p.voters = next->voters;  // the next plant goes where there is room after this one
      system_.move(plant, *next, "node " + std::to_string(n.node) + " leaves: " + n.reason);
    }
    if (left > 0) free_since_.erase(n.node);
    if (left > 0 || now - free_since_.emplace(n.node, now).first->second < farewell) continue;
    spdlog::info("node {} hosts no more replicas and is removed", n.node);
    system_.remove_node(n.node);
  }
}

std::vector<placed_node> placement_controller::steady(time_point now) const {
  auto all = view_.nodes;
  for (auto& n : all) n.up = n.up && (n.node == self_ || steady_.has(n.node, now));
  return all;
}

/// Otherwise that node would hand the plant back.
bool placement_controller::at_least_as_fit(const std::string& plant, node_number node) const {
  const auto rank = local_.unfitness_of(plant, node);
  return rank < cannot_lead && rank <= local_.unfitness_of(plant, self_);
}

/// A drained node hands over to undrained ones only, since a drained one would hand back at once.
/// A node that has just come back gets only the plants that no other can lead.
void placement_controller::give_leads_away(time_point now) {
  const auto preferred = choose_leaders(steady(now), view_.plants, local_.unfitness_of);
  for (const auto& [plant, any] : choose_leaders(view_.nodes, view_.plants, local_.unfitness_of)) {
    if (!local_.leads(plant)) continue;
    const auto first = preferred.find(plant);
    if (first != preferred.end() && at_least_as_fit(plant, first->second))
      local_.transfer(plant, first->second);
    else if (at_least_as_fit(plant, any))
      local_.transfer(plant, any);
  }
}

/// While this node leads more than its share, it hands a few plants at a time to the nodes that
/// should lead them. A node that has just come back gets none yet.
void placement_controller::share_leads(time_point now) {
  if (now - shared_at_ < view_every) return;
  std::size_t share = 0, led = 0;
  std::vector<std::pair<std::string, node_number>> elsewhere;
  auto still = view_.plants;
  std::erase_if(still, [](const auto& p) { return p.second.moving; });
  for (const auto& [plant, leader] : choose_leaders(steady(now), still, local_.unfitness_of)) {
    share += leader == self_ ? 1 : 0;
    if (!local_.leads(plant)) continue;
    ++led;
    if (leader != self_ && at_least_as_fit(plant, leader)) elsewhere.emplace_back(plant, leader);
  }
  if (led <= share) return;
  if (local_.keeps_leader)
    std::erase_if(elsewhere, [this](const auto& one) { return local_.keeps_leader(one.first); });
  elsewhere.resize(std::min({elsewhere.size(), led - share, leads_moved_max}));
  for (const auto& [plant, leader] : elsewhere) {
    spdlog::info("plant={} transfers leadership to node {}: this node leads {}, its share is {}",
                 plant, leader, led, share);
    local_.transfer(plant, leader);
  }
  shared_at_ = now;
}

}  // namespace millrace
