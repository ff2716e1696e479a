// layer: actors
// Orders with their lots: named lots and places, missing stock, returns, and what the ERP and the
// MES are sent.
#define BOOST_TEST_MODULE order_stock
#include "tests/actors/production/order_floor.hpp"

#include "actors/production/release_preview.hpp"
#include "schemas/production/production_confirmation_kind.hpp"

using namespace millrace;
using engine::Outcome;
using millrace::testing::order_floor;

namespace {

constexpr auto backflushed = R"(,"issue":"backflush_platform")";
constexpr auto one_operation = R"({"operation":"10"})";

std::string count_difference(int quantity) {
  return R"({"unit":"EA","reason":"count","document":"D","quantity":")" + std::to_string(quantity) +
         R"("})";
}

std::string part(const std::string& id, int quantity, const std::string& more = {}) {
  return R"({"report":")" + id + R"(","consumption":"G","unit":"EA","quantity":")" +
         std::to_string(quantity) + '"' + more + '}';
}

/// The one goods movement that waits for the ERP, which then books everything.
production_confirmation::PostGoodsMovementT posted(order_floor& f) {
  auto all = f.sent<production_confirmation::schema, production_confirmation::PostGoodsMovementT>();
  BOOST_REQUIRE_EQUAL(all.size(), 1u);
  f.deliver_all();
  return std::move(all[0]);
}

bool preview_passes(order_floor& f, const std::vector<std::string>& lots) {
  actors::release_preview::sources from;
  from.order_id = "O";
  from.order = f.the_order();
  from.plant = f.state<plant::schema>("hamburg");
  from.product = f.state<material::schema>("PUMP");
  actors::release_preview preview(std::move(from));
  for (auto id = preview.next_material(); !id.empty(); id = preview.next_material()) {
    preview.add_material(id, f.state<material::schema>(id));
    for (const auto& lot : lots) preview.add_lot(lot, f.lot(lot));
  }
  const auto no_work_center = [](const std::string&) { return nullptr; };
  return actors::passes(preview.checks(no_work_center, {}, timestamp::from_micros(INT64_MAX / 2)));
}

void assign_rework(order_floor& f, int quantity) {
  f.ok("batches/BAD/place-hold", System::qms, R"({"hold":"NC","reason":"cracks"})");
  batch::AssignReworkT assign;
  assign.hold = "NC";
  assign.order = "O";
  assign.quantity = decimal::from_units(quantity);
  assign.unit = "EA";
  f.tell<batch::schema>("nonconformance/NC", "BAD", assign);
}

}  // namespace

BOOST_AUTO_TEST_CASE(a_named_lot_is_the_only_one_that_is_reserved) {
  order_floor f;
  f.receive("GOOD", 500);
  f.receive("NAMED", 150);
  f.start(R"(,"batch":"NAMED")");
  BOOST_CHECK(f.the_order().life == order::Life::created);
  BOOST_CHECK(!preview_passes(f, {"GOOD", "NAMED"}));
  f.receive("NAMED", 50);
  BOOST_CHECK(f.the_order().life == order::Life::released);
  BOOST_CHECK_EQUAL(f.reserved("NAMED"), "200");
  BOOST_CHECK_EQUAL(f.reserved("GOOD"), "0");
}

BOOST_AUTO_TEST_CASE(a_rework_order_takes_its_held_lot) {
  order_floor f;
  f.receive("GOOD", 500);
  f.receive("BAD", 200);
  assign_rework(f, 200);
  f.start(std::string(backflushed) + R"(,"batch":"BAD")");
  BOOST_CHECK(f.the_order().life == order::Life::released);
  BOOST_CHECK(preview_passes(f, {"GOOD", "BAD"}));
  f.produce("P", 100);
  BOOST_CHECK_EQUAL(f.stock("BAD"), "0");
  BOOST_CHECK_EQUAL(f.stock("GOOD"), "500");
  BOOST_CHECK_EQUAL(f.inputs(), "BAD");
}

