// layer: actors
// Serial-numbered units: what each is built of, whatever order it is reported in; holds that reach
// exactly the units with a bad part in them; parts taken out and put in again.
#define BOOST_TEST_MODULE units
#include "tests/support/floor_double.hpp"

#include <rapidcheck.h>

#include <algorithm>

#include "actors/inventory/stock.hpp"
#include "actors/inventory/units.hpp"
#include "schemas/inventory/batch_kind.hpp"
#include "schemas/masterdata/material_kind.hpp"
#include "schemas/production/order_kind.hpp"
#include "schemas/quality/hold_kind.hpp"

using namespace millrace;
using engine::Outcome;
using millrace::testing::floor_double;
namespace lot = millrace::batch;

namespace {

using names = std::vector<std::string>;

std::string json(const names& all) {
  std::string out = "[";
  for (const auto& one : all) out += (out.size() > 1 ? ",\"" : "\"") + one + '"';
  return out + ']';
}

/// A plant that builds pumps with serial numbers of motors (serial numbers as well) and seals
/// (a lot of 100).
struct works {
  floor_double f;

  works() {
    f.rules["references.must_exist"] = "false";
    for (const auto* plant : {"hamburg", "lyon"})
      for (const auto* material : {"PUMP", "MOTOR", "SEAL"})
        ok(f.post("materials/" + std::string(material) + "/define", System::erp,
                  std::string(R"({"revision":"A","base_unit":"EA","serial_managed":)") +
                      (material[0] == 'S' ? "false}" : "true}"),
                  plant));
    ok(f.post(
        "batches/MTR-1/receive", System::erp,
        R"({"material":"MOTOR","quantity":"4","unit":"EA","serials":["M1","M2","M3","M4"]})"));
    for (const auto* seals : {"SEAL-1", "SEAL-2"})
      ok(f.post("batches/" + std::string(seals) + "/receive", System::erp,
                R"({"material":"SEAL","quantity":"100","unit":"EA"})"));
    ok(f.post("orders/7/create", System::erp, R"({"material":"PUMP","quantity":"4","unit":"EA"})"));
    ok(f.post("orders/7/release", System::erp, "{}"));
  }
  static void ok(const floor_double::outcome& o) {
    BOOST_CHECK_MESSAGE(o.what == Outcome::accepted, "not accepted: " << o.code);
  }
  floor_double::outcome install(const std::string& report, const std::string& material,
                                const std::string& batch, const names& serials, const names& into,
                                int quantity = 1) {
    return f.post("orders/7/report-consumption", System::mes,
                  R"({"report":")" + report + R"(","material":")" + material + R"(","batch":")" +
                      batch + R"(","quantity":")" + std::to_string(quantity) +
                      R"(","unit":"EA","person":"ann","serials":)" + json(serials) +
                      R"(,"output_batch":"PMP-1","output_serials":)" + json(into) + '}');
  }
  floor_double::outcome build(const std::string& report, const names& serials) {
    return f.post("orders/7/report-production", System::mes,
                  R"({"report":")" + report + R"(","batch":"PMP-1","quantity":")" +
                      std::to_string(serials.size()) + R"(","unit":"EA","serials":)" +
                      json(serials) + '}');
  }
  floor_double::outcome hold(const std::string& batch, const std::string& id,
                             const names& serials = {}) {
    return f.post("batches/" + batch + "/place-hold", System::qms,
                  R"({"hold":")" + id + R"(","reason":"cracked","serials":)" + json(serials) + '}');
  }
  const lot::StateT& at(const std::string& id, const std::string& plant = "hamburg") {
    return f.state<lot::schema>(id, plant);
  }
  /// Units of the lot that are held by name; "all" where all of it is.
  std::string held(const std::string& id, const std::string& plant = "hamburg") {
    const auto& state = at(id, plant);
    if (actors::held_whole(state)) return "all";
    std::set<std::string> units;
    for (const auto& one : state.holds) units.insert(one.serials.begin(), one.serials.end());
    std::string out;
    for (const auto& one : units) out += (out.empty() ? "" : " ") + one;
    return out;
  }
  /// "<what went in>[ removed]" of a unit, by its lot's rows.
  std::string built_of(const std::string& unit) {
    std::string out;
    for (const auto& row : f.rows<lot::UnitLinkRowT>("batch/PMP-1", "unit_links")) {
      if (row.link->output_serials != names{unit}) continue;
      out += (out.empty() ? "" : " ") +
             (row.link->serials.empty() ? row.link->batch : row.link->serials.front());
      if (row.removed_at.given()) out += "(out)";
    }
    return out;
  }
  [[nodiscard]] double allocatable(const std::string& id) {
    return std::stod(at(id).allocatable.to_string());
  }
};

