// layer: actors
// The hold process: contained when every lot has committed, enforced when the outer systems have,
// released likewise.
#define BOOST_TEST_MODULE hold
#include <boost/test/unit_test.hpp>

#include "actors/inventory/batch.hpp"
#include "actors/quality/hold.hpp"
#include "tests/kind_harness.hpp"
#include "tests/support/transition_table.hpp"

namespace {

using namespace millrace;
using namespace millrace::testing;
using hold_kind = actors::hold;
namespace process = millrace::hold;
using process::Status;

process::StartT start(std::string batch, std::vector<std::string> descendants = {}) {
  process::StartT c;
  c.batch = std::move(batch);
  c.reason = "visual defect";
  c.placed_by = "dev-mes";
  c.material = "PUMP";
  c.descendants = std::move(descendants);
  c.first = true;
  return c;
}
process::ReachedT reached(std::string batch, std::string via,
                          std::vector<std::string> descendants = {}) {
  process::ReachedT c;
  c.batch = std::move(batch);
  c.via = std::move(via);
  c.descendants = std::move(descendants);
  return c;
}
process::ReleaseT release(std::string batch) {
  process::ReleaseT c;
  c.batch = std::move(batch);
  c.reason = "reworked";
  c.released_by = "dev-qms";
  c.last = true;
  return c;
}
process::LiftedT lifted(std::string batch) {
  process::LiftedT c;
  c.batch = std::move(batch);
  return c;
}
auto status(Status wanted) {
  return [wanted](const process::StateT& s) {
    BOOST_CHECK_MESSAGE(s.status == wanted, "status is " << EnumNameStatus(s.status));
  };
}
given<hold_kind> fresh() {
  given<hold_kind> g;
  g.id("H-9");
  return g;
}

}  // namespace

BOOST_AUTO_TEST_CASE(without_endpoints_the_platform_acknowledges) {
  fresh()
      .when_from("batch/A", start("A"))
      .then_event_names({"Requested", "Reaching", "SystemAsked", "SystemAsked", "SystemAsked",
                         "Contained", "Enforced"})
      .then_effects({"timer enforce", "cancel enforce"})
      .then_state(status(Status::enforced))
      .then_state([](const process::StateT& s) {
        BOOST_CHECK_EQUAL(s.batch, "A");
        BOOST_CHECK(s.contained_at.given() && s.enforced_at.given());
        BOOST_CHECK_EQUAL(s.acknowledgers.size(), 4u);
      });
}

BOOST_AUTO_TEST_CASE(each_bound_system_is_asked_in_the_hold_lane_and_awaited) {
  auto g = fresh();
  g.bound(System::erp, System::mes)
      .when_from("batch/A", start("A"))
      .then_effects({"deliver erp batch/A place~A", "deliver mes batch/A place~A", "timer enforce"})
      .then_state(status(Status::contained));
  BOOST_CHECK_EQUAL(g.last().effects.at(0).AsBooking()->subject, "A");
  BOOST_CHECK(g.last().effects.at(1).AsDelivery()->lane == Lane::hold);
  g.when_delivered("place~A", System::erp, engine::DeliveryEnd::acknowledged, "4711")
      .then_event_names({"SystemAcknowledged"})
      .then_state(status(Status::contained))
      .when_delivered("place~A", System::mes)
      .then_event_names({"SystemAcknowledged", "Enforced"})
      .then_state(status(Status::enforced));
  BOOST_CHECK_EQUAL(g.state().acknowledgers.at(1).document, "4711");
}

namespace {

given<hold_kind> released_in_the_erp() {
  auto g = fresh();
  g.bound(System::erp)
      .when_from("batch/A", start("A"))
      .when_delivered("place~A", System::erp)
      .when_from("batch/A", release("A"))
      .when_delivered("lift~A", System::erp)
      .then_state(status(Status::released));
  return g;
}

process::ReportSurplusT surplus(bool keep_block) {
  process::ReportSurplusT c;
  c.batch = "A";
  c.reason = "restored";
  c.keep_block = keep_block;
  return c;
}

process::ReportIntactT intact() {
  process::ReportIntactT c;
  c.batch = "A";
  return c;
}

}  // namespace

