// Groups that are founded anew while the node runs: the log gets the beginning of the new
// generation, and Raft starts from it as after a restart.
#include <algorithm>

#include "cluster/base/check.hpp"
#include "cluster/journal/entry.hpp"
#include "cluster/journal/founding.hpp"
#include "cluster/journal/journal_rows.hpp"
#include "cluster/replication/clock_vote.hpp"
#include "cluster/replication/loop_member.hpp"

namespace millrace {

namespace {

/// Of the last command in a log; not given when there is none.
result<timestamp> last_stamp(store_snapshot& snapshot, const journal_group& g) {
  for (auto at = g.last; at > g.anchor.index; --at) {
    const auto one = read_journal(snapshot, g.number, at, at, 0);
    if (!one) return one.error();
    const auto& e = one->front().entry;
    if (e.type == entry_type::command) return entry_view::trusted(*e.payload).stamp();
  }
  return timestamp();
}

}  // namespace

/// The group's log was changed under it: Raft begins anew, the listener goes on.
result<void> loop_core::reopen(group_number number, std::uint64_t now_ms, journal_index applied) {
  const auto old = detach(number);
  if (!old) return {};
  const auto again =
      open_group(journal_.find(number)->name, std::max(applied, old->core.status().delivered),
                 old->listener, now_ms);
  return again ? result<void>() : result<void>(again.error());
}

result<generation_seed> loop_core::found_anew(group_number group, const founding& how,
                                              timestamp now, std::uint64_t now_ms) {
  const auto* g = journal_.find(group);
  if (g == nullptr) return error{"plant.unknown", "group " + std::to_string(group)};
  if (how.generation <= g->generation)
    return error{"config.invalid", "group " + g->name + " has generation " +
                                       std::to_string(g->generation) + " already"};
  if (g->last == 0) return error{"config.invalid", "nothing of group " + g->name + " is here yet"};
  check(batch_.empty());
  const auto snapshot = store_.snapshot();
  if (!snapshot) return snapshot.error();
  const auto stamp = last_stamp(**snapshot, *g);
  if (!stamp) return stamp.error();
  const journal_anchor last{g->last, g->last_term, g->head};
  if (now.given() && options_.clocks != nullptr)
    now = timestamp::from_micros(now.micros() + options_.clocks->correction_us(*stamp));
  generation_seed seed{how.generation, {last, founding_entries(how, last, std::max(now, *stamp))}};
  if (auto ok = take_generation(g->name, seed, now_ms); !ok) return ok.error();
  return seed;
}

result<bool> loop_core::take_generation(const std::string& name, const generation_seed& seed,
                                        std::uint64_t now_ms) {
  const auto* g = journal_.find(name);
  if (g == nullptr || g->closed || g->generation >= seed.generation) return false;
  check(batch_.empty());
  if (installing(g->number))
    return error{
        "node.not_ready",
        "Plant " + name + " is installing a snapshot on this node. Retry when it has finished."};
  const auto open = status(g->number);
  const auto number = g->number;
  if (open && open->delivered > seed.begins.before.index)
    return error{"plant.superseded", "group " + name + " was applied here beyond entry " +
                                         std::to_string(seed.begins.before.index)};
  if (auto ok = journal_.begin_generation(batch_, number, seed); !ok) {
    batch_.clear();
    return ok.error();
  }
  if (auto ok = commit_batch(); !ok) return ok.error();
  if (auto ok = reopen(number, now_ms); !ok) return ok.error();
  return true;
}

result<std::vector<log_end>> loop_core::ends() const {
  const auto snapshot = store_.snapshot();
  if (!snapshot) return snapshot.error();
  std::vector<log_end> out;
  for (const auto& [number, m] : members_) {
    const auto& g = *journal_.find(number);
    const auto stamp = last_stamp(**snapshot, g);
    if (!stamp) return stamp.error();
    const auto status = m->core.status();
    // A node that was taken in again first receives the entries that name it as a member of old.
    const bool is_refilling = g.last < g.left.index;
    auto members = is_refilling ? m->core.members().with(options_.group.self, std::nullopt)
                                : m->core.members();
    // Only a voter looks for another leader when its own falls silent. The others cannot tell.
    const bool led = status.leader != 0 && status.role != group_role::candidate &&
                     members.is_voter(options_.group.self);
    out.push_back({g.name, g.generation, g.last_term, g.last, status.committed, *stamp, led,
                   std::move(members)});
  }
  return out;
}

}  // namespace millrace
