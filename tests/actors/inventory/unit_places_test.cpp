// layer: actors
// A named unit is taken from where it is, and not at all if the stock there is held or not
// released.
#define BOOST_TEST_MODULE unit_places
#include <boost/test/unit_test.hpp>

#include "tests/support/lot_floor.hpp"

namespace {

using namespace millrace;

struct unit_floor : testing::lot_floor {
  unit_floor() {
    receive("L", 2, "'location':'A','serials':['1','2']");
    receive("L", 2, "'location':'B','serials':['3','4']");
  }
  std::string count(const std::string& id, int n, const std::string& unit) {
    return outcome_of("batches/" + id + "/adjust-stock", System::erp,
                      "'reason':'count','document':'D','serials':['" + unit + "']," + amount(n));
  }
  std::string depart(int n, const std::string& more = {}) {
    return outcome_of(
        "shipments/" + fresh_id() + "/report-departure", System::wms,
        "'report':'D','customer':'C','lines':[{'batch':'L'," + amount(n, more) + "}]");
  }
};

}  // namespace

BOOST_FIXTURE_TEST_CASE(a_unit_leaves_from_its_own_location, unit_floor) {
  BOOST_TEST(ship("L", 1, "'serials':['3']") == "ok");
  BOOST_TEST(stock("L") == "A=2 B=1");
  BOOST_TEST(move("L", "311", 1, "'serials':['4'],'to_location':'C'", System::wms) == "ok");
  BOOST_TEST(stock("L") == "A=2 C=1");
  BOOST_TEST(depart(1, "'serials':['4']") == "ok");
  BOOST_TEST(stock("L") == "A=2");
}

BOOST_FIXTURE_TEST_CASE(a_unit_at_a_held_location_does_not_leave_unnoticed, unit_floor) {
  hold("L", "H", "'location':'B'");
  for (const std::string from : {"", ",'location':'A'"})
    BOOST_TEST(ship("L", 1, "'serials':['3']" + from) == "batch.held");
  BOOST_TEST(ship("L", 2, "'serials':['1','3']") == "batch.held");
  BOOST_TEST(ship("L", 1, "'serials':['1']") == "ok");
  BOOST_TEST(depart(1, "'serials':['3']") == "ok");
  BOOST_TEST(status("H") == "enforced_with_escapes");
  order("O");
  BOOST_TEST(consume("O", "L", 1, "'serials':['4']") == "parked batch.held");
  produce("O", "F", 1);
  BOOST_TEST(ship("F", 1) == "batch.held");
}

BOOST_AUTO_TEST_CASE(a_hold_on_a_location_revokes_the_allocations_there) {
  for (const std::string taken : {"'serials':['3']", "'location':'B'"}) BOOST_TEST_CONTEXT(taken) {
      unit_floor f;
      f.ok("shipments/S/plan", System::wms,
           "'customer':'C','items':[{'item':'1','material':'M'," + f.amount(1) + "}]");
      f.ok("shipments/S/allocate", System::wms, "'item':'1','batch':'L'," + f.amount(1, taken));
      f.hold("L", "H", "'location':'B'");
      BOOST_TEST(f.lot("L").allocations.empty());
    }
}

BOOST_AUTO_TEST_CASE(a_unit_that_is_not_unrestricted_does_not_ship_in_place_of_another) {
  for (const std::string type : {"blocked", "returns"}) BOOST_TEST_CONTEXT(type) {
      unit_floor f;
      f.receive("L", 1, "'serials':['5'],'stock':'" + type + "'");
      BOOST_TEST(f.ship("L", 1, "'serials':['5']") == "batch.not_released");
      f.ok("batches/L/transfer-stock", System::wms,
           f.amount(1, "'from_stock':'" + type + "','to_stock':'unrestricted'"));
      BOOST_TEST(f.ship("L", 1, "'serials':['5']") == "ok");
    }
}

BOOST_FIXTURE_TEST_CASE(after_an_unnamed_move_the_sender_has_to_name_the_location, unit_floor) {
  ok("batches/L/transfer-stock", System::wms, amount(1, "'from_location':'A','to_location':'B'"));
  hold("L", "H", "'location':'B'");
  BOOST_TEST(ship("L", 1, "'serials':['1']") == "batch.held");
  BOOST_TEST(ship("L", 1, "'serials':['1'],'location':'A'") == "ok");
}

BOOST_FIXTURE_TEST_CASE(a_held_unit_that_is_counted_into_another_lot_stays_held, unit_floor) {
  receive("K", 1, "'serials':['9']");
  hold("L", "H", "'serials':['1']");
  BOOST_TEST(count("L", -1, "1") == "ok");
  BOOST_TEST(count("K", 1, "1") == "ok");
  BOOST_TEST(ship("K", 1, "'serials':['1']") == "batch.held");
  BOOST_TEST(ship("K", 1, "'serials':['9']") == "ok");
}