/// P1 with M1 and a seal of SEAL-1, P2 with M2 and SEAL-1, P3 with M3 and SEAL-2.
void three_pumps(works& w) {
  works::ok(w.install("c1", "MOTOR", "MTR-1", {"M1"}, {"P1"}));
  works::ok(w.install("c2", "SEAL", "SEAL-1", {}, {"P1"}));
  works::ok(w.build("p1", {"P1"}));
  works::ok(w.install("c3", "MOTOR", "MTR-1", {"M2"}, {"P2"}));
  works::ok(w.install("c4", "SEAL", "SEAL-1", {}, {"P2"}));
  works::ok(w.install("c5", "MOTOR", "MTR-1", {"M3"}, {"P3"}));
  works::ok(w.install("c6", "SEAL", "SEAL-2", {}, {"P3"}));
  works::ok(w.build("p2", {"P2", "P3"}));
}

}  // namespace

BOOST_AUTO_TEST_CASE(each_unit_knows_what_it_is_built_of) {
  works w;
  three_pumps(w);
  BOOST_CHECK_EQUAL(w.built_of("P1"), "M1 SEAL-1");
  BOOST_CHECK_EQUAL(w.built_of("P2"), "M2 SEAL-1");
  BOOST_CHECK_EQUAL(w.built_of("P3"), "M3 SEAL-2");
  const auto rows = w.f.rows<lot::UnitLinkRowT>("batch/PMP-1", "unit_links");
  BOOST_CHECK_EQUAL(rows.front().link->person, "ann");
  // Only what an output to come has to hear of stays with the order.
  BOOST_CHECK_EQUAL(w.f.state<order::schema>("7").inputs.size(), 2u);
  // And it is found by its type plate.
  w.f.here = "hamburg";
  BOOST_CHECK_EQUAL(w.f.rows<material::SerialRowT>("material/PUMP", "serials").size(), 3u);
}

BOOST_AUTO_TEST_CASE(reports_count_once_and_in_any_order) {
  works w;
  works::ok(w.build("p1", {"P1"}));
  works::ok(w.install("c1", "MOTOR", "MTR-1", {"M1"}, {"P1"}));
  works::ok(w.install("c1", "MOTOR", "MTR-1", {"M1"}, {"P1"}));
  BOOST_CHECK_EQUAL(w.built_of("P1"), "M1");
  BOOST_CHECK_EQUAL(w.install("c1", "MOTOR", "MTR-1", {"M1"}, {"P2"}).code, "order.report_differs");
  // One motor is in one pump.
  const auto twice = w.install("c2", "MOTOR", "MTR-1", {"M1"}, {"P2"});
  BOOST_CHECK(twice.what == Outcome::parked);
  BOOST_CHECK_EQUAL(twice.code, "batch.serials_mismatch");
}

