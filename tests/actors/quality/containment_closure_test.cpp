// layer: actors
// A supplier containment is never ahead of its lots, in whatever order messages arrive.
#define BOOST_TEST_MODULE containment_closure
#include <boost/test/unit_test.hpp>

#include <random>

#include "schemas/inventory/batch_kind.hpp"
#include "schemas/masterdata/supplier_kind.hpp"
#include "schemas/quality/supplier_containment_kind.hpp"
#include "tests/support/floor_double.hpp"

namespace {

using namespace millrace;

struct supplied_plants : testing::floor_double {
  supplied_plants() {
    rules = {{std::string(plants_rule), "enterprise hamburg lyon"}, {"work.page_size", "2"}};
    post("materials/M/define", System::erp, R"({"revision":"A","base_unit":"EA"})");
  }
  void receive(const std::string& id,
               const std::string& source = R"(,"supplier":"ACME","supplier_lot":"L-17")") {
    BOOST_REQUIRE_EQUAL(post("batches/" + id + "/receive", System::erp,
                             R"({"material":"M","quantity":"100","unit":"EA")" + source + '}')
                            .code,
                        "");
    suspect.push_back(id);
  }
  void split_last(int quantity) {
    const auto part = "P" + std::to_string(quantity);
    const auto body = R"({"posting":")" + part + R"(","batch":")" + part +
                      R"(","unit":"EA","quantity":")" + std::to_string(quantity) + "\"}";
    BOOST_REQUIRE_EQUAL(post("batches/" + suspect.back() + "/split", System::wms, body).code, "");
    suspect.push_back(part);
  }
  void report(const std::string& event = "Q") {
    const auto body =
        R"({"event":")" + event + R"(","supplier_lots":["L-17 "],"reason":"porosity"})";
    BOOST_REQUIRE_EQUAL(
        post("suppliers/ACME/report-quality-event", System::sqm, body, "enterprise").code, "");
  }
  const supplier_containment::StateT& process() {
    return state<supplier_containment::schema>("Q", "enterprise");
  }
  std::string status() { return EnumNameStatus(process().status); }
  bool all_held() {
    return std::ranges::none_of(
        suspect, [&](const auto& id) { return state<batch::schema>(id, "hamburg").holds.empty(); });
  }
  std::vector<std::string> suspect;
};

}  // namespace

BOOST_AUTO_TEST_CASE(contained_and_enforced_cover_unregistered_plants_and_descendants) {
  for (unsigned seed = 0; seed < 20; ++seed) {
    supplied_plants f;
    if (seed % 2) f.cut = {{"hamburg", "enterprise"}};
    for (const auto* id : {"A", "B", "C"}) f.receive(id);
    for (int quantity = 90; quantity > 80; --quantity) f.split_last(quantity);
    std::mt19937 random(seed);
    f.choose = [&](std::size_t n) { return random() % n; };
    f.seen_step = [&](auto&...) {
      if (f.status() == "contained" || f.status() == "enforced") BOOST_REQUIRE(f.all_held());
    };
    f.report();
    f.cut.clear();
    f.run();
    BOOST_TEST(f.status() == "enforced");
    BOOST_TEST(f.process().steps.size() == 4u);  // none for lyon
  }
}

BOOST_FIXTURE_TEST_CASE(a_silent_plant_is_named_and_does_not_block_a_withdrawal, supplied_plants) {
  cut = {{"lyon", "enterprise"}};
  receive("A");
  report();
  BOOST_TEST(all_held());
  BOOST_TEST(status() == "placing");
  BOOST_TEST(process().waits_for.at(0) == "lyon: receipts: not answered yet");
  post("supplier-containments/Q/withdraw", System::sqm, R"({"reason":"wrong lot"})", "enterprise");
  BOOST_TEST(status() == "withdrawn");
}

BOOST_FIXTURE_TEST_CASE(enforced_waits_for_the_systems_of_the_hold, supplied_plants) {
  receive("A");
  bound = 1u << static_cast<unsigned>(System::wms);
  report();
  BOOST_TEST(status() == "contained");
  while (!outbox.empty()) deliver();
  BOOST_TEST(status() == "enforced");
}

BOOST_FIXTURE_TEST_CASE(receipts_stored_with_blanks_are_contained, supplied_plants) {
  for (const auto* spelling : {" L-17", "L-17  ", "L-17\u00a0"}) {
    supplier::LotReceivedT stored;
    stored.batch = "B" + std::to_string(suspect.size());
    stored.supplier_lot = spelling;
    receive(stored.batch, "");
    tell<supplier::schema>("batch/" + stored.batch, "ACME", stored);
  }
  report();
  BOOST_TEST(all_held());
}

BOOST_FIXTURE_TEST_CASE(many_containments_of_one_supplier_all_hold, supplied_plants) {
  receive("A");
  for (int n = 0; n < 25; ++n) report("Q" + std::to_string(n));
  BOOST_TEST(state<batch::schema>("A").holds.size() == 25u);
}
