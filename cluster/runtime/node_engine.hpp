// The engine of one node: its directory, journal and state environments, the replication loop, CAF,
// and the plants on it. Implements engine_api; everything above (gateways, adapters, tools) sees
// only that.
#pragma once

#include <condition_variable>
#include <filesystem>
#include <future>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <shared_mutex>
#include <string>
#include <thread>
#include <vector>

#include "cluster/api/engine.hpp"
#include "cluster/api/entry_source.hpp"
#include "cluster/api/level_gate.hpp"
#include "cluster/base/clock.hpp"
#include "cluster/host/host.hpp"
#include "cluster/journal/sealed_branches.hpp"
#include "cluster/raft/membership.hpp"
#include "cluster/replication/generation_talk.hpp"
#include "cluster/replication/replica_watch.hpp"
#include "cluster/replication/replication_loop.hpp"
#include "cluster/runtime/inflight.hpp"
#include "cluster/runtime/local_node.hpp"
#include "cluster/runtime/node/generation_recovery.hpp"
#include "cluster/runtime/node/plant_directory.hpp"
#include "cluster/runtime/node/plant_queries.hpp"
#include "cluster/runtime/plant_cut.hpp"
#include "cluster/runtime/plant_mail.hpp"
#include "cluster/runtime/plant_world.hpp"
#include "cluster/runtime/right_of_way.hpp"
#include "cluster/runtime/supervision_limits.hpp"
#include "cluster/snapshot/backup_desk.hpp"
#include "cluster/snapshot/snapshot_service.hpp"
#include "cluster/state/identity.hpp"
#include "cluster/state/state_io.hpp"
#include "cluster/storage/lmdb_store.hpp"
#include "cluster/transport/peer_bulk.hpp"
#include "cluster/transport/peer_link.hpp"

namespace caf {
class actor_system;
class actor_system_config;
}  // namespace caf

namespace millrace {

class node_supervisor;
class replica_repair;
struct state_recovery;

/// A system that has an endpoint at a plant, or at all of them ("*").
struct endpoint_binding {
  std::string plant;
  System system = System::none;
};

/// A node among others. Without it all plants of a node have one voter: the node itself.
struct cluster_options {
  node_number self = 0;  // 1 .., never given to another node
  std::string region;
  curve_key key;
  std::string consensus = "tcp://127.0.0.1:0";  // where to listen; port 0 = any free one
  std::string bulk = "tcp://127.0.0.1:0";
  std::vector<peer_entry> peers;
  peer_limits limits;
  /// Which nodes may host a plant that is not here, best first; empty: any peer.
  std::function<std::vector<node_number>(std::string_view plant)> members;
  /// For tests: what stands between this node and its link.
  std::function<std::unique_ptr<peer_transport>(peer_transport& link)> around;
  snapshot_limits snapshots;
};

struct node_options {
  std::filesystem::path data;
  std::string cluster = "millrace";
  std::string node = "node-1";
  std::vector<endpoint_binding> endpoints;
  rule_map rules;
  host_options host;  // of every plant; what belongs to one plant alone is set per plant
  loop_options loop;
  lmdb_options journal, state;
  supervision_limits supervision;
  std::uint64_t resident_bytes_max = 512ull * 1024 * 1024;  // memory of all plants' actors
  unsigned workers = 0;  // CAF's threads; 0 = as many as the machine has, at least 2
  unsigned cold_readers = 2;
  std::int64_t stop_ms_max = 30'000;  // for the last checkpoint
  std::optional<cluster_options> peers;
};

/// What two replicas of a plant have in common at equal `applied`.
struct plant_digest {
  std::string plant;
  journal_index applied = 0;
  std::uint64_t hash = 0;  // of the replicated tables (plant_host::hash)
  std::string chain_head;
};

class node_engine final : public local_node, public entry_source {
 public:
  /// Opens the directory and all plants in it; replay goes on behind ready(). `kinds` and `out`
  /// (may be null) outlive it. Errors: directory.refused, disk.failed, journal.damaged,
  /// state.damaged, config.invalid.
  [[nodiscard]] static result<std::unique_ptr<node_engine>> start(node_options options,
                                                                  const kind_registry& kinds,
                                                                  sink* out);
  /// Stops, cleanly unless stop() was called before.
  ~node_engine() override;
  /// Refuses what is new, answers what is admitted, hands leadership over, stores a checkpoint and
  /// closes everything.
  void stop();
  /// Hands over what is led from here and another voter can lead, for at most a second: a stop
  /// begins with it, while requests are still taken.
  void give_leads_away();
  /// Ends as a crash would: nothing is finished, stored or said any more. For tests.
  void abandon();