BOOST_AUTO_TEST_CASE(rework_stock_counts_once_however_often_the_release_checks) {
  order_floor f;
  f.receive("BAD", 100);
  assign_rework(f, 100);
  f.start(R"(,"batch":"BAD")");
  f.ok("order-releases/O/recheck", System::erp, "{}");
  BOOST_CHECK(f.the_order().life == order::Life::created);
  BOOST_REQUIRE_EQUAL(f.the_order().blockers.size(), 1u);
  BOOST_CHECK(f.the_order().blockers[0].reason.starts_with("SEAL: 100 of 200"));
}

BOOST_AUTO_TEST_CASE(simultaneous_reports_count_towards_the_tolerance) {
  for (unsigned seed = 0; seed < 10; ++seed) {
    order_floor f;
    f.receive("A", 200);
    f.start("");
    f.shuffle(seed);
    for (int i = 0; i < 8; ++i)
      f.send("orders/O/report-production", System::mes,
             order_floor::production("P-" + std::to_string(i), 20));
    f.run();
    BOOST_CHECK_EQUAL(f.stock("F"), "100");
    BOOST_CHECK_EQUAL(f.parked("order/O"), 3u);
    BOOST_CHECK(f.the_order().delivering.is_zero());
    f.ok("orders/O/change", System::erp, R"({"quantity":"160"})");
    BOOST_CHECK_EQUAL(f.stock("F"), "160");
  }
}

BOOST_AUTO_TEST_CASE(missing_stock_is_replaced_after_dispatch_or_shown) {
  order_floor f;
  f.receive("A", 200);
  f.receive("B", 30);
  f.start(backflushed, one_operation);
  f.confirm("C-1", "10", 20);
  f.ok("batches/A/adjust-stock", System::erp, count_difference(-50));
  BOOST_CHECK_EQUAL(f.reserved("A"), "110");
  BOOST_CHECK_EQUAL(f.reserved("B"), "30");
  BOOST_REQUIRE_EQUAL(f.the_order().blockers.size(), 1u);
  BOOST_CHECK(f.the_order().blockers[0].reason.starts_with("SEAL: 180 of 200"));
  f.receive("C", 100);
  BOOST_CHECK(f.the_order().blockers.empty());
  BOOST_CHECK_EQUAL(f.reserved("C"), "20");
  f.confirm("C-2", "10", 80);
  BOOST_CHECK_EQUAL(f.consumed(), "200");
  BOOST_CHECK_EQUAL(f.stock("C"), "80");
}

BOOST_AUTO_TEST_CASE(an_order_reserves_again_when_the_hold_has_ended) {
  order_floor f;
  f.receive("A", 300);
  f.start(backflushed, one_operation);
  f.confirm("C-1", "10", 20);
  f.receive("B", 300);
  for (const std::string hold : {"H1", "H2"})
    f.ok("batches/A/place-hold", System::qms, R"({"reason":"cracks","hold":")" + hold + "\"}");
  f.ok("order-releases/O/recheck", System::erp, "{}");
  BOOST_REQUIRE_EQUAL(f.the_order().blockers.size(), 1u);
  BOOST_CHECK_EQUAL(f.the_order().blockers[0].reason, "Reserved stock of lot A is held by H1.");
  f.ok("batches/A/release-hold", System::qms, R"({"hold":"H1","reason":"fine"})");
  f.ok("order-releases/O/recheck", System::erp, "{}");
  BOOST_CHECK_EQUAL(f.reserved("A") + f.reserved("B"), "00");
  BOOST_CHECK_EQUAL(f.the_order().blockers.size(), 1u);
  f.ok("batches/A/release-hold", System::qms, R"({"hold":"H2","reason":"fine"})");
  BOOST_CHECK_EQUAL(f.reserved("A"), "160");
  BOOST_CHECK(f.the_order().blockers.empty());
  BOOST_CHECK(f.state<order_release::schema>("O").held.empty());
  decimal set_aside;
  for (const auto& one : f.the_order().set_aside) set_aside += one.quantity;
  BOOST_CHECK_EQUAL(set_aside.to_string(), "160");
  f.confirm("C-2", "10", 80);
  BOOST_CHECK_EQUAL(f.stock("A"), "100");
}

