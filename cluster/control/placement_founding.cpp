// How a node comes to the system group at its start, what it brings, and how it hears that the
// others take nothing of it.
#include <algorithm>
#include <future>
#include <memory>
#include <utility>

#include <spdlog/spdlog.h>

#include "cluster/api/refused_member.hpp"
#include "cluster/control/first_founding.hpp"
#include "cluster/control/placement_commands.hpp"

namespace millrace {

namespace {

constexpr auto answer_most = std::chrono::seconds(3);
constexpr auto ask_every = std::chrono::milliseconds(50);
constexpr auto late_after = std::chrono::seconds(3);
constexpr auto mind_every = std::chrono::seconds(20);
constexpr auto mind_soon = std::chrono::seconds(1);  // after a start, and while it is refused

std::vector<heard_founder> heard_in(const cluster_view& view, node_number self) {
  std::vector<heard_founder> out;
  for (const auto& n : view.nodes) {
    if (n.self || !n.node.up || !n.failure.empty()) continue;
    const auto system = std::ranges::find(n.replicas, system_plant, &plant_status::plant);
    if (system == n.replicas.end()) {
      out.push_back({n.node.node});
      continue;
    }
    if (system->members.empty()) continue;  // it is just being opened there
    out.push_back(
        {n.node.node, true,
         std::ranges::find(system->members, self, &plant_member::node) != system->members.end()});
  }
  return out;
}

}  // namespace

void placement_keeper::enter_system() {
  const bool founds = std::ranges::find(founders_, self_) != founders_.end();
  if (!founds || local_.has_left(system_plant)) return;
  if (!local_.has_plant(system_plant) && !may_found()) return;
  local_.host_plant(std::string(system_plant), membership::of_voters(founders_),
                    [](const result<void>& r) {
                      if (!r) spdlog::error("system group: {}", r.error().detail);
                    });
}

bool placement_keeper::may_found() {
  const auto late = std::chrono::steady_clock::now() + late_after;
  auto tell_at = late;
  while (true) {
    auto told = std::make_shared<std::promise<result<cluster_view>>>();
    auto answer = told->get_future();
    around_.look([told](result<cluster_view> view) { told->set_value(std::move(view)); });
    const bool answered = answer.wait_for(answer_most) == std::future_status::ready;
    const auto view = answered ? answer.get() : result<cluster_view>(cluster_view());
    if (view) {
      const bool is_late = std::chrono::steady_clock::now() >= late;
      const auto others = configured_.size() - 1;
      switch (first_founding(founders_, heard_in(*view, self_), others, is_late)) {
        case founding_step::found:
        case founding_step::enter:
          return true;
        case founding_step::stay_out:
          spdlog::info(
              "the cluster already has a system group without this node, so this node does not "
              "bootstrap one");
          return false;
        case founding_step::wait:
          break;
      }
    }
    if (std::chrono::steady_clock::now() >= tell_at) {
      spdlog::warn(
          "too few of the cluster's founders are reachable. Start them; add later nodes with "
          "`millrace cluster invite`");
      tell_at += mind_every;
    }
    std::unique_lock lock(mutex_);
    if (cv_.wait_for(lock, ask_every, [this] { return stopping_; })) return false;
  }
}

/// The system group has a placement of its own, so that it moves as others do.
void placement_keeper::place_system() {
  if (!local_.leads(system_plant) || knows(system_plant)) return;
  placement::PlaceT place;
  place.voters = founders_;
  send({std::string(system_plant), "placement", std::string(system_plant)},
       static_cast<std::uint8_t>(placement::schema::command_member<placement::PlaceT>()), place,
       [](const reply& r) {
         if (!r.code.empty() && r.code != "placement.exists")
           spdlog::warn("placing the system group: {} {}", r.code, r.detail);
       });
}

/// A node that worked alone, and is one of a cluster now, brings the plants that it has.
void placement_keeper::place_own() {
  for (const auto& plant : local_.plant_names()) {
    if (plant == system_plant || knows(plant) || !local_.leads(plant)) continue;
    placement::PlaceT place;
    place.voters = {self_};
    place.region = configured_.at(self_).region;
    if (brought_.insert(plant).second)
      spdlog::info("plant={} was here before the cluster: it stays on this node until it is moved",
                   plant);
    send({std::string(system_plant), "placement", plant},
         static_cast<std::uint8_t>(placement::schema::command_member<placement::PlaceT>()), place,
         [plant](const reply& r) {
           if (!r.code.empty() && r.code != "placement.exists")
             spdlog::warn("placing plant={}: {} {}", plant, r.code, r.detail);
         });
  }
}

placement_keeper::exclusion placement_keeper::find_exclusion(bool silent, bool reached) const {
  const auto number = std::to_string(self_);
  const auto mine = known_.find(self_);
  const bool left = mine != known_.end() && mine->second.leaving &&
                    std::ranges::none_of(plants_, [&](const auto& p) {
                      return p.second.members().role_of(self_).has_value() ||
                             std::ranges::count(p.second.leaving, self_) > 0;
                    });
  // Who is struck off is shut out at once, mostly before it can read that.
  if (removed_.contains(self_) || (silent && left))
    return {exclusion::kind::removed,
            "this node (" + number +
                ") was removed from the cluster: stop it; it comes back with "
                "`millrace cluster invite` and an empty data directory"};
  if (const auto own = configured_.find(self_);
      silent && reached && mine != known_.end() && own != configured_.end() &&
      (own->second.consensus != mine->second.consensus || own->second.bulk != mine->second.bulk))
    return {
        exclusion::kind::unheard,
        "this node's address has changed from " + mine->second.consensus + " and " +
            mine->second.bulk + " to " + own->second.consensus + " and " + own->second.bulk +
            ", and the other nodes do not connect to it. Allow those connections. If their "
            "node.toml lists this node in [[cluster.peers]], correct it there and restart them. If "
            "they run an older version, upgrade them first. If another process runs as node " +
            number + " at the old address, stop one of the two"};
  if (silent && reached)
    return {exclusion::kind::unheard,
            "the other nodes are up but ignore this one: another process runs as node " + number +
                ", from a copy of this directory. Stop one of the two. If there is no such "
                "process, they cannot connect to this node's address: run `millrace cluster "
                "doctor` at one of them"};
  if (silent)
    return {exclusion::kind::unheard,
            "this node (" + number +
                ") reaches none of the others: they are down or partitioned, or they refuse its "
                "key because it was removed while it was down. If `millrace cluster status` at "
                "another node does not list it, stop it and rejoin with `millrace cluster invite` "
                "and an empty data directory"};
  if (refused_.empty()) return {};
  if (refused_ == role_doubled)  // the others go on with the one that they heard first: this one
    return {exclusion::kind::unheard,
            "two processes run as node " + number +
                ", from copies of one data directory. Stop one of the two"};
  return {exclusion::kind::refused,
          "the other nodes take nothing of this one (" + number + "): its data directory is " +
              (refused_ == role_rolled_back    ? "an older copy"
               : refused_ == role_not_restored ? "from before their restore"
               : refused_ == role_other_backup ? "restored from another backup than theirs"
                                               : "not the one that they know under its number") +
              ". Run `millrace cluster doctor` for the remedy"};
}

/// The others refuse a directory that is not the one they know, and a node that was removed; who is
/// meant should say so as well.
void placement_keeper::mind_exclusion() {
  const auto now = std::chrono::steady_clock::now();
  const auto peers = local_.peers();
  const bool heard = peers.empty() || std::ranges::any_of(peers, &peer_status::up);
  const bool reached = std::ranges::any_of(peers, &peer_status::reached);
  // They take a moment after a start, and after this node stood still.
  if (heard || heard_at_ == std::chrono::steady_clock::time_point()) heard_at_ = now;
  const bool silent = now - heard_at_ >= late_after;
  exclusion before, found;
  bool soon = now - begun_at_ < mind_every;
  {
    const std::scoped_lock lock(mutex_);
    found = find_exclusion(silent, reached);
    before = std::exchange(excluded_, found);
    soon = soon || !refused_.empty();
  }
  // Who is only cut off says so once.
  const bool again =
      (found.is != exclusion::kind::unheard || reached) && now - told_at_ >= mind_every;
  if (found.is != exclusion::kind::none && (found.why != before.why || again)) {
    told_at_ = now;
    spdlog::error("alarm=node.{} {}",
                  found.is == exclusion::kind::removed   ? "removed"
                  : found.is == exclusion::kind::refused ? "refused"
                                                         : "unheard",
                  found.why);
  }
  if (silent || now - minded_at_ < (soon ? mind_soon : mind_every)) return;
  minded_at_ = now;
  around_.look([this](const result<cluster_view>& view) {
    if (!view) return;
    const auto all = refused_nodes(*view);
    const auto mine = all.find(self_);
    const std::scoped_lock lock(mutex_);
    refused_ = mine == all.end() ? std::string() : mine->second;
  });
}

}  // namespace millrace
