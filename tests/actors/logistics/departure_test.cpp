// layer: actors
// Departures as facts and their reversal, between a shipment, its lots and their holds.
#define BOOST_TEST_MODULE departure
#include <boost/test/unit_test.hpp>

#include <numeric>
#include <random>

#include "actors/inventory/stock.hpp"
#include "cluster/feature_level.hpp"
#include "schemas/logistics/shipment_kind.hpp"
#include "schemas/quality/hold_kind.hpp"
#include "tests/support/floor_double.hpp"

namespace {

using namespace millrace;
namespace goods = millrace::shipment;
using engine::Outcome;

const std::string long_ago = R"({"occurred_at":"2020-01-02T03:04:05Z"})";

struct dock : testing::floor_double {
  dock() {
    bound = 1u << static_cast<unsigned>(System::erp);
    must("materials/M/define", System::erp, R"({"revision":"A","base_unit":"EA"})");
    receive("A", 100);
  }
  void must(const std::string& path, System by, const std::string& body = "{}") {
    BOOST_REQUIRE_EQUAL(path + post(path, by, body).code, path);
  }
  static std::string amount(int quantity) {
    return R"("unit":"EA","quantity":")" + std::to_string(quantity) + '"';
  }
  void receive(const std::string& lot, int quantity, const std::string& more = {}) {
    must("batches/" + lot + "/receive", System::erp,
         R"({"material":"M",)" + amount(quantity) + more + '}');
  }
  void plan(int quantity) {
    must("shipments/S/plan", System::wms,
         R"({"customer":"C","items":[{"item":"10","material":"M",)" + amount(quantity) + "}]}");
  }
  void allocate(const std::string& lot, int quantity, const std::string& more = {}) {
    must("shipments/S/allocate", System::wms,
         R"({"item":"10","batch":")" + lot + "\"," + amount(quantity) + more + '}');
  }
  void pick(const std::string& lot, int quantity, const std::string& more = {}) {
    plan(quantity);
    allocate(lot, quantity, more);
    must("shipments/S/pick", System::wms);
  }
  void hold(const std::string& lot) {
    must("batches/" + lot + "/place-hold", System::qms, R"({"hold":"H","reason":"cracks"})");
  }
  static std::string departure(const std::string& lot, int quantity, const std::string& id = "D") {
    return R"({"report":")" + id + R"(","customer":"C","lines":[{"batch":")" + lot + "\"," +
           amount(quantity) + "}]}";
  }
  outcome report(System by, const std::string& body) {
    return post("shipments/S/report-departure", by, body);
  }
  std::string reverse(System by = System::wms) {
    return post("shipments/S/reverse", by, R"({"reason":"wrong truck"})").code;
  }
  const batch::StateT& lot(const std::string& id = "A") { return state<batch::schema>(id); }
  std::string stock(const std::string& id = "A") {
    return actors::stock_total(lot(id)).to_string();
  }
  std::string life() { return EnumNameLife(state<goods::schema>("S").life); }
  template <class Posting = goods::GoodsIssueT>
  std::vector<Posting> postings() {
    std::vector<Posting> out;
    for (const auto& one : outbox)
      if (one.actor == "shipment/S" &&
          one.type == static_cast<int>(goods::schema::delivery_member<Posting>()))
        out.push_back(unpack_table<Posting>(one.body));
    return out;
  }
  /// After the ERP has acknowledged every delivery.
  std::size_t open_bookings() {
    while (!outbox.empty()) deliver();
    return bookings.size();
  }
  /// "customer quantity" of each escape.
  std::string escapes() {
    std::string out;
    for (const auto& one : state<hold::schema>("H").escaped)
      out += one.customer + ' ' + one.quantity.to_string();
    return out;
  }
};

std::string truck(const std::string& id, const std::string& document, int quantity) {
  return R"({"document":")" + document + "\"," + dock::departure("A", quantity, id).substr(1);
}

}  // namespace

