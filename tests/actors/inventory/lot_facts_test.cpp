// layer: actors
// What has happened is recorded at the lot, also against its rules, and can be corrected.
#define BOOST_TEST_MODULE lot_facts
#include <boost/test/unit_test.hpp>

#include "cluster/feature_level.hpp"
#include "schemas/production/order_kind.hpp"
#include "tests/support/lot_floor.hpp"

namespace {

using namespace millrace;

struct fact_floor : testing::lot_floor {
  std::string depart(const std::string& id, int n, const std::string& more = {}) {
    return outcome_of("shipments/" + fresh_id() + "/report-departure", System::erp,
                      "'report':'D','customer':'C','lines':[{'item':'1','material':'M','batch':'" +
                          id + "'," + amount(n, more) + "}]");
  }
  std::string count(const std::string& id, int n, const std::string& more = {}) {
    return outcome_of("batches/" + id + "/adjust-stock", System::erp,
                      "'reason':'count','document':'D'," + amount(n, more));
  }
  std::string explain(const std::string& id, int n) {
    return outcome_of("batches/" + id + "/explain-difference", System::qms,
                      "'explanation':'" + fresh_id() + "','reason':'spilled'," + amount(n));
  }
  std::string made_from(const std::string& id, const std::string& inputs,
                        const std::string& more = {}) {
    return outcome_of("batches/" + id + "/made-from", System::erp,
                      "'report':'X','inputs':[" + inputs + ']' + (more.empty() ? "" : ',' + more));
  }
  static std::string input(const std::string& id, int n, const std::string& more = {}) {
    return "{'batch':'" + id + "'," + amount(n, more) + '}';
  }
  std::uint32_t escapes(const std::string& name) { return state<hold::schema>(name).escapes; }
};

}  // namespace

BOOST_FIXTURE_TEST_CASE(a_departure_of_held_stock_is_an_escape, fact_floor) {
  receive("L", 70, "'location':'STORE'");
  receive("L", 30, "'location':'DOCK'");
  hold("L", "PLACE", "'location':'DOCK'");
  BOOST_TEST(depart("L", 10) == "ok");
  BOOST_TEST(status("PLACE") == "enforced");
  BOOST_TEST(depart("L", 10, "'location':'DOCK'") == "ok");
  BOOST_TEST(status("PLACE") == "enforced_with_escapes");
  BOOST_TEST(stock("L") == "DOCK=20 STORE=60");
  hold("L", "ALL");
  BOOST_TEST(depart("L", 10) == "ok");
  BOOST_TEST(escapes("ALL") == 3u);
}

BOOST_FIXTURE_TEST_CASE(a_return_that_the_erp_has_booked_may_take_held_stock, fact_floor) {
  const auto send_back = [&](System from, int n, const std::string& location) {
    return outcome_of("batches/L/post-movement", from,
                      "'posting':'" + fresh_id() + "','movement':'122','document':'D'," +
                          amount(n, "'location':'" + location + "'"));
  };
  receive("L", 7, "'location':'STORE'");
  receive("L", 3, "'location':'DOCK'");
  hold("L", "PLACE", "'location':'DOCK'");
  BOOST_TEST(send_back(System::erp, 1, "DOCK") == "batch.held");
  BOOST_TEST(send_back(System::wms, 1, "*") == "batch.short_stock");
  BOOST_TEST(send_back(System::erp, 11, "*") == "batch.short_stock");
  BOOST_TEST(send_back(System::erp, 8, "*") == "ok");
  BOOST_TEST(stock("L") == "DOCK=2");
  BOOST_TEST(state<batch::schema>("L").holds.at(0).lost.to_string() == "1");
}

BOOST_FIXTURE_TEST_CASE(every_hold_of_many_learns_of_an_escape, fact_floor) {
  rules["work.page_size"] = "7";
  receive("L", 10);
  for (int n = 0; n < 131; ++n) hold("L", "H" + std::to_string(n));
  BOOST_TEST(depart("L", 1) == "ok");
  for (int n = 0; n < 131; ++n) BOOST_TEST(escapes("H" + std::to_string(n)) == 1u);
}

