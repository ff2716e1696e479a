// The core of a plant: takes requests, hands stimuli to cells, gathers their proposals into
// entries, applies what is committed and lets replies out. One single-threaded state machine; time
// is an argument, everything else goes through host_port, so that the CAF shell and the simulation
// drive the same code.
//
//   submit ----> lanes --> offer(slot) ...> on_proposal --> end_turn: propose(entry)
//                                                              |
//   replies <-- verdicts <-- apply <-- on_committed <----------+        apply files messages,
//   timers, deliveries
//
// Usage by a shell: any number of inputs (submit, on_*), then end_turn(now). Outputs may come from
// within any input; the port must not call back into the host from them (it queues). An actor is
// named by its slot while it is resident.
#pragma once

#include <algorithm>
#include <array>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <string_view>
#include <unordered_map>
#include <variant>
#include <vector>

#include "cluster/api/engine.hpp"
#include "cluster/host/backlog_policy.hpp"
#include "cluster/host/checkpointer.hpp"
#include "cluster/host/deferred_inputs.hpp"
#include "cluster/host/entry_pipeline.hpp"
#include "cluster/host/plant_clock.hpp"
#include "cluster/host/waiter_table.hpp"
#include "schemas/errors.hpp"

namespace millrace {

struct host_status {
  journal_index applied = 0, checkpoint = 0;
  std::uint64_t resident = 0, in_flight = 0, exceptions = 0, timers = 0, quarantined = 0,
                outbox = 0, dead = 0;
  std::uint64_t admitted = 0, entries = 0, records = 0, replayed = 0, refused = 0, faults = 0,
                checkpoints = 0;
  std::uint64_t resident_bytes = 0, window = 0, messages_waiting = 0;
  timestamp stamp;
  bool leading = false;
};

/// An actor that cannot be loaded: it is tried again, its inputs are refused or wait.
struct quarantined_actor {
  std::string actor;  // "kind/id"
  std::string why;
};

/// A page of ids; `next` is empty at the end.
struct id_page {
  std::vector<std::string> ids;
  std::string next;
};

class plant_host : private plant_tables::listener {
 public:
  /// All outlive the host. `state`: the state environment; `journal`: this plant's log, applied
  /// part only.
  plant_host(host_options options, const kind_registry& kinds, host_port& port, store& state,
             journal_reader& journal, outbox::random random);
  ~plant_host() override;
  plant_host(const plant_host&) = delete;
  plant_host& operator=(const plant_host&) = delete;

  /// Loads what the last checkpoint holds (no scan over actors). Then the log's entries above
  /// applied() come through on_committed. Error: state.damaged: wipe the plant's rows (wipe_plant)
  /// and begin anew with a new host.
  [[nodiscard]] result<void> load();

  // ---- requests (leader) ----
  void submit(std::vector<request> batch, std::shared_ptr<reply_sink> sink, timestamp now);
  void deadletter(std::uint64_t number, engine_api::deadletter_op op, bytes edited, std::string by,
                  timestamp now, done<void> cb);
  /// As engine_api::settle_delivery.
  void settle_delivery(System system, const late_result& reported, std::string by, bool dry_run,
                       timestamp now, done<void> cb);
  /// A maintenance window of an endpoint. Without an end: it is over now.
  struct window_order {
    timestamp until;
    std::string reason;
    std::uint32_t drain_per_s = 0;  // what has waited leaves at that rate then; 0 = at once
  };
  void pause_endpoint(System system, window_order window, std::string by, timestamp now,
                      done<void> cb);
  /// Files the acknowledged deliveries of that system from a journal position on anew, at most
  /// 10,000; the actors are not told of their ends again. Errors: journal.damaged, cursor.expired,
  /// node.not_ready.
  void replay_endpoint(System system, journal_index from, std::string by, timestamp now,
                       done<void> cb);

  // ---- from cells ----
  /// `rebuilt`: the cell holds what its rows do not (cell.dirty()): they are written again with the
  /// next checkpoint.
  void on_activated(slot_number slot, result<void> how, timestamp now, bool rebuilt = false);
  void on_proposal(slot_number slot, proposal p, timestamp now);
  void on_evolved(slot_number slot, changes what, timestamp now);
  void on_image(slot_number slot, std::shared_ptr<const actor_image> image, std::size_t cell_bytes);
  void on_rested(slot_number slot, std::size_t cell_bytes);
  void on_passivated(slot_number slot, bool gone, timestamp now);
  /// The shell lost the cell (its actor died, an exception) with everything that it had been
  /// offered and had not proposed: loaded anew from what is committed; inputs that it had not been
  /// offered yet wait for it. Beyond three within a minute the actor's inputs are refused
  /// (actor.quarantined) until it was idle for a minute.
  void on_cell_lost(slot_number slot, std::string_view why, timestamp now);