BOOST_FIXTURE_TEST_CASE(the_erps_departure_of_held_stock_is_an_escape_and_not_posted_back, dock) {
  hold("A");
  BOOST_TEST(report(System::erp, departure("A", 4)).code == "");
  BOOST_TEST(life() == "shipped");
  BOOST_TEST(stock() == "96");
  BOOST_TEST(escapes() == "C 4");
  BOOST_TEST(postings().empty());
  BOOST_TEST(open_bookings() == 0u);
  BOOST_TEST(report(System::erp, departure("A", 4)).code == "");
  BOOST_TEST(report(System::erp, departure("A", 5)).code == "shipment.report_differs");
  BOOST_TEST(stock() == "96");
  BOOST_TEST(report(System::erp, departure("A", 4, "D-2")).code == "");
  BOOST_TEST(stock() == "92");
}

BOOST_FIXTURE_TEST_CASE(unreleased_stock_is_recorded_parked_and_posted_as_it_was_taken, dock) {
  receive("Q", 10, R"(,"stock":"quality_inspection","location":"LAB")");
  const auto got = report(System::wms, departure("Q", 4));
  BOOST_CHECK(got.what == Outcome::parked);
  BOOST_TEST(got.code == "batch.not_released");
  BOOST_TEST(life() == "shipped");
  BOOST_TEST(rows<batch::ShippedRowT>("batch/Q", "shipped").at(0).customer == "C");
  BOOST_REQUIRE_EQUAL(postings().size(), 1u);
  BOOST_TEST(postings()[0].location == "LAB");
  BOOST_CHECK(postings()[0].lines.at(0).type == batch::StockType::quality_inspection);
  discard("batch/Q");
  BOOST_TEST(life() == "shipped");
  BOOST_TEST(stock("Q") == "6");
  BOOST_TEST(postings().size() == 1u);
}

BOOST_FIXTURE_TEST_CASE(a_departure_takes_the_stock_type_that_it_names, dock) {
  const auto blocked = [&](const std::string& lot, const std::string& id) {
    return report(System::wms, R"({"report":")" + id + R"(","customer":"C","lines":[{"batch":")" +
                                   lot + R"(","stock":"blocked",)" + amount(4) + "}]}");
  };
  receive("B", 10, R"(,"stock":"blocked")");
  receive("B", 10, R"(,"receipt":"2")");
  BOOST_TEST(blocked("B", "D-1").code == "batch.not_released");
  BOOST_TEST(actors::stock_of(lot("B"), batch::StockType::blocked).to_string() == "6");
  BOOST_TEST(blocked("A", "D-3").code == "batch.not_released");
  must("batches/A/place-hold", System::qms, R"({"hold":"H","reason":"cracks",)" + amount(5) + '}');
  BOOST_TEST(blocked("A", "D-2").code == "");
  BOOST_TEST(escapes() == "C 4C 4");  // D-3 left before the hold
}

BOOST_FIXTURE_TEST_CASE(a_hold_on_another_location_does_not_explain_blocked_goods, dock) {
  const auto blocked_at = [&](const std::string& location) {
    return report(System::wms, R"({"report":"D-)" + location +
                                   R"(","customer":"C","lines":[{"batch":"B","location":")" +
                                   location + R"(","stock":"blocked",)" + amount(4) + "}]}");
  };
  receive("B", 10, R"(,"location":"L1")");
  receive("B", 10, R"(,"location":"L2","receipt":"2")");
  must("batches/B/place-hold", System::qms, R"({"hold":"H","reason":"leak","location":"L1"})");
  BOOST_TEST(blocked_at("L1").code == "");
  BOOST_TEST(escapes() == "C 4");
  BOOST_TEST(blocked_at("L2").code == "batch.not_released");
}

BOOST_FIXTURE_TEST_CASE(a_departure_that_overtakes_its_receipts_is_posted_in_full_once, dock) {
  BOOST_TEST(report(System::wms, departure("LATE", 10)).code == "batch.unknown");
  for (const int quantity : {3, 3, 5}) receive("LATE", quantity);
  decimal posted;
  for (const auto& one : postings()) posted += one.quantity;
  BOOST_TEST(posted.to_string() == "10");
  BOOST_TEST(stock("LATE") == "1");
  BOOST_TEST(parked("batch/LATE") == 0u);
  BOOST_TEST(open_bookings() == 0u);
  BOOST_CHECK(state<goods::schema>("S").departures.at(0).status ==
              goods::DepartureStatus::recorded);
}