BOOST_AUTO_TEST_CASE(a_block_that_comes_back_is_released_again_until_it_is_read_to_be_gone) {
  released_in_the_erp()
      .when(surplus(false), System::erp)
      .then_effects({"deliver erp batch/A lift~A"})
      .then_state(status(Status::releasing))
      .when(intact(), System::erp)
      .then_refused("hold.not_acknowledged")
      .when_delivered("lift~A", System::erp)
      .then_state(status(Status::releasing))
      .when(intact(), System::erp)
      .then_state(status(Status::released));
}

BOOST_AUTO_TEST_CASE(a_block_that_may_be_a_lost_hold_stays_until_a_person_sends_the_release) {
  process::SendAgainT by_a_node;
  by_a_node.keep_blocks = true;
  released_in_the_erp()
      .when(surplus(true), System::erp)
      .then_effects({})
      .then_state(status(Status::releasing))
      .when(by_a_node, System::ops)
      .then_effects({})
      .when(process::SendAgainT(), System::ops)
      .then_effects({"deliver erp batch/A lift~A"})
      .when_delivered("lift~A", System::erp)
      .then_state(status(Status::released));
}

BOOST_AUTO_TEST_CASE(no_report_of_a_surplus_releases_an_open_hold) {
  fresh()
      .bound(System::erp)
      .when_from("batch/A", start("A"))
      .when_delivered("place~A", System::erp)
      .when(surplus(false), System::erp)
      .then_refused("hold.not_acknowledged");
}

BOOST_AUTO_TEST_CASE(a_hold_that_is_sent_again_counts_no_more_units_than_are_in_stock) {
  auto c = start("A");
  c.serials = {"S-1", "S-2", "S-3"};
  millrace::batch::StateT lot;
  lot.stock.emplace_back().quantity = decimal::from_units(2);
  auto& entry = lot.holds.emplace_back();
  entry.hold = "H-9";
  entry.serials = c.serials;
  auto g = fresh();
  g.bound(System::erp)
      .reference<actors::batch>("A", lot)
      .when_from("batch/A", c)
      .when_delivered("await~A", System::erp)
      .then_state(status(Status::contained));
  const auto* sent = g.last().effects.at(1).AsDelivery();
  BOOST_REQUIRE(sent != nullptr);
  const auto place = unpack_table<process::PlaceT>(sent->body);
  BOOST_CHECK(place.again);
  BOOST_CHECK(place.quantity && *place.quantity == decimal::from_units(2));
}

BOOST_AUTO_TEST_CASE(a_placing_that_fails_after_the_release_is_not_sent_again) {
  millrace::batch::StateT lot;
  lot.holds.emplace_back().hold = "H-9";
  auto g = fresh();
  g.bound(System::erp)
      .reference<actors::batch>("A", lot)
      .when_from("batch/A", start("A"))
      .when_from("batch/A", release("A"))
      .when_delivered("place~A", System::erp, engine::DeliveryEnd::dead, {}, "422")
      .when_delivered("await~A", System::erp);
  for (const auto& effect : g.last().effects) BOOST_CHECK(effect.AsDelivery() == nullptr);
  g.when_delivered("lift~A", System::erp).then_state(status(Status::released));
}

BOOST_AUTO_TEST_CASE(discarding_a_refused_release_ends_the_hold_and_names_the_system) {
  auto g = fresh();
  g.bound(System::erp)
      .when_from("batch/A", start("A"))
      .when_delivered("place~A", System::erp)
      .when_from("batch/A", release("A"))
      .when_delivered("lift~A", System::erp, engine::DeliveryEnd::dead, {}, "422")
      .then_state(status(Status::releasing));
  BOOST_CHECK_EQUAL(std::ranges::count(g.state().not_notified, System::erp), 0);
  g.when_delivered("lift~A", System::erp, engine::DeliveryEnd::discarded)
      .then_state(status(Status::released));
  BOOST_CHECK_EQUAL(std::ranges::count(g.state().not_notified, System::erp), 1);
}