BOOST_AUTO_TEST_CASE(units_are_named_with_their_lot_and_in_pairs) {
  works w;
  BOOST_CHECK_EQUAL(w.install("c1", "SEAL", "SEAL-1", {"a", "b"}, {"x", "y", "z"}, 2).code,
                    "request.invalid");
  BOOST_CHECK_EQUAL(
      w.f.post(
             "orders/7/report-consumption", System::mes,
             R"({"report":"c","material":"SEAL","batch":"SEAL-1","quantity":"1","unit":"EA","output_serials":["P1"]})")
          .code,
      "request.invalid");
  works::ok(w.install("c2", "MOTOR", "MTR-1", {"M1", "M2"}, {"P1", "P2"}, 2));
  works::ok(w.build("p1", {"P1", "P2"}));
  BOOST_CHECK_EQUAL(w.built_of("P1"), "M1");
  BOOST_CHECK_EQUAL(w.built_of("P2"), "M2");
}

BOOST_AUTO_TEST_CASE(a_hold_on_a_part_reaches_the_units_with_it_and_no_others) {
  works w;
  three_pumps(w);
  works::ok(w.hold("MTR-1", "H-1", {"M2"}));
  BOOST_CHECK_EQUAL(w.held("PMP-1"), "P2");
  BOOST_CHECK_EQUAL(w.allocatable("PMP-1"), 2);
  BOOST_CHECK_EQUAL(w.allocatable("MTR-1"), 1);  // M4; M2 is in P2 and weighs nothing here
  works::ok(w.hold("SEAL-1", "H-2"));
  BOOST_CHECK_EQUAL(w.held("PMP-1"), "P1 P2");
  works::ok(w.f.post("batches/SEAL-1/release-hold", System::qms, R"({"hold":"H-2","reason":"r"})"));
  works::ok(w.f.post("batches/MTR-1/release-hold", System::qms, R"({"hold":"H-1","reason":"r"})"));
  BOOST_CHECK_EQUAL(w.held("PMP-1"), "");
  BOOST_CHECK_EQUAL(w.allocatable("PMP-1"), 3);
  BOOST_CHECK(w.f.state<hold::schema>("H-1").status == hold::Status::released);
}

BOOST_AUTO_TEST_CASE(where_no_unit_is_named_all_of_the_lot_is_held) {
  works w;
  works::ok(w.f.post(
      "orders/7/report-consumption", System::mes,
      R"({"report":"c","material":"SEAL","batch":"SEAL-1","quantity":"1","unit":"EA","output_batch":"PMP-1"})"));
  works::ok(w.build("p1", {"P1", "P2"}));
  works::ok(w.hold("SEAL-1", "H-1"));
  BOOST_CHECK_EQUAL(w.held("PMP-1"), "all");
}

