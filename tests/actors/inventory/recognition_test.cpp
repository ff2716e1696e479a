// layer: actors
// When what an order has made counts as inventory: by the rule in force when it is reported, seen
// in its event, and until then it is granted to nobody.
#define BOOST_TEST_MODULE recognition
#include <boost/test/unit_test.hpp>

#include "actors/inventory/stock.hpp"
#include "schemas/production/order_kind.hpp"
#include "schemas/production/production_confirmation_kind.hpp"
#include "tests/support/floor_double.hpp"

namespace {

using namespace millrace;
using namespace millrace::testing;
using batch::Recognition;

/// An order for ten pumps, released; its ERP is bound.
struct shop {
  floor_double f;

  explicit shop(std::string rule) {
    f.bound = 1u << static_cast<unsigned>(System::erp);
    f.rules["inventory.recognised_at"] = std::move(rule);
    ok("hamburg/commission", System::ops, R"({"region":"eu","time_zone":"Europe/Berlin"})");
    ok("materials/PUMP/define", System::erp,
       R"({"revision":"A","base_unit":"EA","routing":[{"operation":"0010"}]})");
    ok("orders/42/create", System::erp, R"({"material":"PUMP","quantity":"10","unit":"EA"})");
    ok("orders/42/release", System::erp, "{}");
    deliver_all();
  }
  void ok(const std::string& path, System by, const std::string& json) {
    const auto out = f.post(path, by, json);
    BOOST_CHECK_MESSAGE(out.what == engine::Outcome::accepted, path << ": " << out.code);
  }
  void deliver_all() {
    while (!f.outbox.empty()) f.deliver(engine::DeliveryEnd::acknowledged, "490");
  }
  void make(const std::string& report, const std::string& quantity) {
    ok("orders/42/report-production", System::mes,
       R"({"report":")" + report + R"(","batch":"P-1","quantity":")" + quantity +
           R"(","unit":"EA"})");
  }
  void confirm(const std::string& id, bool final) {
    ok("orders/42/confirm-operation", System::mes,
       R"({"confirmation":")" + id + R"(","operation":"0010","yield":"4","final":)" +
           (final ? "true}" : "false}"));
  }
  std::string ship(const std::string& shipment) {
    return f
        .post("shipments/" + shipment + "/plan", System::wms,
              R"({"customer":"C-1","items":[{"item":"1","material":"PUMP","quantity":"1",)"
              R"("unit":"EA"}]})")
        .code;
  }
  const batch::StateT& lot() { return f.state<batch::schema>("P-1"); }
  /// "<allocatable> of <there>".
  std::string free() {
    return lot().allocatable.to_string() + " of " + actors::stock_total(lot()).to_string();
  }
  std::string blocker() {
    const auto all = actors::availability_of(lot()).blockers;
    return all.empty() ? ""
                       : all.front().code + ' ' + all.front().by + ' ' + all.front().who_can_clear;
  }
};

}  // namespace

BOOST_AUTO_TEST_CASE(by_default_it_counts_with_the_report) {
  shop s("production_report");
  s.make("R-1", "4");
  BOOST_CHECK_EQUAL(s.free(), "4 of 4");
  BOOST_CHECK_EQUAL(s.f.outbox.size(), 1u);  // the goods receipt
}

BOOST_AUTO_TEST_CASE(with_the_final_confirmation_lot_and_erp_get_it_then) {
  shop s("final_confirmation");
  s.make("R-1", "4");
  s.confirm("C-1", false);
  BOOST_CHECK_EQUAL(s.free(), "0 of 4");
  BOOST_CHECK_EQUAL(s.blocker(), "batch.not_recognised order/42 mes");
  BOOST_CHECK(s.f.state<order::schema>("42").outputs.at(0).unrecognised);
  BOOST_CHECK_EQUAL(s.f.outbox.size(), 1u);  // the confirmation, no goods receipt
  s.deliver_all();
  s.confirm("C-2", true);
  BOOST_CHECK_EQUAL(s.free(), "4 of 4");
  BOOST_CHECK(!s.f.state<order::schema>("42").outputs.at(0).unrecognised);
  BOOST_CHECK_EQUAL(s.f.outbox.size(), 2u);  // both
  s.deliver_all();
  BOOST_CHECK_EQUAL(s.f.state<order::schema>("42").postings_open, 0u);
  s.make("R-2", "2");  // there is nothing left to wait for
  BOOST_CHECK_EQUAL(s.free(), "6 of 6");
  BOOST_CHECK(s.f.faults.empty());
}

BOOST_AUTO_TEST_CASE(an_order_that_is_technically_completed_has_nothing_to_wait_for) {
  shop s("final_confirmation");
  s.make("R-1", "4");
  s.ok("orders/42/complete-technically", System::erp, "{}");
  BOOST_CHECK_EQUAL(s.free(), "4 of 4");
  BOOST_CHECK_EQUAL(s.f.outbox.size(), 1u);
}