BOOST_FIXTURE_TEST_CASE(a_departure_before_the_usage_decision_is_an_exception, fact_floor) {
  receive("L", 10, "'stock':'quality_inspection'");
  BOOST_TEST(depart("L", 4) == "parked batch.not_released");
  BOOST_TEST(stock("L") == ":quality_inspection=6");
  inspect("L", "accept");
  BOOST_TEST(parked("batch/L") == 0u);
  BOOST_TEST(stock("L") == "=6");
}

BOOST_FIXTURE_TEST_CASE(a_departure_beyond_the_stock_takes_the_rest_later, fact_floor) {
  receive("L", 10);
  BOOST_TEST(depart("L", 12) == "parked batch.short_stock");
  BOOST_TEST(stock("L") == "");
  receive("L", 5);
  BOOST_TEST(stock("L") == "=3");
  BOOST_TEST(parked("batch/L") == 0u);
  const auto left = rows<batch::ShippedRowT>("batch/L", "shipped");
  BOOST_TEST_REQUIRE(left.size() == 1u);
  BOOST_TEST(left[0].quantity.to_string() == "12");
  BOOST_TEST(lot("L").shipped.to_string() == "12");
}

BOOST_FIXTURE_TEST_CASE(a_departure_waits_for_the_stock_of_its_location, fact_floor) {
  receive("L", 10, "'location':'DOCK'");
  BOOST_TEST(depart("L", 2, "'location':'LINE'") == "parked batch.short_stock");
  receive("L", 10, "'location':'LINE'");
  BOOST_TEST(stock("L") == "DOCK=10 LINE=8");
}

BOOST_FIXTURE_TEST_CASE(a_unit_that_left_before_its_receipt_stays_gone, fact_floor) {
  receive("L", 1, "'serials':['A']");
  BOOST_TEST(ship("L", 1, "'serials':['A']") == "ok");
  BOOST_TEST(depart("L", 1, "'serials':['B']") == "parked batch.short_stock");
  receive("L", 2, "'serials':['B','C']");
  BOOST_TEST(ship("L", 1, "'serials':['B']") == "batch.serials_mismatch");
}

BOOST_FIXTURE_TEST_CASE(made_from_consumes_links_and_can_be_reversed, fact_floor) {
  receive("A", 10, "'expires':'2027-02-01T00:00:00Z'");
  receive("B", 10);
  hold("B", "H");
  const auto inputs = input("A", 4) + ',' + input("B", 3, "'already_issued':true");
  for (int repeat = 0; repeat < 2; ++repeat)
    BOOST_TEST(made_from("OUT", inputs, "'material':'M'," + amount(7)) == "ok");
  BOOST_TEST(made_from("OUT", input("A", 5)) == "batch.posting_differs");
  BOOST_TEST(stock("A") + stock("B") + stock("OUT") == "=6=10=7");
  BOOST_TEST(lot("OUT").expires.to_string() == lot("A").expires.to_string());
  BOOST_TEST(ship("OUT", 1) == "batch.held");
  release("B", "H");
  BOOST_TEST(ship("OUT", 1) == "ok");
  BOOST_TEST(outcome_of("batches/OUT/reverse-made-from", System::erp,
                        "'report':'X','reason':'r'") == "batch.short_stock");
  ok("batches/OUT/made-from", System::erp, "'report':'Y','inputs':[" + input("B", 7) + ']');
  ok("batches/OUT/reverse-made-from", System::erp, "'report':'X','reason':'r'");
  BOOST_TEST(stock("A") == "=10");
  hold("A", "H2");
  BOOST_TEST(free("OUT") == "6");
}

BOOST_FIXTURE_TEST_CASE(a_reversed_made_from_takes_its_stock_back, fact_floor) {
  receive("A", 100);
  BOOST_TEST(made_from("OUT", input("A", 40), "'material':'P'," + amount(40)) == "ok");
  ok("batches/OUT/reverse-made-from", System::wms, "'report':'X','reason':'r'");
  BOOST_TEST(stock("A") + stock("OUT") == "=100");
}