  void submit(std::vector<request> batch, std::shared_ptr<reply_sink> sink) override;
  void read(address where, consistency c, done<actor_view> cb) override;
  void list(list_query q, done<list_page> cb) override;
  void rows(address where, std::string table, std::string after, std::uint32_t limit,
            done<std::vector<row_view>> cb) override;
  void events(event_query q, done<event_page> cb) override;
  void entries(entry_query q, done<entry_page> cb) override;
  std::shared_ptr<void> watch(std::string plant, std::function<void()> wake) override;
  void transaction(std::string correlation, done<std::vector<hop>> cb) override;
  void exceptions(std::string plant, std::string code, std::string after, std::uint32_t limit,
                  done<std::vector<exception_view>> cb) override;
  void deadletters(std::string plant, std::string after, std::uint32_t limit,
                   done<std::vector<delivery_view>> cb) override;
  void queued_deliveries(const std::string& plant, const std::string& key, std::uint32_t limit,
                         done<std::vector<delivery_view>> cb) override;
  void settle_delivery(const std::string& plant, System system, const late_result& reported,
                       const principal& by, bool dry_run, done<void> cb) override;
  void deadletter(std::string id, deadletter_op op, bytes edited, principal by,
                  done<void> cb) override;
  void endpoints(done<std::vector<endpoint_view>> cb) override;
  void pause_endpoint(std::string plant, System system, timestamp until, std::uint32_t drain_per_s,
                      std::string reason, principal by, done<void> cb) override;
  void plants(done<std::vector<plant_status>> cb) override;
  [[nodiscard]] bool has_plant(std::string_view plant) const override;
  void create_plant(std::string plant, done<void> cb) override;
  /// Every plant is led from here, or follows a leader that is known. A plant that was created here
  /// since the start, or has failed, does not count.
  [[nodiscard]] bool ready() const override;
  void resume_replica(std::string plant, std::uint64_t node, done<void> cb) override;

  // local_node
  [[nodiscard]] node_number self() const override {
    return options_.peers ? options_.peers->self : 1;
  }
  void host_plant(std::string plant, membership founders, done<void> cb) override;
  [[nodiscard]] result<void> leave_plant(const std::string& plant, log_position until,
                                         node_number leader) override;
  [[nodiscard]] bool has_left(std::string_view plant) override;
  [[nodiscard]] regroup_report regroup(std::string_view plant, const wanted_members& to,
                                       std::uint64_t move) override;
  void know_peers(const std::vector<peer_entry>& more, const std::set<node_number>& gone) override;
  void know_removed(std::vector<peer_entry> nodes, bool is_leaving) override;
  [[nodiscard]] std::pair<node_number, term_number> leadership(
      std::string_view plant) const override;
  [[nodiscard]] std::vector<std::string> plant_names() const override;
  void list_placed_plants_with(std::function<std::vector<std::string>()> list) override;
  void learn_leader(std::string_view plant, node_number node) override;
  [[nodiscard]] bool leads(std::string_view plant) const override;
  [[nodiscard]] bool leads_confirmed(std::string_view plant) const override;
  void confirm_leadership(std::string_view plant, done<void> cb) override;
  void transfer(std::string_view plant, node_number to = 0) override;
  [[nodiscard]] peer_bulk& bulk() override { return bulk_; }
  [[nodiscard]] std::vector<peer_status> peers() const override;
  [[nodiscard]] bool trusted(std::string_view plant) const override;
  void found_anew(std::string plant, founding how, done<std::uint32_t> cb) override;
  [[nodiscard]] std::vector<std::pair<std::string, std::uint32_t>> fenced_plants() const override;
  void lease(const std::string& plant, std::uint32_t generation, timestamp until) override;
  void put_superseded_aside() override;
  [[nodiscard]] sealed_branches& branches() override;
  [[nodiscard]] std::uint32_t generation_of(std::string_view plant) const override;
  void cut_round_here(cut_round round, std::uint64_t token,
                      done<std::vector<plant_status>> cb) override;
  [[nodiscard]] const clock& time() const override { return clock_; }
  [[nodiscard]] level_gate& levels() override { return *levels_; }
  [[nodiscard]] std::uint64_t boots() const override { return directory_.identity().boots; }
  [[nodiscard]] bool available(std::string_view plant) const override;
  [[nodiscard]] error not_leading(std::string_view plant) const override;
  [[nodiscard]] unfit_rank unfitness_of(std::string_view plant, node_number node) const override;
  [[nodiscard]] bool falls_behind(std::string_view plant) const override;

