// Peers that lack what they have acknowledged: which are refused, and how the newest directory is
// counted again after an older copy has run. docs/internals/replication.md has the safety argument.
#include <algorithm>

#include "cluster/replication/loop_member.hpp"

namespace millrace {

namespace {

constexpr std::size_t older_copies_max = 64;  // per node; a forgotten one allows no readmission
constexpr std::uint64_t older_copy_notice_ms = 1'000;

/// An entry that the sender's log has now; zero if the message shows none.
log_position position_shown_by(const peer_message& m) {
  if (const auto* vote = std::get_if<request_vote>(&m)) return {vote->last_term, vote->last_index};
  if (const auto* append = std::get_if<append_entries>(&m))
    return {append->previous_term, append->previous_index};
  if (const auto* offer = std::get_if<install_snapshot>(&m))
    return {offer->index_term, offer->index};
  return {};
}

}  // namespace

bool loop_core::is_older_copy(node_number node, std::uint64_t boots) const {
  const auto known = older_copies_.find(node);
  return known != older_copies_.end() && std::ranges::count(known->second, boots) > 0;
}

void loop_core::note_older_copy(node_number node, std::uint64_t boots) {
  if (!directories_.contains(node) || is_older_copy(node, boots)) return;
  auto& starts = older_copies_[node];
  if (starts.size() >= older_copies_max) starts.erase(starts.begin());
  // A leader that has missed an earlier notice takes the newest directory for a copy.
  if (options_.on_older_copy)
    for (const auto earlier : starts) options_.on_older_copy(node, earlier);
  starts.push_back(boots);
  unwritten_peers_.insert(node);
}

/// A follower may never get another frame of that group from the node, so any envelope ends this.
void loop_core::forget_refusals_of_other_start(node_number node, std::uint64_t boots) {
  const auto refused = refused_starts_.find(node);
  if (refused == refused_starts_.end() || refused->second.boots == boots) return;
  refused_starts_.erase(refused);
  for (auto& [number, nodes] : forgetful_) nodes.erase(node);
  std::erase_if(forgetful_, [](const auto& one) { return one.second.empty(); });
}

/// Whether Raft may receive the frame.
result<bool> loop_core::admit(member& m, const inbound& in, std::uint64_t now_ms) {
  const auto& members = m.core.members();
  const bool is_copy = is_older_copy(in.from, in.who.boots);
  if (m.core.admits(in.from, in.who, in.frame.boot))
    return !is_copy || !members.is_voter(in.from) || members.voters() <= 2;
  const auto promised = m.core.acknowledged_by(in.from);
  const bool leads = m.core.status().role == group_role::leader;
  if (promised.who.incarnation != in.who.incarnation || (leads && !members.role_of(in.from)))
    return false;
  if (is_copy || !is_older_copy(in.from, promised.who.boots)) {
    if (!leads) return false;
    note_older_copy(in.from, in.who.boots);
    if (auto& due_ms = refused_starts_[in.from].notice_ms;
        options_.on_older_copy && now_ms >= due_ms) {
      due_ms = now_ms + older_copy_notice_ms;
      options_.on_older_copy(in.from, in.who.boots);
    }
    return false;
  }
  auto has_all = leads ? refill(m, in, now_ms)
                       : result<bool>(position_shown_by(in.frame.what) >=
                                      log_position{promised.term, promised.index});
  if (has_all && *has_all) m.core.readmit(in.from, in.who);
  return has_all;
}

/// The leader sends the peer its log, while Raft sees none of the responses. True once the peer has
/// a barrier that was appended after its start and committed without it.
result<bool> loop_core::refill(member& m, const inbound& in, std::uint64_t now_ms) {
  const auto own = m.core.status();
  auto& state = m.refills[in.from];
  if (state.who != in.who || state.barrier.term != own.term) {
    const auto index = m.core.barrier(now_ms);
    if (!index && index.error().code != "node.not_ready") return index.error();
    if (!index) return false;
    state = {in.who, {own.term, *index}, 0};
  }
  const auto* answer = std::get_if<append_entries_result>(&in.frame.what);
  if (answer == nullptr || answer->term < own.term) return false;
  const bool is_committed = own.committed >= state.barrier.index;
  if (answer->term > own.term) {  // it accepts no entries before the group has reached its term
    if (is_committed && m.core.members().voters() > 1)
      if (auto ok = m.core.step_down(now_ms); !ok) return ok.error();
    return false;
  }
  if (answer->rejected == 0) state.match = std::max(state.match, answer->last_index);
  if (is_committed && state.match >= state.barrier.index) return true;
  if (auto ok = send_from_journal(m, in.from, *answer, state.match, now_ms); !ok) return ok.error();
  return false;
}

}  // namespace millrace