BOOST_FIXTURE_TEST_CASE(a_held_unit_under_the_wrong_lot_number_keeps_its_hold, fact_floor) {
  receive("A", 2, "'serials':['1','2']");
  receive("Z", 2, "'serials':['8','9']");
  hold("Z", "H");
  BOOST_TEST(depart("A", 1, "'serials':['9']") == "parked batch.serials_mismatch");
  BOOST_TEST(escapes("H") == 1u);
  order("O");
  BOOST_TEST(consume("O", "A", 1, "'serials':['8']") == "parked batch.serials_mismatch");
  produce("O", "F", 1);
  BOOST_TEST(ship("F", 1) == "batch.held");
  BOOST_TEST(parked("batch/A") == 2u);
}

BOOST_FIXTURE_TEST_CASE(a_unit_that_is_reported_twice_is_not_revived, fact_floor) {
  receive("L", 3, "'serials':['1','2','3']");
  BOOST_TEST(depart("L", 1, "'serials':['1']") == "ok");
  const auto first = "shipments/N-" + std::to_string(ids);
  BOOST_TEST(depart("L", 1, "'serials':['1']") == "parked batch.serials_mismatch");
  ok("shipments/N-" + std::to_string(ids) + "/reverse", System::wms, "'reason':'r'");
  BOOST_TEST(stock("L") == "=2");
  BOOST_TEST(parked("batch/L") == 0u);
  BOOST_TEST(ship("L", 1, "'serials':['1']") == "batch.serials_mismatch");
  receive("RETURNS", 1, "'serials':['1']");
  BOOST_TEST(outcome_of(first + "/reverse", System::wms, "'reason':'r'") == "batch.serial_exists");
}

BOOST_FIXTURE_TEST_CASE(held_stock_that_a_count_finds_elsewhere_is_held_there, fact_floor) {
  receive("L", 100, "'location':'STORE'");
  hold("L", "H", amount(30));
  BOOST_TEST(move("L", "311", 30, "'to_location':'CAGE','hold':'H'") == "ok");
  BOOST_TEST(count("L", -30, "'location':'CAGE'") == "ok");
  BOOST_TEST(count("L", 30, "'location':'DOCK'") == "ok");
  BOOST_TEST(held("L") == "DOCK=30");
}

BOOST_FIXTURE_TEST_CASE(an_expired_input_that_was_already_issued_stops_the_product, fact_floor) {
  receive("A", 10, "'expires':'2020-01-01T00:00:00Z'");
  receive("OUT", 4);
  BOOST_TEST(made_from("OUT", input("A", 4, "'already_issued':true")) == "ok");
  BOOST_TEST(ship("OUT", 1) == "batch.held");
}

BOOST_FIXTURE_TEST_CASE(a_second_sender_is_matched_only_with_the_same_goods, fact_floor) {
  const auto report = [&](const std::string& shipment, System by, const std::string& id,
                          const std::string& customer, const std::string& line) {
    return outcome_of("shipments/" + shipment + "/report-departure", by,
                      "'report':'" + id + "','customer':'" + customer + "','lines':[" + line + ']');
  };
  receive("A", 100);
  BOOST_TEST(report("S", System::wms, "D", "C", input("A", 10)) == "ok");
  BOOST_TEST(report("S", System::erp, "E0", "OTHER", input("A", 7)) == "shipment.report_differs");
  for (const auto* id : {"E1", "E1", "E2", "E3"})
    BOOST_TEST(report("S", System::erp, id, "C", input("A", 10)) == "ok");
  BOOST_TEST(stock("A") == "=70");
  ok("shipments/S/reverse", System::wms, "'reason':'r'");
  BOOST_TEST(report("S", System::wms, "D2", "C", input("A", 10)) == "ok");
  BOOST_TEST(report("S", System::erp, "E4", "C", input("A", 10)) == "ok");
  BOOST_TEST(stock("A") == "=90");
  receive("U", 4, "'serials':['1','2','3','4']");
  BOOST_TEST(report("T", System::wms, "D", "C", input("U", 2, "'serials':['1','2']")) == "ok");
  BOOST_TEST(report("T", System::erp, "E", "C", input("U", 2, "'serials':['3','4']")) == "ok");
  BOOST_TEST(stock("U") == "");
}