BOOST_AUTO_TEST_CASE(a_lapse_counts_once_and_ends_with_the_next_acknowledgement) {
  millrace::batch::StateT lot;
  lot.holds.emplace_back().hold = "H-9";
  process::ReportLapseT lapse;
  lapse.batch = "A";
  lapse.reason = "a user has unblocked it";
  auto g = fresh();
  g.bound(System::erp)
      .reference<actors::batch>("A", lot)
      .when_from("batch/A", start("A"))
      .when_delivered("place~A", System::erp);
  const auto report = by<hold_kind>(System::erp, lapse);
  report(g);
  g.then_state(status(Status::partially_enforced));
  BOOST_CHECK(g.state().waits_for.at(0).starts_with("erp for batch/A: a user has unblocked it"));
  g.when_delivered("place1~A", System::erp).then_state(status(Status::enforced));
  report(g);  // of the earlier round
  g.then_refused("hold.not_acknowledged");
  BOOST_CHECK_EQUAL(g.state().last_lapse->number, 1u);
}

BOOST_AUTO_TEST_CASE(after_a_lapse_that_was_read_only_another_reading_enforces_the_hold) {
  millrace::batch::StateT lot;
  lot.holds.emplace_back().hold = "H-9";
  process::ReportLapseT lapse;
  process::ReportIntactT intact;
  lapse.batch = intact.batch = "A";
  lapse.reason = "the block is missing";
  lapse.needs_reading = true;
  auto g = fresh();
  g.bound(System::erp)
      .reference<actors::batch>("A", lot)
      .when_from("batch/A", start("A"))
      .when_delivered("place~A", System::erp);
  by<hold_kind>(System::erp, lapse)(g);
  lapse.round = intact.round = 1;
  by<hold_kind>(System::erp, intact)(g);  // before the acknowledgement
  g.then_refused("hold.not_acknowledged");
  g.when_delivered("place1~A", System::erp).then_state(status(Status::partially_enforced));
  by<hold_kind>(System::erp, lapse)(g);
  g.when_delivered("place2~A", System::erp).then_state(status(Status::partially_enforced));
  by<hold_kind>(System::erp, intact)(g);  // of the earlier round
  g.then_refused("hold.not_acknowledged");
  intact.round = 2;
  by<hold_kind>(System::erp, intact)(g);
  g.then_state(status(Status::enforced));
  lapse.round = 2;
  by<hold_kind>(System::erp, lapse)(g);
  process::SendAgainT again;
  by<hold_kind>(System::ops, again)(g);
  g.when_delivered("place4~A", System::erp).then_state(status(Status::partially_enforced));
  BOOST_CHECK(g.state().waits_for.at(0).find("not read back") != std::string::npos);
  again.without_reading = true;
  by<hold_kind>(System::ops, again)(g);
  g.when_delivered("place5~A", System::erp).then_state(status(Status::enforced));
}

BOOST_AUTO_TEST_CASE(a_hold_is_sent_again_to_systems_that_may_lack_it) {
  millrace::batch::StateT lot;
  lot.holds.emplace_back().hold = "H-9";
  process::SendAgainT unsent;
  unsent.unsent_only = true;
  auto g = fresh();
  g.reference<actors::batch>("A", lot).when_from("batch/A", start("A")).bound(System::erp);
  by<hold_kind>(System::ops, unsent)(g);
  g.then_state(status(Status::contained));
  BOOST_CHECK(g.state().not_notified == std::vector({System::mes, System::wms}));
  g.when_delivered("place1~A", System::erp).then_state(status(Status::enforced));
  by<hold_kind>(System::ops, unsent)(g);
  g.then_state(status(Status::enforced));
  by<hold_kind>(System::ops, process::SendAgainT())(g);
  g.then_state(status(Status::contained));
  g.when_delivered("place2~A", System::erp).then_state(status(Status::enforced));
}

