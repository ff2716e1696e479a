// layer: actors
// A hold belongs to its stock: it follows moves, splits and returns, reaches what was made from
// unreleased stock, and ends only where its authority has decided.
#define BOOST_TEST_MODULE held_stock
#include <boost/test/unit_test.hpp>

#include "tests/support/lot_floor.hpp"

namespace {

using namespace millrace;
using millrace::testing::lot_floor;

const std::string to_cage = "'location':'DOCK','to_location':'CAGE','hold':'H'";

}  // namespace

BOOST_FIXTURE_TEST_CASE(a_held_quantity_stays_held_in_the_cage, lot_floor) {
  receive("L", 100, "'location':'DOCK'");
  hold("L", "H", amount(30));
  BOOST_TEST(move("L", "311", 30, to_cage, System::wms) == "command.not_owner");
  BOOST_TEST(move("L", "311", 30, to_cage) == "ok");
  BOOST_TEST(held("L") == "CAGE=30");
  BOOST_TEST(ship("L", 100) == "batch.held");
  BOOST_TEST(ship("L", 1, "'location':'CAGE'") == "batch.held");
  BOOST_TEST(move("L", "311", 1, "'location':'CAGE','to_location':'X'", System::wms) ==
             "batch.held");
  BOOST_TEST(outcome_of("batches/L/transfer-stock", System::wms,
                        amount(1, "'from_location':'CAGE','to_location':'X'")) == "batch.held");
  BOOST_TEST(move("L", "551", 30, "'location':'DOCK','hold':'H'") == "batch.short_stock");
  BOOST_TEST(ship("L", 60) == "ok");
  BOOST_TEST(stock("L") == "CAGE=30 DOCK=10");
  BOOST_TEST(move("L", "551", 20, "'hold':'H'") == "ok");
  BOOST_TEST(stock("L") == "CAGE=10 DOCK=10");
  BOOST_TEST(held("L") == "CAGE=10");
  release("L", "H");
  BOOST_TEST(free("L") == "20");
}

BOOST_AUTO_TEST_CASE(every_scope_follows_a_move_and_a_block) {
  for (const std::string scope :
       {"'quantity':'2','unit':'EA'", "'serials':['A','B']", "'location':'DOCK'"})
    BOOST_TEST_CONTEXT(scope) {
      lot_floor f;
      f.receive("L", 2, "'location':'DOCK','serials':['A','B']");
      f.receive("L", 1, "'location':'STORE','serials':['C']");
      f.hold("L", "H", scope);
      BOOST_TEST(f.move("L", "311", 2, to_cage) == "ok");
      BOOST_TEST(f.held("L") == "CAGE=2");
      BOOST_TEST(f.move("L", "344", 2, "'hold':'H'") == "ok");
      BOOST_TEST(f.held("L") == "CAGE:blocked=2");
      BOOST_TEST(f.move("L", "343", 1, {}, System::wms) == "batch.held");
      BOOST_TEST(f.move("L", "311", 2, "'to_location':'LAB','hold':'H'") == "ok");
      BOOST_TEST(f.stock("L") == "LAB:blocked=2 STORE=1");
      BOOST_TEST(f.free("L") == "1");
    }
}

BOOST_FIXTURE_TEST_CASE(a_move_under_a_hold_takes_the_named_stock_type_first, lot_floor) {
  receive("L", 2, "'location':'DOCK'");
  hold("L", "H", "'location':'DOCK'");
  BOOST_TEST(move("L", "344", 1, "'location':'DOCK','hold':'H'") == "ok");
  BOOST_TEST(move("L", "311", 1, to_cage + ",'stock':'blocked'") == "ok");
  BOOST_TEST(stock("L") == "CAGE:blocked=1 DOCK=1");
}

BOOST_FIXTURE_TEST_CASE(a_hold_is_blocked_in_several_steps, lot_floor) {
  receive("L", 88, "'location':'DOCK'");
  hold("L", "H", amount(30) + ",'type':'logistics'");
  for (const int part : {22, 2})
    BOOST_TEST(move("L", "344", part, "'hold':'H'", System::wms) == "ok");
  BOOST_TEST(held("L") == "DOCK:blocked=24 DOCK=6");
  BOOST_TEST(free("L") == "58");
  BOOST_TEST(outcome_of("batches/L/split", System::wms,
                        "'posting':'X','batch':'K','hold':'H'," + amount(30)) ==
             "batch.short_stock");
}

BOOST_FIXTURE_TEST_CASE(stock_of_a_parked_consumption_is_not_handed_out_again, lot_floor) {
  receive("L", 100);
  hold("L", "H", amount(30));
  order("O");
  BOOST_TEST(consume("O", "L", 60, "'stock':'blocked'") == "parked batch.not_released");
  BOOST_TEST(ship("L", 11) == "batch.held");
  BOOST_TEST(ship("L", 10) == "ok");
  receive("U", 2, "'serials':['A','B']");
  BOOST_TEST(consume("O", "U", 1, "'stock':'blocked','serials':['A']") ==
             "parked batch.not_released");
  BOOST_TEST(ship("U", 1, "'serials':['A']") == "batch.serials_mismatch");
}

