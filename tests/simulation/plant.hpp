// One plant inside a simulated process. It runs production's plant_replica, entity_supervisor and
// entity_core; scheduled events stand in for CAF and threads.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "cluster/runtime/plant_mail.hpp"
#include "cluster/runtime/supervision/plant_replica.hpp"
#include "tests/simulation/node.hpp"

namespace millrace::simulation {

/// What a plant needs of its process. All calls may be made from within a host's input.
struct process_services {
  world* where = nullptr;
  node_number number = 0;
  const swarm* faults = nullptr;
  std::function<timestamp()> now;  // the business clock
  outer_systems* outside = nullptr;
  const kind_registry* kinds = nullptr;
  store* journal = nullptr;
  store* state = nullptr;
  std::shared_ptr<bool> alive;  // events of a dead process do nothing
  std::function<void(group_number, shared_bytes, term_number)> propose;  // to the loop, after its
                                                                         // hop
  std::function<void(group_number, journal_index)> checkpointed;
  std::function<void(message_frame)> send;
  std::function<void(watermark_frame)> send_watermark;
  std::function<void(group_number, std::uint64_t token)> read;  // loop_core::read
  std::function<void(journal_index, std::uint64_t hash)> applied;
  std::function<void()> sync_state;
  std::function<void(group_number, const group_status&)> leads;
  std::function<void(const std::string&)> die;  // fail-stop
  std::function<bool()> faulty;                 // the faults have not ended yet
  std::function<std::int64_t()> still_until_us;
  std::function<void(node_number)> behind;  // a member needs a snapshot
};

class sim_plant final : public supervised_port,
                        public entity_runtime,
                        public group_listener,
                        public environment,
                        public mail_box,
                        public std::enable_shared_from_this<sim_plant> {
 public:
  sim_plant(std::string name, process_services services, group_number group);
  [[nodiscard]] result<void> load() { return host().load(); }
  [[nodiscard]] plant_host& host() const { return replica_.host(); }
  void hop(const char* link, event what);
  /// Runs an input of the host, then (a little later) the end of its turn.
  void input(const std::function<void(plant_host&, timestamp)>& what);
  void read(const std::string& local, std::function<void(std::optional<actor_view>)> handler);
  /// `then` happens when everything that was committed before is applied, or never.
  void linearize(event then);
  /// Its state is still being put in place: what the log says meanwhile is read back in go_on().
  void hold() { replica_.pause(); }
  void go_on(const group_status& status);

  // mail_box
  [[nodiscard]] bool leading() const override { return host().leading(); }
  [[nodiscard]] node_number leader() const override { return host().leader(); }
  void take(stream_letter letter) override;

  // entity_runtime
  void spawn(slot_number slot, std::uint64_t epoch, std::unique_ptr<cell> state) override;
  void tell(slot_number slot, entity_mail&& mail) override;
  void stop(slot_number slot) override { running_.erase(slot); }

  // supervised_port
  [[nodiscard]] entity_supervisor& entities() override { return replica_.entities(); }
  [[nodiscard]] plant_host& core() override { return host(); }
  [[nodiscard]] timestamp now() const override { return services_.now(); }
  void begin_load(slot_number slot, std::uint64_t ticket, cell_query query) override;
  [[nodiscard]] bool withheld(const std::string& local) override;
  void retract(const std::string& local) override { references_.erase(local); }
  void restarting(const std::string& local, const std::string& cause, bool crashed) override;
  void publish(const std::string& local, std::shared_ptr<const reference_state> state) override;
  void propose(shared_bytes entry, term_number term) override;
  void checkpointed(journal_index index) override;
  void write(std::shared_ptr<write_batch> slice) override;
  void attempt_delivery(attempt a) override;
  [[nodiscard]] delivery_limits endpoint_settings(System) const override {
    return {.asks_results = true};
  }
  void send(message_frame frame) override;
  void send(watermark_frame frame) override;
  void applied(journal_index index) override;
  void alarm(std::string_view code, const std::string& detail) override;
  void marked(journal_index index, std::uint64_t tables) override {
    if (services_.faults->nodes > 1) services_.applied(index, tables);
  }

  // group_listener
  void on_committed(group_number group, std::span<const log_entry> entries,
                    const group_status& status) override;
  void on_refused(group_number group, std::span<const shared_bytes> payloads,
                  const error& why) override;
  void on_role(group_number group, const group_status& status) override;
  void on_readable(group_number group, std::uint64_t token, journal_index index) override;
  void on_member_behind(group_number, node_number member, journal_index) override {
    services_.behind(member);
  }

  // environment
  [[nodiscard]] std::string_view plant() const override { return name_; }
  [[nodiscard]] std::uint32_t generation() const override { return host().generation(); }
  [[nodiscard]] bool bound(System) const override { return services_.faults->endpoints; }
  [[nodiscard]] std::string rule(std::string_view name, std::string_view fallback) const override;
  [[nodiscard]] result<std::shared_ptr<const reference_state>> look_up(
      std::string_view kind, std::string_view id) override;
  [[nodiscard]] result<std::optional<bytes>> read_row(std::string_view actor,
                                                      std::string_view table,
                                                      std::string_view key) override;
  [[nodiscard]] result<std::vector<row_view>> read_rows(std::string_view actor,
                                                        std::string_view table,
                                                        std::string_view prefix,
                                                        std::string_view after,
                                                        std::size_t limit) override;

 private:
  using running_entity = std::optional<entity_core>;  // empty once it has failed
  void deliver(slot_number slot, running_entity& to, entity_mail& mail);
  void restore(const std::string& local);
  void fail_plant();
  void reload_when_flushed();
  void written(std::uint64_t incarnation);
  [[nodiscard]] bool chance(double probability) const;
  [[nodiscard]] result<std::unique_ptr<cell>> make_cell(const cell_query& query);
  void end_turn_soon();
  void after_input();
  [[nodiscard]] bool off(mutant m) const { return services_.faults->off == m; }

  std::string name_;
  process_services services_;
  group_number group_;
  stored_journal journal_;
  std::vector<entity_report> reports_;
  std::map<slot_number, std::shared_ptr<running_entity>> running_;
  plant_replica replica_;
  std::map<std::string, std::shared_ptr<const reference_state>, std::less<>> references_;
  bool turn_planned_ = false;
  std::int64_t wake_us_ = 0;
  std::int64_t role_since_us_ = 0;     // for the mutant new_leader_does_not_wait,
  std::set<std::uint64_t> timed_out_;  // as are these deliveries
  unsigned writes_ = 0;                // checkpoint slices under way
};

}  // namespace millrace::simulation