BOOST_FIXTURE_TEST_CASE(a_second_sender_skips_only_what_the_first_has_reported, dock) {
  receive("B", 100);
  const auto line = [](const std::string& id) {
    return R"({"batch":")" + id + "\"," + amount(10) + '}';
  };
  BOOST_TEST(report(System::wms, departure("A", 10)).code == "");
  BOOST_TEST(
      report(System::erp, R"({"report":"E","lines":[)" + line("A") + ',' + line("A") + "]}").code ==
      "");
  BOOST_TEST(stock() == "80");
  const auto ends_with_known = R"({"report":"F","lines":[)" + line("B") + ',' + line("A") + "]}";
  for (int attempt = 0; attempt < 2; ++attempt) {
    BOOST_TEST(report(System::tms, ends_with_known).code == "");
    BOOST_TEST(stock() == "80");
    BOOST_TEST(stock("B") == "90");
  }
}

BOOST_FIXTURE_TEST_CASE(a_partial_delivery_is_matched_by_its_document, dock) {
  plan(90);
  const auto truck = [&](System by, const std::string& id, const std::string& document) {
    const auto body = R"({"document":")" + document + "\"," + departure("A", 20, id).substr(1);
    BOOST_TEST(report(by, body).code == "");
    return stock();
  };
  BOOST_TEST(truck(System::wms, "W1", "DN-1") == "80");
  BOOST_TEST(truck(System::erp, "E1", "DN-1") == "80");
  BOOST_TEST(truck(System::erp, "E2", "DN-2") == "60");
  BOOST_TEST(truck(System::wms, "W2", "DN-2") == "60");
  BOOST_TEST(truck(System::wms, "W3", "DN-3") == "40");
  BOOST_TEST(truck(System::erp, "E3", "DN-3") == "40");
  must("shipments/S/reverse", System::wms, R"({"reason":"wrong day","report":"W3"})");
  BOOST_TEST(truck(System::wms, "W4", "DN-3") == "40");
  BOOST_TEST(truck(System::erp, "E4", "DN-3") == "40");
}

BOOST_AUTO_TEST_CASE(the_order_of_the_senders_reports_does_not_change_their_sum) {
  using reports = std::vector<std::pair<System, int>>;
  const auto wms = System::wms, erp = System::erp, tms = System::tms;
  for (const auto& all : {reports{{wms, 40}, {erp, 100}, {wms, 60}},
                          reports{{wms, 40}, {wms, 60}, {erp, 70}, {erp, 30}, {tms, 55}}})
    for (const int planned : {0, 100, 150}) {
      std::vector<std::size_t> order(all.size());
      std::iota(order.begin(), order.end(), 0);
      do {
        dock d;
        d.receive("A", 100);
        if (planned != 0) d.plan(planned);
        for (int attempt = 0; attempt < 2; ++attempt)
          for (const auto n : order)
            BOOST_TEST(d.report(all[n].first, truck(std::to_string(n), "DN", all[n].second)).code ==
                       "");
        BOOST_TEST(d.stock() == "100");
      } while (std::ranges::next_permutation(order).found);
    }
}

BOOST_FIXTURE_TEST_CASE(a_report_of_the_whole_item_needs_no_document, dock) {
  plan(90);
  report(System::wms, departure("A", 40, "W1"));
  report(System::erp, departure("A", 90, "E"));
  report(System::wms, departure("A", 50, "W2"));
  BOOST_TEST(stock() == "10");
}

BOOST_FIXTURE_TEST_CASE(only_the_new_part_of_a_line_is_posted_or_reversed, dock) {
  report(System::erp, truck("E", "DN", 40));
  report(System::wms, truck("WRONG", "DN", 100));
  BOOST_TEST(postings().at(0).quantity.to_string() == "60");
  BOOST_TEST(report(System::wms, truck("WRONG", "DN", 60)).code == "shipment.report_differs");
  must("shipments/S/reverse", System::wms, R"({"report":"WRONG","reason":"miscounted"})");
  BOOST_TEST(stock() == "60");
  report(System::wms, truck("RIGHT", "DN", 90));
  BOOST_TEST(stock() == "10");
}