BOOST_FIXTURE_TEST_CASE(a_hold_beyond_the_state_keeps_its_place, lot_floor) {
  receive("L", 1000, "'location':'DOCK'");
  for (int n = 0; n < 130; ++n) hold("L", "other-" + std::to_string(n), amount(1));
  hold("L", "H", amount(30));
  BOOST_TEST(move("L", "311", 30, to_cage) == "ok");
  BOOST_TEST(ship("L", 1, "'location':'CAGE'") == "batch.held");
  BOOST_TEST(free("L") == "840");
  release("L", "H");
  BOOST_TEST(ship("L", 30, "'location':'CAGE'") == "ok");
}

BOOST_AUTO_TEST_CASE(a_hold_goes_along_into_another_lot) {
  for (const std::string scope : {"'quantity':'30','unit':'EA'", "'location':'DOCK'"})
    for (const std::string command : {"split", "regrade", "transfer-plant"})
      BOOST_TEST_CONTEXT(scope << ' ' << command) {
        lot_floor f;
        f.receive("L", 70, "'location':'STORE'");
        f.receive("L", 30, "'location':'DOCK'");
        const bool regrade = command == "regrade";
        f.hold("L", "H", scope + (regrade ? "" : ",'type':'logistics'"));
        const auto authority = regrade ? System::qms : System::wms;
        const std::string more = command == "regrade" ? ",'material':'P'"
                                 : command == "split" ? ""
                                                      : ",'plant':'lyon'";
        const auto new_lot = [&]() -> const batch::StateT& {
          return f.state<batch::schema>("K", command == "transfer-plant" ? "lyon" : "hamburg");
        };
        f.ok("batches/L/" + command, authority,
             "'posting':'X','batch':'K','hold':'H'," + f.amount(30) + more);
        BOOST_TEST(actors::held_whole(new_lot()));
        BOOST_TEST(f.free("L") == "70");
        f.ok("batches/L/release-hold", authority, "'hold':'H','reason':'r'");
        BOOST_TEST(new_lot().allocatable.to_string() == "30");
        BOOST_TEST(f.status("H") == "released");
      }
}

BOOST_FIXTURE_TEST_CASE(a_held_location_leaves_the_stock_of_a_held_quantity, lot_floor) {
  receive("L", 100, "'location':'DOCK'");
  hold("L", "H", "'location':'DOCK','type':'logistics'");
  receive("L", 90, "'location':'CAGE','stock':'blocked'");
  hold("L", "Q", amount(50));
  hold("L", "R", amount(40));
  const auto split = [&](int quantity) {
    return outcome_of("batches/L/split", System::wms,
                      "'posting':'X','batch':'K','hold':'H'," + amount(quantity));
  };
  BOOST_TEST(split(11) == "batch.held");
  BOOST_TEST(split(10) == "ok");
}

BOOST_FIXTURE_TEST_CASE(stock_of_a_parked_consumption_does_not_cover_a_held_quantity, lot_floor) {
  receive("L", 10, "'location':'DOCK'");
  hold("L", "H", "'location':'DOCK','type':'logistics'");
  order("O");
  BOOST_TEST(consume("O", "L", 3) == "parked batch.held");
  hold("L", "Q", amount(2));
  const auto split = [&](int quantity) {
    return outcome_of("batches/L/split", System::wms,
                      "'posting':'X','batch':'K','hold':'H'," + amount(quantity));
  };
  BOOST_TEST(split(6) == "batch.held");
  BOOST_TEST(split(5) == "ok");
}

BOOST_FIXTURE_TEST_CASE(a_disposition_of_held_units_names_them, lot_floor) {
  receive("L", 3, "'serials':['A','B','C']");
  hold("L", "H", "'serials':['A','B']");
  BOOST_TEST(move("L", "551", 1, "'hold':'H'") == "batch.serials_mismatch");
  BOOST_TEST(move("L", "122", 2, "'hold':'H','document':'GR'") == "ok");
  BOOST_TEST(free("L") == "1");
  receive("L", 1, "'serials':['A']");
  BOOST_TEST(ship("L", 1, "'serials':['A']") == "batch.held");
  release("L", "H");
  BOOST_TEST(ship("L", 1, "'serials':['B']") == "batch.serials_mismatch");
}