BOOST_AUTO_TEST_CASE(a_backflush_stays_with_a_held_lot) {
  order_floor f;
  f.receive("A", 200);
  f.start(backflushed, one_operation);
  f.receive("B", 200);
  f.ok("batches/A/place-hold", System::qms, R"({"hold":"H","reason":"cracks"})");
  f.ok("order-releases/O/recheck", System::erp, "{}");
  f.confirm("C-1", "10", 20);
  f.produce("P-1", 20);
  BOOST_CHECK_EQUAL(f.stock("B"), "200");
  BOOST_REQUIRE_EQUAL(f.lot("F").holds.size(), 1u);
  BOOST_CHECK_EQUAL(f.lot("F").holds[0].hold, "H");
}

BOOST_AUTO_TEST_CASE(a_finished_order_shows_no_blocker) {
  for (const bool held_first : {true, false}) {
    order_floor f;
    f.receive("A", 200);
    f.start("", one_operation);
    const auto hold = [&] {
      f.ok("batches/A/place-hold", System::qms, R"({"hold":"H","reason":"cracks"})");
    };
    if (held_first) hold();
    BOOST_CHECK_EQUAL(f.the_order().blockers.empty(), !held_first);
    f.confirm("C-1", "10", 100, R"(,"final":true)");
    if (!held_first) hold();
    BOOST_CHECK(f.the_order().blockers.empty());
  }
}

BOOST_AUTO_TEST_CASE(output_gets_the_quality_holds_of_its_order) {
  order_floor f;
  f.receive("A", 200);
  f.start("", one_operation);
  f.ok("orders/O/place-hold", System::mes, R"({"hold":"STOP","type":"production","reason":"jam"})");
  f.produce("P-1", 10);
  BOOST_CHECK_EQUAL(f.lot("F").allocatable.to_string(), "10");
  f.ok("orders/O/place-hold", System::qms, R"({"hold":"Q","type":"quality","reason":"burrs"})");
  BOOST_CHECK(f.lot("F").holds.empty());
  for (const std::string report : {"P-2", "P-3"}) {
    f.produce(report, 10);
    BOOST_REQUIRE_EQUAL(f.lot("F").holds.size(), 1u);
    BOOST_CHECK_EQUAL(f.lot("F").holds[0].source, "order/O");
    BOOST_CHECK_EQUAL(f.lot("F").allocatable.to_string(), "0");
    f.ok("batches/F/release-hold", System::qms, R"({"hold":"Q","reason":"sorted"})");
  }
  f.produce("P-4", 10);
  f.ok("orders/O/release-hold", System::qms, R"({"hold":"Q","reason":"new tool"})");
  BOOST_CHECK_EQUAL(f.lot("F").allocatable.to_string(), "0");
  f.ok("batches/F/release-hold", System::qms, R"({"hold":"Q","reason":"sorted"})");
  f.produce("P-5", 10);
  BOOST_CHECK_EQUAL(f.lot("F").allocatable.to_string(), "50");
}

BOOST_AUTO_TEST_CASE(an_order_s_hold_keeps_only_the_units_made_under_it) {
  order_floor f;
  f.receive("A", 200);
  f.start("", one_operation);
  f.produce("P-1", 2, R"(,"serials":["S1","S2"])");
  f.produce("P-2", 1, R"(,"serials":["S3"])");
  f.report("reverse-production", R"({"report":"P-2","reason":"too early"})");
  f.ok("orders/O/place-hold", System::qms, R"({"hold":"Q","reason":"burrs"})");
  f.produce("P-3", 1, R"(,"serials":["S3"])");
  BOOST_CHECK_EQUAL(f.lot("F").allocatable.to_string(), "2");
  f.produce("P-4", 1, R"(,"serials":["S4"])");
  BOOST_CHECK_EQUAL(f.lot("F").allocatable.to_string(), "2");
  BOOST_CHECK_EQUAL(f.lot("F").holds.at(0).serials.size(), 2u);
}