BOOST_FIXTURE_TEST_CASE(a_held_unit_has_left_when_no_stock_remains_for_it, fact_floor) {
  receive("A", 3, "'serials':['1','2','3']");
  hold("A", "H", "'serials':['1']");
  BOOST_TEST(ship("A", 2) == "ok");
  BOOST_TEST(depart("A", 1, "'serials':['2']") == "ok");
  BOOST_TEST(status("H") == "enforced_with_escapes");
}

BOOST_FIXTURE_TEST_CASE(stock_of_a_scrapped_lot_is_held_wherever_it_turns_up, fact_floor) {
  receive("A", 3, "'serials':['1','2','3']");
  BOOST_TEST(depart("A", 1, "'serials':['1']") == "ok");
  hold("A", "H");
  BOOST_TEST(move("A", "551", 2, "'hold':'H'") == "ok");
  release("A", "H", true);
  receive("RETURNS", 1, "'serials':['1']");
  BOOST_TEST(ship("RETURNS", 1) == "batch.held");
  BOOST_TEST(count("A", 1) == "ok");
  BOOST_TEST(ship("A", 1) == "batch.held");
}

BOOST_FIXTURE_TEST_CASE(a_restricted_lot_gains_no_unrestricted_stock, fact_floor) {
  receive("L", 40, "'stock':'blocked'");
  ok("batches/L/set-restriction", System::qms, "'restricted':true,'reason':'r'");
  ok("batches/L/transfer-stock", System::wms, amount(40, "'from_stock':'blocked'"));
  BOOST_TEST(count("L", 5) == "ok");
  BOOST_TEST(stock("L") == ":restricted=45");
}

BOOST_FIXTURE_TEST_CASE(a_repeated_receipt_with_other_units_or_stock_is_rejected, fact_floor) {
  receive("L", 2, "'receipt':'R','serials':['1','2']");
  for (const std::string other : {"'serials':['1','9']", "'stock':'blocked'"})
    BOOST_TEST(outcome_of("batches/L/receive", System::erp,
                          "'material':'M','receipt':'R'," + amount(2, other)) ==
               "batch.receipt_differs");
}

BOOST_FIXTURE_TEST_CASE(made_from_waits_for_a_lot_that_comes_later, fact_floor) {
  BOOST_TEST(made_from("OUT", input("A", 4)) == "parked batch.report_unknown");
  receive("OUT", 4);
  BOOST_TEST(ship("OUT", 1) == "batch.genealogy_pending");
  receive("A", 10, "'stock':'quality_inspection'");
  BOOST_TEST(ship("OUT", 1) == "batch.held");
  inspect("A", "accept");
  BOOST_TEST(stock("A") == "=6");
  BOOST_TEST(ship("OUT", 1) == "ok");
}

BOOST_FIXTURE_TEST_CASE(a_mistyped_input_can_be_taken_back, fact_floor) {
  receive("OUT", 4);
  BOOST_TEST(made_from("OUT", input("OUT", 4)) == "request.invalid");
  BOOST_TEST(made_from("OUT", input("TYPO", 4)) == "parked batch.unknown");
  ok("batches/OUT/reverse-made-from", System::erp, "'report':'X','reason':'r'");
  BOOST_TEST(free("OUT") == "4");
}

BOOST_FIXTURE_TEST_CASE(a_reversal_may_precede_its_report_if_it_says_so, fact_floor) {
  receive("A", 10);
  receive("OUT", 4);
  const auto reverse = [&](const std::string& more) {
    return outcome_of("batches/OUT/reverse-made-from", System::erp,
                      "'report':'X','reason':'r'" + more);
  };
  BOOST_TEST(reverse("") == "batch.report_unknown");
  rules[std::string(level_rule)] = "4";
  BOOST_TEST(reverse(",'may_precede':true") == "batch.report_unknown");
  rules.erase(std::string(level_rule));
  BOOST_TEST(reverse(",'may_precede':true") == "ok");
  BOOST_TEST(made_from("OUT", input("A", 4)) == "batch.posting_differs");
  BOOST_TEST(stock("A") + stock("OUT") == "=10=4");
}