BOOST_AUTO_TEST_CASE(a_hold_that_would_name_too_many_units_is_on_all_of_the_lot) {
  works w;
  w.f.rules["feature_level"] = "2";
  names many;
  for (int i = 1000; i < 1700; ++i) many.push_back(std::string(76, 'P') + std::to_string(i));
  BOOST_CHECK(!actors::can_be_named(many));
  works::ok(w.install("c1", "SEAL", "SEAL-1", {}, many));
  works::ok(w.install("c2", "SEAL", "SEAL-2", {}, {many.front()}));
  works::ok(w.build("p1", many));
  works::ok(w.hold("SEAL-2", "H-2"));
  BOOST_CHECK_EQUAL(w.held("PMP-1"), many.front());
  works::ok(w.hold("SEAL-1", "H-1"));
  BOOST_CHECK_EQUAL(w.held("PMP-1"), "all");
  BOOST_CHECK(w.f.state_bytes("batch/PMP-1") < 100'000);
  w.f.rules.erase("feature_level");
  works::ok(w.hold("SEAL-1", "H-3"));
  BOOST_CHECK(w.at("PMP-1").holds.back().serials == many);
}

BOOST_AUTO_TEST_CASE(a_freed_unit_stays_free_when_the_hold_reaches_another) {
  works w;
  three_pumps(w);
  works::ok(w.f.post("orders/8/create", System::erp,
                     R"({"material":"STATION","quantity":"2","unit":"EA"})"));
  works::ok(w.f.post("orders/8/release", System::erp, "{}"));
  const auto use = [&](const char* report, const char* pump, const char* station) {
    return w.f.post("orders/8/report-consumption", System::mes,
                    std::string(R"({"report":")") + report +
                        R"(","material":"PUMP","batch":"PMP-1","quantity":"1","unit":"EA",)" +
                        R"("serials":[")" + pump +
                        R"("],"output_batch":"ST-1","output_serials":[")" + station + "\"]}");
  };
  works::ok(use("u1", "P1", "S1"));
  works::ok(use("u2", "P3", "S2"));
  works::ok(w.f.post("materials/STATION/define", System::erp,
                     R"({"revision":"A","base_unit":"EA","serial_managed":true})"));
  works::ok(w.f.post(
      "orders/8/report-production", System::mes,
      R"({"report":"p","batch":"ST-1","quantity":"2","unit":"EA","serials":["S1","S2"]})"));
  works::ok(w.hold("SEAL-1", "H-1"));
  BOOST_CHECK_EQUAL(w.held("ST-1"), "S1");
  works::ok(w.f.post("batches/ST-1/release-hold", System::qms,
                     R"({"hold":"H-1","reason":"new seal","serials":["S1"]})"));
  BOOST_CHECK_EQUAL(w.held("ST-1"), "");
  // A seal of that lot turns up in another pump: its station is held, the other stays free.
  static_cast<void>(w.install("late", "SEAL", "SEAL-1", {}, {"P3"}));
  BOOST_CHECK_EQUAL(w.held("ST-1"), "S2");
}

BOOST_AUTO_TEST_CASE(what_is_built_of_held_parts_later_is_held_as_well) {
  works w;
  three_pumps(w);
  works::ok(w.hold("SEAL-1", "H-1"));
  BOOST_CHECK(w.install("late", "SEAL", "SEAL-1", {}, {"P3"}).what == Outcome::parked);
  BOOST_CHECK_EQUAL(w.held("PMP-1"), "P1 P2 P3");
}

BOOST_AUTO_TEST_CASE(a_part_is_replaced_and_the_unit_goes_free) {
  works w;
  three_pumps(w);
  works::ok(w.hold("MTR-1", "H-1", {"M2"}));
  works::ok(w.f.post("orders/7/reverse-consumption", System::mes,
                     R"({"report":"c3","reason":"cracked motor replaced"})"));
  works::ok(w.install("c7", "MOTOR", "MTR-1", {"M4"}, {"P2"}));
  BOOST_CHECK_EQUAL(w.built_of("P2"), "M2(out) SEAL-1 M4");
  BOOST_CHECK_EQUAL(w.allocatable("MTR-1"), 0);  // M2 is back, and held
  BOOST_CHECK(w.install("c8", "MOTOR", "MTR-1", {"M2"}, {"P2"}).code == "batch.held");
  // Quality says when it is good again, and only quality.
  const auto* free = R"({"hold":"H-1","reason":"reworked","serials":["P2"]})";
  BOOST_CHECK_EQUAL(w.f.post("batches/PMP-1/release-hold", System::mes, free).code,
                    "command.not_owner");
  BOOST_CHECK_EQUAL(
      w.f.post("batches/PMP-1/release-hold", System::qms, R"({"hold":"H-1","reason":"r"})").code,
      "batch.hold_inherited");
  works::ok(w.f.post("batches/PMP-1/release-hold", System::qms, free));
  BOOST_CHECK_EQUAL(w.allocatable("PMP-1"), 3);
  BOOST_CHECK_EQUAL(w.f.post("batches/PMP-1/release-hold", System::qms, free).code,
                    "batch.serials_mismatch");
}