  /// A look-up met a damaged row of this actor: it is loaded, which rebuilds it, and stored anew.
  /// Answers its slot; nothing when there is no such kind.
  std::optional<slot_number> restore(std::string_view local);

  // ---- from the log ----
  /// At a leader the entries are its own, in order; another's tells it that it leads no longer.
  void on_committed(std::span<const log_entry> entries, const group_status& status, timestamp now);
  void on_refused(std::span<const shared_bytes> payloads, const error& why, timestamp now);
  void on_role(const group_status& status, timestamp now);
  /// Prepares a planned change of leader, and then calls `transfer`. The attempts under way finish
  /// first. A later call replaces `transfer`, and the end of the lead drops it. If the host still
  /// leads a few seconds after `transfer`, its attempts go on.
  /// A node that stops gives `stop_ms`: the host waits only that long, and never resumes.
  void hand_over(std::function<void()> transfer, timestamp now,
                 std::optional<std::int64_t> stop_ms = {});
  /// Another host takes its place: everyone who waits is told. Only its end may follow.
  void retire();

  // ---- from the state environment ----
  void on_written(timestamp now);

  // ---- from outside ----
  void on_attempt(std::uint64_t number, std::uint32_t attempt, attempt_result r, timestamp now);
  void on_messages(const message_frame& frame, timestamp now);
  void on_watermark(const watermark_frame& frame, timestamp now);
  /// That plant's group was founded anew: nothing is taken of earlier generations any more.
  void heard_of(const std::string& plant, std::uint32_t generation);
  /// For so long, or until cut_here() with the same number, nothing that other plants say is looked
  /// at. False when it does not lead.
  [[nodiscard]] bool hold_streams(std::uint64_t token, std::int64_t us, timestamp now);
  /// What is applied, and streams go on; 0 when the plant has listened meanwhile. When every plant
  /// was told to hold before the first was asked, no plant has in its own cut what another has not
  /// said in its.
  [[nodiscard]] journal_index cut_here(std::uint64_t token, timestamp now);

  /// The plant's lease ends then; only a fenced one needs any.
  void lease(timestamp until) { lease_until_ = until; }
  /// From then on a leader here says nothing; far in the future where no lease is needed.
  [[nodiscard]] timestamp silent_from() const;

  /// Ends a turn of inputs: proposes, dispatches, fires timers, starts attempts, lets replies out.
  /// Cheap when idle.
  void end_turn(timestamp now);
  /// When end_turn has work that no input announces (timers, deadlines, attempts, checkpoint).
  [[nodiscard]] timestamp next_wake(timestamp now) const;
  /// While this host does not lead: lets actors go that exceed the memory budget. Nothing may be
  /// applied until settled().
  void make_room(timestamp now) {
    if (settled()) passivate_some(now);
  }
  [[nodiscard]] std::size_t resident_bytes() const { return actors_.memory(); }
  /// From now on the budget of cells.
  void limit_memory(std::size_t bytes_max) { options_.resident_bytes_max = bytes_max; }
  /// Begins a checkpoint unless one is running; `done` when it is stored.
  void checkpoint(timestamp now, std::function<void()> done = {});