BOOST_FIXTURE_TEST_CASE(without_a_plan_a_larger_report_of_another_document_is_new, dock) {
  report(System::wms, truck("W", "D1", 40));
  report(System::erp, truck("E", "D2", 60));
  BOOST_TEST(stock() == "0");
}

BOOST_FIXTURE_TEST_CASE(a_reversal_takes_no_goods_from_a_report_that_stays, dock) {
  report(System::wms, truck("W", "DN", 40));
  report(System::erp, truck("E", "DN", 100));
  const std::string first = R"({"report":"W","reason":"miscounted"})";
  BOOST_TEST(post("shipments/S/reverse", System::wms, first).code == "shipment.report_differs");
  BOOST_TEST(stock() == "0");
  must("shipments/S/reverse", System::erp, R"({"report":"E","reason":"to be sent again"})");
  must("shipments/S/reverse", System::wms, first);
  report(System::erp, truck("E2", "DN", 100));
  BOOST_TEST(stock() == "0");
}

BOOST_AUTO_TEST_CASE(a_partly_known_line_books_its_new_serial_numbers) {
  const auto units = [](const std::string& id, int count, const std::string& serials) {
    return R"({"report":")" + id + R"(","customer":"C","lines":[{"batch":"U","serials":[)" +
           serials + "]," + dock::amount(count) + "}]}";
  };
  for (const auto& [first, left] : {std::pair{R"("2")", "2"}, {"", "2"}, {R"("5")", "1"}}) {
    dock d;
    d.receive("U", 5, R"(,"serials":["1","2","3","4","5"])");
    BOOST_TEST(d.report(System::wms, units("W", 1, first)).code == "");
    BOOST_TEST(d.report(System::erp, units("E", 3, R"("1","2","3")")).code == "");
    BOOST_TEST(d.stock("U") == left);
  }
}

BOOST_AUTO_TEST_CASE(a_pallet_that_was_partly_reported_leaves_once) {
  for (const int packed : {60, 100}) {  // with and without loose stock
    dock d;
    d.plan(packed);
    d.must("handling-units/P/pack", System::wms,
           R"({"lines":[{"batch":"A",)" + dock::amount(packed) + "}]}");
    d.report(System::erp, truck("E", "DN", 20));
    d.must("shipments/S/report-departure", System::wms,
           R"({"report":"W","document":"DN","handling_units":["P"]})");
    BOOST_TEST(d.stock() == std::to_string(100 - packed));
    BOOST_TEST(d.lot().packed.empty());
  }
}

BOOST_AUTO_TEST_CASE(a_larger_report_is_further_goods_after_ship_or_for_another_customer) {
  for (const std::string reason : {"ship", "customer", "level"}) {
    dock d;
    auto larger = dock::departure("A", 50, "NEXT");
    if (reason == "level") d.rules[std::string(level_rule)] = "5";
    if (reason == "customer") larger.replace(larger.find(R"("C")"), 3, R"("K")");
    if (reason == "ship") {
      d.pick("A", 20);
      d.must("shipments/S/ship", System::wms);
    } else {
      d.report(System::erp, dock::departure("A", 20));
    }
    BOOST_TEST(d.report(System::wms, larger).code == "");
    BOOST_TEST(d.stock() == "30", reason);
  }
}

BOOST_AUTO_TEST_CASE(the_erp_blocks_held_stock_that_comes_back) {
  for (const std::string scope : {R"("serials":["1","2"])", R"("quantity":"2","unit":"EA")"})
    BOOST_TEST_CONTEXT(scope) {
      dock d;
      d.receive("U", 2, R"(,"serials":["1","2"])");
      d.must("batches/U/place-hold", System::qms, R"({"hold":"H","reason":"r",)" + scope + '}');
      d.must("shipments/S/report-departure", System::wms,
             R"({"report":"D","customer":"C","lines":[{"batch":"U","serials":["1"],)" +
                 dock::amount(1) + "}]}");
      const auto round = [&] {
        for (const auto& one : d.state<hold::schema>("H").acknowledgers)
          if (one.system == System::erp) return one.round;
        return 0u;
      };
      const auto before = round();
      BOOST_TEST(d.reverse() == "");
      BOOST_TEST(round() > before);
    }
}