BOOST_FIXTURE_TEST_CASE(a_count_revokes_what_is_no_longer_there, fact_floor) {
  receive("L", 100, "'location':'STORE'");
  ok("shipments/S/plan", System::wms,
     "'customer':'C','items':[{'item':'1','material':'M'," + amount(40) + "}]");
  ok("shipments/S/allocate", System::wms, "'item':'1','batch':'L'," + amount(40));
  BOOST_TEST(count("L", -101) == "batch.short_stock");
  BOOST_TEST(count("L", -70, "'location':'STORE','expected':'99'") == "batch.quantities_mismatch");
  BOOST_TEST(count("L", -70) == "ok");
  BOOST_TEST(lot("L").allocations.empty());
  BOOST_TEST(free("L") == "30");
}

BOOST_FIXTURE_TEST_CASE(the_erp_counts_held_stock_as_blocked, fact_floor) {
  receive("L", 10);
  hold("L", "H");
  BOOST_TEST(count("L", -2, "'stock':'blocked'") == "ok");
  BOOST_TEST(stock("L") == "=8");
}

BOOST_FIXTURE_TEST_CASE(a_counted_out_unit_is_gone_until_it_is_found, fact_floor) {
  receive("L", 2, "'serials':['A','B']");
  BOOST_TEST(count("L", -1, "'serials':['Z']") == "batch.serials_mismatch");
  BOOST_TEST(count("L", -1, "'serials':['A']") == "ok");
  BOOST_TEST(ship("L", 1, "'serials':['A']") == "batch.serials_mismatch");
  BOOST_TEST(count("L", 1, "'serials':['A']") == "ok");
  BOOST_TEST(ship("L", 1, "'serials':['A']") == "ok");
}

BOOST_FIXTURE_TEST_CASE(a_scrapped_unit_that_turns_up_is_held, fact_floor) {
  receive("L", 3, "'serials':['A','B','C']");
  hold("L", "H", "'serials':['A','B']");
  BOOST_TEST(move("L", "551", 2, "'hold':'H'") == "ok");
  release("L", "H");
  BOOST_TEST(count("L", 1, "'serials':['A']") == "ok");
  BOOST_TEST(ship("L", 1, "'serials':['A']") == "batch.held");
  BOOST_TEST(free("L") == "1");
  receive("K", 2, "'serials':['B','D']");
  BOOST_TEST(ship("K", 1, "'serials':['B']") == "batch.held");
  BOOST_TEST(ship("K", 1, "'serials':['D']") == "ok");
}

BOOST_FIXTURE_TEST_CASE(a_departure_after_a_parked_use_can_take_held_stock, fact_floor) {
  receive("L", 50);
  order("O");
  BOOST_TEST(consume("O", "L", 10, "'stock':'blocked'") == "parked batch.not_released");
  hold("L", "H", amount(38));
  BOOST_TEST(depart("L", 2) == "ok");
  BOOST_TEST(escapes("H") == 0u);
  BOOST_TEST(depart("L", 1) == "ok");
  BOOST_TEST(escapes("H") == 1u);
}

BOOST_FIXTURE_TEST_CASE(an_explanation_covers_only_what_is_missing, fact_floor) {
  receive("L", 100);
  BOOST_TEST(count("L", -10) == "ok");
  BOOST_TEST(explain("L", 11) == "batch.quantity_range");
  BOOST_TEST(explain("L", 10) == "ok");
  BOOST_TEST(count("L", 6) == "ok");
  BOOST_TEST(count("L", -6) == "ok");
  BOOST_TEST(lot("L").counted.to_string() == "-10");
  BOOST_TEST(lot("L").destroyed.to_string() == "4");
}

BOOST_FIXTURE_TEST_CASE(a_receipt_is_reversed_once_and_only_while_it_is_there, fact_floor) {
  receive("L", 10, "'receipt':'R1'");
  receive("L", 5, "'receipt':'R2','location':'DOCK'");
  for (int repeat = 0; repeat < 2; ++repeat)
    ok("batches/L/reverse-receipt", System::wms, "'receipt':'R2','reason':'r'");
  BOOST_TEST(stock("L") == "=10");
  BOOST_TEST(outcome_of("batches/L/receive", System::wms,
                        "'material':'M'," + amount(5, "'receipt':'R2'")) ==
             "batch.receipt_differs");
  BOOST_TEST(ship("L", 1) == "ok");
  BOOST_TEST(outcome_of("batches/L/reverse-receipt", System::wms, "'receipt':'R1','reason':'r'") ==
             "batch.short_stock");
}