  /// False if that node's replica is known to reject every command.
  [[nodiscard]] bool may_lead(std::string_view plant, node_number node) const {
    return unfitness_of(plant, node) < cannot_lead;
  }
  /// The node that is thought to lead the plant, 0 = unknown. Cheap.
  [[nodiscard]] node_number leader_of(std::string_view plant) const;
  /// The plant's replicated endpoints as committed here; null if it has none. They are loaded
  /// before each call of the sink. Error: node.not_ready.
  [[nodiscard]] result<endpoint_set_ptr> endpoints_in_memory(std::string_view plant) const;
  [[nodiscard]] result<void> set_peers(curve_key own, std::vector<peer_entry> peers);
  [[nodiscard]] std::string consensus_address() const;
  [[nodiscard]] std::string bulk_address() const;
  void digests(done<std::vector<plant_digest>> cb);
  /// How far the logs reach here, whoever else has more.
  void log_ends(done<std::vector<log_end>> cb);
  /// Makes files of the plants that are here.
  [[nodiscard]] backup_desk& backups() { return *backups_; }
  /// What earlier processes of this node were doing when they crashed.
  [[nodiscard]] inflight_marks& marks() { return *marks_; }
  /// A cut through all plants of a node without others.
  void cut(done<std::vector<plant_status>> cb);
  /// Figures of one plant's host, for metrics.
  void statistics(done<std::vector<std::pair<std::string, host_status>>> cb);
  /// What snapshots of plants are doing here; empty without peers.
  void snapshots(std::function<void(std::vector<snapshot_progress>)> cb);
  /// Figures of the replication loop.
  void loop_statistics(std::function<void(loop_status)> cb);
  /// Stores a checkpoint of every plant, then calls `cb`.
  void checkpoint(done<void> cb);

 private:
  using shell_ptr = std::shared_ptr<plant_shell>;

