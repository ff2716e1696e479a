// A plant_replica whose log, loads and mailboxes advance only when the test says so.
#pragma once

#include "cluster/runtime/supervision/plant_replica.hpp"
#include "cluster/storage/memory_store.hpp"
#include "tests/cluster/runtime/failing_nodes.hpp"

namespace millrace::testing {

struct replica_rig : supervised_port, entity_runtime, journal_reader {
  kind_registry kinds;
  memory_store state{std::make_shared<memory_disk>()};
  state_io io{state, 1};
  std::atomic<std::uint32_t> generation{1};
  rule_map rules;
  plant_world world{"hamburg", generation, 0, rules, kinds, io};
  std::vector<log_entry> log;
  journal_index delivered = 0;
  std::deque<std::function<void()>> tasks;
  std::vector<entity_report> reports;
  std::shared_ptr<entity_core> running;  // the tests use one actor
  std::map<std::string, reply> replies;  // by key
  std::vector<std::string> restarts;
  std::uint64_t random = 0;
  std::size_t messages = 0;  // to entities
  plant_replica replica{[this] { return make_host(); }, *this, *this, *this};

  replica_rig() {
    kinds.add(std::make_unique<counter_kind>());
    BOOST_REQUIRE(replica.host().load());
    replica.on_role(status(), timestamp::from_micros(1));
  }
  std::unique_ptr<plant_host> make_host() {
    host_options options;
    options.plant = "hamburg";
    return std::make_unique<plant_host>(options, kinds, *this, state, *this,
                                        [this] { return ++random; });
  }
  group_status status() const {
    return {group_role::leader, 1, log.size(), log.size(), delivered, delivered};
  }
  void submit(const std::string& key, counter_command command = counter_command::add) {
    core().submit(
        {count_request("hamburg", key, command)},
        std::make_shared<each_reply>([this, key](reply r) { replies[key] = std::move(r); }), now());
    core().end_turn(now());
  }
  void run() {
    do {
      for (const auto& task : std::exchange(tasks, {})) task();
      BOOST_REQUIRE(replica.feed(now()));
      core().end_turn(now());
    } while (!tasks.empty());
  }
  void commit() {
    for (run(); delivered < log.size(); run()) {
      const auto entry = log[delivered++];
      replica.on_committed({{entry}, status()});
    }
  }

  void spawn(slot_number slot, std::uint64_t epoch, std::unique_ptr<cell> loaded) override {
    running = std::make_shared<entity_core>(slot, epoch, std::move(loaded), reports);
  }
  void tell(slot_number, entity_mail&& mail) override {
    ++messages;
    tasks.emplace_back([this, to = running, sent = std::make_shared<entity_mail>(std::move(mail))] {
      to->take(*sent);
      for (auto& report : std::exchange(reports, {})) entities().on_report(std::move(report));
    });
  }
  void stop(slot_number) override { running.reset(); }
  result<std::vector<log_entry>> read(journal_index from, journal_index to, std::size_t) override {
    return std::vector(log.data() + from - 1, log.data() + to);
  }
  entity_supervisor& entities() override { return replica.entities(); }
  plant_host& core() override { return replica.host(); }
  timestamp now() const override { return timestamp::from_micros(1'700'000'000'000'000); }
  void begin_load(slot_number slot, std::uint64_t ticket, cell_query query) override {
    tasks.emplace_back([=, this] {
      entities().on_loaded(slot, ticket, load_cell(query, kinds, world, io.here(), *this));
    });
  }
  void restarting(const std::string& local, const std::string&, bool) override {
    restarts.push_back(local);
  }
  void propose(shared_bytes entry, term_number term) override {
    replica.on_proposed(entry, term);
    log.push_back({log.size() + 1, term, entry_type::command, entry});
  }
  bool withheld(const std::string&) override { return false; }
  void retract(const std::string&) override {}
  void publish(const std::string&, std::shared_ptr<const reference_state>) override {}
  void checkpointed(journal_index) override {}
  void write(std::shared_ptr<write_batch>) override {}
  void attempt_delivery(attempt) override {}
  void send(message_frame) override {}
  void send(watermark_frame) override {}
  void applied(journal_index) override {}
  void alarm(std::string_view, const std::string&) override {}
};

}  // namespace millrace::testing