BOOST_FIXTURE_TEST_CASE(a_reversal_keeps_the_matches_of_the_other_trucks, dock) {
  for (const auto* id : {"W1", "W2"})
    BOOST_TEST(report(System::wms, departure("A", 10, id)).code == "");
  for (const auto* id : {"T1", "T2"})
    BOOST_TEST(report(System::tms, departure("A", 10, id)).code == "");
  must("shipments/S/reverse", System::wms, R"({"reason":"wrong truck","report":"W2"})");
  BOOST_TEST(stock() == "90");
  BOOST_TEST(report(System::tms, departure("A", 10, "T3")).code == "");
  BOOST_TEST(stock() == "80");
}

BOOST_FIXTURE_TEST_CASE(ship_is_a_fact_only_before_the_hold_or_by_its_flag, dock) {
  receive("U", 2, R"(,"serials":["U1","U2"],"location":"DOCK")");
  pick("U", 1, R"(,"serials":["U2"])");
  hold("U");
  for (const auto* request : {"{}", R"({"occurred_at":"2100-01-01T00:00:00Z"})"})
    BOOST_TEST(post("shipments/S/ship", System::wms, request).code == "shipment.not_picked");
  BOOST_TEST(stock("U") == "2");
  must("shipments/S/ship", System::wms, long_ago);
  BOOST_TEST(life() == "shipped");
  BOOST_TEST(escapes() == "C 1");
  BOOST_REQUIRE_EQUAL(postings().size(), 1u);
  BOOST_TEST(postings()[0].serials == std::vector<std::string>{"U2"});
  BOOST_TEST(postings()[0].posting_date == "2020-01-02");
}

BOOST_FIXTURE_TEST_CASE(the_flag_needs_no_pick_and_an_early_time_does, dock) {
  plan(10);
  BOOST_TEST(post("shipments/S/ship", System::tms, R"({"fact":true})").code ==
             "shipment.not_allocated");
  allocate("A", 10);
  hold("A");
  BOOST_TEST(post("shipments/S/ship", System::tms, long_ago).code == "shipment.not_picked");
  for (int n = 0; n < 2; ++n) must("shipments/S/ship", System::tms, R"({"fact":true})");
  BOOST_TEST(escapes() == "C 10");
  BOOST_TEST(stock() == "90");
}

BOOST_FIXTURE_TEST_CASE(a_late_ship_takes_the_revoked_lot_and_returns_its_replacement, dock) {
  receive("B", 10);
  pick("A", 10);
  hold("A");
  allocate("B", 10);
  must("shipments/S/pick", System::wms);
  must("shipments/S/ship", System::wms, long_ago);
  BOOST_TEST(stock("A") == "90");
  BOOST_TEST(lot("B").allocatable.to_string() == "10");
  BOOST_TEST(life() == "shipped");
}

BOOST_AUTO_TEST_CASE(a_ship_that_races_the_hold_is_recorded_once) {
  for (unsigned seed = 0; seed < 40; ++seed) {
    dock f;
    f.pick("A", 10);
    std::mt19937 random(seed);
    f.choose = [&](std::size_t n) { return random() % n; };
    const auto ship = f.send("shipments/S/ship", System::wms, long_ago);
    f.send("shipments/S/report-departure", System::erp, dock::departure("A", 10));
    f.hold("A");
    BOOST_TEST_CONTEXT("seed " << seed) {
      BOOST_CHECK(f.answer_to(ship).what != Outcome::pending);
      BOOST_TEST(f.life() == "shipped");
      BOOST_TEST(f.stock() == "90");
      BOOST_TEST(f.escapes() == "C 10");
      BOOST_TEST(f.parked("shipment/S") == 0u);
      BOOST_TEST(f.postings().size() <= 1u);
      BOOST_TEST(f.open_bookings() == 0u);
    }
  }
}

