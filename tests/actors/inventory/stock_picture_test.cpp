// layer: actors
// Which stock a movement takes, and what follows when that stock may be unfit.
#define BOOST_TEST_MODULE stock_picture
#include <boost/test/unit_test.hpp>

#include <random>

#include "tests/support/lot_floor.hpp"

namespace {

using namespace millrace;

struct picture_floor : testing::lot_floor {
  std::string count(int n, const std::string& more = "'location':'A'") {
    return outcome_of("batches/L/adjust-stock", System::erp,
                      "'reason':'count','document':'I'," + amount(n, more));
  }
  std::string depart(int n, const std::string& more) {
    return outcome_of(
        "shipments/GONE/report-departure", System::wms,
        "'report':'D','customer':'C','lines':[{'batch':'L'," + amount(n, more) + "}]");
  }
  std::string decide(const std::string& members) {
    return outcome_of("inspections/I/decide-usage", System::qms, members);
  }

  /// Unrestricted stock at A and B, perhaps with blocked stock, holds and a parked consumption.
  void arrange(unsigned seed) {
    std::mt19937 random(seed);
    const auto up_to = [&](unsigned n) { return static_cast<int>(random() % n) + 1; };
    const auto place = [&] { return up_to(2) == 1 ? "'location':'A'" : "'location':'B'"; };
    receive("L", 10, "'location':'A'");
    receive("L", 10, "'location':'B'");
    if (up_to(3) == 1) receive("L", up_to(8), "'location':'C','stock':'blocked'");
    for (int i = up_to(3); i > 1; --i) {
      const auto name = "H" + std::to_string(i);
      const auto scope = up_to(8);
      hold("L", name, scope == 1 ? "" : scope < 4 ? place() : amount(up_to(9)));
      if (scope > 5) move("L", "311", 1, "'to_location':'CAGE','hold':'" + name + "'," + place());
    }
    if (up_to(3) != 1) return;
    order("O");
    consume("O", "L", up_to(12), "'location':'NOWHERE'");
  }
  bool has_escape() {
    return std::ranges::any_of(lot("L").holds, [&](const auto& one) {
      return status(one.hold) == "enforced_with_escapes";
    });
  }
};

}  // namespace

BOOST_AUTO_TEST_CASE(a_request_is_held_exactly_when_the_same_fact_is_an_escape) {
  int held = 0, free = 0;
  for (unsigned seed = 0; seed < 150; ++seed) {
    picture_floor asked, told;
    asked.arrange(seed);
    told.arrange(seed);
    const int quantity = static_cast<int>(seed % 8) + 1;
    const std::string place = seed % 3 == 0 ? "" : "'location':'A'";
    const auto outcome = asked.ship("L", quantity, place);
    BOOST_TEST(told.depart(quantity, place) == "ok", "seed " << seed);
    BOOST_TEST((outcome == "batch.held") == told.has_escape(), "seed " << seed << ' ' << outcome);
    ++(outcome == "ok" ? free : held);
  }
  BOOST_TEST(std::min(held, free) > 20);
}

BOOST_FIXTURE_TEST_CASE(a_movement_takes_the_stock_type_that_it_names, picture_floor) {
  receive("L", 12);
  receive("L", 8, "'stock':'returns'");
  BOOST_TEST(move("L", "555", 2, "'stock':'returns'") == "request.invalid");
  BOOST_TEST(move("L", "344", 2, "'stock':'returns'") == "request.invalid");
  BOOST_TEST(move("L", "551", 3, "'stock':'returns'") == "ok");
  BOOST_TEST(move("L", "457", 1) == "ok");
  hold("L", "H");
  BOOST_TEST(move("L", "551", 4, "'stock':'returns','hold':'H'") == "ok");
  BOOST_TEST(stock("L") == ":quality_inspection=1 =12");
  release("L", "H");
  BOOST_TEST(move("L", "344", 2, "'stock':'blocked'") == "ok");  // the target is no mistake
}

BOOST_FIXTURE_TEST_CASE(a_surplus_after_held_stock_was_scrapped_is_held, picture_floor) {
  receive("L", 50, "'location':'A'");
  make("P1", "L", 5);
  BOOST_TEST(count(1) == "ok");
  BOOST_TEST(free("L") == "46");
  hold("L", "H", amount(10));
  BOOST_TEST(move("L", "551", 10, "'hold':'H'") == "ok");
  release("L", "H");
  BOOST_TEST(count(-4) == "ok");
  BOOST_TEST(count(3) == "ok");  // the pieces that the last count missed
  BOOST_TEST(free("L") == "35");
  BOOST_TEST(count(10, "'location':'B','write_off':'scrap'") == "ok");
  BOOST_TEST(held("L") == "B=10");
  BOOST_TEST(lot("L").holds.at(0).hold.starts_with("surplus-"));
  BOOST_TEST(free("P1") == "5");
}

BOOST_FIXTURE_TEST_CASE(a_decision_that_keeps_stock_back_names_its_failed_units, picture_floor) {
  receive("L", 3, "'stock':'quality_inspection','serials':['A','B','C']");
  ok("inspections/I/create", System::qms, "'batch':'L','characteristics':[{'name':'look'}]");
  ok("inspections/I/record-result", System::qms,
     "'characteristic':'look','verdict':'fail','serial':'B'");
  const auto parts = [](const std::string& freed, const std::string& kept) {
    return "'decision':'conditional','quantities':[{'stock':'unrestricted'," + amount(2, freed) +
           "},{'stock':'blocked'," + amount(1, kept) + "}]";
  };
  BOOST_TEST(decide(parts("'serials':['A','C']", "")) == "request.invalid");
  BOOST_TEST(decide(parts("", "")) == "request.invalid");
  BOOST_TEST(decide(parts("", "'serials':['C']")) == "request.invalid");
  BOOST_TEST(decide(parts("", "'serials':['B']")) == "ok");
  BOOST_TEST(ship("L", 1, "'serials':['B']") == "batch.held");
  BOOST_TEST(ship("L", 1, "'serials':['A']") == "ok");
}

BOOST_FIXTURE_TEST_CASE(an_acceptance_cannot_drop_a_concession, picture_floor) {
  receive("L", 3, "'stock':'quality_inspection'");
  ok("inspections/I/create", System::qms,
     "'batch':'L','characteristics':[{'name':'look','optional':true}]");
  BOOST_TEST(decide("'decision':'accept','concession':{'concession':'C','customer':'K'}") ==
             "request.invalid");
}
