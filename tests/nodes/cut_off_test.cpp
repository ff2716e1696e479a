// layer: nodes
// A plant that is cut off from the world: how its node knows, what it may decide alone, and what is
// confirmed afterwards.
#define BOOST_TEST_MODULE cut_off
#include "actors/policy/cut_off.hpp"

#include <boost/test/unit_test.hpp>

#include "actors/inventory/batch.hpp"
#include "actors/policy/plant.hpp"
#include "actors/quality/inspection.hpp"
#include "nodes/services/isolation.hpp"
#include "tests/kind_harness.hpp"
#include "tests/support/engine_double.hpp"

using namespace millrace;
using namespace millrace::testing;
using millrace::actors::with_second_person;

namespace {

/// An actor of hamburg behind the guard that stands before every kind.
template <class K>
struct guarded {
  using schema = typename K::schema;
  explicit guarded(bool cut_off) {
    plant::StateT site;
    if (cut_off) site.cut_off_since = timestamp::from_micros(1);
    world.references[{"plant", "hamburg"}] = std::make_shared<const plant::StateT>(std::move(site));
    world.id = "B-1";
  }
  /// As ann, through the QMS's client.
  template <class CommandT>
  decided send(const CommandT& command) {
    caller from;
    from.principal = "dev-qms";
    from.on_behalf_of = "ann";
    from.systems = static_cast<system_set>(1u << static_cast<unsigned>(System::qms));
    harness_context ctx(world, sequence, from);
    harness_evolution evo(world.rows, sequence, world.now);
    const auto body = pack_table(command);
    const auto member = static_cast<std::uint8_t>(schema::template command_member<CommandT>());
    return what->decide(*state, command_input{member, body}, ctx, evo);
  }
  harness_world world;
  std::unique_ptr<kind> what = with_second_person(make_kind<K>());
  std::unique_ptr<state_object> state = what->create();
  std::uint64_t sequence = 0;
};

inspection::DecideUsageT usage(batch::Decision decision) {
  inspection::DecideUsageT c;
  c.decision = decision;
  return c;
}
template <class CommandT>
CommandT hold() {
  CommandT c;
  c.hold = "H-1";
  c.reason = "crack";
  return c;
}

placed_node node(node_number number, const char* region, bool up) {
  placed_node n;
  n.node = number;
  n.region = region;
  n.up = up;
  return n;
}

}  // namespace

BOOST_AUTO_TEST_CASE(nothing_leaves_quarantine_while_the_plant_is_cut_off) {
  guarded<actors::inspection> connected(false), alone(true);
  const auto accept = usage(batch::Decision::accept);
  BOOST_TEST(connected.send(accept).code != "plant.cut_off");
  const auto d = alone.send(accept);
  BOOST_CHECK(d.outcome == engine::Outcome::refused);
  BOOST_TEST(d.code == "plant.cut_off");
  BOOST_TEST(d.detail.find("alone.usage_decision") != std::string::npos);
  BOOST_TEST(alone.send(usage(batch::Decision::reject)).code != "plant.cut_off");  // frees nothing
  alone.world.reposting = true;  // nor does an approval that was waiting
  BOOST_TEST(alone.send(accept).code == "plant.cut_off");
  alone.world.reposting = false;
  alone.world.rules["alone.usage_decision"] = "allowed";
  BOOST_TEST(alone.send(accept).code != "plant.cut_off");
}

BOOST_AUTO_TEST_CASE(what_is_provisional_counts_and_is_on_the_plants_list) {
  const auto notes = [](const decided& d) {
    std::vector<plant::NoteProvisionalT> out;
    for (const auto& effect : d.effects)
      if (const auto* m = effect.AsMessage(); m != nullptr && m->to == "plant/hamburg")
        flatbuffers::GetRoot<plant::NoteProvisional>(m->body.data())->UnPackTo(&out.emplace_back());
    return out;
  };
  guarded<actors::batch> lot(true);
  lot.sequence = 1;                                                // the lot exists
  BOOST_TEST(notes(lot.send(hold<batch::PlaceHoldT>())).empty());  // anyone, always
  const auto d = lot.send(hold<batch::ReleaseHoldT>());
  BOOST_CHECK(d.outcome == engine::Outcome::accepted);
  BOOST_REQUIRE(notes(d).size() == 1u);
  const auto note = notes(d)[0];
  BOOST_TEST(note.actor == "batch/B-1");
  BOOST_TEST(note.command == "release-hold");
  BOOST_TEST(note.by == "ann");
  BOOST_TEST(note.sender == "ann (dev-qms)");
  guarded<actors::batch> usual(false);
  (void)usual.send(hold<batch::PlaceHoldT>());
  BOOST_TEST(notes(usual.send(hold<batch::ReleaseHoldT>())).empty());
}