BOOST_FIXTURE_TEST_CASE(a_part_departs_and_the_rest_ships_or_is_given_up, dock) {
  pick("A", 10);
  must("shipments/S/report-departure", System::wms, departure("A", 4));
  BOOST_TEST(life() == "planned");
  BOOST_TEST(lot().allocatable.to_string() == "96");
  BOOST_TEST(post("shipments/S/cancel", System::wms, "{}").code == "shipment.shipped");
  must("shipments/S/pick", System::wms, R"({"as_allocated":true})");
  BOOST_TEST(life() == "shipped");
}

BOOST_FIXTURE_TEST_CASE(a_cancelled_shipment_that_left_anyway_is_shipped, dock) {
  pick("A", 10);
  must("shipments/S/cancel", System::wms);
  must("shipments/S/report-departure", System::tms, departure("A", 4));
  BOOST_TEST(life() == "shipped");
  BOOST_TEST(stock() == "96");
}

BOOST_FIXTURE_TEST_CASE(the_erp_is_told_the_place_of_the_issue_and_its_reversal, dock) {
  receive("P", 400, R"(,"location":"STORE")");
  receive("P", 100, R"(,"location":"WIP")");
  pick("P", 100, R"(,"location":"WIP")");
  must("shipments/S/ship", System::wms);
  BOOST_TEST(postings().at(0).location == "WIP");
  BOOST_TEST(reverse() == "");
  BOOST_TEST(stock("P") == "500");
  BOOST_TEST(life() == "planned");
  const auto reversal = postings<goods::GoodsIssueReversalT>().at(0);
  BOOST_TEST(reversal.location == "WIP");
  BOOST_TEST(reversal.quantity.to_string() == "100");
  BOOST_TEST(reverse() == "shipment.not_shipped");
  allocate("P", 100);
  must("shipments/S/pick", System::wms);
  must("shipments/S/ship", System::wms);
  BOOST_TEST(stock("P") == "400");
  BOOST_TEST(open_bookings() == 0u);
}

BOOST_FIXTURE_TEST_CASE(a_reversed_fact_stays_reversed, dock) {
  BOOST_TEST(report(System::erp, departure("A", 110)).code == "batch.short_stock");
  BOOST_TEST(reverse(System::erp) == "");
  report(System::erp, departure("A", 110));
  BOOST_TEST(stock() == "100");
  BOOST_TEST(parked("batch/A") == 0u);
  BOOST_TEST(postings<goods::GoodsIssueReversalT>().empty());
  must("shipments/S/cancel", System::wms);
}

BOOST_AUTO_TEST_CASE(without_a_plan_a_shipment_is_what_has_left) {
  for (const std::string lot : {"A", "OTHER"})
    for (const bool reverses_first : {true, false}) {
      dock d;
      d.must("materials/N/define", System::erp, R"({"revision":"A","base_unit":"EA"})");
      d.must("batches/OTHER/receive", System::erp, R"({"material":"N",)" + dock::amount(50) + '}');
      const auto reverse_wrong = [&] {
        d.must("shipments/S/reverse", System::wms, R"({"report":"WRONG","reason":"miscounted"})");
      };
      d.report(System::wms, dock::departure("A", 40, "WRONG"));
      if (reverses_first) reverse_wrong();
      BOOST_TEST(d.life() == (reverses_first ? "planned" : "shipped"));
      d.report(System::wms, dock::departure(lot, 30));
      const timestamp shipped_at = d.state<goods::schema>("S").shipped_at;
      if (!reverses_first) reverse_wrong();
      BOOST_TEST(d.life() == "shipped");
      BOOST_TEST((shipped_at.given() && shipped_at == d.state<goods::schema>("S").shipped_at));
      BOOST_TEST(d.state<goods::schema>("S").items.back().quantity.to_string() == "30");
      d.report(System::erp, dock::departure(lot, 30, "SAME-TRUCK"));
      BOOST_TEST(d.lot(lot).shipped.to_string() == "30");
      BOOST_TEST(d.reverse() == "");
      BOOST_TEST(d.life() == "planned");
      BOOST_TEST(!d.state<goods::schema>("S").shipped_at.given());
    }
}