BOOST_FIXTURE_TEST_CASE(a_reversed_receipt_leaves_blocked_stock_blocked, fact_floor) {
  receive("L", 10, "'receipt':'R1','location':'DOCK','stock':'blocked'");
  receive("L", 10, "'receipt':'R2','location':'DOCK'");
  BOOST_TEST(move("L", "311", 10, "'location':'DOCK','to_location':'STORE'") == "ok");
  ok("batches/L/reverse-receipt", System::wms, "'receipt':'R2','reason':'r'");
  BOOST_TEST(stock("L") == "DOCK:blocked=10");
}

BOOST_FIXTURE_TEST_CASE(a_remainder_merges_back_into_its_parent, fact_floor) {
  receive("L", 100);
  make("F", "L", 10);
  ok("batches/L/split", System::wms, "'posting':'1','batch':'K'," + amount(30));
  ok("batches/K/merge", System::wms, "'posting':'2','batch':'L'," + amount(20));
  BOOST_TEST(free("L") == "80");
  hold("K", "H");
  BOOST_TEST(free("L") == "0");
  release("K", "H");
  BOOST_TEST(free("L") == "80");
  BOOST_TEST(status("H") == "released");
}

BOOST_FIXTURE_TEST_CASE(a_merge_is_not_reversed_once_the_mixture_was_used, fact_floor) {
  receive("A", 100);
  receive("B", 10);
  ok("batches/A/merge", System::wms, "'posting':'1','batch':'B'," + amount(40));
  make("F", "B", 30);
  receive("B", 30);
  BOOST_TEST(outcome_of("batches/A/reverse-movement", System::wms, "'posting':'1','reason':'r'") ==
             "batch.has_outputs");
  hold("A", "H");
  BOOST_TEST(ship("F", 1) == "batch.held");
}

BOOST_FIXTURE_TEST_CASE(a_new_lot_number_does_not_move_the_stock, fact_floor) {
  receive("L", 10, "'location':'DOCK'");
  ok("batches/L/split", System::wms, "'posting':'1','batch':'K'," + amount(4));
  BOOST_TEST(stock("K") == "DOCK=4");
}

BOOST_FIXTURE_TEST_CASE(new_commands_wait_for_the_upgrade, fact_floor) {
  rules["feature_level"] = "3";
  receive("L", 10, "'receipt':'R1','location':'DOCK'");
  hold("L", "H", amount(3));
  BOOST_TEST(made_from("OUT", input("L", 4)) == "command.unknown");
  BOOST_TEST(explain("L", 1) == "command.unknown");
  BOOST_TEST(move("L", "311", 3, "'location':'DOCK','to_location':'CAGE','hold':'H'") == "ok");
  BOOST_TEST(lot("L").holds.at(0).places.empty());
  BOOST_TEST(free("L") == "7");
}

BOOST_AUTO_TEST_CASE(stock_that_a_held_location_loses_is_held_where_it_turns_up) {
  for (const std::string how : {"loss first", "gain first", "return"}) BOOST_TEST_CONTEXT(how) {
      fact_floor f;
      f.receive("L", 10, "'location':'B'");
      f.receive("L", 7, "'location':'STORE'");
      f.hold("L", "H", "'location':'B'");
      if (how == "gain first") BOOST_TEST(f.count("L", 4, "'location':'C'") == "ok");
      BOOST_TEST((how == "return" ? f.depart("L", 4, "'location':'B'")
                                  : f.count("L", -4, "'location':'B'")) == "ok");
      if (how == "loss first") BOOST_TEST(f.count("L", 4, "'location':'C'") == "ok");
      if (how == "return") f.receive("L", 4, "'location':'C','stock':'returns'");
      BOOST_TEST(f.held("L") == (how == "return" ? "B=6 C:returns=4" : "B=6 C=4"));
      BOOST_TEST(f.free("L") == "7");
      f.release("L", "H");
      BOOST_TEST(f.lot("L").holds.empty());
    }
}