BOOST_AUTO_TEST_CASE(contained_only_when_every_descendant_has_committed) {
  fresh()
      .when_from("batch/A", start("A", {"B", "C"}))
      .then_state(status(Status::placing))
      .when_from("batch/B", reached("B", "A", {"D"}))
      .then_state(status(Status::placing))
      .when_from("batch/C", reached("C", "A", {"D"}))
      .then_state(status(Status::placing))
      .when_from("batch/D", reached("D", "B"))
      .then_state(status(Status::enforced))
      .then_state([](const process::StateT& s) { BOOST_CHECK_EQUAL(s.closure.size(), 4u); });
}

BOOST_AUTO_TEST_CASE(reports_in_any_order_give_the_same) {
  // D speaks before B, through which it was reached, and before A, where the hold was placed.
  fresh()
      .when_from("batch/D", reached("D", "B"))
      .then_state(status(Status::placing))
      .when_from("batch/C", reached("C", "A"))
      .then_state(status(Status::placing))
      .when_from("batch/A", start("A", {"B", "C"}))
      .then_state(status(Status::placing))
      .when_from("batch/B", reached("B", "A", {"D"}))
      .then_state(status(Status::enforced))
      .then_state([](const process::StateT& s) { BOOST_CHECK_EQUAL(s.batch, "A"); });
}

BOOST_AUTO_TEST_CASE(a_lot_that_still_names_descendants_is_waited_for) {
  auto c = start("A", {"B"});
  c.more = true;
  process::ExtendT rest;
  rest.batch = "A";
  rest.descendants = {"C"};
  rest.ends = true;
  fresh()
      .when_from("batch/A", c)
      .when_from("batch/B", reached("B", "A"))
      .then_state(status(Status::placing))
      .when_from("batch/A", rest)
      .then_state(status(Status::placing))
      .when_from("batch/C", reached("C", "A"))
      .then_state(status(Status::enforced));
}

BOOST_AUTO_TEST_CASE(a_late_link_extends_an_open_hold) {
  process::ExtendT late;
  late.batch = "A";
  late.descendants = {"Z"};
  fresh()
      .when_from("batch/A", start("A"))
      .then_state(status(Status::enforced))
      .when_from("batch/A", late)
      .then_state(status(Status::placing))
      .when_from("batch/Z", reached("Z", "A"))
      .then_state(status(Status::enforced));
}

BOOST_AUTO_TEST_CASE(one_more_lot_takes_it_back_to_contained_until_the_systems_follow) {
  auto g = fresh();
  g.bound(System::erp)
      .when_from("batch/A", start("A"))
      .when_delivered("place~A", System::erp)
      .then_state(status(Status::enforced))
      .when_from("batch/Z", reached("Z", "A"))
      .then_event_names({"Reaching", "SystemAsked", "SystemAsked", "SystemAsked", "Contained"})
      .then_effects({"deliver erp batch/Z place~Z", "timer enforce"})
      .when_timer("enforce")
      .then_state(status(Status::partially_enforced))
      .when_delivered("place~Z", System::erp)
      .then_state(status(Status::enforced));
}

BOOST_AUTO_TEST_CASE(a_late_descendant_that_has_left_is_an_escape) {
  auto gone = reached("Z", "A");
  gone.escaped.emplace_back().shipment = "S-1";
  fresh()
      .when_from("batch/A", start("A"))
      .then_state(status(Status::enforced))
      .when_from("batch/Z", gone)
      .then_state(status(Status::enforced_with_escapes));
}