BOOST_FIXTURE_TEST_CASE(a_disposition_leaves_the_blocked_stock_of_other_units, unit_floor) {
  BOOST_TEST(move("L", "344", 1, "'serials':['1']", System::wms) == "ok");
  hold("L", "H", "'serials':['2','3','4']");
  BOOST_TEST(move("L", "555", 2, "'serials':['2','3'],'hold':'H'") == "ok");
  BOOST_TEST(stock("L") == "A:blocked=1 B=1");
  batch::AssignReworkT assign;
  assign.hold = "H";
  assign.order = "O";
  assign.quantity = decimal::from_units(1);
  tell<batch::schema>("nonconformance/H", "L", assign);
  order("O");
  BOOST_TEST(consume("O", "L", 1, "'serials':['4']") == "ok");
  BOOST_TEST(stock("L") == "A:blocked=1");
}

BOOST_AUTO_TEST_CASE(a_disposition_after_a_usage_decision_leaves_other_blocked_units) {
  testing::lot_floor f;
  f.receive("L", 4, "'location':'A','serials':['1','2','3','4'],'stock':'quality_inspection'");
  f.inspect("L", "accept");
  BOOST_TEST(f.move("L", "344", 1, "'serials':['1']", System::wms) == "ok");
  f.hold("L", "H", "'serials':['2']");
  BOOST_TEST(f.move("L", "555", 1, "'serials':['2'],'hold':'H'") == "ok");
  BOOST_TEST(f.stock("L") == "A:blocked=1 A=2");
}

BOOST_FIXTURE_TEST_CASE(a_unit_that_was_blocked_without_its_name_is_taken_as_blocked, unit_floor) {
  BOOST_TEST(move("L", "344", 1, "'location':'A'", System::wms) == "ok");
  hold("L", "H", "'serials':['2']");
  BOOST_TEST(move("L", "555", 1, "'serials':['2'],'hold':'H'") == "ok");
  BOOST_TEST(stock("L") == "A=1 B=2");
}

BOOST_FIXTURE_TEST_CASE(a_unit_that_left_under_another_number_can_return_once, unit_floor) {
  const auto comes_back = [&](const std::string& receipt) {
    return outcome_of("batches/L/receive", System::wms,
                      "'material':'M','stock':'returns','serials':['3'],'receipt':'" + receipt +
                          "'," + amount(1));
  };
  BOOST_TEST(depart(2, "'serials':['1','2']") == "ok");
  BOOST_TEST(comes_back("WRONG") == "ok");
  BOOST_TEST(stock("L") == ":returns=1 B=2");
  BOOST_TEST(ship("L", 1, "'serials':['3']") == "batch.not_released");
  BOOST_TEST(comes_back("AGAIN") == "batch.serial_exists");
  ok("batches/L/reverse-receipt", System::wms, "'receipt':'WRONG','serials':['3'],'reason':'r'");
  BOOST_TEST(ship("L", 1, "'serials':['3']") == "ok");
}

BOOST_FIXTURE_TEST_CASE(a_hold_on_the_booked_unit_keeps_stock_after_such_a_return, unit_floor) {
  BOOST_TEST(depart(1, "'serials':['1']") == "ok");
  hold("L", "H", "'serials':['1']");
  BOOST_TEST(free("L") == "3");
  receive("L", 1, "'stock':'returns','serials':['3']");
  BOOST_TEST(free("L") == "2");
  // The count that puts the lot's list of units right.
  BOOST_TEST(count("L", 1, "1") == "ok");
  ok("batches/L/adjust-stock", System::erp, "'reason':'count','document':'D'," + amount(-1));
  BOOST_TEST(ship("L", 1, "'serials':['1']") == "batch.held");
  release("L", "H");
  BOOST_TEST(ship("L", 1, "'serials':['1']") == "ok");
}

BOOST_FIXTURE_TEST_CASE(a_unit_that_left_without_its_number_can_return, unit_floor) {
  const auto comes_back = [&](const std::string& unit) {
    return outcome_of("batches/L/receive", System::wms,
                      "'material':'M','stock':'returns','serials':['" + unit + "']," + amount(1));
  };
  BOOST_TEST(comes_back("1") == "batch.serial_exists");
  BOOST_TEST(depart(1) == "ok");
  BOOST_TEST(comes_back("1") == "ok");
  BOOST_TEST(comes_back("2") == "batch.serial_exists");
}