BOOST_FIXTURE_TEST_CASE(reversed_scrap_is_held_again, lot_floor) {
  receive("L", 100);
  hold("L", "H", amount(30));
  ok("batches/L/post-movement", System::qms,
     "'posting':'X','movement':'551'," + amount(30, "'hold':'H'"));
  ok("batches/L/reverse-movement", System::wms, "'posting':'X','reason':'r'");
  BOOST_TEST(held("L") == ":blocked=30");
  BOOST_TEST(move("L", "343", 30, {}, System::wms) == "batch.held");
  BOOST_TEST(free("L") == "70");
}

BOOST_FIXTURE_TEST_CASE(scrap_that_is_reversed_after_the_release_gets_a_new_hold, lot_floor) {
  receive("L", 2, "'serials':['A','B']");
  hold("L", "H", "'serials':['A']");
  ok("batches/L/post-movement", System::qms,
     "'posting':'X','movement':'551'," + amount(1, "'hold':'H'"));
  release("L", "H");
  ok("batches/L/reverse-movement", System::wms, "'posting':'X','reason':'r'");
  BOOST_TEST(ship("L", 1, "'serials':['A']") == "batch.held");
  BOOST_TEST(move("L", "343", 1, {}, System::wms) == "batch.held");
  BOOST_TEST(ship("L", 1, "'serials':['B']") == "ok");
}

BOOST_FIXTURE_TEST_CASE(the_warehouse_splits_held_stock_but_does_not_move_it, lot_floor) {
  receive("L", 100);
  hold("L", "H", amount(30));
  ok("batches/L/post-movement", System::qms,
     "'posting':'X','movement':'311'," + amount(30, "'to_location':'CAGE','hold':'H'"));
  BOOST_TEST(outcome_of("batches/L/reverse-movement", System::wms, "'posting':'X','reason':'r'") ==
             "batch.held");
  const auto split = "'posting':'Y','batch':'K','hold':'H'," + amount(30);
  BOOST_TEST(outcome_of("batches/L/split", System::wms, split + ",'to_location':'DOCK'") ==
             "command.not_owner");
  ok("batches/L/split", System::wms, split);
  BOOST_TEST(held("K") == "CAGE=30");
  release("L", "H");
  ok("batches/L/reverse-movement", System::wms, "'posting':'Y','reason':'r'");
  BOOST_TEST(stock("L") == "=70 CAGE=30");
}

BOOST_FIXTURE_TEST_CASE(a_release_of_one_lot_leaves_its_regraded_stock_held, lot_floor) {
  receive("L", 100);
  hold("L", "H");
  ok("batches/L/regrade", System::qms,
     "'posting':'X','batch':'K','material':'P','hold':'H'," + amount(30));
  release("L", "H", true);
  BOOST_TEST(free("L") == "70");
  BOOST_TEST(ship("K", 1) == "batch.held");
  release("L", "H");
  BOOST_TEST(free("K") == "30");
}

BOOST_FIXTURE_TEST_CASE(a_release_of_one_lot_leaves_the_others_held, lot_floor) {
  receive("R", 100);
  make("F", "R", 40);
  make("G", "F", 10);
  hold("R", "H");
  BOOST_TEST(outcome_of("batches/F/release-hold", System::wms,
                        "'hold':'H','reason':'r','this_lot_only':true") == "command.not_owner");
  release("R", "H", true);
  BOOST_TEST(free("R") == "60");
  BOOST_TEST(ship("F", 1) == "batch.held");
  make("LATER", "R", 5);
  BOOST_TEST(free("LATER") == "5");
  release("F", "H", true);
  BOOST_TEST(free("F") == "30");
  BOOST_TEST(ship("G", 1) == "batch.held");
  BOOST_TEST(status("H") == "enforced");
  release("R", "H");
  BOOST_TEST(free("G") == "10");
  BOOST_TEST(status("H") == "released");
}

BOOST_AUTO_TEST_CASE(a_running_order_keeps_the_hold_after_the_rest_is_scrapped) {
  for (const std::string scope : {"", "'quantity':'60','unit':'EA'"}) BOOST_TEST_CONTEXT(scope) {
      lot_floor f;
      f.receive("R", 100);
      f.order("O");
      BOOST_TEST(f.consume("O", "R", 40) == "ok");
      f.hold("R", "H", scope);
      BOOST_TEST(f.move("R", "551", 60, "'hold':'H'") == "ok");
      f.produce("O", "F1", 10);
      f.release("R", "H", true);
      f.produce("O", "F2", 10);
      BOOST_TEST(f.free("F1") + f.free("F2") == "00");
    }
}

BOOST_FIXTURE_TEST_CASE(a_running_order_without_output_keeps_the_hold_open, lot_floor) {
  receive("R", 100);
  order("O");
  BOOST_TEST(consume("O", "R", 40) == "ok");
  hold("R", "H");
  release("R", "H", true);
  produce("O", "F", 10);
  BOOST_TEST(ship("F", 1) == "batch.held");
}

