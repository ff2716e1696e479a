// layer: actors
// A hold parks the reversal of a production. The lot then lists stock that was never made.
#define BOOST_TEST_MODULE parked_reversals
#include <boost/test/unit_test.hpp>

#include "tests/support/lot_floor.hpp"

namespace {

using namespace millrace;

/// Lot F lists 10 at WRONG, whose reversal is parked, and has 10 at LINE.
struct reversal_floor : testing::lot_floor {
  void misbook(const std::string& type, const std::string& scope) {
    order("O");
    const auto report = [&](const std::string& id, const std::string& place) {
      ok("orders/O/report-production", System::mes,
         "'report':'" + id + "','batch':'F','stock':'" + type + "'," + amount(10, place));
    };
    report("WRONG", "'location':'WRONG'");
    report("RIGHT", "'location':'LINE'");
    hold("F", "H", scope);
    BOOST_TEST(outcome_of("orders/O/reverse-production", System::mes,
                          "'report':'WRONG','reason':'r'") == "parked batch.held");
  }
};

}  // namespace

BOOST_FIXTURE_TEST_CASE(an_inspection_of_a_part_decides_on_the_stock_that_exists, reversal_floor) {
  misbook("quality_inspection", {});
  ok("inspections/I/create", System::qms,
     "'batch':'F','characteristics':[{'name':'look','optional':true}]," + amount(10));
  ok("inspections/I/decide-usage", System::qms, "'decision':'accept'");
  BOOST_TEST(stock("F") == "LINE=10 WRONG:quality_inspection=10");
  release("F", "H");
  BOOST_TEST(stock("F") == "LINE=10");
}

BOOST_FIXTURE_TEST_CASE(such_stock_does_not_stand_in_for_a_held_quantity, reversal_floor) {
  misbook("unrestricted", amount(6));
  BOOST_TEST(ship("F", 5) == "batch.held");
  BOOST_TEST(ship("F", 3) == "ok");
  BOOST_TEST(stock("F") == "LINE=7 WRONG=10");
  ok("shipments/S/report-departure", System::wms,
     "'report':'D','customer':'C','lines':[{'batch':'F','location':'LINE'," + amount(2) + "}]");
  BOOST_TEST(status("H") == "enforced_with_escapes");
}