  // ---- queries, as of what is applied ----
  /// The slot of a resident actor (its cell has the state); none: its row in the state environment
  /// is current.
  [[nodiscard]] std::optional<slot_number> resident(std::string_view local) const;
  /// It was asked to leave and has not said whether it does: no order may follow that needs an
  /// answer.
  [[nodiscard]] bool leaving(std::string_view local) const;
  /// Entry of a resident actor's last applied record, as far as seen since load(): what a cold read
  /// of it must reach.
  [[nodiscard]] journal_index last_index(slot_number slot) const {
    return actors_[slot].last_index;
  }
  [[nodiscard]] journal_index applied() const { return tables_.applied(); }
  [[nodiscard]] const generations& founded() const { return tables_.founded(); }
  [[nodiscard]] std::vector<lost_time> lost_times() { return tables_.lost_times(); }
  /// As the applied log says.
  [[nodiscard]] std::uint32_t generation() const { return tables_.founded().last().generation; }
  /// Never before what has been decided: the clock may stand back after a restart.
  [[nodiscard]] timestamp decision_time(timestamp now) const {
    return std::max(clock_.read(now, port_->clock_correction_us(tables_.stamp())), tables_.stamp());
  }
  /// The node's time, or that of most nodes if its own clock is wrong.
  [[nodiscard]] timestamp real_time(timestamp now) const {
    return timestamp::from_micros(now.micros() + port_->clock_correction_us(tables_.stamp()));
  }
  /// The node's time at which the real time will have caught up with decision_time().
  [[nodiscard]] timestamp ahead_until(timestamp now) const {
    const auto ahead_us = decision_time(now).micros() - real_time(now).micros();
    return timestamp::from_micros(now.micros() + plant_clock::slowdown * ahead_us);
  }
  [[nodiscard]] bool leading() const { return leading_; }
  /// It has proposed what is not committed yet: that brings a turn soon.
  [[nodiscard]] bool proposing() const { return pipeline_.in_flight() > 0; }
  /// Who is thought to lead, 0 = nobody is known.
  [[nodiscard]] node_number leader() const { return leader_; }
  /// All cells have evolved what was applied, none is on its way out, and there is room for more or
  /// nothing under way that would make any.
  [[nodiscard]] bool settled() const {
    return !actors_.evolving() && !actors_.passivating() &&
           !(checkpoints_.running() && actors_.over_budget());
  }
  [[nodiscard]] host_status status() const;
  [[nodiscard]] result<id_page> list(const list_query& q) const;
  [[nodiscard]] result<event_page> events(const event_query& q) const;
  [[nodiscard]] result<std::vector<hop>> transaction(std::string_view correlation) const;
  [[nodiscard]] result<std::vector<exception_view>> exceptions(std::string_view code,
                                                               std::string_view after,
                                                               std::uint32_t limit) const;
  /// Actor of an open exception, empty when there is none.
  [[nodiscard]] std::string exception_actor(std::string_view id) const;
  [[nodiscard]] std::vector<delivery_view> deadletters(std::uint64_t after,
                                                       std::uint32_t limit) const;
  [[nodiscard]] std::vector<delivery_view> queued_deliveries(std::string_view key,
                                                             std::uint32_t limit) const;
  [[nodiscard]] std::vector<endpoint_view> endpoints(timestamp now) const;
  /// The journal from here on is still read by this plant: replays of answers, open exceptions,
  /// effects that are not acknowledged, actors whose rows are behind, the next start. Retention
  /// must not pass it.
  [[nodiscard]] journal_index needed_from() const;
  /// How much journal there is, for retention by bytes.
  [[nodiscard]] journal_size& journal_bytes() { return tables_.journal_bytes(); }
  /// Why the actor of that slot cannot be loaded, null when it can.
  [[nodiscard]] const std::string* quarantine(slot_number slot) const;
  [[nodiscard]] std::vector<quarantined_actor> quarantined(std::size_t limit) const;
  /// Equal on every replica at the same applied index: window, timers, streams, outbox, asks,
  /// exceptions. Kept up with each change: to ask for it costs about a microsecond.
  [[nodiscard]] std::uint64_t hash() const { return tables_.hash(); }

 private:
  using waiter = input_waiter;
  using part = entry_pipeline::part;
  using flight = entry_pipeline::flight;
  using position = plant_tables::position;

  static constexpr std::size_t replay_deliveries_max = 10'000;  // filed anew by one order
  static constexpr std::uint8_t losses_of_actor_max =
      3;  // within a minute, then its inputs are refused

  struct early {  // requests that came before this leader may begin
    std::vector<request> batch;
    std::shared_ptr<reply_sink> sink;
    timestamp since;
  };

  struct time_request {  // a `set-time-back` in progress
    enum class phase : std::uint8_t { draining, proposed, noting };
    static constexpr std::int64_t phase_ms_max = 5'000;
    request asked;
    std::shared_ptr<reply_sink> sink;
    hash128 id;
    std::uint64_t fingerprint = 0;
    timestamp deadline;
    phase state = phase::draining;
  };

  struct handover_progress {  // see host_handover.cpp
    enum class phase : std::uint8_t { none, finishing, recording, transferring, withdrawing };
    phase state = phase::none;
    timestamp deadline = {};  // of the phase; with `none`, no handover begins before it
    std::function<void()> transfer = {};
    timestamp stops_at = {};  // given if the node stops
    std::vector<std::uint64_t> awaited = {};
    term_number recorded_term = 0;  // whose record may be in the journal; 0 = none
  };