BOOST_FIXTURE_TEST_CASE(a_move_under_an_open_hold_is_not_reversed_with_other_stock, lot_floor) {
  receive("L", 10, "'location':'DOCK'");
  receive("L", 10, "'location':'CAGE'");
  hold("L", "H", amount(3));
  BOOST_TEST(outcome_of("batches/L/post-movement", System::qms,
                        amount(3, "'posting':'M','movement':'311'," + to_cage)) == "ok");
  BOOST_TEST(outcome_of("batches/L/reverse-movement", System::qms, "'posting':'M','reason':'r'") ==
             "batch.held");
  BOOST_TEST(held("L") == "CAGE=3");
}

BOOST_FIXTURE_TEST_CASE(a_move_under_a_released_hold_is_reversed_as_it_was, lot_floor) {
  receive("L", 10, "'location':'DOCK'");
  hold("L", "H");
  ok("batches/L/post-movement", System::qms,
     "'posting':'X','movement':'311'," + amount(6, to_cage));
  release("L", "H");
  ok("batches/L/reverse-movement", System::wms, "'posting':'X','reason':'r'");
  BOOST_TEST(stock("L") == "DOCK=10");
}

BOOST_FIXTURE_TEST_CASE(a_report_that_posts_after_the_decision_holds_its_product, lot_floor) {
  receive("R", 100);
  order("O");
  hold("R", "H");
  BOOST_TEST(consume("O", "R", 40) == "parked batch.held");
  BOOST_TEST(move("R", "551", 60, "'hold':'H'") == "ok");
  release("R", "H", true);
  BOOST_TEST(stock("R") == "");
  produce("O", "F", 40);
  BOOST_TEST(ship("F", 1) == "batch.held");
  release("R", "H");
  BOOST_TEST(free("F") == "40");
}

BOOST_FIXTURE_TEST_CASE(every_hold_that_was_open_at_the_use_reaches_a_later_output, lot_floor) {
  receive("R", 100);
  order("O");
  for (const auto* name : {"A", "B"}) hold("R", name);
  BOOST_TEST(consume("O", "R", 40) == "parked batch.held");
  for (const auto* name : {"A", "B"}) release("R", name, true);
  produce("O", "F", 40);
  release("R", "A");
  BOOST_TEST(ship("F", 1) == "batch.held");
  release("R", "B");
  BOOST_TEST(free("F") == "40");
}

BOOST_FIXTURE_TEST_CASE(a_report_that_waits_at_its_order_counts_as_a_use, lot_floor) {
  receive("R", 100);
  ok("orders/O/create", System::erp, "'material':'P'," + amount(1000));
  BOOST_TEST(consume("O", "R", 60).starts_with("parked order."));
  hold("R", "H", amount(30));
  BOOST_TEST(ship("R", 11) == "batch.held");
  BOOST_TEST(move("R", "551", 30, "'hold':'H'") == "ok");
  release("R", "H", true);
  ok("orders/O/release", System::erp, "");
  BOOST_TEST(stock("R") == "=10");
  produce("O", "F", 60);
  BOOST_TEST(ship("F", 1) == "batch.held");
  hold("R", "LATER", amount(4));
  BOOST_TEST(ship("R", 6) == "ok");
}

BOOST_AUTO_TEST_CASE(a_named_input_also_holds_the_by_products) {
  for (const bool reported_first : {true, false}) BOOST_TEST_CONTEXT(reported_first) {
      lot_floor f;
      f.receive("R", 100);
      f.order("O");
      const auto use = [&] { BOOST_TEST(f.consume("O", "R", 10, "'output_batch':'F'") == "ok"); };
      if (reported_first) use();
      f.produce("O", "F", 10);
      f.produce("O", "OTHER", 10);
      f.ok("orders/O/report-production", System::mes,
           "'report':'Y','batch':'Y','material':'M','use':'by_product'," + f.amount(2));
      if (!reported_first) use();
      f.hold("R", "H");
      BOOST_TEST(f.ship("Y", 1) == "batch.held");
      BOOST_TEST(f.ship("OTHER", 1) == "ok");
    }
}

BOOST_AUTO_TEST_CASE(a_by_product_is_linked_however_the_order_stores_its_lists) {
  for (const int outputs : {1, 30})
    for (const bool reported_first : {true, false})
      BOOST_TEST_CONTEXT(outputs << ' ' << reported_first) {
        lot_floor f;
        f.rules["work.page_size"] = "2";
        f.receive("R", 100);
        f.order("O");
        f.ok("orders/O/report-production", System::mes,
             "'report':'F','batch':'F','serials':['U']," + f.amount(1));
        for (int n = 1; n < outputs; ++n) f.produce("O", "F" + std::to_string(n), 1);
        const auto use = [&] {
          BOOST_TEST(f.consume("O", "R", 1, "'output_batch':'F','output_serials':['U']") == "ok");
        };
        if (reported_first) use();
        f.ok("orders/O/report-production", System::mes,
             "'report':'Y','batch':'Y','material':'M','use':'by_product'," + f.amount(2));
        if (!reported_first) use();
        if (!reported_first && outputs > 1) f.ok("orders/O/complete-technically", System::erp, "");
        f.hold("R", "H");
        BOOST_TEST(f.ship("Y", 1) == "batch.held");
      }
}