BOOST_AUTO_TEST_CASE(a_rework_does_not_answer_a_hold_on_its_location) {
  for (const std::string place : {R"(,"location":"DOCK")", ""}) {
    order_floor f;
    f.receive("BAD", 200, R"(,"location":"DOCK")");
    assign_rework(f, 200);
    f.start(R"(,"batch":"BAD")");
    f.receive("BAD", 500, R"(,"location":"STORE")");
    f.ok("batches/BAD/place-hold", System::qms, R"({"hold":"P","reason":"wet","location":"DOCK"})");
    f.send("orders/O/report-consumption", System::mes,
           order_floor::consumption("G", "BAD", 200, place));
    f.run();
    f.produce("P-1", 100);
    BOOST_REQUIRE_EQUAL(f.lot("F").holds.size(), 2u);
    BOOST_CHECK_EQUAL(f.lot("F").holds[0].hold, "P");
    BOOST_CHECK(f.lot("F").holds[1].hold.starts_with("unreleased-"));
  }
}

BOOST_AUTO_TEST_CASE(the_release_and_the_lots_agree_whatever_arrives_first) {
  for (unsigned seed = 0; seed < 150; ++seed) BOOST_TEST_CONTEXT("seed " << seed) {
      order_floor f;
      f.receive("A", 120);
      f.receive("B", 120);
      f.receive("C", 400);
      f.ok("orders/O/create", System::erp,
           R"({"material":"PUMP","quantity":"100","unit":"EA",)"
           R"("components":[{"material":"SEAL","quantity":"2","unit":"EA"}]})");
      f.shuffle(seed);
      f.send("orders/O/request-release", System::erp, "{}");
      f.send("orders/O/change", System::erp, R"({"quantity":"150"})");
      f.send("batches/A/adjust-stock", System::erp, count_difference(-70));
      if (seed % 2 == 0)
        f.send("batches/B/place-hold", System::qms, R"({"hold":"H","reason":"cracks"})");
      const bool cancelled = seed % 3 == 0;
      if (cancelled) f.send("orders/O/cancel", System::erp, "{}");
      f.run();
      decimal all;
      for (const std::string id : {"A", "B", "C"}) {
        decimal known;
        for (const auto& one : f.state<order_release::schema>("O").reservations)
          if (one.batch == id) known += one.quantity;
        BOOST_CHECK_EQUAL(f.reserved(id), known.to_string());
        all += known;
      }
      if (cancelled || f.the_order().blockers.empty())
        BOOST_CHECK_EQUAL(all.to_string(), cancelled ? "0" : "300");
      else
        BOOST_CHECK_EQUAL(f.the_order().blockers[0].reason,
                          "Reserved stock of lot B is held by H.");
    }
}

BOOST_AUTO_TEST_CASE(technical_completion_stops_the_mes_until_it_is_revoked) {
  order_floor f;
  f.bind(System::mes);
  f.receive("A", 200);
  f.start("", one_operation);
  f.deliver_all();
  f.confirm("C-1", "10", 20);
  const auto stops = [&] {
    const auto calls = f.sent<order_release::schema, order_release::HoldOrderT>();
    BOOST_REQUIRE_EQUAL(calls.size(), 1u);
    f.deliver_all();
    return calls[0].held;
  };
  f.ok("orders/O/complete-technically", System::erp, "{}");
  BOOST_CHECK(stops());
  f.ok("orders/O/revoke", System::erp, "{}");
  BOOST_CHECK(!stops());
  f.confirm("C-2", "10", 80, R"(,"final":true)");
  f.ok("orders/O/close", System::erp, "{}");
  BOOST_CHECK(f.outbox.empty());
}

BOOST_AUTO_TEST_CASE(a_hold_reaches_the_mes_while_a_further_release_is_parked) {
  order_floor f;
  f.bind(System::mes);
  f.receive("A", 100);
  f.ok("orders/O/create", System::erp,
       R"({"material":"PUMP","quantity":"100","unit":"EA",)"
       R"("components":[{"material":"SEAL","quantity":"2","unit":"EA"}]})");
  f.ok("orders/O/request-release", System::erp, R"({"quantity":"50"})");
  f.deliver_all();
  f.ok("orders/O/request-release", System::erp, R"({"quantity":"50"})");
  f.ok("orders/O/place-hold", System::qms, R"({"hold":"H","reason":"drawing"})");
  BOOST_CHECK_EQUAL((f.sent<order_release::schema, order_release::HoldOrderT>().size()), 1u);
}

