// layer: cluster
// What a cell offers for work of any size: row scans, rows of referenced actors, continuations,
// sweeps over many parked facts, and exceptions for decisions that fail.
#define BOOST_TEST_MODULE cell_large_work
#include <boost/test/unit_test.hpp>

#include <functional>
#include <random>

#include "cluster/cell/cell.hpp"
#include "cluster/lookups.hpp"
#include "tests/support/counter_kind.hpp"
#include "tests/support/memory_actor.hpp"

namespace {

using namespace millrace;
using namespace millrace::testing;

/// The counter, with a hook that sees each input and may change the decision.
struct hooked_kind final : kind {
  const kind_model& model() const override { return base.model(); }
  std::unique_ptr<state_object> create() const override { return base.create(); }
  std::unique_ptr<state_object> load(bytes_view table) const override { return base.load(table); }
  bytes save(const state_object& s) const override { return base.save(s); }
  const void* native(const state_object& s) const override { return base.native(s); }
  void index_values(const state_object& s, std::vector<std::string>& out) const override {
    base.index_values(s, out);
  }
  result<void> evolve(state_object& s, std::uint8_t type, bytes_view body,
                      evolution& evo) const override {
    return base.evolve(s, type, body, evo);
  }
  decided decide(state_object& s, const input& in, context& ctx, evolution& evo) const override {
    ++decisions;
    auto d = base.decide(s, in, ctx, evo);
    if (hook) hook(in, ctx, evo, d);
    return d;
  }
  bool handles_discards() const override { return true; }

  counter_kind base;
  std::function<void(const input&, context&, evolution&, decided&)> hook;
  mutable std::size_t decisions = 0;
};

/// One cell with its store, its last published state, its timer and its last message.
struct hosted_cell : environment {
  hosted_cell() { send(counter_command::add, 0); }

  std::string_view plant() const override { return "hamburg"; }
  std::uint32_t generation() const override { return 1; }
  bool bound(System) const override { return false; }
  std::string rule(std::string_view, std::string_view) const override { return level; }
  result<std::shared_ptr<const reference_state>> look_up(std::string_view,
                                                         std::string_view) override {
    return published;
  }
  result<std::optional<bytes>> read_row(std::string_view, std::string_view table,
                                        std::string_view key) override {
    return find_in(rows, table, key);
  }
  result<std::vector<row_view>> read_rows(std::string_view, std::string_view table,
                                          std::string_view prefix, std::string_view after,
                                          std::size_t limit) override {
    std::vector<row_view> out;
    for (auto& [key, row] : scan_in(rows, table, prefix, after, limit)) out.push_back({key, row});
    return out;
  }

  void checkpoint() {
    image = c->image();
    for (const auto& r : image->rows) {
      rows.erase({r.table, r.key});
      if (r.row) rows[{r.table, r.key}] = *r.row;
    }
    c->stored();
  }
  void reload() {
    c = std::make_unique<cell>(what, "1", *this);
    BOOST_REQUIRE(c->load(image->row));
  }
  verdict give(stimulus s) {
    s.id = {1, ++inputs};
    std::vector<stimulus> all;
    all.push_back(std::move(s));
    auto p = c->offer(std::move(all), now);
    while (p.reload && p.verdicts.empty()) {
      auto legacy = c->take_legacy();
      reload();
      p = c->inherit(std::move(legacy), now);
    }
    for (const auto& record : p.records) note(unpack_table<engine::RecordT>(record));
    if (p.what.reference) published = p.what.reference;
    if (!p.records.empty()) c->committed(inputs, 0);
    return p.verdicts.at(0);
  }
  void note(const engine::RecordT& record) {
    if (record.unparked) unparked.push_back(record.unparked->exception);
    for (const auto& box : record.effects) {
      if (const auto* t = box->effect.AsTimer()) timer = *t;
      if (const auto* m = box->effect.AsMessage()) message = *m;
    }
  }
  verdict send(counter_command which, std::int8_t n, std::string_view key = {}) {
    stimulus s;
    s.command = static_cast<std::uint8_t>(which);
    s.body = counter_body(n, key);
    return give(std::move(s));
  }
  verdict receive(const engine::MessageT& m) {
    stimulus s;
    s.source = engine::Source::message;
    s.consumed = std::make_unique<engine::ConsumedT>();
    s.message = std::make_shared<engine::MessageT>(m);
    return give(std::move(s));
  }
  verdict operate(request::exception_op op, System by = System::ops) {
    stimulus s;
    s.op = op;
    s.exception = c->parked_facts().at(0).exception;
    s.systems = static_cast<system_set>(1u << static_cast<unsigned>(by));
    return give(std::move(s));
  }
  void fire_timers() {
    while (const auto due = std::exchange(timer, std::nullopt)) {
      stimulus s;
      s.source = engine::Source::timer;
      s.consumed = std::make_unique<engine::ConsumedT>();
      s.consumed->timer = due->name;
      s.consumed->due = now = due->due;
      give(std::move(s));
    }
  }
  /// Runs `step` inside a decision that is committed.
  void within(const std::function<void(context&, evolution&)>& step) {
    what.hook = [&](auto&, context& ctx, evolution& evo, auto&) { step(ctx, evo); };
    send(counter_command::add, 0);
    what.hook = {};
  }
  std::int64_t value() const {
    return static_cast<const counter_kind::held*>(c->reference()->native())->value;
  }
  void inflate_decisions(std::size_t size) {
    what.hook = [size](auto&, auto&, auto&, auto& d) { d.events.at(0).body.resize(size); };
  }