BOOST_FIXTURE_TEST_CASE(a_held_location_is_scrapped_beside_a_held_blocked_unit, lot_floor) {
  receive("L", 1, "'location':'CAGE','stock':'blocked','serials':['9']");
  receive("L", 2, "'location':'DOCK','serials':['1','2']");
  hold("L", "UNIT", "'serials':['9']");
  hold("L", "H", "'location':'DOCK'");
  BOOST_TEST(move("L", "551", 2, "'hold':'H','serials':['1','2']") == "ok");
}

BOOST_FIXTURE_TEST_CASE(an_input_whose_output_never_came_holds_the_other_outputs, lot_floor) {
  receive("R", 100);
  order("O");
  BOOST_TEST(consume("O", "R", 10, "'output_batch':'TYPO'") == "ok");
  produce("O", "F", 10);
  hold("R", "H");
  BOOST_TEST(free("F") == "10");
  ok("orders/O/complete-technically", System::erp, "");
  BOOST_TEST(ship("F", 1) == "batch.held");
}

BOOST_FIXTURE_TEST_CASE(a_request_leaves_the_stock_that_a_parked_report_has_used, lot_floor) {
  receive("L", 2, "'location':'STORE'");
  receive("L", 1, "'location':'DOCK'");
  ok("shipments/S/plan", System::wms,
     "'customer':'C','items':[{'item':'1','material':'M'," + amount(2) +
         "},{'item':'2','material':'M'," + amount(1) + "}]");
  ok("shipments/T/plan", System::wms,
     "'customer':'C','items':[{'item':'1','material':'M'," + amount(1) + "}]");
  ok("shipments/S/allocate", System::wms, "'item':'1','batch':'L'," + amount(2));
  ok("shipments/T/allocate", System::wms, "'item':'1','batch':'L'," + amount(1));
  order("O");
  BOOST_TEST(consume("O", "L", 1, "'location':'STORE'") == "parked batch.short_stock");
  ok("shipments/S/pick", System::wms, "'as_allocated':true");
  ok("shipments/S/ship", System::wms, "");
  ok("shipments/T/cancel", System::wms, "'reason':'short'");
  BOOST_TEST(stock("L") == "");
}

BOOST_FIXTURE_TEST_CASE(stock_that_missed_the_decision_returns_blocked, lot_floor) {
  receive("R", 100);
  order("O");
  ok("orders/O/report-consumption", System::mes,
     "'report':'C','material':'M','batch':'R'," + amount(40));
  hold("R", "H");
  BOOST_TEST(move("R", "551", 60, "'hold':'H'") == "ok");
  release("R", "H", true);
  ok("orders/O/reverse-consumption", System::mes, "'report':'C','reason':'unused'");
  BOOST_TEST(stock("R") == ":blocked=40");
}

BOOST_FIXTURE_TEST_CASE(splitting_off_held_stock_keeps_the_allocations, lot_floor) {
  receive("L", 100);
  hold("L", "H", amount(30) + ",'type':'logistics'");
  ok("shipments/S/plan", System::wms,
     "'customer':'C','items':[{'item':'1','material':'M'," + amount(70) + "}]");
  ok("shipments/S/allocate", System::wms, "'item':'1','batch':'L'," + amount(70));
  ok("batches/L/split", System::wms, "'posting':'X','batch':'K','hold':'H'," + amount(30));
  BOOST_TEST(lot("L").allocations.size() == 1u);
}

BOOST_FIXTURE_TEST_CASE(a_rework_order_takes_only_its_own_units, lot_floor) {
  receive("R", 2, "'serials':['A','B']");
  hold("R", "H");
  batch::AssignReworkT assign;
  assign.hold = "H";
  assign.order = "O";
  assign.quantity = decimal::from_units(1);
  assign.serials = {"A"};
  tell<batch::schema>("nonconformance/H", "R", assign);
  const auto kept = lot("R").holds.back().hold;
  BOOST_TEST(outcome_of("batches/R/regrade", System::qms,
                        "'posting':'X','batch':'K','material':'P','hold':'" + kept + "'," +
                            amount(1)) == "batch.held");
  order("O");
  BOOST_TEST(consume("O", "R", 1, "'serials':['B']") == "parked batch.held");
  produce("O", "F", 1);
  BOOST_TEST(ship("F", 1) == "batch.held");
}