BOOST_AUTO_TEST_CASE(what_is_taken_back_and_reported_anew_has_its_parts_and_holds) {
  works w;
  works::ok(w.install("c1", "MOTOR", "MTR-1", {"M1"}, {"P1"}));
  works::ok(w.build("p1", {"P1"}));
  works::ok(w.install("c2", "SEAL", "SEAL-1", {}, {"P1"}));  // the lot alone knows of it
  works::ok(w.install("c3", "SEAL", "SEAL-2", {}, {"P1"}));
  works::ok(w.f.post("orders/7/reverse-production", System::mes,
                     R"({"report":"p1","reason":"counted twice"})"));
  works::ok(w.f.post("orders/7/reverse-consumption", System::mes,
                     R"({"report":"c3","reason":"not used"})"));
  works::ok(w.hold("SEAL-1", "H-1"));
  works::ok(w.build("p2", {"P1", "P2"}));
  BOOST_CHECK_EQUAL(w.held("PMP-1"), "P1");
  BOOST_CHECK(w.at("PMP-1").awaiting.empty());
  std::set<std::string> parts;
  for (const auto& row : w.f.rows<lot::GenealogyUpRowT>("batch/PMP-1", "genealogy_up"))
    if (!row.removed_at.given()) parts.insert(row.link->batch);
  BOOST_CHECK(parts == (std::set<std::string>{"MTR-1", "SEAL-1"}));
}

BOOST_AUTO_TEST_CASE(units_keep_their_history_and_holds_in_another_plant) {
  works w;
  three_pumps(w);
  works::ok(w.f.post(
      "batches/PMP-1/transfer-plant", System::wms,
      R"({"posting":"T-1","plant":"lyon","quantity":"2","unit":"EA","serials":["P2","P3"]})"));
  works::ok(w.hold("MTR-1", "H-1", {"M2"}));
  BOOST_CHECK_EQUAL(w.held("PMP-1", "lyon"), "P2");
  BOOST_CHECK_EQUAL(w.held("PMP-1"), "P2");  // should it come back
  BOOST_CHECK_EQUAL(w.allocatable("PMP-1"), 1);
}

BOOST_AUTO_TEST_CASE(units_are_shipped_by_name) {
  works w;
  three_pumps(w);
  const auto allocate = [&](const std::string& shipment, const names& units) {
    return w.f.post("shipments/" + shipment + "/allocate", System::wms,
                    R"({"item":"10","batch":"PMP-1","quantity":"1","unit":"EA","serials":)" +
                        json(units) + '}');
  };
  for (const auto* one : {"S-1", "S-2"})
    works::ok(w.f.post(
        "shipments/" + std::string(one) + "/plan", System::wms,
        R"({"customer":"C-1","items":[{"item":"10","material":"PUMP","quantity":"1","unit":"EA"}]})"));
  works::ok(allocate("S-1", {"P1"}));
  BOOST_CHECK_EQUAL(allocate("S-2", {"P1"}).code, "batch.serials_mismatch");
  BOOST_CHECK_EQUAL(allocate("S-2", {"P9"}).code, "batch.serials_mismatch");
  works::ok(allocate("S-2", {"P2"}));
  BOOST_CHECK_EQUAL(
      w.f.post("batches/PMP-1/transfer-plant", System::wms,
               R"({"posting":"T","plant":"lyon","quantity":"1","unit":"EA","serials":["P2"]})")
          .code,
      "batch.short_stock");
  works::ok(w.f.post("shipments/S-1/pick", System::wms, "{}"));
  works::ok(w.f.post("shipments/S-1/ship", System::wms, "{}"));
  // The seals are bad: P1 has left, P2 stays.
  works::ok(w.hold("SEAL-1", "H-1"));
  BOOST_CHECK_EQUAL(w.at("PMP-1").allocations.size(), 0u);
  const auto& process = w.f.state<hold::schema>("H-1");
  BOOST_REQUIRE_EQUAL(process.escaped.size(), 1u);
  BOOST_CHECK_EQUAL(process.escaped.front().shipment, "S-1");
  BOOST_CHECK(process.escaped.front().serials == names{"P1"});
  BOOST_CHECK_EQUAL(w.allocatable("PMP-1"), 1);
}

