// layer: cluster
// The classes that a plant's host is built from, each tested without a host.
#define BOOST_TEST_MODULE host_parts
#include <boost/test/unit_test.hpp>

#include "cluster/base/uuid.hpp"
#include "cluster/host/backlog_policy.hpp"
#include "cluster/host/checkpointer.hpp"
#include "cluster/host/deferred_inputs.hpp"
#include "cluster/host/entry_pipeline.hpp"
#include "cluster/host/waiter_table.hpp"
#include "cluster/storage/memory_store.hpp"
#include "tests/support/counter_kind.hpp"

using namespace millrace;

namespace {

const auto start = timestamp::from_micros(1'800'000'000'000'000);
using slots = std::vector<slot_number>;

struct recording_port final : host_port {
  void activate(slot_number slot, const std::string&, journal_index, bool) override {
    activated.push_back(slot);
  }
  void image(slot_number slot) override { imaged.push_back(slot); }
  void passivate(slot_number slot) override { passivated.push_back(slot); }
  void write(std::shared_ptr<write_batch> slice) override { writes.push_back(std::move(slice)); }
  void offer(slot_number, std::vector<stimulus>, timestamp) override {}
  void committed(slot_number, journal_index, std::uint32_t, timestamp) override {}
  void evolve(slot_number, journal_index, shared_bytes, std::vector<std::uint32_t>) override {}
  void stored(slot_number) override {}
  void rest(slot_number) override {}
  void publish(const std::string&, std::shared_ptr<const reference_state>) override {}
  void propose(shared_bytes, term_number) override {}
  void checkpointed(journal_index) override {}
  void attempt_delivery(attempt) override {}
  void send(message_frame) override {}
  void send(watermark_frame) override {}
  void applied(journal_index) override {}
  void alarm(std::string_view, const std::string&) override {}

  slots activated, imaged, passivated;
  std::vector<std::shared_ptr<write_batch>> writes;
};

/// A record of counter/a that follows from the record `cause`, or from a client if that is 0.
proposal proposal_with(std::uint64_t id, std::uint64_t cause, System deliver_to = System::none) {
  engine::RecordT r;
  r.actor = "counter/a";
  r.id = {0, id};
  r.command = static_cast<std::uint8_t>(id);
  r.source = cause == 0 ? engine::Source::client : engine::Source::message;
  r.causation = to_hex(hash128{0, cause});
  if (deliver_to != System::none) {
    engine::DeliveryT d;
    d.system = deliver_to;
    d.lane = Lane::rest;
    r.effects.emplace_back(std::make_unique<engine::EffectBoxT>())->effect.Set(std::move(d));
  }
  proposal p;
  p.records.push_back(pack_table(r));
  p.verdicts.emplace_back().ticket = id;
  return p;
}

host_options small_plant() {
  host_options o;
  o.plant = "hamburg";
  o.pipeline_max = 1;
  o.outbox_.deliveries_max = 20;
  o.resident_bytes_max = 2 * o.cell_bytes;
  return o;
}

struct host_parts {
  [[nodiscard]] plant_tables new_tables() {
    return {options, state, log, [] { return 1u; }, nobody};
  }
  void commit_delivery() {
    const auto p = proposal_with(1, 0, System::erp);
    const auto index = tables.applied() + 1;
    tables.begin_entry(start);
    tables.apply(*flatbuffers::GetRoot<engine::Record>(p.records[0].data()), {index, 0, start});
    tables.end_entry({index, 1, entry_type::command, nullptr});
  }
  slot_number activate(std::string_view local) {
    const auto slot = actors.intern(local, counter);
    actors[slot].state = slot_state::phase::ready;
    return slot;
  }

  host_options options = small_plant();
  recording_port port;
  testing::counter_kind counter;
  memory_store state{std::make_shared<memory_disk>()};
  stored_journal log{state, 1};
  plant_tables::listener nobody;
  plant_tables tables = new_tables();
  resident_actors actors{options, port};
};

}  // namespace

BOOST_AUTO_TEST_CASE(plant_tables_load_what_they_saved) {
  host_parts f;
  f.commit_delivery();
  f.commit_delivery();
  write_batch rows;
  f.tables.save([&]() -> write_batch& { return rows; }, rows, true);
  BOOST_REQUIRE(f.state.commit(rows.writes()));
  auto loaded = f.new_tables();
  BOOST_TEST(loaded.hash() != f.tables.hash());
  BOOST_REQUIRE(loaded.load(**f.state.snapshot()));
  BOOST_TEST(loaded.hash() == f.tables.hash());
  BOOST_TEST(loaded.deliveries().size() == 2u);
  BOOST_TEST(loaded.needed_from() == 1u);
}

BOOST_AUTO_TEST_CASE(resident_actors_evict_the_oldest_clean_actor) {
  host_parts f;
  f.actors.mark_dirty(f.activate("counter/dirty"));
  f.activate("counter/used");
  const auto idle = f.activate("counter/idle");
  f.activate("counter/used");
  BOOST_TEST(f.actors.passivate_some(0) == 1u);
  BOOST_TEST(f.port.passivated == slots{idle});
  f.actors.on_passivated(idle, true, 0);
  BOOST_TEST(f.actors.find("counter/idle") == no_slot);
  BOOST_TEST(!f.actors.over_budget());
}

BOOST_AUTO_TEST_CASE(resident_actors_retry_a_quarantined_actor_with_backoff) {
  host_parts f;
  const auto slot = f.activate("counter/a");
  f.actors.mark_dirty(slot);
  for (const auto delay_ms : {1'000, 2'000, 4'000}) {
    f.port.activated.clear();
    f.actors.quarantine(slot, {"state.damaged", "row"}, start);
    f.actors.retry_broken(start.plus_ms(delay_ms - 1), true);
    BOOST_TEST(f.port.activated.empty());
    f.actors.retry_broken(start.plus_ms(delay_ms), true);
    BOOST_TEST(f.port.activated == slots{slot});
  }
}

BOOST_AUTO_TEST_CASE(checkpointer_keeps_the_journal_for_an_actor_without_an_image) {
  host_parts f;
  checkpointer checkpoints(f.options, f.port, f.state, f.tables, f.actors);
  f.commit_delivery();
  const auto slot = f.activate("counter/a");
  checkpoints.store_again(slot);
  bool finished = false;
  checkpoints.begin(start, [&] { finished = true; });
  BOOST_TEST(f.port.imaged == slots{slot});
  checkpoints.on_image(slot, nullptr, 0);
  for (const auto written : {1u, 2u}) {  // the last transaction waits for the slice
    BOOST_TEST(f.port.writes.size() == written);
    BOOST_TEST(!finished);
    checkpoints.on_written();
  }
  BOOST_TEST(finished);
  BOOST_TEST(checkpoints.index() == 1u);
  BOOST_TEST(checkpoints.needed_from() == 1u);
  BOOST_TEST(f.actors[slot].dirty);
}

BOOST_AUTO_TEST_CASE(checkpointer_takes_larger_steps_when_commands_outrun_it) {
  host_parts f;
  checkpointer checkpoints(f.options, f.port, f.state, f.tables, f.actors);
  const auto change = [&](int from, int to) {
    for (int i = from; i < to; ++i)
      checkpoints.store_again(f.activate("counter/" + std::to_string(i)));
  };
  change(0, 5'000);
  checkpoints.begin(start);
  checkpoints.turn(start);
  BOOST_TEST(f.port.imaged.size() == 128u);
  change(5'000, 13'000);
  checkpoints.turn(start);
  BOOST_TEST(f.port.imaged.size() == 2'048u);
}

BOOST_AUTO_TEST_CASE(waiter_table_forgets_a_dropped_ticket) {
  waiter_table table({});
  const auto add = [&](slot_number slot, Lane lane) {
    BOOST_REQUIRE(table.admit(lane));
    input_waiter w;
    stimulus s;
    w.what = input_waiter::kind::client;
    w.where = input_waiter::place::lane;
    w.slot = slot;
    w.keyed = s.keyed = true;
    w.id = s.id = {1, slot};
    s.lane = lane;
    const auto ticket = s.ticket = table.add(std::move(w));
    table.enqueue(std::move(s));
    return ticket;
  };
  const auto dropped = add(1, Lane::rest);
  table.drop(dropped);
  add(2, Lane::rest);
  add(3, Lane::hold);
  BOOST_TEST(!table.find(dropped));
  BOOST_TEST((!table.fingerprint({1, 1}) && table.fingerprint({1, 2})));
  slots order;
  table.dequeue([&](slot_number slot, stimulus&&) { order.push_back(slot); });
  BOOST_TEST(order == (slots{3, 2}));
  BOOST_TEST(table.admitted() == 2u);
}

BOOST_AUTO_TEST_CASE(entry_pipeline_puts_holds_first_and_limits_entries_in_flight) {
  host_parts f;
  entry_pipeline pipeline(f.options);
  std::vector<entry_pipeline::part> oversized;
  const auto next = [&] { return pipeline.next_entry(start, {}, f.port, oversized); };
  pipeline.add(1, proposal_with(1, 0), false);
  pipeline.add(2, proposal_with(2, 0), true);
  const auto first = next();
  auto huge = proposal_with(3, 0);
  huge.records[0].resize(entry_bytes_max);
  pipeline.add(3, std::move(huge), false);
  pipeline.add(4, proposal_with(4, 0), false);
  BOOST_TEST(!next());
  BOOST_TEST(pipeline.tickets_of(1).contains(1));
  BOOST_TEST(pipeline.take(first).value().parts.at(0).slot == 2u);
  BOOST_TEST(pipeline.take(next()).value().parts.at(0).slot == 4u);
  BOOST_TEST(oversized.at(0).slot == 3u);
}

BOOST_AUTO_TEST_CASE(deferred_inputs_return_in_order_of_arrival) {
  deferred_inputs deferred;
  deferred.defer({"a", 5, {}}, start);
  deferred.defer({"a", 3, {}}, start);
  deferred.defer({"b", 4, {}}, start);
  BOOST_TEST(deferred.blocks("a", Lane::rest, 4));
  BOOST_TEST(!deferred.blocks("a", Lane::rest, 2));
  BOOST_TEST(!deferred.blocks("a", Lane::hold, 9));
  const auto due = deferred.take({"b"}, start);
  BOOST_TEST((due.size() == 2 && due[0].arrival == 3 && due[1].arrival == 5));
  BOOST_TEST(deferred.blocks("b", Lane::rest, 9));
}

BOOST_AUTO_TEST_CASE(backlog_policy_rejects_only_the_commands_that_feed_a_full_outbox) {
  host_parts f;
  backlog_policy policy(f.options, f.tables.deliveries(), f.tables.streams());
  const auto passes = [&](const proposal& p, bool hold = false) {
    return policy.admit(p, hold).has_value();
  };
  for (int i = 0; i < 19; ++i) f.commit_delivery();
  BOOST_TEST(!passes(proposal_with(1, 0, System::erp)));
  BOOST_TEST(passes(proposal_with(2, 99, System::erp)));
  for (const auto& p : {proposal_with(3, 0), proposal_with(4, 3), proposal_with(5, 4, System::erp),
                        proposal_with(6, 0), proposal_with(7, 6, System::mes)})
    BOOST_TEST(passes(p));
  BOOST_TEST(!policy.admit("counter", 3));
  BOOST_TEST(policy.admit("counter", 6).has_value());
  for (int i = 19; i < 30; ++i) f.commit_delivery();
  BOOST_TEST(!passes(proposal_with(8, 3, System::erp)));
  BOOST_TEST(passes(proposal_with(9, 0, System::erp), true));
  for (std::uint64_t n = 1; n <= 12; ++n)
    f.tables.deliveries().end(n, engine::DeliveryEnd::acknowledged, {}, {}, nullptr, start);
  BOOST_TEST(policy.admit("counter", 3).has_value());
}

BOOST_AUTO_TEST_CASE(a_generation_has_lost_time_until_its_entry_shows_a_growth) {
  struct growth_journal final : journal_reader {
    result<std::vector<log_entry>> read(journal_index from, journal_index, std::size_t) override {
      if (entry != founding_entry::kept) return error{"cursor.expired", "it begins later"};
      engine::RecordT r;
      r.principal = growth_principal;
      r.detail = growth_statement;
      entry_builder built;
      built.add(pack_table(r));
      return std::vector<log_entry>{log_entry{from, 1, entry_type::command, built.finish(start)}};
    }
    bool awaits(journal_index) override { return entry == founding_entry::awaited; }
    founding_entry entry = founding_entry::kept;
  } entries;
  generations founded;
  generation_losses losses;
  BOOST_TEST(!losses.any(founded, entries, 4));
  founded.found({2, 5, 1});
  for (const auto where : {founding_entry::removed, founding_entry::awaited}) {
    entries.entry = where;
    BOOST_TEST(losses.any(founded, entries, 9));
    BOOST_TEST((losses.update(founded, entries, 9).at(0).entry == where));
  }
  for (const auto where : {founding_entry::kept, founding_entry::removed}) {
    entries.entry = where;
    BOOST_TEST(losses.update(founded, entries, 9).empty());
    BOOST_TEST(!losses.any(founded, entries, 9));
  }
}