  node_engine(node_options options, const kind_registry& kinds, sink* out,
              data_directory directory);
  [[nodiscard]] result<void> open();
  [[nodiscard]] result<shell_ptr> open_plant(const std::string& plant, std::uint32_t generation,
                                             group_number group, membership founders = {});
  [[nodiscard]] result<void> start_link();
  [[nodiscard]] result<void> start_snapshots();
  void start_watch();
  [[nodiscard]] result<state_recovery> open_stores();
  void prepare_repair(const state_recovery& recovered);
  [[nodiscard]] std::optional<std::uint64_t> log_hash(group_number number,
                                                      journal_index index) const;
  [[nodiscard]] snapshot_keeper::seams around_snapshots();
  [[nodiscard]] result<void> start_recovery();
  [[nodiscard]] result<void> open_stored_plants();
  void step_aside(const std::string& plant);
  /// The next three run on the loop's thread.
  [[nodiscard]] unfitness examine(plant_shell& shell, const loop_status& loop) const;
  void review_fitness(loop_core& core);
  /// As plant_host::hand_over.
  static void hand_over(plant_shell& shell, std::function<void()> then,
                        std::optional<std::int64_t> stop_ms = {});
  /// Does not wait for the attempts under way.
  void transfer_now(std::string_view plant, node_number to = 0);
  /// Transfers leadership to the fittest voter with a rank under `below`. Returns it, or 0.
  node_number transfer_to_fittest(loop_core& core, plant_shell& shell, unfit_rank below);
  [[nodiscard]] std::set<node_number> peers_up() const;
  [[nodiscard]] result<void> start_backups();
  [[nodiscard]] result<backup_desk::opened> open_for_backup(const std::string& plant);
  template <class T>
  [[nodiscard]] std::optional<T> await(std::future<T>& answer) const;
  [[nodiscard]] result<void> adopt_snapshots();
  [[nodiscard]] loop_options loop_settings() const;
  [[nodiscard]] std::vector<node_number> members_of(std::string_view plant) const;
  [[nodiscard]] std::string all_plant_names();  // as plants_rule gives them
  void end(bool clean);
  void add_members(std::vector<plant_status>& to, loop_core& core) const;
  [[nodiscard]] std::string chain_head(const plant_shell& s, journal_index at) const;
  [[nodiscard]] shell_ptr find(std::string_view plant) const { return plants_.find(plant); }
  [[nodiscard]] std::vector<shell_ptr> all() const { return plants_.all(); }
  [[nodiscard]] system_set bound_at(std::string_view plant) const;
  [[nodiscard]] result<void> wipe_left();
  void on_removed(node_number told_by, std::uint32_t generation);
  /// Error: directory.refused, if on_removed() has marked the directory.
  [[nodiscard]] result<void> check_not_removed() const;
  /// `close` ends the group in the loop; then the plant's host and rows go.
  [[nodiscard]] result<void> end_plant(const std::string& plant, node_number leader,
                                       std::function<result<void>(loop_core&)> close);
  void drain();
  void keep_house();

  node_options options_;
  const kind_registry& kinds_;
  sink* out_;
  data_directory directory_;
  node_clock clock_;
  std::unique_ptr<clock_vote> clocks_;
  std::unique_ptr<level_gate> levels_;
  std::unique_ptr<inflight_marks> marks_;
  right_of_way turns_;
  std::unique_ptr<store> journal_, state_;  // the latter is a checked_state
  std::unique_ptr<state_io> io_;
  peer_bulk bulk_;
  leader_book leaders_;
  std::atomic<replication_loop*> receiver_{nullptr};  // of what the link brings
  std::unique_ptr<peer_link> link_;
  std::unique_ptr<peer_transport> around_;
  std::unique_ptr<replication_loop> loop_;
  std::unique_ptr<plant_mail> mail_;
  std::unique_ptr<snapshot_service> snapshots_;  // with peers
  std::unique_ptr<backup_desk> backups_;
  std::shared_ptr<replica_repair> repair_;
  std::unique_ptr<generation_recovery> recovery_;
  std::unique_ptr<replica_watch> watch_;
  std::unique_ptr<caf::actor_system_config> config_;
  std::unique_ptr<caf::actor_system> actors_;
  std::unique_ptr<node_supervisor> supervisor_;
  plant_directory plants_;
  plant_queries queries_{plants_};
  leader_fitness fitness_{self()};
  std::atomic<bool> below_reserve_{false};
  std::mutex opening_mutex_;             // one plant is created at a time
  std::mutex peers_mutex_;               // for known_peers_, and the key and peers in options_
  std::vector<peer_entry> known_peers_;  // as last given to the link
  std::atomic<bool> knows_own_removal_{false};
  std::set<node_number> stale_removers_;  // logged by on_removed(), on the loop's thread
  std::atomic<bool> stopping_{false};
  std::mutex house_mutex_;
  std::condition_variable house_cv_;
  bool house_ends_ = false;
  std::thread house_;
};

}  // namespace millrace