BOOST_AUTO_TEST_CASE(a_hold_is_on_the_units_with_a_held_part_whatever_comes_first) {
  const bool holds =
      rc::check("closure over units", [](std::vector<std::uint8_t> acts, std::size_t seed) {
        works w;
        w.f.choose = [state = seed](std::size_t n) mutable {
          state = state * 6364136223846793005ULL + 1442695040888963407ULL;
          return static_cast<std::size_t>(state >> 33) % n;
        };
        const char* seals[] = {"SEAL-1", "SEAL-2"};
        std::set<std::string> with_held;  // units that ever had a seal of the lot that is held
        bool held = false, built = false;
        for (std::size_t i = 0; i < acts.size(); ++i) {
          const auto unit = "P" + std::to_string(1 + acts[i] / 4 % 4);
          const auto* from = seals[acts[i] % 2];
          if (acts[i] % 16 == 15 && !std::exchange(built, true)) {
            works::ok(w.build("p", {"P1", "P2", "P3", "P4"}));
          } else if (acts[i] % 16 == 14 && !std::exchange(held, true)) {
            works::ok(w.hold("SEAL-1", "H-1"));
          } else {
            static_cast<void>(w.install("c" + std::to_string(i), "SEAL", from, {}, {unit}));
            if (from == seals[0]) with_held.insert(unit);
          }
        }
        if (!held) works::ok(w.hold("SEAL-1", "H-1"));
        if (!built) works::ok(w.build("p", {"P1", "P2", "P3", "P4"}));
        std::string expected;
        for (const auto& one : with_held) expected += (expected.empty() ? "" : " ") + one;
        RC_ASSERT(w.held("PMP-1") == expected);
        RC_ASSERT(w.at("PMP-1").allocatable ==
                  decimal::from_units(4 - static_cast<std::int64_t>(with_held.size())));
      });
  BOOST_CHECK(holds);
}

namespace {

/// Units that have left the lot by that event.
names left_by(const packed& e) {
  const auto of = [&](auto table) {
    typename decltype(table)::TableType const* root =
        flatbuffers::GetRoot<typename decltype(table)::TableType>(e.body.data());
    root->UnPackTo(&table);
    return table;
  };
  switch (static_cast<lot::Event>(e.type)) {
    case lot::Event::Shipped:
      return of(lot::ShippedT()).serials;
    case lot::Event::Consumed:
      return of(lot::ConsumedT()).serials;
    case lot::Event::MovementPosted:
      return of(lot::MovementPostedT()).serials;
    case lot::Event::StockSent:
      return of(lot::StockSentT()).transit->serials;
    default:
      return {};
  }
}

/// Somebody wants to take a unit, or quality acts on it.
void play(works& w, int what, const std::string& unit, int step) {
  const auto id = std::to_string(step);
  const auto named = R"(,"quantity":"1","unit":"EA","serials":[")" + unit + "\"]";
  const auto send = [&](const std::string& path, System by, const std::string& json) {
    static_cast<void>(w.f.post(path, by, json));
  };
  switch (what) {
    case 0:
      return static_cast<void>(
          w.install("late" + id, "SEAL", step % 2 ? "SEAL-1" : "SEAL-2", {}, {unit}));
    case 1:
      return static_cast<void>(w.hold(step % 2 ? "SEAL-1" : "SEAL-2", "H" + id));
    case 2:
      return static_cast<void>(w.hold("PMP-1", "H" + id, {unit}));
    case 3:
      for (const auto* batch : {"SEAL-1", "SEAL-2", "PMP-1"})
        if (const auto& holds = w.at(batch).holds; !holds.empty())
          return send("batches/" + std::string(batch) + "/release-hold", System::qms,
                      R"({"reason":"r","hold":")" + holds.front().hold + "\"}");
      return;
    case 4:
      send(
          "shipments/S" + id + "/plan", System::wms,
          R"({"customer":"C","items":[{"item":"1","material":"PUMP","quantity":"1","unit":"EA"}]})");
      send("shipments/S" + id + "/allocate", System::wms,
           R"({"item":"1","batch":"PMP-1")" + named + '}');
      send("shipments/S" + id + "/pick", System::wms, "{}");
      return send("shipments/S" + id + "/ship", System::wms, "{}");
    case 5:
      return send("batches/PMP-1/transfer-plant", System::wms,
                  R"({"plant":"lyon","posting":"T)" + id + '"' + named + '}');
    case 6:
      return send("batches/PMP-1/post-movement", System::wms,
                  R"({"movement":"551","posting":"M)" + id + '"' + named + '}');
    default:
      return send("orders/8/report-consumption", System::mes,
                  R"({"material":"PUMP","batch":"PMP-1","report":"U)" + id + '"' + named + '}');
  }
}

}  // namespace