BOOST_AUTO_TEST_CASE(a_dead_delivery_leaves_it_partially_enforced_by_name_until_it_comes_back) {
  auto g = fresh();
  g.bound(System::erp, System::mes)
      .when_from("batch/A", start("A"))
      .when_delivered("place~A", System::mes)
      .when_delivered("place~A", System::erp, engine::DeliveryEnd::dead, {}, "connection refused")
      .then_event_names({"DeadRequestChanged", "SystemFailed", "PartiallyEnforced"})
      .then_state(status(Status::partially_enforced));
  BOOST_REQUIRE_EQUAL(g.state().waits_for.size(), 1u);
  BOOST_CHECK_EQUAL(g.state().waits_for[0], "erp for batch/A: connection refused");
  g.when_delivered("place~A", System::erp)
      .then_event_names({"DeadRequestChanged", "SystemAcknowledged", "Enforced"})
      .then_state([](const process::StateT& s) { BOOST_CHECK(s.waits_for.empty()); });
}

BOOST_AUTO_TEST_CASE(the_rules_time_passes) {
  auto g = fresh();
  g.rule("hold.enforce_timeout_s", "5").bound(System::erp);
  g.when_from("batch/A", start("A"))
      .then_timer("enforce", g.now().plus_ms(5000))
      .when_timer("enforce")
      .then_event_names({"PartiallyEnforced"})
      .then_state(status(Status::partially_enforced))
      .then_state([](const process::StateT& s) { BOOST_CHECK(s.overdue); })
      .when_delivered("place~A", System::erp)
      .then_state(status(Status::enforced))
      .when_timer("enforce")
      .then_nothing();
}

BOOST_AUTO_TEST_CASE(what_has_left_makes_it_enforced_with_escapes_and_opens_a_recall) {
  auto c = start("A");
  auto& left = c.escaped.emplace_back();
  left.shipment = "S-1";
  left.customer = "C-77";
  left.quantity = decimal::from_units(4);
  process::CloseRecallT close;
  close.reason = "goods are back";
  fresh()
      .when_from("batch/A", c)
      .then_state(status(Status::enforced_with_escapes))
      .then_state([](const process::StateT& s) {
        BOOST_CHECK(s.recall);
        BOOST_CHECK_EQUAL(s.escaped.at(0).customer, "C-77");
      })
      .when(close, System::qms)
      .then_event_names({"RecallClosed"})
      .when(close, System::qms)
      .then_refused("hold.no_recall");
}

BOOST_AUTO_TEST_CASE(released_when_descendants_and_systems_have_followed) {
  auto g = fresh();
  g.bound(System::erp)
      .when_from("batch/A", start("A", {"B"}))
      .when_from("batch/B", reached("B", "A"))
      .when_delivered("place~A", System::erp)
      .when_delivered("place~B", System::erp)
      .then_state(status(Status::enforced))
      .when_from("batch/A", release("A"))
      .then_state(status(Status::release_requested))
      .then_effects({"deliver erp batch/A lift~A"})
      .when_from("batch/B", lifted("B"))
      .then_state(status(Status::releasing))
      .then_effects({"deliver erp batch/B lift~B"})
      .when_delivered("lift~A", System::erp)
      .then_state(status(Status::releasing))
      .when_delivered("lift~B", System::erp)
      .then_event_names({"SystemAcknowledged", "Released"})
      .then_state(status(Status::released));
  BOOST_CHECK_EQUAL(g.state().released_by, "dev-qms");
  BOOST_CHECK(g.state().released_at.given());
}

BOOST_AUTO_TEST_CASE(a_failed_release_is_named_and_waited_for) {
  auto g = fresh();
  g.bound(System::erp)
      .when_from("batch/A", start("A"))
      .when_delivered("place~A", System::erp)
      .when_from("batch/A", release("A"))
      .when_delivered("lift~A", System::erp, engine::DeliveryEnd::dead, {}, "500")
      .then_state(status(Status::releasing));
  BOOST_CHECK_EQUAL(g.state().waits_for.size(), 1u);
  g.when_delivered("lift~A", System::erp).then_state(status(Status::released));
}