BOOST_FIXTURE_TEST_CASE(a_report_that_posts_with_a_new_link_holds_nothing, lot_floor) {
  receive("R", 10, "'stock':'quality_inspection'");
  receive("F", 5);
  batch::LinkOutputT parked_at_order;
  parked_at_order.output = "R";
  parked_at_order.order = "O";
  parked_at_order.report = "C";
  parked_at_order.quantity = decimal::from_units(5);
  parked_at_order.judge = true;
  tell<batch::schema>("order/O", "R", parked_at_order);
  inspect("R", "accept");
  batch::ConsumeT used;
  used.order = "O";
  used.report = "C";
  used.quantity = decimal::from_units(5);
  used.unit = "EA";
  used.outputs = {"F"};
  tell<batch::schema>("order/O", "R", used);
  BOOST_TEST(stock("R") == "=5");
  BOOST_TEST(free("F") == "5");
}

BOOST_FIXTURE_TEST_CASE(a_unit_that_was_moved_under_a_quantity_hold_is_held, lot_floor) {
  receive("L", 3, "'location':'DOCK','serials':['A','B','C']");
  hold("L", "H", amount(1));
  BOOST_TEST(move("L", "311", 1, to_cage + ",'serials':['B']") == "ok");
  BOOST_TEST(ship("L", 1, "'serials':['B']") == "batch.held");
  BOOST_TEST(ship("L", 1, "'serials':['A']") == "ok");
  BOOST_TEST(move("L", "551", 1, "'hold':'H'") == "ok");
  release("L", "H");
  BOOST_TEST(ship("L", 1, "'serials':['B']") == "batch.serials_mismatch");
}

BOOST_FIXTURE_TEST_CASE(a_scrapped_unit_does_not_hold_products_of_other_units, lot_floor) {
  receive("R", 2, "'serials':['A','B']");
  order("O");
  BOOST_TEST(consume("O", "R", 1, "'serials':['A']") == "ok");
  hold("R", "H", "'serials':['B']");
  BOOST_TEST(move("R", "551", 1, "'hold':'H'") == "ok");
  release("R", "H", true);
  produce("O", "F", 1);
  BOOST_TEST(free("F") == "1");
}

BOOST_FIXTURE_TEST_CASE(recalled_goods_are_held_when_they_return_to_a_scrapped_lot, lot_floor) {
  receive("R", 100);
  BOOST_TEST(ship("R", 40) == "ok");
  hold("R", "H");
  BOOST_TEST(move("R", "551", 60, "'hold':'H'") == "ok");
  release("R", "H", true);
  receive("R", 10, "'stock':'returns'");
  BOOST_TEST(held("R") == ":returns=10");
  BOOST_TEST(status("H") == "enforced_with_escapes");
  release("R", "H");
  BOOST_TEST(status("H") == "released");
}

BOOST_FIXTURE_TEST_CASE(use_of_a_held_location_stops_the_product_while_the_order_parks_it,
                        lot_floor) {
  receive("R", 30, "'location':'DOCK'");
  receive("R", 70, "'location':'STORE'");
  hold("R", "H", "'location':'DOCK'");
  order("O");
  produce("O", "F", 10);
  ok("orders/O/complete-technically", System::erp, "");
  ok("orders/O/close", System::erp, "");
  BOOST_TEST(consume("O", "R", 10, "'location':'DOCK'") == "parked order.closed");
  BOOST_TEST(ship("F", 1) == "batch.held");
}

BOOST_FIXTURE_TEST_CASE(an_order_returns_stock_of_a_scrapped_lot_under_its_hold, lot_floor) {
  receive("R", 100);
  order("O");
  BOOST_TEST(consume("O", "R", 40) == "ok");
  const auto issue = "N-" + std::to_string(ids);
  hold("R", "H");
  BOOST_TEST(move("R", "551", 60, "'hold':'H'") == "ok");
  release("R", "H", true);
  ok("orders/O/return-consumption", System::mes,
     "'report':'B','consumption':'" + issue + "'," + amount(10));
  BOOST_TEST(move("R", "343", 10, {}, System::wms) == "batch.held");
}

BOOST_FIXTURE_TEST_CASE(a_late_report_of_scrapped_stock_holds_its_product, lot_floor) {
  receive("R", 100);
  hold("R", "H");
  BOOST_TEST(move("R", "551", 100, "'hold':'H'") == "ok");
  release("R", "H", true);
  BOOST_TEST(status("H") == "released");
  order("O");
  BOOST_TEST(consume("O", "R", 40) == "parked batch.short_stock");
  produce("O", "F", 40);
  BOOST_TEST(ship("F", 1) == "batch.held");
}