BOOST_FIXTURE_TEST_CASE(a_withdrawn_item_does_not_attract_another_senders_report, dock) {
  const auto of_item = [](const std::string& item, int quantity) {
    return R"({"report":")" + item + R"(","customer":"C","lines":[{"item":")" + item +
           R"(","batch":"A",)" + amount(quantity) + "}]}";
  };
  report(System::wms, of_item("10", 40));
  BOOST_TEST(reverse() == "");
  report(System::wms, of_item("20", 30));
  report(System::erp, departure("A", 30));
  BOOST_TEST(stock() == "70");
}

BOOST_FIXTURE_TEST_CASE(a_withdrawn_item_takes_the_next_reports_material_and_unit, dock) {
  must("materials/N/define", System::erp, R"({"revision":"A","base_unit":"KGM"})");
  must("batches/B/receive", System::erp, R"({"material":"N","quantity":"90","unit":"KGM"})");
  report(System::wms, departure("A", 40));
  BOOST_TEST(reverse() == "");
  const std::string line = R"("batch":"B","quantity":"30","unit":"KGM"}]})";
  must("shipments/S/report-departure", System::wms,
       R"({"report":"W","lines":[{"item":"1",)" + line);
  must("shipments/S/report-departure", System::erp, R"({"report":"E","lines":[{)" + line);
  BOOST_TEST(stock("B") == "60");
  BOOST_TEST(state<goods::schema>("S").items.size() == 1U);
  BOOST_TEST(state<goods::schema>("S").items.at(0).material == "N");
}

BOOST_AUTO_TEST_CASE(after_a_correction_a_later_truck_counts_once) {
  for (const int repeated : {30, 70})
    for (const bool wms_reports_it : {false, true}) {
      dock d;
      d.report(System::wms, truck("WRONG", "T0", 40));
      d.report(System::wms, truck("RIGHT", "T1", 30));
      d.report(System::erp, truck("SAME", "T1", repeated));
      d.must("shipments/S/reverse", System::wms, R"({"report":"WRONG","reason":"miscounted"})");
      BOOST_TEST(d.stock() == "70");
      if (wms_reports_it) d.report(System::wms, truck("FIRST", "T2", 30));
      d.report(System::erp, truck("NEXT", "T2", 30));
      BOOST_TEST(d.stock() == "40");
    }
}

BOOST_FIXTURE_TEST_CASE(a_correction_keeps_the_repeat_of_two_standing_trucks, dock) {
  report(System::wms, truck("WRONG", "T0", 40));
  report(System::wms, truck("FIRST", "T1", 30));
  report(System::wms, truck("SECOND", "T2", 30));
  report(System::erp, truck("BOTH", "T1", 60));
  must("shipments/S/reverse", System::wms, R"({"report":"WRONG","reason":"miscounted"})");
  BOOST_TEST(stock() == "40");
  report(System::erp, truck("NEXT", "T3", 30));
  BOOST_TEST(stock() == "10");
}

BOOST_AUTO_TEST_CASE(a_repeat_that_includes_the_wrong_truck_covers_no_other) {
  for (const bool is_repeated_first : {true, false}) {
    dock d;
    d.report(System::wms, truck("WRONG", "T0", 40));
    d.report(System::wms, truck("FIRST", "T1", 30));
    if (is_repeated_first) d.report(System::erp, truck("BOTH", "T1", 70));
    d.report(System::wms, truck("SECOND", "T2", 30));
    if (!is_repeated_first) d.report(System::erp, truck("BOTH", "T1", 70));
    d.must("shipments/S/reverse", System::wms, R"({"report":"WRONG","reason":"miscounted"})");
    d.report(System::erp, truck("SAME", "T2", 30));
    BOOST_TEST(d.stock() == "40");
  }
}