BOOST_AUTO_TEST_CASE(cancelling_reaches_an_mes_whose_dispatch_can_still_be_retried) {
  order_floor f;
  f.bind(System::mes);
  f.receive("A", 200);
  f.start("");
  f.deliver(engine::DeliveryEnd::dead);
  f.ok("orders/O/cancel", System::erp, "{}");
  BOOST_CHECK_EQUAL((f.sent<order_release::schema, order_release::CancelOrderT>().size()), 1u);
}

BOOST_AUTO_TEST_CASE(a_backflush_takes_from_the_named_place) {
  order_floor f;
  f.receive("A", 400, R"(,"location":"STORE")");
  f.receive("A", 100, R"(,"location":"WIP")");
  f.receive("B", 100, R"(,"location":"WIP")");
  f.start(std::string(backflushed) + R"(,"location":"WIP")", one_operation);
  f.bind(System::erp);
  f.confirm("C-1", "10", 50);
  BOOST_CHECK_EQUAL(f.stock("A", "WIP"), "0");
  BOOST_CHECK_EQUAL(posted(f).movement->location, "WIP");
  f.confirm("C-2", "10", 10);
  BOOST_CHECK_EQUAL(f.stock("B"), "80");
  f.confirm("C-3", "10", 10, R"(,"issue_location":"STORE")");
  BOOST_CHECK_EQUAL(f.stock("A", "STORE"), "380");
  f.confirm("C-4", "10", 10, R"(,"issue_location":"EMPTY")");
  BOOST_CHECK_EQUAL(f.parked("batch/A"), 1u);
}

BOOST_AUTO_TEST_CASE(a_backflush_takes_what_an_unfinished_release_has_reserved) {
  for (unsigned seed = 0; seed < 60; ++seed) BOOST_TEST_CONTEXT("seed " << seed) {
      order_floor f;
      f.receive("FIRST", 200);
      f.receive("SECOND", 200);
      const std::string missing = R"(,{"material":"PUMP","quantity":"1","unit":"EA"})";
      f.ok("materials/BOX/define", System::erp, R"({"revision":"A","base_unit":"EA"})");
      f.ok(
          "orders/O/create", System::erp,
          R"({"material":"BOX","quantity":"100","unit":"EA","operations":[{"operation":"10"}],)"
          R"("components":[{"material":"SEAL","quantity":"2","unit":"EA","issue":"backflush_platform"})" +
              (seed % 2 == 0 ? missing : "") + "]}");
      f.shuffle(seed);
      f.send("orders/O/release", System::erp, "{}");
      if (seed == 0) f.run();
      // It is parked for a moment if it overtakes the release.
      f.post("orders/O/confirm-operation", System::mes, order_floor::confirmation("C-1", "10", 60));
      f.confirm("C-2", "10", 40);
      BOOST_CHECK_EQUAL(f.stock("FIRST"), "0");
      BOOST_CHECK_EQUAL(f.stock("SECOND"), "200");
    }
}

BOOST_AUTO_TEST_CASE(a_posting_has_the_places_and_the_stock_type_of_the_lot) {
  order_floor f;
  f.receive("A", 150, R"(,"location":"STORE","erp_id":"0815")");
  f.receive("A", 100, R"(,"location":"WIP")");
  f.ok("materials/PUMP/set-inspection-plan", System::qms,
       R"({"plan":"IP","revision":"1","characteristics":[{"name":"look"}]})");
  f.start("");
  f.bind(System::erp);
  f.report("report-consumption", order_floor::consumption("G", "A", 200));
  const auto issue = posted(f);
  BOOST_CHECK_EQUAL(issue.movement->batch_erp_id, "0815");
  BOOST_REQUIRE_EQUAL(issue.movement->places.size(), 2u);
  BOOST_CHECK_EQUAL(issue.movement->places[1].location, "WIP");
  BOOST_CHECK_EQUAL(issue.movement->places[1].quantity.to_string(), "50");
  f.produce("P", 100, R"(,"stock":"unrestricted","expires":"2027-02-04T00:00:00Z")");
  const auto receipt = posted(f);
  BOOST_CHECK(f.lot("F").stock.at(0).type == batch::StockType::quality_inspection);
  BOOST_CHECK(receipt.movement->stock == batch::Into::quality_inspection);
  BOOST_CHECK(f.lot("F").expires.to_string().starts_with("2027-02-04"));
  BOOST_CHECK(receipt.movement->expires == f.lot("F").expires);
}