BOOST_FIXTURE_TEST_CASE(use_outside_a_concession_stops_the_product, lot_floor) {
  receive("R", 100, "'stock':'quality_inspection'");
  inspect("R", "conditional",
          "'concession':{'concession':'C','order':'O1','until':'2027-01-15T08:00:20Z'," +
              amount(20) + '}');
  order("O2");
  BOOST_TEST(consume("O2", "R", 50) == "parked batch.concession");
  produce("O2", "F", 50);
  BOOST_TEST(ship("F", 1) == "batch.held");
  for (int second = 0; second < 20; ++second) order(fresh_id());
  timer("batch/R", "concession");
  BOOST_TEST((lot("R").quality == batch::Quality::quarantine));
  BOOST_TEST(consume("O2", "R", 30) == "parked batch.concession");
  BOOST_TEST(parked("batch/R") == 2u);
  BOOST_TEST(stock("R") == "=100");
  BOOST_TEST(ship("F", 1) == "batch.held");
  order("O1");
  BOOST_TEST(consume("O1", "R", 15, "'occurred_at':'2027-01-15T08:00:19Z'") == "ok");
  BOOST_TEST(consume("O1", "R", 15, "'occurred_at':'2027-01-15T08:00:19Z'") ==
             "parked batch.concession");
}

BOOST_AUTO_TEST_CASE(a_product_of_inspection_stock_waits_for_the_decision) {
  for (std::size_t seed = 0; seed < 8; ++seed)
    for (const std::string decision : {"accept", "reject", "own"})
      BOOST_TEST_CONTEXT(seed << ' ' << decision) {
        lot_floor f;
        f.choose = [turn = seed](std::size_t n) mutable { return (turn = turn * 7 + 3) / 2 % n; };
        f.rules["work.page_size"] = "2";
        f.receive("R", 100, "'stock':'quality_inspection'");
        f.order("O");
        f.produce("O", "F1", 1);
        BOOST_TEST(f.consume("O", "R", 10) == "parked batch.not_released");
        BOOST_TEST(f.consume("O", "R", 10) == "parked batch.not_released");
        for (const auto* id : {"F2", "F3", "F4"}) f.produce("O", id, 1);
        for (const auto* id : {"F1", "F2", "F3", "F4"}) BOOST_TEST(f.free(id) == "0");
        if (decision == "own")
          f.release("F1", f.lot("F1").holds.at(0).hold);
        else
          f.inspect("R", decision);
        BOOST_TEST(f.free("F1") == (decision == "reject" ? "0" : "1"));
        BOOST_TEST(f.free("F4") == (decision == "accept" ? "1" : "0"));
      }
}

BOOST_FIXTURE_TEST_CASE(use_of_a_held_location_stops_the_product, lot_floor) {
  receive("R", 30, "'location':'DOCK'");
  receive("R", 70, "'location':'STORE'");
  hold("R", "H", "'location':'DOCK'");
  make("GOOD", "R", 10);
  BOOST_TEST(free("GOOD") == "10");
  order("O");
  BOOST_TEST(consume("O", "R", 10, "'location':'DOCK'") == "parked batch.held");
  produce("O", "F", 10);
  BOOST_TEST(ship("F", 1) == "batch.held");
  release("R", "H");
  BOOST_TEST(free("F") == "10");
}

BOOST_FIXTURE_TEST_CASE(a_later_receipt_under_test_does_not_stop_released_stock, lot_floor) {
  receive("R", 50);
  receive("R", 50, "'stock':'quality_inspection'");
  ok("inspections/I/create", System::qms, "'batch':'R'");
  make("F", "R", 50);
  BOOST_TEST(free("F") == "50");
}

BOOST_FIXTURE_TEST_CASE(a_rework_order_takes_the_held_stock, lot_floor) {
  receive("R", 50, "'stock':'quality_inspection','location':'DOCK'");
  inspect("R", "reject");
  hold("R", "H");
  batch::AssignReworkT assign;
  assign.hold = "H";
  assign.order = "O";
  assign.quantity = decimal::from_units(50);
  tell<batch::schema>("nonconformance/H", "R", assign);
  order("OTHER");
  BOOST_TEST(consume("OTHER", "R", 5) == "parked batch.held");
  order("O");
  BOOST_TEST(consume("O", "R", 20) == "ok");
  BOOST_TEST(consume("O", "R", 30) == "ok");
  produce("O", "F", 50);
  BOOST_TEST(stock("R") == "");
  BOOST_TEST(free("F") == "50");
  BOOST_TEST(lot("R").holds.size() == 2u);
}

BOOST_FIXTURE_TEST_CASE(a_hold_follows_a_unit_into_another_lot, lot_floor) {
  receive("A", 2, "'serials':['S1','S2']");
  BOOST_TEST(ship("A", 1, "'serials':['S1']") == "ok");
  hold("A", "H");
  receive("B", 2, "'serials':['S1','S4']");
  BOOST_TEST(ship("B", 1, "'serials':['S1']") == "batch.held");
  BOOST_TEST(outcome_of("batches/A/place-hold", System::qms,
                        "'hold':'H2','reason':'r','serials':['S4']") == "batch.serials_mismatch");
  BOOST_TEST(ship("B", 1, "'serials':['S4']") == "ok");
}

