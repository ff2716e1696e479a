// The ranks, how long a leader waits before it steps aside, and the notices between nodes.
#include "cluster/replication/leader_fitness.hpp"

#include <algorithm>
#include <charconv>
#include <optional>
#include <tuple>
#include <utility>

namespace millrace {

namespace {

/// How long an unfit leader waits; nothing if it never steps aside for this reason.
std::optional<std::int64_t> step_aside_delay_us(unfit_reason reason) {
  switch (reason) {
    case unfit_reason::none:
    case unfit_reason::restarting:  // the restart policy decides
      return std::nullopt;
    case unfit_reason::secret_missing:  // nodes check a new endpoint's secrets up to 3 s apart
      return 5'000'000;
    case unfit_reason::no_lease:  // after a start, the first lease takes a moment
      return 2'000'000;
    case unfit_reason::disk_low:
    case unfit_reason::clock_differs:
    case unfit_reason::actors_failing:
    case unfit_reason::damaged:
    case unfit_reason::disk_reserve:
    case unfit_reason::quarantined:
      break;
  }
  return 0;
}

}  // namespace

unfit_rank unfitness::rank() const {
  constexpr unfit_rank interrupted = cannot_lead - 1;
  switch (reason) {
    case unfit_reason::none:
      return 0;
    case unfit_reason::disk_low:
    case unfit_reason::clock_differs:  // mild, because the plant gets the majority's time
      return 1;
    case unfit_reason::secret_missing:
      return static_cast<unfit_rank>(std::min<std::size_t>(1 + secrets.size(), interrupted - 1));
    case unfit_reason::restarting:
    case unfit_reason::actors_failing:
      return interrupted;
    case unfit_reason::no_lease:
    case unfit_reason::damaged:
    case unfit_reason::disk_reserve:
    case unfit_reason::quarantined:
      break;
  }
  return cannot_lead;
}

std::string unfitness::code() const {
  switch (reason) {
    case unfit_reason::none:
      break;
    case unfit_reason::disk_low:
      return "disk_low";
    case unfit_reason::secret_missing:
      return "secret_missing";
    case unfit_reason::restarting:
      return "restarting";
    case unfit_reason::actors_failing:
      return "actors_failing";
    case unfit_reason::no_lease:
      return "no_lease";
    case unfit_reason::damaged:
      return "damaged";
    case unfit_reason::disk_reserve:
      return "disk_reserve";
    case unfit_reason::quarantined:
      return "quarantined";
    case unfit_reason::clock_differs:
      return "clock_differs";
  }
  return {};
}

std::string unfitness::detail() const {
  switch (reason) {
    case unfit_reason::none:
      break;
    case unfit_reason::disk_low:
      return "Free disk space is close to the reserve. Free some space.";
    case unfit_reason::secret_missing: {
      std::string names;
      for (const auto& name : secrets) names += (names.empty() ? "" : ", ") + name;
      return "The node lacks secrets, files or settings of the plant's endpoints: " + names +
             ". `millrace cluster doctor` gives the remedy.";
    }
    case unfit_reason::restarting:
      return "The replica is restarting after a failure.";
    case unfit_reason::actors_failing:
      return "The replica is backing off after repeated actor failures. See the node's log.";
    case unfit_reason::no_lease:
      return "The node has no lease. Check its connection to the system group.";
    case unfit_reason::damaged:
      return "The replica's state is damaged or differs from the others. It waits for a snapshot.";
    case unfit_reason::disk_reserve:
      return "Free disk space is below the reserve, so the node stores no entries. Free some "
             "space.";
    case unfit_reason::quarantined:
      return "The replica is quarantined. Remove the cause, then run `millrace cluster "
             "resume-plant`.";
    case unfit_reason::clock_differs:
      return "The node's clock differs from the other nodes'. Correct it, then restart the node.";
  }
  return {};
}

std::vector<std::string> leader_fitness::update(by_plant unfit, bool ranked) {
  if (!ranked)
    std::erase_if(unfit, [](const auto& one) { return one.second.rank() < cannot_lead; });
  std::vector<std::string> notices;
  const std::scoped_lock lock(mutex_);
  if (!ranked) {
    for (const auto& [plant, why] : unfit) notices.push_back(plant);
  } else if (!unfit.empty() || !own_.empty()) {  // an empty list announces the recovery
    auto& list = notices.emplace_back("/");
    for (const auto& [plant, why] : unfit) list += plant + ' ' + std::to_string(why.rank()) + '\n';
  }
  own_ = std::move(unfit);
  std::erase_if(unfit_leader_since_us_,
                [this](const auto& one) { return !own_.contains(one.first); });
  return notices;
}

void leader_fitness::on_notice(node_number from, std::string_view notice, std::int64_t now_us) {
  const std::scoped_lock lock(mutex_);
  auto& known = peers_[from];
  const auto until_us = now_us + notice_valid_us;
  if (!notice.starts_with('/')) {
    std::erase_if(known, [&](const auto& one) { return one.second.until_us <= now_us; });
    known[std::string(notice)] = {cannot_lead, until_us};
    return;
  }
  known.clear();
  for (auto rest = notice.substr(1); !rest.empty();) {
    const auto line = rest.substr(0, rest.find('\n'));
    rest.remove_prefix(std::min(line.size() + 1, rest.size()));
    const auto space = line.find(' ');
    if (space == std::string_view::npos) continue;
    unfit_rank value = 0;
    if (std::from_chars(line.data() + space + 1, line.data() + line.size(), value).ec ==
        std::errc())
      known[std::string(line.substr(0, space))] = {std::min(value, cannot_lead), until_us};
  }
}

unfitness leader_fitness::own(std::string_view plant) const {
  const std::scoped_lock lock(mutex_);
  const auto found = own_.find(plant);
  return found == own_.end() ? unfitness() : found->second;
}

unfit_rank leader_fitness::rank(std::string_view plant, node_number node,
                                std::int64_t now_us) const {
  if (node == self_) return own(plant).rank();
  const std::scoped_lock lock(mutex_);
  const auto peer = peers_.find(node);
  if (peer == peers_.end()) return 0;
  const auto found = peer->second.find(plant);
  return found != peer->second.end() && now_us < found->second.until_us ? found->second.rank : 0;
}

bool leader_fitness::should_step_aside(const std::string& plant, bool leads, std::int64_t now_us) {
  const auto delay_us = step_aside_delay_us(own(plant).reason);
  const std::scoped_lock lock(mutex_);
  if (!leads || !delay_us) {
    unfit_leader_since_us_.erase(plant);
    return false;
  }
  return now_us - unfit_leader_since_us_.try_emplace(plant, now_us).first->second >= *delay_us;
}

node_number leader_fitness::successor(std::string_view plant, const group& raft,
                                      const std::set<node_number>& up, unfit_rank below,
                                      std::int64_t now_us) const {
  // A transfer to a stalled replica times out. A leader that still works can wait for a current
  // one. One that does not adds no entries, so every working replica soon has the longest log.
  constexpr journal_index lag_max = 1'000;
  const auto order_of = [&](node_number node) {
    const auto match = raft.match_of(node);
    return std::tuple(below >= cannot_lead ? match : 0, cannot_lead - rank(plant, node, now_us),
                      match);
  };
  node_number best = 0;
  for (const auto node : up) {
    if (node == self_ || !raft.members().is_voter(node) || rank(plant, node, now_us) >= below ||
        (below < cannot_lead && raft.match_of(node) + lag_max < raft.status().committed))
      continue;
    if (best == 0 || order_of(node) > order_of(best)) best = node;
  }
  return best;
}

}  // namespace millrace