BOOST_AUTO_TEST_CASE(a_reversal_is_posted_under_its_own_date) {
  const std::string november =
      R"(,"occurred_at":"2026-11-20T08:00:00Z","posting_date":"2026-11-20")";
  const std::string december = R"(,"occurred_at":"2026-12-03T08:00:00Z"})";
  order_floor f;
  f.receive("A", 400);
  f.start(backflushed, one_operation);
  f.bind(System::erp);
  f.confirm("C", "10", 100, november);
  f.produce("P", 100, november);
  f.deliver_all();
  f.report("reverse-production", R"({"report":"P")" + december);
  BOOST_CHECK_EQUAL(posted(f).movement->posting_date, "2026-12-03");
  f.report("cancel-confirmation", R"({"confirmation":"C")" + december);
  BOOST_CHECK_EQUAL(posted(f).movement->posting_date, "2026-12-03");
  f.confirm("C-2", "10", 100, november);
  f.deliver_all();
  f.report("reverse-consumption", R"({"report":"C-2~1"})");
  BOOST_CHECK_EQUAL(posted(f).movement->posting_date, "2027-01-15");  // the floor's today
}

BOOST_AUTO_TEST_CASE(a_part_of_an_issue_is_returned_and_stays_linked) {
  order_floor f;
  f.receive("A", 500);
  f.start("");
  f.bind(System::erp);
  BOOST_CHECK_EQUAL(f.post("orders/O/return-consumption", System::mes, part("R-1", 50)).code,
                    "order.report_unknown");
  f.report("report-consumption", order_floor::consumption("G", "A", 400));
  f.produce("P", 100);
  f.deliver_all();
  f.report("return-consumption", part("R-1", 50));
  BOOST_CHECK_EQUAL(f.stock("A"), "150");
  f.report("return-consumption", part("R-2", 30, R"(,"location":"STORE")"));
  const auto back = posted(f);
  BOOST_CHECK_EQUAL(back.movement_type, "262");
  BOOST_CHECK_EQUAL(back.movement->quantity.to_string(), "30");
  BOOST_CHECK_EQUAL(back.movement->location, "STORE");
  BOOST_CHECK_EQUAL(f.consumed(), "320");
  BOOST_CHECK_EQUAL(f.the_order().inputs.at(0).quantity.to_string(), "320");
  BOOST_CHECK_EQUAL(f.the_order().postings_open, 0u);
  BOOST_CHECK_EQUAL(f.inputs(), "A");
  BOOST_CHECK_EQUAL(f.post("orders/O/return-consumption", System::mes, part("R-2", 31)).code,
                    "order.report_differs");
  BOOST_CHECK_EQUAL(f.post("orders/O/return-consumption", System::mes, part("R-3", 321)).code,
                    "order.return_too_large");
  f.report("report-consumption", order_floor::consumption("G", "A", 400));
  f.report("reverse-consumption", R"({"report":"G"})");
  BOOST_CHECK_EQUAL(posted(f).movement->quantity.to_string(), "320");
  BOOST_CHECK_EQUAL(f.stock("A"), "500");
  BOOST_CHECK_EQUAL(f.consumed(), "0");
}

BOOST_AUTO_TEST_CASE(simultaneous_returns_cannot_exceed_the_issue) {
  order_floor f;
  f.receive("A", 400);
  f.start("");
  f.report("report-consumption", order_floor::consumption("G", "A", 400));
  f.send("orders/O/return-consumption", System::mes, part("R-1", 300));
  const auto second = f.send("orders/O/return-consumption", System::mes, part("R-2", 300));
  f.run();
  BOOST_CHECK(f.answer_to(second).what != Outcome::accepted);
  BOOST_CHECK_EQUAL(f.stock("A"), "300");
  BOOST_CHECK_EQUAL(f.consumed(), "100");
}