  hooked_kind what;
  std::string level = "3";
  std::unique_ptr<cell> c = std::make_unique<cell>(what, "1", *this);
  row_map rows;
  std::shared_ptr<const actor_image> image;
  std::shared_ptr<const reference_state> published;
  std::optional<engine::TimerT> timer;
  engine::MessageT message;
  std::vector<std::string> unparked;
  timestamp now = timestamp::from_micros(1'800'000'000'000'000);
  std::uint64_t inputs = 0;
};

}  // namespace

BOOST_FIXTURE_TEST_CASE(scans_and_referenced_rows_agree_with_a_map, hosted_cell) {
  std::mt19937 random(7);
  const auto any_key = [&] { return std::to_string(random() % 40); };
  row_map expected;
  for (std::uint32_t step = 0; step < 1'500; ++step) {
    if (random() % 40 == 0) checkpoint();
    within([&](context& ctx, evolution& evo) {
      const std::string table = random() % 2 ? "a" : "ab";
      const auto key = any_key();
      const auto prefix = any_key().substr(0, random() % 2);
      const auto after = random() % 2 ? any_key() : "";
      const std::size_t limit = random() % 5 ? random() % 6 : SIZE_MAX;
      BOOST_REQUIRE(ctx.scan_rows(table, prefix, after, limit) ==
                    scan_in(expected, table, prefix, after, limit));
      const auto committed = find_in(expected, table, key);
      engine::MessageT row;
      row.limit = step;
      evo.put_row(table, key, row);
      expected[{table, key}] = pack_table(row);
      if (random() % 2) {
        evo.erase_row(table, key);
        expected.erase({table, key});
      }
      const auto seen = ctx.look_up_row<counter_kind::schema, engine::MessageT>("1", table, key);
      BOOST_REQUIRE((seen ? std::optional(pack_table(*seen)) : std::nullopt) == committed);
    });
  }
}

BOOST_FIXTURE_TEST_CASE(a_continuation_returns_with_its_cursor_and_origin, hosted_cell) {
  std::string seen;
  what.hook = [&](const input& in, auto&, auto&, auto& d) {
    if (const auto* next = std::get_if<continuation>(&in)) {
      seen = std::string(next->task) + ' ' + std::string(next->cursor) + ' ' +
             std::to_string(next->origin.lo);
      return;
    }
    engine::MessageT m;
    m.answer = m.continuation = true;
    m.ask = "count";
    m.cursor = "200";
    d.effects.emplace_back().Set(std::move(m));
  };
  send(counter_command::add, 1);
  BOOST_TEST(message.to == "counter/1");
  receive(message);
  BOOST_TEST(seen == "count 200 2");
}

BOOST_FIXTURE_TEST_CASE(many_parked_facts_cost_a_command_little_and_post_in_order, hosted_cell) {
  send(counter_command::add, -1);
  for (int n = 0; n < 12'000; ++n) send(counter_command::take, 0);
  what.decisions = 0;
  for (int n = 0; n < 100; ++n) send(counter_command::add, 0);
  BOOST_TEST(what.decisions <= 2 * 100 + cell_retries_max);
  send(counter_command::add, 1);
  checkpoint();
  reload();  // as a new leader, which has only the timer
  fire_timers();
  BOOST_REQUIRE_EQUAL(unparked.size(), 12'000u);
  for (std::size_t n = 0; n < unparked.size(); ++n)
    BOOST_REQUIRE_EQUAL(unparked[n], "counter~1~" + std::to_string(n + 1));
}

BOOST_FIXTURE_TEST_CASE(a_sweep_finds_the_one_fact_that_can_post_and_then_stops, hosted_cell) {
  for (int n = 0; n < 1'000; ++n) send(counter_command::take, n == 900 ? 1 : 100);
  send(counter_command::add, 1);
  fire_timers();
  BOOST_TEST(unparked == std::vector<std::string>{"counter~1~901"});
  checkpoint();
  BOOST_TEST(c->idle());
}

BOOST_FIXTURE_TEST_CASE(others_see_a_parked_fact_until_it_is_discarded, hosted_cell) {
  send(counter_command::take, 100);
  within([](context& ctx, evolution&) {
    BOOST_TEST(oldest_parked<counter_kind::schema>(ctx, "1").value().code == "counter.short");
  });
  operate(request::exception_op::discard);
  BOOST_TEST(value() == 10);  // the counter's reaction to the discard
  within(
      [](context& ctx, evolution&) { BOOST_TEST(!oldest_parked<counter_kind::schema>(ctx, "1")); });
}

BOOST_FIXTURE_TEST_CASE(inputs_whose_decision_is_too_large_become_exceptions, hosted_cell) {
  send(counter_command::arm, 1);
  inflate_decisions(decision_bytes_max);
  engine::MessageT reply, tell;
  reply.answer = true;
  reply.ask = "dropped";
  tell.command = static_cast<std::uint8_t>(counter_command::add);
  tell.body = counter_body(20);
  for (const auto& m : {reply, tell}) {
    checkpoint();
    BOOST_TEST(receive(m).code == "entry.too_large");
  }
  checkpoint();
  fire_timers();
  what.hook = {};
  send(counter_command::add, 0);
  BOOST_TEST(value() == 0);
  BOOST_TEST(operate(request::exception_op::retry, System::mes).code == "command.not_owner");
  for (const int total : {1, 21, 121}) {
    BOOST_TEST(operate(request::exception_op::retry).code == "");
    BOOST_TEST(value() == total);
  }
  BOOST_TEST(c->parked_count() == 0u);
}

BOOST_FIXTURE_TEST_CASE(a_parked_fact_that_fails_on_retry_says_so, hosted_cell) {
  send(counter_command::take, 1);
  checkpoint();
  what.hook = [](auto&, context& ctx, auto&, auto& d) {
    if (ctx.reposting()) d.events.at(0).body.resize(decision_bytes_max);
  };
  send(counter_command::add, 1);
  BOOST_TEST(value() == 1);
  BOOST_TEST(c->parked_facts().at(0).code == "entry.too_large");
}

BOOST_FIXTURE_TEST_CASE(large_decisions_wait_for_the_feature_level, hosted_cell) {
  inflate_decisions(2 * 1024 * 1024);
  BOOST_TEST(send(counter_command::add, 1).code == "");
  level = "2";
  BOOST_TEST(send(counter_command::add, 1).code == "entry.too_large");
}

BOOST_FIXTURE_TEST_CASE(an_overflow_leaves_no_changed_state_behind, hosted_cell) {
  what.hook = [](auto&, auto&, auto&, auto& d) {
    d = {engine::Outcome::refused, "decimal.range", {}, {}, {}, {}, true};
  };
  BOOST_TEST(send(counter_command::add, 1).code == "decimal.range");
  BOOST_TEST(c->spoilt());
}