BOOST_AUTO_TEST_CASE(no_sequence_of_commands_lets_a_held_unit_leave) {
  const bool holds = rc::check(
      "any commands, any order of messages", [](std::vector<std::uint8_t> acts, std::size_t seed) {
        works w;
        works::ok(w.build("p", {"P1", "P2", "P3", "P4"}));
        works::ok(w.f.post("orders/8/create", System::erp,
                           R"({"material":"PUMP","quantity":"9","unit":"EA"})"));
        works::ok(w.f.post("orders/8/release", System::erp, "{}"));
        w.f.choose = [state = seed](std::size_t n) mutable {
          state = state * 6364136223846793005ULL + 1442695040888963407ULL;
          return static_cast<std::size_t>(state >> 33) % n;
        };
        std::set<std::string> held;  // before the message that is taken now
        bool all = false;
        std::size_t left = 0, kept = 0;
        w.f.seen_step = [&](const std::string& plant, const std::string& actor,
                            const decided& last) {
          if (actor != "batch/PMP-1" || plant != "hamburg") return;
          if (last.code == "batch.held") ++kept;
          for (const auto& event : last.events)
            for (const auto& unit : left_by(event)) {
              RC_ASSERT(!all && !held.contains(unit));
              ++left;
            }
          const auto& state = w.at("PMP-1");
          all = actors::held_whole(state);
          held.clear();
          for (const auto& one : state.holds) held.insert(one.serials.begin(), one.serials.end());
        };
        int step = 0;
        for (const auto act : acts) play(w, act % 8, "P" + std::to_string(1 + act / 8 % 4), step++);
        const auto& lot = w.at("PMP-1");
        RC_ASSERT(actors::stock_total(lot) + lot.consumed + lot.shipped + lot.issued ==
                  lot.arrived);
        RC_CLASSIFY(left != 0, "units left");
        RC_CLASSIFY(kept != 0, "held ones stayed");
        RC_ASSERT(lot.awaiting.empty() && lot.transits.empty() && w.f.faults.empty());
      });
  BOOST_CHECK(holds);
}

BOOST_AUTO_TEST_CASE(a_hold_without_stock_reaches_a_use_that_may_precede_it) {
  millrace::batch::HoldEntryT hold;
  hold.quantity = std::make_unique<millrace::decimal>();
  hold.placed_at = millrace::timestamp::from_micros(1'000);
  for (const auto used_at : {999, 1'000, 1'001}) {
    millrace::batch::LinkT link;
    link.at = millrace::timestamp::from_micros(used_at);
    BOOST_TEST(millrace::actors::reached_by(hold, link).has_value() == (used_at != 1'001));
  }
}