BOOST_AUTO_TEST_CASE(one_of_two_origins_released_keeps_it_in_force) {
  fresh()
      .when_from("batch/A", start("A"))
      .when_from("batch/B", start("B"))
      .then_state(status(Status::enforced))
      .when_from("batch/A", release("A"))
      .then_state(status(Status::enforced))
      .when_from("batch/B", release("B"))
      .then_state(status(Status::released));
}

BOOST_AUTO_TEST_CASE(a_descendant_reached_after_the_release_is_seen_through) {
  fresh()
      .when_from("batch/A", start("A"))
      .when_from("batch/A", release("A"))
      .then_state(status(Status::released))
      .when_from("batch/Z", reached("Z", "A"))
      .then_state(status(Status::releasing))
      .when_from("batch/Z", lifted("Z"))
      .then_state(status(Status::released));
}

BOOST_AUTO_TEST_CASE(placed_on_one_more_lot_after_release_it_is_in_force_again) {
  fresh()
      .when_from("batch/A", start("A"))
      .when_from("batch/A", release("A"))
      .then_state(status(Status::released))
      .when_from("batch/B", start("B"))
      .then_state(status(Status::enforced));
}

BOOST_AUTO_TEST_CASE(the_qms_is_told_of_a_hold_that_another_raised) {
  fresh()
      .bound(System::qms)
      .when_from("batch/A", start("A"))
      .then_effects({"deliver qms batch/A place~A", "timer enforce"})
      .then_state(status(Status::contained))
      .when_delivered("place~A", System::qms)
      .then_state(status(Status::enforced))
      .when_from("batch/A", release("A"))
      .then_effects({"deliver qms batch/A lift~A"})
      .when_delivered("lift~A", System::qms)
      .then_state(status(Status::released));
}

BOOST_AUTO_TEST_CASE(units_that_go_free_are_told_to_the_systems_and_nobody_waits) {
  process::FreeUnitsT units;
  units.batch = "A";
  units.serials = {"P1", "P2"};
  given<hold_kind> g;
  g.id("H-9")
      .bound(System::erp)
      .when_from("batch/A", start("A"))
      .when_delivered("place~A", System::erp, engine::DeliveryEnd::acknowledged)
      .when_from("batch/A", units)
      .then_event_names({"UnitsFreed"})
      .then_effects({"deliver erp batch/A part~A"})
      .when_delivered("part~A", System::erp, engine::DeliveryEnd::dead)
      .then_nothing();
  BOOST_CHECK(g.state().status == process::Status::enforced);
}