BOOST_AUTO_TEST_CASE(provisional_decisions_are_confirmed_by_somebody_else) {
  plant::NoteProvisionalT note;
  note.actor = "batch/B-1";
  note.command = "set-restriction";
  note.by = "ann";
  note.sender = "ann (dev-qms)";
  plant::ReportCutOffT off;
  off.reason = "no contact with another region for 30 s";
  plant::ConfirmProvisionalT confirm;
  confirm.number = 1;
  confirm.reason = "seen with the customer";
  given<actors::plant> g;
  plant::CommissionT commission;
  commission.region = "edge";
  commission.time_zone = "Europe/Berlin";
  g.id("hamburg").when(commission, System::ops).then_accepted();
  g.when(off, System::ops).then_event_names({"CutOff"});
  BOOST_CHECK(g.state().cut_off_since == g.now());
  g.when(off, System::ops).then_nothing();
  g.when_from("batch/B-1", note).then_event_names({"ProvisionalNoted"});
  g.when(plant::ReportReconnectedT(), System::ops).then_event_names({"Reconnected"});
  BOOST_CHECK(!g.state().cut_off_since.given());
  BOOST_TEST(g.state().provisional == 1u);
  g.when(confirm, System::qms).then_refused("plant.same_person");  // that client may be ann
  g.when(confirm, System::qms, "bert").then_event_names({"ProvisionalConfirmed"});
  BOOST_TEST(g.state().provisional == 0u);
  BOOST_TEST(g.row<plant::ProvisionalRowT>("provisional", "0000000001")->confirmed_by == "bert");
  g.when(confirm, System::qms, "bert").then_refused("plant.provisional_unknown");
}

BOOST_AUTO_TEST_CASE(every_rule_names_a_command_that_there_is) {
  const auto& model = schema_model::built_in();
  for (const auto& one : actors::alone_commands) {
    const auto* kind = model.kind(one.kind);
    BOOST_REQUIRE_MESSAGE(kind != nullptr, one.kind);
    const auto* command = kind->command(one.command);
    BOOST_REQUIRE_MESSAGE(command != nullptr, one.command);
    BOOST_TEST(!command->fact, one.command);
    BOOST_TEST(!command->internal, one.command);
    BOOST_TEST(actors::find_rule(one.rule.name) == &one.rule);
    BOOST_TEST(actors::check_rule(one.rule.name, one.rule.fallback).has_value());
  }
}

BOOST_AUTO_TEST_CASE(a_region_is_cut_off_when_it_hears_neither_others_nor_the_systems_leader) {
  constexpr std::int64_t second = 1'000'000;
  const auto alone_after = [&](const cluster_surroundings& around) {
    gateway::isolation i;
    BOOST_TEST(!i.take(around, 100 * second));
    BOOST_TEST(!i.take(around, 129 * second));
    return i.take(around, 130 * second);
  };
  const bool up = true, silent = false;
  const std::vector<placed_node> edge{node(1, "eu", silent), node(2, "eu", silent),
                                      node(4, "edge", up)};
  BOOST_TEST(alone_after({edge, 4, 1}));
  // Who has the system's leader is the world; so is a cluster of one region.
  const std::vector<placed_node> eu{node(1, "eu", up), node(2, "eu", up), node(4, "edge", silent)};
  BOOST_TEST(!alone_after({eu, 2, 1}));
  BOOST_TEST(!alone_after({{node(1, "eu", up), node(2, "eu", silent)}, 1, 2}));
  gateway::isolation i;
  BOOST_TEST(!i.take({edge, 4, 1}, 0));
  BOOST_TEST(i.take({edge, 4, 1}, 40 * second));
  auto back = edge;
  back[1].up = true;
  BOOST_TEST(!i.take({back, 4, 1}, 41 * second));
}

BOOST_AUTO_TEST_CASE(the_node_tells_its_plants_and_takes_back_only_its_own_word) {
  tests::engine_double engine;
  engine.plant_names = {"hamburg", "lyon"};
  plant::StateT by_hand;
  by_hand.cut_off_since = timestamp::from_micros(1);
  by_hand.cut_off_by = "dora";
  engine.put("hamburg", "plant", "hamburg", plant::StateT());
  engine.put("lyon", "plant", "lyon", by_hand);
  const auto keeper = std::make_shared<gateway::isolation_keeper>(engine);
  cluster_surroundings around{{node(1, "eu", false), node(4, "edge", true)}, 4, 1};
  std::int64_t now_us = 0;
  const auto pass = [&](int seconds) {
    for (; seconds > 0; --seconds, now_us += 1'000'000) keeper->tick(around, now_us);
  };
  pass(29);
  BOOST_TEST(engine.asked.empty());
  pass(10);
  BOOST_REQUIRE(!engine.asked.empty());
  for (const auto& r : engine.asked) {
    BOOST_TEST(r.to.to_string() == "hamburg/plant/hamburg");
    BOOST_TEST(r.command ==
               static_cast<std::uint8_t>(plant::schema::command_member<plant::ReportCutOffT>()));
  }
  plant::StateT told;
  told.cut_off_since = timestamp::from_micros(2);
  told.cut_off_by = gateway::isolation_keeper::its_name;
  engine.put("hamburg", "plant", "hamburg", told);
  engine.asked.clear();
  pass(10);
  BOOST_TEST(engine.asked.empty());
  around.nodes[0].up = true;
  pass(10);
  BOOST_REQUIRE(engine.asked.size() == 1u);
  BOOST_TEST(engine.asked[0].to.plant == "hamburg");
  BOOST_TEST(engine.asked[0].command ==
             static_cast<std::uint8_t>(plant::schema::command_member<plant::ReportReconnectedT>()));
}
