// A plant at work on a node: the host core inside a CAF actor, its entities, and the threads and
// stores around them. Everything comes in through one inbox and is handled on the plant's actor, a
// burst at a time.
#pragma once

#include <atomic>
#include <functional>
#include <limits>
#include <map>
#include <memory>
#include <mutex>
#include <string>
#include <vector>

#include "cluster/base/clock.hpp"
#include "cluster/base/task_inbox.hpp"
#include "cluster/host/host.hpp"
#include "cluster/journal/journal_reader.hpp"
#include "cluster/replication/replication_loop.hpp"
#include "cluster/runtime/gathered_commits.hpp"
#include "cluster/runtime/node_supervisor.hpp"
#include "cluster/runtime/plant_mail.hpp"
#include "cluster/runtime/plant_world.hpp"
#include "cluster/runtime/replay_throttle.hpp"
#include "cluster/runtime/right_of_way.hpp"
#include "cluster/runtime/supervision/open_requests.hpp"
#include "cluster/runtime/supervision/plant_replica.hpp"
#include "cluster/runtime/supervision/restart_policy.hpp"
#include "cluster/runtime/supervision_limits.hpp"
#include "cluster/snapshot/snapshot_file.hpp"
#include "cluster/state/state_io.hpp"

namespace millrace {

class plant_shell;

/// What all plants of a node share. Outlives them.
struct node_services {
  caf::actor_system& actors;
  replication_loop& log;
  state_io& io;
  store& journal;
  const clock& time;
  const kind_registry& kinds;
  sink* out = nullptr;  // null: no attempts are made
  const rule_map& rules;
  plant_mail& mail;
  inflight_marks* marks = nullptr;     // null: nobody remembers what a dying process decided on
  const level_gate* levels = nullptr;  // null: decisions may propose all that this program knows
  /// A member of a plant that is led from here needs what its journal has no more.
  std::function<void(const std::string& plant, node_number member)> behind = {};
  /// host_port::marked, for who compares replicas.
  std::function<void(const std::string& plant, std::uint32_t generation, journal_index index,
                     std::uint64_t tables)>
      marked = {};
  right_of_way* turns = nullptr;             // null: plants have their turns as they come
  std::function<std::string()> plants = {};  // the value of plants_rule
  node_supervisor* supervisor = nullptr;     // null: the plant gets one of its own
  /// The plant keeps failing here: another voter should lead it.
  std::function<void(const std::string& plant)> step_aside = {};
  const clock_vote* clocks = nullptr;  // null: `time` is taken to be right
};

/// A group's journal whose number is known only once the group is open.
class late_journal final : public journal_reader {
 public:
  explicit late_journal(store& on) : store_(on) {}
  void set(group_number group) { group_.store(group, std::memory_order_release); }
  /// Error besides those of journal_reader: node.not_ready.
  [[nodiscard]] result<std::vector<log_entry>> read(journal_index from, journal_index to,
                                                    std::size_t bytes_max) override;
  [[nodiscard]] bool awaits(journal_index index) override {
    const auto group = group_.load(std::memory_order_acquire);
    return group == 0 || stored_journal(store_, group).awaits(index);
  }

