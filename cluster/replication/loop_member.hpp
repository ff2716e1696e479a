// One open group inside the loop core. Included by loop_*.cpp only.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "cluster/replication/loop_core.hpp"
#include "cluster/replication/majority_contact.hpp"

namespace millrace {

struct loop_core::member {
  member(group_number n, const group_options& o, std::shared_ptr<group_listener> l)
      : number(n), core(o), listener(std::move(l)) {}
  group_number number;
  group core;
  std::shared_ptr<group_listener> listener;
  group_id id = 0;
  std::uint32_t generation = 1;
  /// `ending`: the journal has the snapshot after the next turn.
  enum class install_phase : std::uint8_t { none, running, ending } install = install_phase::none;
  std::vector<shared_bytes> proposals;  // of this turn
  std::optional<group_status> told;     // role, term and leader as the listener knows them
  majority_contact contact;
  std::optional<std::uint64_t> confirmed_until_ms;  // as the listener knows it
  std::uint64_t move = 0;                           // number of the last regroup_order,
  journal_index move_heard = 0;                     // and where the log ended then
  /// Since when the removal of a member that is down has waited for the leader's history.
  std::optional<std::uint64_t> history_wait_from_ms;
  /// A sole voter gets company: the group is founded anew once the others have all entries.
  /// Meanwhile proposals are refused, so that they come again.
  struct growth {
    membership to;
    std::uint64_t until_ms = 0;
  };
  std::optional<growth> growing;
  journal_index grows_from = 0;  // once the others have the log up to there; 0 = not asked yet
  /// Begins that once the others are about to have everything. Error: node.not_ready.
  [[nodiscard]] result<void> grow(node_number self, const wanted_members& to, std::uint64_t now_ms);
  struct sent_back {
    journal_index previous = 0;
    std::uint64_t at_ms = 0;
  };
  std::map<node_number, sent_back> caught_up;  // what members beyond the log's begin were sent last
  /// A peer that gets entries from this leader, and is not counted yet.
  struct refill_state {
    peer_identity who;
    log_position barrier;
    journal_index match = 0;
  };
  std::map<node_number, refill_state> refills;
};

}  // namespace millrace
