// Passes committed entries to the tables and the actors. At the leader the same pass answers the
// callers.
#include <map>

#include "cluster/api/custom_kinds.hpp"
#include "cluster/base/check.hpp"
#include "cluster/base/traced_correlation.hpp"
#include "cluster/host/host.hpp"
#include "schemas/fields.hpp"

namespace millrace {

void plant_host::on_committed(std::span<const log_entry> entries, const group_status& status,
                              timestamp now) {
  told_ = now;
  tables_.deliveries().set_time(now);
  see_members(status);
  for (const auto& e : entries) {
    if (e.index <= tables_.applied()) continue;
    check(e.index == tables_.applied() + 1);
    if (e.type == entry_type::command) {
      if (pipeline_.is_oldest(e.payload)) {
        auto own = pipeline_.take(e.payload);
        apply_entry(e, &*own, now);
      } else {
        if (leading_) {  // another led: what is under way was decided without this entry
          check(status.role != group_role::leader || status.term != term_);
          step_down(status.leader);
        }
        apply_entry(e, nullptr, now);
      }
    }
    tables_.end_entry(e);
    if (e.index % options_.mark_every == 0) port_->marked(e.index, hash());
  }
  port_->applied(tables_.applied());
  if (leading_ && (status.role != group_role::leader || status.term != term_))
    step_down(status.leader);
  begin_leading(now);
  end_turn(now);
}

void plant_host::apply_entry(const log_entry& e, flight* own, timestamp now) {
  if (own == nullptr) {
    apply_foreign(e);
    return;
  }
  const auto view = entry_view::trusted(*e.payload);
  tables_.begin_entry(view.stamp());
  auto it = view.begin();
  for (auto& p : own->parts) {
    for (const auto& [id, state] : p.what.settled_states)
      if (const auto waiting = pending_.find(id); waiting != pending_.end())
        for (auto& w : waiting->second)
          if (w.state.empty()) w.state = state;
    for (std::uint32_t n = 0; n < p.count; ++n, ++it)
      apply_record(**it, {e.index, it.ordinal(), tables_.stamp()}, p.slot);
    if (p.slot == no_slot) {
      if (p.done_cb)  // it is in the log, but others may go on without it
        p.done_cb(silent(now) ? result<void>(error{"outcome.unknown", no_lease().detail})
                              : result<void>());
      continue;
    }
    auto& s = actors_[p.slot];
    apply_changes(p.slot, p.what.what, e.index);
    for (auto& v : p.what.verdicts) verdict_out(v, v.record >= 0 ? e.index : 0, false, now);
    --s.in_flight;
    if (p.what.reload || s.reload) {
      s.reload = false;
      actors_.load_slot(p.slot, true);
    } else {
      port_->committed(p.slot, e.index, p.first, decision_time(now));
    }
  }
  for (auto& [sink, r] : own->reads) answer(sink, std::move(r));
}

void plant_host::apply_foreign(const log_entry& e) {
  const auto view = entry_view::verify(*e.payload);
  if (!view) {
    port_->alarm(view.error().code,
                 "entry " + std::to_string(e.index) + ": " + view.error().detail);
    check(
        false);  // its checksum held, so it was written like this: nothing after it may be applied
  }
  tables_.begin_entry(view->stamp());
  std::map<slot_number, std::vector<std::uint32_t>> ordinals;
  for (auto it = view->begin(); it != view->end(); ++it) {
    const auto& r = **it;
    slot_number slot = no_slot;
    if (r.actor() != nullptr)
      if (const auto* k = kinds_->find(split_local(text(r.actor())).first))
        slot = actors_.intern(text(r.actor()), *k);
    if (slot == no_slot && r.actor() != nullptr && r.events() != nullptr && r.events()->size() > 0)
      exit_for_missing_kind(options_.plant, split_local(text(r.actor())).first);
    apply_record(r, {e.index, it.ordinal(), tables_.stamp()}, slot);
    if (slot != no_slot) ordinals[slot].push_back(it.ordinal());
  }
  for (auto& [slot, which] : ordinals) {
    if (actors_[slot].state == slot_state::phase::broken) continue;  // it will be loaded with them
    actors_.begin_evolve(slot);
    port_->evolve(slot, e.index, e.payload, std::move(which));
  }
}

void plant_host::apply_record(const engine::Record& r, const position& at, slot_number slot) {
  checkpoints_.record_applied();
  ++counters_.records;
  if (slot != no_slot) {
    auto& s = actors_[slot];
    s.last_index = at.index;
    ++s.unsaved;
    if (!s.dirty) actors_.mark_dirty(slot);
    if (r.events() != nullptr && r.sequence() > 0 && r.sequence() == r.events()->size()) {
      s.fresh = true;
      const auto [kind_name, id] = split_local(s.local);
      checkpoints_.overlay().add(kind_name, id, every_actor, {}, at.index);
    }
  }
  tables_.apply(r, at);
}

reply plant_host::reply_of(const engine::Record& r, journal_index index) {
  reply out;
  out.outcome = r.outcome();
  if (text(r.code()) != time_set_back_code) {  // that names the record, and is no error
    out.code = text(r.code());
    out.detail = text(r.detail());
  }
  out.sequence = r.sequence();
  out.index = index;
  if (r.events() != nullptr)
    for (const auto* e : *r.events()) out.events.push_back({e->type(), octets(e->body())});
  if (r.parked() != nullptr) out.exception = text(r.parked()->exception());
  out.correlation = correlation_id_of(text(r.correlation()));
  return out;
}

void plant_host::settle_reply(const engine::Settle& s, reply& out) {
  out.outcome = s.outcome();
  out.code = text(s.code());
  out.detail = text(s.detail());
  out.exception = text(s.exception());
}

void plant_host::apply_changes(slot_number slot, const changes& c, journal_index index) {
  const auto& local = actors_[slot].local;
  if (!c.indexes.empty()) {
    const auto [kind_name, id] = split_local(local);
    for (const auto& change : c.indexes) checkpoints_.overlay().apply(kind_name, id, change, index);
  }
  if (c.reference) port_->publish(local, c.reference);
}

void plant_host::command_settled(const engine::Record& r, const engine::Settle& s,
                                 journal_index index) {
  const auto waiting = pending_.find(id_of(s.id()));
  if (waiting == pending_.end()) return;
  for (auto& w : waiting->second) {
    auto out = reply_of(r, index);
    settle_reply(s, out);
    out.tag = w.tag;
    out.state = std::move(w.state);
    out.replayed = w.replayed;
    out.correlation = std::move(w.correlation);
    answer(w.sink, std::move(out));
  }
  pending_.erase(waiting);
}

void plant_host::delivery_ended(std::uint64_t number) {
  if (const auto it = discards_.find(number); it != discards_.end()) {
    auto cb = std::move(it->second);
    discards_.erase(it);
    cb({});
  }
}

}  // namespace millrace
