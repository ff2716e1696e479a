// layer: actors
// What a site had taken alone: each command counts once, however many nodes report it, and ends as
// an operator says.
#define BOOST_TEST_MODULE branch
#include "actors/platform/branch.hpp"

#include "cluster/control/branch_conflicts.hpp"
#include "cluster/journal/entry.hpp"
#include "tests/kind_harness.hpp"

using namespace millrace;
using namespace millrace::testing;
using namespace millrace::branch;
using subject = actors::branch;

namespace {

ReportT report(std::uint64_t node, std::vector<std::string> places) {
  ReportT c;
  c.node = node;
  c.after = 70;
  c.last = 80;
  for (auto& place : places) {
    auto& one = c.conflicts.emplace_back();
    one.place = std::move(place);
    one.actor = "batch/HSG-0001";
  }
  return c;
}

ResolveT resolve(std::string place, Resolution how) {
  ResolveT c;
  c.place = std::move(place);
  c.resolution = how;
  c.reason = "counted again";
  return c;
}

log_entry entry_of(std::vector<engine::RecordT> records) {
  entry_builder out;
  for (const auto& r : records) {
    flatbuffers::FlatBufferBuilder b(256);
    b.Finish(engine::Record::Pack(b, &r));
    out.add({b.GetBufferPointer(), b.GetSize()});
  }
  return {71, 3, entry_type::command, out.finish(timestamp::from_micros(5))};
}

engine::RecordT record(std::uint64_t sequence, engine::Source source, engine::Outcome outcome) {
  engine::RecordT r;
  r.actor = "branch/1";
  r.sequence = sequence;
  r.source = source;
  r.outcome = outcome;
  r.command = static_cast<std::uint8_t>(Command::Resolve);
  r.body = pack_table(resolve("a", Resolution::resent));
  r.key = "key";
  auto& e = r.events.emplace_back(std::make_unique<engine::EventT>());
  e->type = static_cast<std::uint8_t>(Event::Resolved);
  e->body = pack_table(ResolvedT());
  return r;
}

}  // namespace

BOOST_AUTO_TEST_CASE(nodes_that_have_the_same_entries_report_them_once) {
  given<subject> g;
  g.when(report(1, {"a", "b", "b"}), System::ops).then_state([](const StateT& s) {
    BOOST_TEST(s.open == 2u);
    BOOST_TEST(s.after == 70u);
    BOOST_CHECK(s.life == Life::open);
  });
  g.when(report(1, {"a", "b"}), System::ops).then_nothing();
  g.when(report(2, {"b", "c"}), System::ops).then_state([](const StateT& s) {
    BOOST_TEST(s.open == 3u);
    BOOST_TEST(s.nodes.size() == 2u);
  });
}

BOOST_AUTO_TEST_CASE(a_conflict_ends_once) {
  given<subject> g;
  g.when(report(1, {"a", "b"}), System::ops);
  g.when(resolve("c", Resolution::resent), System::ops).then_refused("branch.unknown_conflict");
  g.when(resolve("a", Resolution::open), System::ops).then_refused("branch.resolution_invalid");
  g.when(resolve("a", Resolution::resent), System::ops).then_event_names({"Resolved"});
  g.when(resolve("a", Resolution::resent), System::ops).then_nothing();
  g.when(resolve("a", Resolution::discarded), System::ops).then_refused("branch.resolved");
  g.when(resolve("b", Resolution::discarded), System::ops).then_state([](const StateT& s) {
    BOOST_TEST(s.resent == 1u);
    BOOST_TEST(s.discarded == 1u);
    BOOST_CHECK(s.life == Life::settled);
  });
}

BOOST_AUTO_TEST_CASE(acknowledged_commands_of_clients_are_conflicts_with_names_and_bodies) {
  using engine::Outcome;
  using engine::Source;
  branch_conflicts reader(schema_model::built_in());
  const auto found = reader.of(entry_of(
      {record(4, Source::client, Outcome::accepted), record(5, Source::timer, Outcome::accepted),
       record(6, Source::client, Outcome::refused), record(7, Source::client, Outcome::parked)}));
  BOOST_REQUIRE(found);
  BOOST_REQUIRE(found->size() == 2u);
  const auto& one = found->front();
  BOOST_TEST(one.place == "000000000071.00000.3");
  BOOST_TEST(one.command == "resolve");
  BOOST_TEST(one.key == "key");
  BOOST_TEST(one.body.find(R"("resolution":"resent")") != std::string::npos, one.body);
  BOOST_TEST(one.before == 3u);
  BOOST_TEST(found->back().before == 3u);  // where the branch begins
  BOOST_TEST((one.events == std::vector<std::string>{"platform.branch.conflict_resolved.v1"}));
}