BOOST_FIXTURE_TEST_CASE(a_repeat_may_precede_the_corrected_report_of_its_truck, dock) {
  report(System::wms, truck("WRONG", "T0", 40));
  report(System::erp, truck("SAME", "T1", 30));
  report(System::wms, truck("RIGHT", "T1", 30));
  must("shipments/S/reverse", System::wms, R"({"report":"WRONG","reason":"miscounted"})");
  report(System::erp, truck("NEXT", "T2", 30));
  BOOST_TEST(stock() == "40");
}

BOOST_AUTO_TEST_CASE(a_repeated_miscount_falls_to_the_corrected_quantity) {
  for (const bool is_reversed_first : {true, false}) {
    dock d;
    const auto reverse = [&] {
      d.must("shipments/S/reverse", System::wms, R"({"report":"WRONG","reason":"miscounted"})");
    };
    d.report(System::wms, truck("WRONG", "T0", 40));
    d.report(System::erp, truck("SAME", "T1", 40));
    d.report(System::wms, truck("RIGHT", "T1", 30));
    if (is_reversed_first) reverse();
    d.report(System::wms, truck("SECOND", "T2", 30));
    if (!is_reversed_first) reverse();
    d.report(System::erp, truck("NEXT", "T2", 30));
    BOOST_TEST(d.stock() == "40");
  }
}

BOOST_FIXTURE_TEST_CASE(a_reversal_cuts_a_repeat_that_came_in_parts, dock) {
  report(System::wms, truck("WRONG", "T0", 40));
  report(System::wms, truck("FIRST", "T1", 30));
  report(System::erp, truck("PART-1", "T1", 20));
  report(System::erp, truck("PART-2", "T1", 20));
  report(System::erp, truck("PART-3", "T1", 30));
  report(System::wms, truck("SECOND", "T2", 20));
  must("shipments/S/reverse", System::wms, R"({"report":"WRONG","reason":"miscounted"})");
  report(System::erp, truck("SAME", "T2", 20));
  BOOST_TEST(stock() == "50");
}

BOOST_FIXTURE_TEST_CASE(a_full_reversal_leaves_an_unplanned_item_its_quantity, dock) {
  report(System::wms, departure("A", 40, "FIRST"));
  report(System::wms, departure("A", 30, "SECOND"));
  BOOST_TEST(reverse() == "");
  must("shipments/S/allocate", System::wms, R"({"item":"1","batch":"A",)" + amount(40) + '}');
  BOOST_TEST(life() == "allocated");
}

BOOST_AUTO_TEST_CASE(a_plan_or_an_allocation_outlasts_a_reversal_as_does_any_item_below_level_5) {
  for (const std::string reason : {"plan", "allocation", "level"}) {
    dock d;
    if (reason == "plan") d.plan(40);
    if (reason == "level") d.rules[std::string(level_rule)] = "4";
    d.report(System::wms, dock::departure("A", 40, "WRONG"));
    BOOST_TEST(d.reverse() == "");
    if (reason == "allocation")
      d.must("shipments/S/allocate", System::wms,
             R"({"item":"1","batch":"A",)" + dock::amount(40) + '}');
    d.report(System::wms, dock::departure("A", 30));
    BOOST_TEST(d.life() == "planned", reason);
    BOOST_TEST(d.state<goods::schema>("S").items.at(0).departed.to_string() == "30");
  }
}

BOOST_FIXTURE_TEST_CASE(bad_reports_and_older_levels_are_rejected, dock) {
  const auto nameless = R"({"report":"D","lines":[{"batch":"A",)" + amount(1) + "}]}";
  BOOST_TEST(report(System::erp, nameless).code == "shipment.customer_missing");
  plan(10);
  BOOST_TEST(
      report(System::erp,
             R"({"report":"D","lines":[{"item":"10","batch":"A","quantity":"1","unit":"KGM"}]})")
          .code == "shipment.unit_mismatch");
  rules[std::string(level_rule)] = "3";
  BOOST_TEST(report(System::erp, nameless).code == "command.unknown");
  BOOST_TEST(reverse() == "command.unknown");
  BOOST_TEST(post("shipments/S/ship", System::wms, R"({"fact":true})").code == "command.unknown");
  BOOST_TEST(stock() == "100");
}