BOOST_AUTO_TEST_CASE(a_return_names_the_units_that_come_back) {
  order_floor f;
  f.receive("A", 3, R"(,"serials":["S1","S2","S3"])");
  f.receive("B", 200);
  f.start("");
  f.report("report-consumption",
           order_floor::consumption("G", "A", 2, R"(,"serials":["S1","S2"])"));
  for (const std::string wrong : {"", R"(,"serials":["S3"])"})
    BOOST_CHECK_EQUAL(f.post("orders/O/return-consumption", System::mes, part("R", 1, wrong)).code,
                      "request.invalid");
  f.report("return-consumption", part("R", 1, R"(,"serials":["S2"])"));
  f.report("report-consumption", order_floor::consumption("G-2", "A", 1, R"(,"serials":["S2"])"));
  BOOST_CHECK_EQUAL(f.stock("A"), "1");
}

BOOST_AUTO_TEST_CASE(input_that_is_parked_or_under_way_stops_the_product) {
  const std::string unknown_operation = R"(,"operation":"99")";
  for (unsigned seed = 0; seed < 60; ++seed) BOOST_TEST_CONTEXT("seed " << seed) {
      order_floor f;
      f.receive("GOOD", 200);
      f.receive("A", 200, seed % 2 == 0 ? R"(,"stock":"quality_inspection")" : "");
      if (seed % 2 != 0) f.ok("batches/A/place-hold", System::qms, R"({"hold":"H","reason":"x"})");
      f.start("", one_operation);
      if (seed % 5 == 0) f.ok("orders/O/place-hold", System::qms, R"({"hold":"OH","reason":"x"})");
      bool produced = false;
      f.seen_step = [&](const auto&, const std::string& actor, const auto&) {
        if (actor == "batch/F") BOOST_REQUIRE(f.lot("F").allocatable.is_zero());
        if (actor != "order/O" || std::exchange(produced, true)) return;
        f.send("orders/O/report-production", System::mes, order_floor::production("P", 100));
      };
      f.shuffle(seed);
      f.post("orders/O/report-consumption", System::mes,
             order_floor::consumption("G", "A", 200, seed % 4 < 2 ? unknown_operation : ""));
      BOOST_CHECK_EQUAL(f.stock("F"), "100");
      BOOST_CHECK(!f.lot("F").holds.empty());
    }
}

BOOST_AUTO_TEST_CASE(new_fields_wait_for_the_upgrade) {
  order_floor f;
  f.rules["feature_level"] = "3";
  f.receive("A", 200);
  f.start("");
  const std::string seal = R"("components":[{"material":"SEAL","quantity":"1","unit":"EA",)";
  const std::vector<std::tuple<std::string, System, std::string>> commands{
      {"orders/N/create", System::erp,
       R"({"material":"PUMP","quantity":"1","unit":"EA",)" + seal + R"("batch":"A"}]})"},
      {"orders/O/change", System::erp, '{' + seal + R"("location":"WIP"}]})"},
      {"materials/VALVE/define", System::erp,
       R"({"revision":"A","base_unit":"EA",)" + seal + R"("location":"WIP"}]})"},
      {"orders/O/return-consumption", System::mes, part("R", 1)},
      {"orders/O/confirm-operation", System::mes,
       order_floor::confirmation("C", "10", 1, R"(,"issue_location":"WIP")")},
      {"orders/O/report-production", System::mes,
       order_floor::production("P", 1, R"(,"expires":"2030-01-01T00:00:00Z")")}};
  for (const auto& [path, by, json] : commands)
    BOOST_CHECK_MESSAGE(f.post(path, by, json).code == "command.unknown", path);
  BOOST_CHECK_EQUAL(f.post("materials/VALVE/define", System::erp,
                           R"({"revision":"A","base_unit":"EA",)" + seal + R"("batch":"A"}]})")
                        .code,
                    "request.invalid");
}