 private:
  store& store_;
  std::atomic<group_number> group_{0};
};

class plant_shell final : public group_listener,
                          public mail_box,
                          public std::enable_shared_from_this<plant_shell>,
                          public supervised_plant,
                          private supervised_port {
 public:
  using inbox = task_inbox<plant_shell>;

  plant_shell(node_services services, host_options options, system_set bound,
              supervision_limits limits = {});
  ~plant_shell() override;

  /// Loads the checkpoint; answers the index from which the log has to be replayed. Before
  /// everything else.
  [[nodiscard]] result<journal_index> load();
  /// Starts the plant's actor. What was posted before is handled then.
  void start();
  /// The group's number, once known.
  void set_group(group_number group);
  /// Ends the plant's actor and its entities; inputs are dropped from then on.
  void stop();
  /// The plant's actor has had its last turn: nothing of it refers to this any more.
  [[nodiscard]] bool ended() const { return ended_.load(std::memory_order_acquire); }
  /// Calls `cb` on an engine thread once the plant is led, from here or from a known node.
  void when_led(std::function<void()> cb);

  /// Hands an input to the plant's actor. Any thread.
  template <class F>
  void post(F f) {
    push(inbox::make(std::move(f)));
  }
  /// The same for `inputs` that can wait until an entry that is under way has committed: then they
  /// go together with others.
  template <class F>
  void post_patiently(std::size_t inputs, F f) {
    push(inbox::make(std::move(f)), inputs);
  }
  void submit(std::vector<request> batch, std::shared_ptr<reply_sink> sink);
  /// Calls `cb` on an engine thread once the plant has applied what was committed when it was
  /// called. Errors: plant.not_leader, node.not_ready.
  void linearize(done<void> cb) { await_barrier(std::move(cb), true); }
  /// Whether a majority has responded to this leader so recently that no other can have been
  /// elected. Any thread.
  [[nodiscard]] bool confirmed() const;
  /// As linearize(), but also ends once confirmed() is true, since a group whose followers are
  /// short of disk space commits no barrier.
  void confirm(done<void> cb) { await_barrier(std::move(cb), false); }
  /// Committed state of one actor, from its entity or its row. `cb` runs on an engine thread.
  void read(std::string local, done<actor_view> cb);
  /// Child rows above `after`: stored ones and those that are not stored yet.
  void rows(std::string local, std::string table, std::string after, std::uint32_t limit,
            done<std::vector<row_view>> cb);
  void list(list_query q, done<list_page> cb);
  void events(event_query q, done<event_page> cb);
  [[nodiscard]] std::shared_ptr<void> watch(std::function<void()> wake);
  /// Memory of the plant's actors as of its last turn, and what it may be; any thread.
  [[nodiscard]] std::uint64_t resident_bytes() const {
    return resident_bytes_.load(std::memory_order_relaxed);
  }
  void limit_memory(std::uint64_t bytes_max) {
    memory_max_.store(bytes_max, std::memory_order_relaxed);
  }
  /// The plant begins anew from another state: `change` puts it in place, on the thread that writes
  /// the state, then the log begins behind `head`. `done` is called on an engine thread: false when
  /// the old state stands, since the plant is led from here or came so far by itself, or `change`
  /// answered state.damaged. `anyway`: also when it came further, what follows is in the journal.
  void install(node_number from, snapshot_head head, std::function<result<void>(store&)> change,
               std::function<void(bool)> done, bool anyway = false);
  /// No other state is put in place from now on; `cb` hears whether that is so, or one is just
  /// being put there. Until forget() or go_on_as_it_is().
  void hold_state(std::function<void(bool)> cb);
  void go_on_as_it_is();
  /// Others carry the plant: its host and actors end, and its rows go, which `done` is told on the
  /// thread that writes the state. Who asks here still is told to ask `leader`. For good.
  void forget(node_number leader, std::function<void()> done);
  /// The journal stays from there on, whatever retention says; 0: no longer. Any thread.
  void keep_from(journal_index first) { keep_from_.store(first, std::memory_order_relaxed); }
  /// The same for a backup that is being made.
  void keep_for_backup(journal_index first) {
    backup_from_.store(first, std::memory_order_relaxed);
  }
  /// A row that others look up is damaged: its actor is loaded and published. On the plant's actor.
  void restore(const std::string& local);
  /// Stores everything and calls `done` on an engine thread.
  void checkpoint(std::function<void()> done);

  /// Runs an operator's command on the host. `cb` is answered even if the plant fails meanwhile.
  void administer(std::function<void(plant_host&, timestamp, done<void>)> command, done<void> cb);

  // Supervision; any thread.
  /// False while the plant is restarting or quarantined: core() then lacks committed state.
  [[nodiscard]] bool available() const { return available_; }
  [[nodiscard]] bool quarantined() const { return quarantined_; }
  /// Whether commands are rejected after repeated actor failures.
  [[nodiscard]] bool backs_off() const { return now().micros() < backoff_until_us_; }
  /// The response to a request while the plant is not available.
  [[nodiscard]] error refusal() const;
  /// Lifts the quarantine.
  void resume(done<void> cb);
  /// Whether a healthy voter can take over from this leader.
  void set_has_successor(bool has) { has_successor_ = has; }
  /// Whether the node is unready while this plant has no leader. Cleared by the first failure.
  [[nodiscard]] bool gates_readiness() const { return gates_readiness_; }
  void set_gates_readiness(bool gates) { gates_readiness_ = gates; }

  // On the plant's actor only, i.e. in what was posted:
  [[nodiscard]] plant_host& core() override { return replica_.host(); }
  [[nodiscard]] plant_replica& replica() { return replica_; }
  [[nodiscard]] const supervision_status& supervision() const { return policy_.status(); }
  [[nodiscard]] timestamp now() const override { return services_.time.now(); }

  [[nodiscard]] const plant_world& world() const { return world_; }
  [[nodiscard]] const std::string& plant() const { return options_.plant; }
  [[nodiscard]] std::uint32_t generation() const {
    return generation_.load(std::memory_order_relaxed);
  }
  [[nodiscard]] bool leading() const override { return leading_.load(std::memory_order_acquire); }
  /// Who leads here has nothing to say: the plant's lease has run out (host_lease.cpp). Any thread.
  [[nodiscard]] bool silent() const {
    return now().micros() >= silent_from_.load(std::memory_order_acquire);
  }
  /// How far the plant's time is ahead of the real time. Any thread.
  [[nodiscard]] std::int64_t time_ahead_us() const {
    return std::max<std::int64_t>(ahead_until_us_ - now().micros(), 0) / plant_clock::slowdown;
  }
  [[nodiscard]] node_number leader() const override {
    return leader_.load(std::memory_order_acquire);
  }
  void take(stream_letter letter) override;
  [[nodiscard]] group_status group() const;
  [[nodiscard]] group_number group_id() const { return group_.load(std::memory_order_acquire); }

  // group_listener, on the loop's thread
  void on_committed(group_number group, std::span<const log_entry> entries,
                    const group_status& status) override;
  void on_refused(group_number group, std::span<const shared_bytes> payloads,
                  const error& why) override;
  void on_role(group_number group, const group_status& status) override;
  void on_readable(group_number group, std::uint64_t token, journal_index index) override;
  void on_confirmed(group_number group, std::uint64_t until_ms) override;
  void on_member_behind(group_number group, node_number member, journal_index needs) override;

 private:
  void push(std::unique_ptr<inbox::task> t, std::size_t patient = 0);
  void wake();
  void await_barrier(done<void> cb, bool linearizable);
  [[nodiscard]] bool see_holds(const std::vector<request>& batch);
  [[nodiscard]] bool run_rounds();
  void arm(timestamp at);
  [[nodiscard]] std::unique_ptr<plant_host> make_core();
  void begin_anew(node_number from, snapshot_head head, std::function<result<void>(store&)> change,
                  std::function<void(bool)> done, bool anyway);
  void end_host();
  [[nodiscard]] bool may_begin_at(journal_index index, bool anyway);
  void go_on(const result<void>& changed, node_number from, snapshot_head head,
             std::function<void(bool)> done);
  void feed();
  void release_gathered();
  [[nodiscard]] bool led() const;
  [[nodiscard]] result<std::unique_ptr<cell>> make_cell(store_snapshot& state,
                                                        const cell_query& query);
  void discard_failed_host();
  void advance_restart();
  [[noreturn]] void fail_stop(const std::string& why) const;

  // supervised_plant
  bool turn(bool timer) override;
  void on_entity_down(slot_number slot, std::uint64_t epoch, const std::string& local,
                      const std::string& cause) override;
  void on_failure(const std::string& cause) noexcept override;
  void on_stopped() noexcept override { ended_.store(true, std::memory_order_release); }

  // supervised_port, on the plant's actor
  [[nodiscard]] entity_supervisor& entities() override { return replica_.entities(); }
  void begin_load(slot_number slot, std::uint64_t ticket, cell_query query) override;
  [[nodiscard]] bool withheld(const std::string& local) override { return world_.withheld(local); }
  void retract(const std::string& local) override { world_.forget(local); }
  void restarting(const std::string& local, const std::string& cause, bool crashed) override;
  void decision_failed(const std::string& local, const std::string& cause) override;
  void offer(slot_number slot, std::vector<stimulus> inputs, timestamp at) override;
  void publish(const std::string& local, std::shared_ptr<const reference_state> state) override;
  void unpublish(const std::string& local) override { world_.evict(local); }
  [[nodiscard]] bool allows(feature what) const override { return world_.has_feature(what); }
  [[nodiscard]] std::int64_t clock_correction_us(timestamp reached) const override;
  void propose(shared_bytes entry, term_number term) override;
  void checkpointed(journal_index index) override;
  void retain(journal_index checkpoint_index);
  [[nodiscard]] journal_index first_young(stored_journal& entries, journal_index first,
                                          journal_index end);
  void write(std::shared_ptr<write_batch> slice) override;
  void attempt_delivery(attempt a) override;
  [[nodiscard]] delivery_limits endpoint_settings(System system) const override;
  void send(message_frame frame) override;
  void send(watermark_frame frame) override;
  void applied(journal_index index) override;
  void alarm(std::string_view code, const std::string& detail) override;
  void marked(journal_index index, std::uint64_t tables) override {
    if (services_.marked) services_.marked(plant(), generation(), index, tables);
  }

  node_services services_;
  host_options options_;
  std::atomic<std::uint32_t> generation_{1};
  plant_world world_;
  late_journal journal_;
  replay_throttle throttle_{commit_backlog::bytes_max};
  plant_actor_ref actor_;
  open_requests requests_;
  plant_replica replica_;
  restart_policy policy_;
  timestamp armed_;
  std::vector<std::function<void()>> leading_wanted_;
  std::uint64_t flushed_ = 0;  // all writes of hosts before this incarnation are stored
  bool closing_ = false;
  bool failed_ = false;  // the host threw and is not discarded yet

  right_of_way::place way_;
  inbox inbox_;
  std::unique_ptr<inbox::task> taken_;  // from the inbox and not run yet; survives a failure
  gathered_commits gathered_;
  std::atomic<bool> woken_{false};       // a turn is on its way
  std::atomic<bool> proposing_{false};   // as its last turn left it: a commit brings the next one
  std::atomic<std::size_t> patient_{0};  // inputs that came without a wake-up
  std::atomic<bool> available_{true}, quarantined_{false}, has_successor_{true};
  std::atomic<bool> gates_readiness_{true};
  std::atomic<bool> stopped_{false}, ended_{false}, leading_{false};
  std::atomic<node_number> leader_{0};           // as the log says
  std::atomic<std::int64_t> ahead_until_us_{0};  // when the real time catches up with the plant
  std::atomic<std::int64_t> silent_from_{std::numeric_limits<std::int64_t>::max()};
  std::atomic<std::int64_t> backoff_until_us_{0};
  std::atomic<std::uint64_t> confirmed_until_ms_{0};
  std::atomic<bool> confirmation_awaited_{false};
  std::atomic<group_number> group_{0};
  std::atomic<std::uint64_t> resident_bytes_{0}, memory_max_;
  std::atomic<journal_index> keep_from_{0}, backup_from_{0};
  mutable std::mutex status_mutex_;
  group_status status_;
  timestamp behind_said_;  // when on_member_behind raised its alarm last
  std::mutex watch_mutex_;
  std::vector<std::weak_ptr<std::function<void()>>> watchers_;
  std::atomic<std::size_t> watching_{0};
};

}  // namespace millrace