  // host.cpp: slots and replies
  void passivate_some(timestamp now);
  std::uint64_t add_waiter(waiter&& w);
  void drop_waiter(std::uint64_t ticket);
  void answer(const std::shared_ptr<reply_sink>& sink, reply r);
  void flush_replies();
  void when_readable(const std::shared_ptr<reply_sink>& sink, reply r);
  [[nodiscard]] bool alone() const { return options_.sole_voter && voters_ <= 1; }
  [[nodiscard]] hash128 random_id();
  [[nodiscard]] std::string new_correlation(timestamp now);

  // host_input.cpp: requests, verdicts, turns
  void take(request& r, const std::shared_ptr<reply_sink>& sink, timestamp now);
  [[nodiscard]] error refusal_of(const request& r, const kind** k,
                                 const table_model** command) const;
  bool answer_from_window(const request& r, hash128 id, std::uint64_t fingerprint,
                          const std::shared_ptr<reply_sink>& sink, timestamp now);
  [[nodiscard]] result<reply> replay(hash128 id, const window_hit& hit) const;
  [[nodiscard]] static reply reply_of(const engine::Record& r, journal_index index);
  static void settle_reply(const engine::Settle& s, reply& out);
  void refuse_request(const request& r, const std::shared_ptr<reply_sink>& sink, std::string code,
                      std::string detail);
  void offer_touched(timestamp now);
  void offer_pending(slot_number slot, timestamp now);
  void build_entries(timestamp now);
  void verdict_out(verdict& v, journal_index index, bool reading, timestamp now);
  void reject(slot_number slot, proposal& p, const error& why, timestamp now);
  void lose_part(part& p, const error& why, timestamp now);
  [[nodiscard]] reply lost_read(reply r, const error& why) const;
  [[nodiscard]] static reply late_reply(const waiter& w);
  void lose_waiter(std::uint64_t ticket, const error& why, timestamp now);
  [[nodiscard]] bool of_hold(const proposal& p);
  void dispatch(timestamp now);
  void dispatch_message(std::string_view source_plant, std::uint32_t generation, Lane lane,
                        const numbered_message& m);
  void give(slot_number slot, waiter::kind what, stimulus&& s, std::uint64_t arrival = 0);
  void retry_deferred(timestamp now);
  [[nodiscard]] bool must_wait(const waiter& w) const;
  [[nodiscard]] bool overtakes(const proposal& p);
  [[nodiscard]] result<void> admit(const request& r, const std::string& local, Lane lane,
                                   timestamp now);
  void fire_timers(timestamp now);
  void retry_oversized(timestamp now);
  void start_attempts(timestamp now);
  void end_delivery(delivery_end d);
  void record_acceptance(delivery_end d);
  void answer_find(std::string_view source_plant, std::uint32_t generation, Lane lane,
                   const numbered_message& m);
  [[nodiscard]] engine::RecordT message_record(std::string_view source_plant,
                                               std::uint32_t generation, Lane lane,
                                               const numbered_message& m) const;
  std::size_t refile(const log_entry& e, System system, const std::string& by);
  void host_record(engine::RecordT r, std::function<void(result<void>)> cb = {});
  void expire_waiters(timestamp now);
  void begin_leading(timestamp now);
  void step_down(node_number for_leader);
  void lose_reads(std::vector<std::pair<std::shared_ptr<reply_sink>, reply>> reads,
                  const error& why);
  void lose_proposed(part& p, const error& why);
  void lose_caller(std::uint64_t ticket, const error& why);
  void lose_callers(const error& nothing, const error& unknown);
  void answer_early(timestamp before, const error& why);
  [[nodiscard]] error not_leader() const;
  [[nodiscard]] reply turned_away(const request& r, const error& why) const;
  [[nodiscard]] static std::unique_ptr<stimulus> copy_of(const stimulus& s);

  // host_handover.cpp: planned changes of leader
  void continue_handover(timestamp now);
  void record_handover(timestamp now);
  void withdraw_handover(timestamp now);
  void take_over_outbox();
  [[nodiscard]] std::string handover_correlation(term_number term) const;
  [[nodiscard]] std::optional<engine::HandoverT> standing_handover(term_number term) const;

  // host_lease.cpp: a leader that others may have taken over from
  void see_members(const group_status& status);
  [[nodiscard]] bool silent(timestamp now) const { return now >= silent_from(); }
  [[nodiscard]] reply withheld(const reply& r) const;
  [[nodiscard]] static error no_lease();