BOOST_AUTO_TEST_CASE(every_status_by_every_command_and_delivery) {
  using process::Command;
  transition_table<hold_kind> t;
  t.name_of = [](const process::StateT& s) { return process::EnumNameStatus(s.status); };
  const auto ends = [](std::string tag, engine::DeliveryEnd end) {
    return [=](given<hold_kind>& g) { g.when_delivered(tag, System::erp, end); };
  };
  const auto yes = engine::DeliveryEnd::acknowledged, no = engine::DeliveryEnd::dead;
  // The ERP has to follow; `requested` is passed in the decision that places the hold on a lot.
  const auto placed = [](process::StartT first, auto... then) {
    return [=](given<hold_kind>& g) {
      g.id("H-9").bound(System::erp).when_from("batch/A", first).then_accepted();
      (then(g), ...);
    };
  };
  auto with_escape = start("A");
  with_escape.escaped.emplace_back().shipment = "S-1";
  const auto place_followed = ends("place~A", yes);
  const auto lot = [](const char* id, auto command) {
    return from<hold_kind>(std::string("batch/") + id, command);
  };
  t.columns = {
      {"placing", placed(start("A", {"B"}))},
      {"contained", placed(start("A"))},
      {"enforced", placed(start("A"), place_followed)},
      {"partially_enforced", placed(start("A"), ends("place~A", no))},
      {"enforced_with_escapes", placed(with_escape, place_followed)},
      {"release_requested", placed(start("A", {"B"}), place_followed, lot("B", reached("B", "A")),
                                   ends("place~B", yes), lot("A", release("A")))},
      {"releasing", placed(start("A"), place_followed, lot("A", release("A")))},
      {"released",
       placed(start("A"), place_followed, lot("A", release("A")), ends("lift~A", yes))}};
  process::ExtendT extend;
  extend.batch = "A";
  extend.descendants = {"Z"};
  process::InformCustomerT inform;
  inform.customer = "Nobody";
  process::CloseRecallT close;
  close.reason = "goods are back";
  process::HeedT heed;
  heed.batch = "L-1";
  process::FreeUnitsT units;
  units.batch = "A";
  units.serials = {"P1"};
  process::ReportLapseT lapse;
  lapse.batch = "A";
  lapse.reason = "a user has unblocked it";
  process::ReportEscapeT escape;
  escape.batch = "A";
  escape.quantity = decimal::from_units(1);
  escape.document = "COUNT-1";
  process::ReportDoubtsT doubts;
  doubts.causes = {"count_loss"};
  t.rows = {
      {Command::ReportDoubts, by<hold_kind>(System::ops, doubts), cells("= = = = = . . .")},
      {Command::SendAgain, by<hold_kind>(System::ops, process::SendAgainT()),
       cells(".")},  // no lot has it
      {Command::ReportLapse, by<hold_kind>(System::erp, lapse),
       cells("-not_acknowledged -not_acknowledged partially_enforced -not_acknowledged "
             "partially_enforced -not_acknowledged -not_acknowledged -not_acknowledged")},
      {Command::ReportIntact, by<hold_kind>(System::erp, intact()),
       cells("-not_acknowledged -not_acknowledged . -not_acknowledged "
             ". -not_acknowledged -not_acknowledged -not_acknowledged")},
      {Command::ReportSurplus, by<hold_kind>(System::erp, surplus(false)),
       cells("-not_acknowledged -not_acknowledged -not_acknowledged -not_acknowledged "
             "-not_acknowledged -not_acknowledged -not_acknowledged releasing")},
      {Command::ReportEscape, by<hold_kind>(System::erp, escape),
       cells("= = enforced_with_escapes = = . . .")},
      // One more lot, and one more descendant: the ERP has to follow there as well.
      {Command::Start, lot("C", start("C")),
       cells("= = contained = contained contained contained contained")},
      {Command::Reached, lot("Z", reached("Z", "A")),
       cells("= = contained = contained = = releasing")},
      {Command::Extend, lot("A", extend), cells("= placing placing placing placing = = releasing")},
      {Command::Release, lot("A", release("A")),
       cells("release_requested releasing releasing releasing releasing = = .")},
      {Command::Lifted, lot("B", lifted("B")), cells("contained . . . . releasing . .")},
      {Command::CloseRecall, by<hold_kind>(System::qms, close),
       cells("-no_recall -no_recall -no_recall -no_recall = -no_recall -no_recall -no_recall")},
      {Command::InformCustomer, by<hold_kind>(System::qms, inform), cells("-customer_unknown")},
      {Command::Heed,  // of a lot that this hold never reached
       [heed](given<hold_kind>& g) { g.when_from("hold/H-9", heed, "lyon"); }, cells("=")},
      {Command::FreeUnits, lot("A", units), cells("=")},
  };
  const std::string late = "partially_enforced";
  t.inputs = {
      {"the ERP follows", place_followed, cells("= enforced . enforced . . = .")},
      {"the ERP cannot be told", ends("place~A", no), cells("= partially_enforced . = . . = .")},
      {"the ERP lets go", ends("lift~A", yes), cells(". . . . . = released .")},
      {"the ERP cannot be told to let go", ends("lift~A", no), cells(". . . . . = = .")},
      {"the rule's time has passed",
       [](given<hold_kind>& g) { g.when_timer("enforce"); },
       {late, late, "=", late, "=", "=", "=", "="}}};
  t.check(process::EnumValuesCommand());
}