BOOST_FIXTURE_TEST_CASE(a_late_consumption_posts_less_the_return_that_others_have_used,
                        fact_floor) {
  receive("L", 11);
  order("O");
  BOOST_TEST(ship("L", 10) == "ok");
  BOOST_TEST(outcome_of("orders/O/report-consumption", System::mes,
                        "'report':'R','material':'M','batch':'L'," + amount(5)) ==
             "parked batch.short_stock");
  static_cast<void>(outcome_of("orders/O/return-consumption", System::mes,
                               "'report':'B','consumption':'R'," + amount(4)));
  ok("batches/L/set-reference", System::erp, "'erp_id':'X'");  // in place of the retry's timer
  BOOST_TEST(stock("L") == "");
  BOOST_TEST(lot("L").consumed.to_string() == "1");
  BOOST_TEST(state<order::schema>("O").components.at(0).consumed.to_string() == "1");
  BOOST_TEST(state<order::schema>("O").movements_open == 0u);
}

BOOST_FIXTURE_TEST_CASE(a_later_receipt_does_not_release_the_product_of_blocked_stock, fact_floor) {
  receive("L", 10, "'stock':'blocked'");
  order("O");
  BOOST_TEST(consume("O", "L", 5, "'occurred_at':'2020-01-01T00:00:00Z'") != "ok");
  produce("O", "F", 5);
  receive("L", 10);
  BOOST_TEST(ship("F", 1) == "batch.held");
}

BOOST_AUTO_TEST_CASE(a_later_receipt_does_not_replace_the_stock_of_a_held_location) {
  for (const bool scrapped : {false, true}) BOOST_TEST_CONTEXT(scrapped) {
      fact_floor f;
      f.receive("L", 10, "'location':'A'");
      f.hold("L", "H", "'location':'A'");
      f.order("O");
      BOOST_TEST(f.consume("O", "L", 4, "'occurred_at':'2020-01-01T00:00:00Z'") ==
                 "parked batch.held");
      f.produce("O", "F", 4);
      if (scrapped) BOOST_TEST(f.move("L", "551", 10, "'hold':'H'") == "ok");
      f.receive("L", 20, "'location':'B'");
      BOOST_TEST(f.ship("F", 1) == "batch.held");
      if (!scrapped) BOOST_TEST(f.stock("L") == "A=10 B=20");
    }
}

BOOST_AUTO_TEST_CASE(a_hold_on_a_quantity_may_mean_blocked_stock_or_returns) {
  for (const std::string type : {"blocked", "returns"}) BOOST_TEST_CONTEXT(type) {
      fact_floor f;
      f.receive("L", 60, "'location':'A'");
      f.receive("L", 45, "'location':'CAGE','stock':'" + type + "'");
      f.hold("L", "H", f.amount(40));
      const auto unblock = [&](int quantity) {
        return f.outcome_of(
            "batches/L/transfer-stock", System::wms,
            f.amount(quantity,
                     "'from_location':'CAGE','to_location':'A','from_stock':'" + type + "'"));
      };
      BOOST_TEST(unblock(6) == "batch.held");
      BOOST_TEST(unblock(5) == "ok");
      if (type == "blocked") BOOST_TEST(f.move("L", "343", 1, {}, System::wms) == "batch.held");
      BOOST_TEST(f.outcome_of("batches/L/split", System::wms,
                              f.amount(1, "'posting':'X','batch':'K','stock':'" + type + "'")) ==
                 "batch.held");
      BOOST_TEST(f.depart("L", 1, "'location':'CAGE'") == "parked batch.not_released");
      BOOST_TEST(f.state<hold::schema>("H").escapes == 1u);
    }
}

BOOST_FIXTURE_TEST_CASE(a_held_quantity_that_left_the_cage_is_held_when_it_returns, fact_floor) {
  receive("L", 20, "'location':'A'");
  hold("L", "H", amount(6));
  BOOST_TEST(move("L", "311", 6, "'location':'A','to_location':'Q','hold':'H'") == "ok");
  BOOST_TEST(depart("L", 6, "'location':'Q'") == "ok");
  receive("L", 6, "'location':'RET','stock':'returns'");
  BOOST_TEST(held("L") == "RET:returns=6");
  BOOST_TEST(free("L") == "14");
}