BOOST_AUTO_TEST_CASE(with_the_goods_receipt_each_report_counts_when_the_erp_has_posted_it) {
  shop s("goods_receipt");
  s.make("R-1", "4");
  s.make("R-2", "3");
  BOOST_CHECK_EQUAL(s.free(), "0 of 7");
  BOOST_CHECK_EQUAL(s.blocker(), "batch.not_recognised order/42 erp");
  s.f.deliver(engine::DeliveryEnd::acknowledged, "490");
  BOOST_CHECK_EQUAL(s.free(), "4 of 7");
  // What is taken back had not counted, and takes nothing from what has.
  s.ok("orders/42/reverse-production", System::mes, R"({"report":"R-2","reason":"miscounted"})");
  BOOST_CHECK_EQUAL(s.free(), "4 of 4");
  s.deliver_all();
  BOOST_CHECK_EQUAL(s.free(), "4 of 4");
  BOOST_CHECK(s.lot().unrecognised.empty());
  BOOST_CHECK(s.f.faults.empty());
}

BOOST_AUTO_TEST_CASE(a_receipt_that_the_erp_books_by_hand_counts) {
  shop s("goods_receipt");
  s.make("R-1", "4");
  s.f.deliver(engine::DeliveryEnd::dead);
  BOOST_CHECK_EQUAL(s.free(), "0 of 4");
  s.ok("production-confirmations/42/cancel", System::erp,
       R"({"kind":"production","report":"R-1","reason":"booked by hand"})");
  BOOST_CHECK_EQUAL(s.free(), "4 of 4");
}

BOOST_AUTO_TEST_CASE(consumption_and_movements_wait_for_it_as_well) {
  shop s("goods_receipt");
  s.make("R-1", "4");
  s.ok("materials/STATION/define", System::erp, R"({"revision":"A","base_unit":"EA"})");
  s.ok("orders/43/create", System::erp, R"({"material":"STATION","quantity":"1","unit":"EA"})");
  s.ok("orders/43/release", System::erp, "{}");
  BOOST_CHECK_EQUAL(s.f.post("orders/43/report-consumption", System::mes,
                             R"({"report":"G-1","material":"PUMP","batch":"P-1","quantity":"1",)"
                             R"("unit":"EA"})")
                        .code,
                    "batch.not_recognised");
  BOOST_CHECK_EQUAL(s.f.post("batches/P-1/transfer-stock", System::wms,
                             R"({"quantity":"1","unit":"EA","to_location":"HALL"})")
                        .code,
                    "batch.not_recognised");
  BOOST_CHECK_EQUAL(s.f.post("batches/P-1/post-movement", System::wms,
                             R"({"posting":"M-1","movement":"551","quantity":"1","unit":"EA"})")
                        .code,
                    "batch.not_recognised");
  s.deliver_all();
  BOOST_CHECK_EQUAL(s.free(), "3 of 3");  // the consumption has posted itself
}

BOOST_AUTO_TEST_CASE(with_the_usage_decision_inspection_stock_does_not_count) {
  shop s("usage_decision");
  s.ok("materials/PUMP/set-inspection-plan", System::qms,
       R"({"plan":"IP-1","revision":"1","characteristics":[{"name":"pressure"}]})");
  s.make("R-1", "4");
  std::vector<actors::stock_line> lines;
  actors::add_stock_lines("P-1", s.lot(), {}, lines);
  BOOST_CHECK_EQUAL(actors::sum_of(lines).unrecognised.to_string(), "4");
  s.ok("inspections/IL-1/create", System::qms, R"({"batch":"P-1"})");
  s.ok("inspections/IL-1/record-result", System::qms,
       R"({"characteristic":"pressure","verdict":"pass"})");
  s.ok("inspections/IL-1/decide-usage", System::qms, R"({"decision":"accept","reason":"fine"})");
  lines.clear();
  actors::add_stock_lines("P-1", s.lot(), {}, lines);
  BOOST_CHECK_EQUAL(actors::sum_of(lines).unrecognised.to_string(), "0");
  BOOST_CHECK_EQUAL(s.free(), "4 of 4");
}

BOOST_AUTO_TEST_CASE(a_changed_rule_holds_for_what_is_reported_from_then_on) {
  shop s("final_confirmation");
  s.make("R-1", "4");
  s.f.rules["inventory.recognised_at"] = "production_report";
  s.make("R-2", "3");
  BOOST_CHECK_EQUAL(s.free(), "3 of 7");
  const auto reports = s.f.rows<order::ProductionRowT>("order/42", "productions");
  BOOST_REQUIRE_EQUAL(reports.size(), 2u);
  BOOST_CHECK(reports[0].movement->recognised_at == Recognition::final_confirmation);
  BOOST_CHECK(reports[1].movement->recognised_at == Recognition::production_report);
}

BOOST_AUTO_TEST_CASE(shipments_are_not_given_what_does_not_count) {
  shop s("final_confirmation");
  s.make("R-1", "4");
  s.ship("S-1");
  BOOST_CHECK(s.lot().allocations.empty());
}