BOOST_FIXTURE_TEST_CASE(an_inherited_hold_on_units_lists_the_escapes_of_the_whole_lot, lot_floor) {
  receive("A", 2, "'serials':['S1','S2']");
  ok("batches/A/split", System::wms, "'posting':'X','batch':'B','serials':['S1']," + amount(1));
  receive("B", 1, "'serials':['S3']");
  BOOST_TEST(ship("B", 1, "'serials':['S3']") == "ok");
  hold("A", "H");
  BOOST_TEST(state<hold::schema>("H").escapes == 0u);
  hold("B", "H");
  BOOST_REQUIRE(state<hold::schema>("H").escapes == 1u);
  BOOST_TEST(state<hold::schema>("H").escaped[0].serials == std::vector<std::string>{"S3"});
}

BOOST_FIXTURE_TEST_CASE(a_split_under_one_hold_leaves_the_stock_of_another, lot_floor) {
  receive("L", 8);
  hold("L", "PART", amount(2));
  hold("L", "H");
  order("O");
  BOOST_TEST(consume("O", "L", 5) == "parked batch.held");
  const auto split = [&](int quantity) {
    return outcome_of("batches/L/split", System::wms,
                      "'posting':'" + fresh_id() + "','batch':'K','hold':'H'," + amount(quantity));
  };
  BOOST_TEST(split(2) == "batch.held");
  BOOST_TEST(split(1) == "ok");
}

BOOST_FIXTURE_TEST_CASE(a_disposal_leaves_the_stock_that_a_parked_consumption_used, lot_floor) {
  receive("L", 50, "'location':'STORE'");
  receive("L", 25, "'location':'DOCK'");
  hold("L", "H");
  order("O");
  BOOST_TEST(consume("O", "L", 40, "'location':'STORE'") == "parked batch.held");
  BOOST_TEST(move("L", "555", 35, "'hold':'H'") == "ok");
  BOOST_TEST(stock("L") == "STORE=40");
}

BOOST_FIXTURE_TEST_CASE(caged_stock_stays_while_another_quantity_needs_it, lot_floor) {
  receive("L", 10, "'location':'DOCK'");
  hold("L", "H", amount(6));
  BOOST_TEST(move("L", "311", 6, to_cage) == "ok");
  hold("L", "OTHER", amount(8));
  const auto split = [&](int quantity) {
    return outcome_of("batches/L/split", System::wms,
                      "'posting':'" + fresh_id() + "','batch':'K','hold':'H'," + amount(quantity));
  };
  BOOST_TEST(split(3) == "batch.held");
  BOOST_TEST(split(2) == "ok");
}

BOOST_FIXTURE_TEST_CASE(a_unit_belongs_to_its_lot_again_after_a_reversed_split, lot_floor) {
  receive("A", 1, "'serials':['S1']");
  ok("batches/A/split", System::wms, "'posting':'X','batch':'B','serials':['S1']," + amount(1));
  ok("batches/A/reverse-movement", System::wms, "'posting':'X','reason':'r'");
  BOOST_TEST(ship("A", 1, "'serials':['S1']") == "ok");
  receive("C", 1, "'serials':['S1']");
  hold("A", "H");
  BOOST_TEST(ship("C", 1, "'serials':['S1']") == "batch.held");
}

BOOST_FIXTURE_TEST_CASE(a_decided_location_comes_before_stock_without_one, testing::lot_floor) {
  receive("L", 5, "'stock':'quality_inspection'");
  receive("L", 5, "'stock':'quality_inspection','location':'DOCK'");
  inspect("L", "accept", "'quantities':[{'stock':'blocked','location':'DOCK'," + amount(2) + "}]");
  BOOST_TEST(stock("L") == "=5 DOCK:blocked=2 DOCK=3");
}

BOOST_FIXTURE_TEST_CASE(untested_stock_changes_plant_under_a_hold, testing::lot_floor) {
  const auto transfer = [&](const std::string& more) {
    return outcome_of("batches/L/transfer-plant", System::wms,
                      "'posting':'T','plant':'lyon'," + amount(10, more));
  };
  receive("L", 10, "'stock':'quality_inspection'");
  BOOST_TEST(transfer({}) == "batch.short_stock");
  hold("L", "H", "'type':'logistics'");
  inspect("L", "conditional", "'concession':{'concession':'C','reason':'r'}");
  BOOST_TEST(transfer("'hold':'H'") == "ok");
  here = "lyon";
  BOOST_TEST(held("L") == "=10");
  here = "hamburg";
  ok("batches/L/release-hold", System::wms, "'hold':'H','reason':'r'");
  here = "lyon";
  BOOST_TEST(free("L") == "10");
}