  // host_broken.cpp: actors that cannot be loaded or stored
  void break_actor(slot_number slot, error why, timestamp now);
  void keep_inputs(slot_number slot, const error& why, timestamp now);

  // host_time.cpp: jumps of the plant's time
  [[nodiscard]] static bool sets_time_back(const request& r);
  [[nodiscard]] result<void> check_set_back(const request& r, timestamp now) const;
  void begin_set_back(time_request wish, timestamp now);
  void continue_set_back(timestamp now);
  void propose_set_back(timestamp now);
  void abandon_set_back(const error& why);
  [[nodiscard]] result<std::pair<timestamp, timestamp>> stamps_around(timestamp time) const;
  void note_time_jump(timestamp now);
  void time_went_back() override;

  // host_streams.cpp: what other plants say
  void begin_stream(const stream_table::in_key& key, std::uint64_t common);
  [[nodiscard]] bool postpone(const std::variant<message_frame, watermark_frame>& frame,
                              timestamp now);
  void listen_again(timestamp now);

  // host_apply.cpp
  void apply_entry(const log_entry& e, flight* own, timestamp now);
  void apply_foreign(const log_entry& e);
  void apply_record(const engine::Record& r, const position& at, slot_number slot);
  void apply_changes(slot_number slot, const changes& c, journal_index index);

  // host_query.cpp
  [[nodiscard]] result<event_page> events_at(const event_query& q,
                                             const std::vector<journal_index>& where) const;
  [[nodiscard]] result<std::vector<journal_index>> history(std::string_view local,
                                                           journal_index from) const;
  [[nodiscard]] std::vector<delivery_view> delivery_views(
      const std::vector<std::uint64_t>& numbers) const;
  [[nodiscard]] result<std::vector<journal_index>> correlated_entries(
      std::string_view correlation) const;

  // plant_tables::listener
  void command_settled(const engine::Record& r, const engine::Settle& s,
                       journal_index index) override;
  void delivery_ended(std::uint64_t number) override;
  void message_consumed(const stream_table::in_key& key) override;
  void stream_acknowledged(const stream_table::out_key& key) override;
  void stream_continued(const stream_table::in_key& key, std::uint64_t common,
                        std::uint64_t lost) override;

  host_options options_;
  const kind_registry* kinds_;
  host_port* port_;
  store* state_;
  journal_reader* journal_;
  outbox::random random_;

  plant_tables tables_;
  plant_clock clock_;
  resident_actors actors_;
  checkpointer checkpoints_;

  // the leader's
  bool leading_ = false;
  bool oversized_retried_ = false;  // since this host began to lead
  bool is_leader_ = false;          // by Raft; leads once everything up to lead_from_ is applied
  term_number term_ = 0;            // in which it leads
  node_number leader_ = 0;          // as far as it is known
  std::uint32_t voters_ = 1;
  bool fenced_ = false;           // by its members: it needs a lease
  bool keeps_bodies_ = false;     // of commands, in its records
  timestamp lease_until_, told_;  // told_: the last time that it heard of
  journal_index lead_from_ = 0;
  std::deque<early> early_;
  std::size_t early_count_ = 0;
  waiter_table waiters_;
  std::unordered_map<hash128, std::vector<waiter>>
      pending_;  // callers of commands whose answer is to come
  entry_pipeline pipeline_;
  deferred_inputs deferred_;
  backlog_policy backlog_;
  std::unique_ptr<time_request> setting_back_;
  handover_progress handover_;
  bool noting_jump_ = false;
  timestamp swept_at_, resent_at_;
  std::map<std::uint64_t, done<void>> discards_;         // operators awaiting a discard or retry
  std::map<stream_table::out_key, std::uint64_t> acks_;  // watermarks of other plants, proposed
  std::set<stream_table::in_key> watermarks_due_;
  std::map<std::string, std::uint32_t, std::less<>> heard_of_;  // latest generations of others
  std::set<stream_table::in_key> begins_;                       // proposed
  std::uint64_t held_under_ = 0;  // number of the cut that streams wait for, 0 = no_slot
  timestamp streams_held_until_, superseded_said_;
  std::vector<std::variant<message_frame, watermark_frame>> postponed_;
  std::vector<std::pair<std::shared_ptr<reply_sink>, std::vector<reply>>> replies_;
  host_status counters_;
};

}  // namespace millrace
