// layer: actors
// A hold over many lots and two plants: contained only when every descendant refuses, enforced when
// the systems of both plants have followed, and lifted everywhere. Messages come in any order that
// the streams between plants and lanes allow.
#define BOOST_TEST_MODULE hold_scale
#include <random>

#include <rapidcheck.h>

#include "actors/inventory/stock.hpp"
#include "schemas/inventory/batch_kind.hpp"
#include "schemas/logistics/shipment_kind.hpp"
#include "schemas/quality/hold_kind.hpp"
#include "tests/support/floor_double.hpp"

namespace {

using namespace millrace;
using engine::Outcome;
using millrace::hold::Status;
using millrace::testing::floor_double;

constexpr std::size_t small_state_bytes = 256 * 1024;

struct lot_at {
  std::string plant, id;
};

/// Two plants that know a material.
struct two_plants : floor_double {
  two_plants() {
    for (const char* plant : {"kyoto", "hamburg"}) {
      here = plant;
      BOOST_REQUIRE(
          post("materials/M/define", System::erp, R"({"revision":"A","base_unit":"EA"})").what ==
          Outcome::accepted);
    }
  }
  void receive(const lot_at& lot, const char* quantity = "100") {
    here = lot.plant;
    BOOST_REQUIRE(
        post("batches/" + lot.id + "/receive", System::erp,
             R"({"material":"M","quantity":")" + std::string(quantity) + R"(","unit":"EA"})")
            .what == Outcome::accepted);
  }
  void link(const lot_at& input, const lot_at& output) {
    here = input.plant;
    batch::LinkOutputT c;
    c.output = output.id;
    if (output.plant != input.plant) c.output_plant = output.plant;
    c.order = "O";
    c.report = output.plant + output.id;
    tell<batch::schema>("order/O", input.id, c);
  }
  hash128 place(const lot_at& lot, const std::string& hold, const std::string& more = "") {
    here = lot.plant;
    return send("batches/" + lot.id + "/place-hold", System::mes,
                R"({"hold":")" + hold + R"(","type":"quality","reason":"defect")" + more + "}");
  }
  outcome release(const lot_at& lot, const std::string& hold) {
    here = lot.plant;
    return post("batches/" + lot.id + "/release-hold", System::qms,
                R"({"hold":")" + hold + R"(","reason":"fine"})");
  }
  const batch::StateT& lot(const lot_at& where) {
    here = where.plant;
    return state<batch::schema>(where.id);
  }
  const millrace::hold::StateT& process(const std::string& plant, const std::string& hold) {
    here = plant;
    return state<millrace::hold::schema>(hold);
  }
  void any_order(unsigned seed) {
    auto random = std::make_shared<std::mt19937>(seed);
    choose = [random](std::size_t n) { return (*random)() % n; };
  }
  void deliver_all(engine::DeliveryEnd end = engine::DeliveryEnd::acknowledged) {
    while (!outbox.empty()) deliver(end);
  }
};

bool in_force(Status status) {
  return status >= Status::contained && status <= Status::enforced_with_escapes;
}

/// A source at hamburg, ten lots made of it, and 990 made of those, at both plants.
std::vector<lot_at> thousand(two_plants& f) {
  std::vector<lot_at> lots;
  const lot_at source{"hamburg", "SRC"};
  f.receive(source);
  for (int i = 0; i < 1000; ++i) {
    lots.push_back({i % 2 == 0 ? "hamburg" : "kyoto", "L-" + std::to_string(i)});
    f.receive(lots.back());
    f.link(i < 10 ? source : lots[static_cast<std::size_t>(i / 100)], lots.back());
  }
  return lots;
}

}  // namespace

BOOST_AUTO_TEST_CASE(a_thousand_descendants_over_two_plants) {
  two_plants f;
  f.bound = 1u << static_cast<unsigned>(System::erp);
  auto lots = thousand(f);
  const lot_at source{"hamburg", "SRC"};
  f.any_order(17);
  bool contained = false, source_held = false;
  f.seen_step = [&](const std::string&, const std::string&, const decided&) {
    const auto here = f.here;
    const auto status = f.process("hamburg", "H-9").status;
    if (actors::held_whole(f.lot(source))) source_held = true;
    if (source_held) BOOST_REQUIRE(f.lot(source).allocatable.is_zero());
    if (in_force(status) && !contained) {
      contained = true;
      for (const auto& one : lots) BOOST_REQUIRE(actors::held_whole(f.lot(one)));
    }
    f.here = here;
  };
  f.place(source, "H-9");
  f.run();
  f.seen_step = nullptr;
  BOOST_REQUIRE(contained);
  BOOST_CHECK_EQUAL(f.process("hamburg", "H-9").lots, 1001u);
  BOOST_CHECK_EQUAL(f.process("kyoto", "H-9").homes.at(0), "hamburg");
  BOOST_CHECK(f.process("hamburg", "H-9").status == Status::contained);
  for (const char* plant : {"hamburg", "kyoto"}) {
    f.here = plant;
    BOOST_CHECK_LT(f.state_bytes("hold/H-9"), small_state_bytes / 4);
  }
  f.deliver_all();
  BOOST_CHECK(f.process("hamburg", "H-9").status == Status::enforced);
  BOOST_CHECK(f.process("kyoto", "H-9").status == Status::enforced);
  // What is made later is born held, and takes the hold back to placing until its ERP has it.
  f.receive({"kyoto", "LATE"});
  f.link(lots[999], {"kyoto", "LATE"});
  BOOST_CHECK(actors::held_whole(f.lot({"kyoto", "LATE"})));
  BOOST_CHECK(f.process("hamburg", "H-9").status == Status::contained);
  f.deliver_all();
  BOOST_CHECK(f.process("hamburg", "H-9").status == Status::enforced);
  BOOST_CHECK_EQUAL(f.process("hamburg", "H-9").lots, 1002u);

  BOOST_CHECK(f.release(source, "H-9").what == Outcome::accepted);
  f.deliver_all();
  for (const auto& one : lots) BOOST_REQUIRE(f.lot(one).holds.empty());
  BOOST_CHECK(f.process("hamburg", "H-9").status == Status::released);
  BOOST_CHECK(f.process("kyoto", "H-9").status == Status::released);
}

BOOST_AUTO_TEST_CASE(many_failing_systems_are_counted_and_the_first_are_named) {
  two_plants f;
  f.bound = 1u << static_cast<unsigned>(System::erp);
  f.receive({"hamburg", "SRC"});
  for (int i = 0; i < 50; ++i) {
    const lot_at one{"hamburg", "L-" + std::to_string(i)};
    f.receive(one);
    f.link({"hamburg", "SRC"}, one);
  }
  f.place({"hamburg", "SRC"}, "H-9");
  f.run();
  const auto waiting = f.outbox;
  for (std::size_t i = 0; i < waiting.size(); ++i) {
    f.deliver(engine::DeliveryEnd::dead);
    std::rotate(f.outbox.begin(), f.outbox.begin() + 1, f.outbox.end());
  }
  const auto& state = f.process("hamburg", "H-9");
  BOOST_CHECK(state.status == Status::partially_enforced);
  BOOST_CHECK_EQUAL(state.systems_failed, 51u);
  BOOST_CHECK_EQUAL(state.waits_for.size(), 20u);
  for (int i = 0; i < 30; ++i) f.deliver();
  BOOST_CHECK(f.process("hamburg", "H-9").status == Status::partially_enforced);
  BOOST_CHECK_EQUAL(f.process("hamburg", "H-9").systems_open, 21u);
  BOOST_CHECK(!f.process("hamburg", "H-9").waits_for.empty());
  f.deliver_all();
  BOOST_CHECK(f.process("hamburg", "H-9").status == Status::enforced);
}

BOOST_AUTO_TEST_CASE(a_plant_that_cannot_be_reached_is_named_until_it_answers) {
  two_plants f;
  f.receive({"hamburg", "A"});
  f.receive({"kyoto", "B"});
  f.link({"hamburg", "A"}, {"kyoto", "B"});
  f.cut = {{"hamburg", "kyoto"}};
  f.place({"hamburg", "A"}, "H-1");
  f.run();
  BOOST_CHECK(f.process("hamburg", "H-1").status == Status::placing);
  f.timer("hold/H-1", "enforce");
  const auto& partly = f.process("hamburg", "H-1");
  BOOST_CHECK(partly.status == Status::partially_enforced);
  BOOST_REQUIRE_EQUAL(partly.waits_for.size(), 1u);
  BOOST_CHECK_EQUAL(partly.waits_for[0], "batch/B at kyoto");
  f.cut.clear();
  f.run();
  BOOST_CHECK(f.process("hamburg", "H-1").status == Status::enforced);
  BOOST_CHECK_EQUAL(f.lot({"kyoto", "B"}).holds.at(0).source, "hamburg/batch/A");
  f.here = "kyoto";
  BOOST_CHECK_EQUAL(
      f.post("batches/B/release-hold", System::qms, R"({"hold":"H-1","reason":"r"})").code,
      "batch.hold_inherited");
}

BOOST_AUTO_TEST_CASE(a_hold_is_in_force_when_what_was_on_its_way_is_held_as_well) {
  for (const char* material : {"M", "N"}) {  // N is not known at kyoto, which refuses it
    two_plants f;
    f.here = "hamburg";
    f.post("materials/N/define", System::erp, R"({"revision":"A","base_unit":"EA"})");
    f.post("batches/A/receive", System::erp,
           R"({"material":")" + std::string(material) + R"(","quantity":"100","unit":"EA"})");
    f.cut = {{"hamburg", "kyoto"}};
    for (const char* posting : {"T-1", "T-2"})
      BOOST_CHECK(f.post("batches/A/transfer-plant", System::erp,
                         R"({"posting":")" + std::string(posting) +
                             R"(","plant":"kyoto","batch":"B-)" + posting +
                             R"(","quantity":"30","unit":"EA"})")
                      .what == Outcome::pending);
    f.place({"hamburg", "A"}, "H-1");
    f.run();
    BOOST_CHECK(f.process("hamburg", "H-1").status == Status::placing);
    f.cut.clear();
    f.run();
    BOOST_CHECK(f.process("hamburg", "H-1").status == Status::enforced);
    BOOST_CHECK(actors::held_whole(f.lot({"hamburg", "A"})));
    const bool taken = *material == 'M';
    BOOST_CHECK_EQUAL(f.process("hamburg", "H-1").lots, taken ? 3u : 1u);
    BOOST_CHECK_EQUAL(actors::stock_total(f.lot({"hamburg", "A"})).to_string(),
                      taken ? "40" : "100");
    if (taken) BOOST_CHECK(actors::held_whole(f.lot({"kyoto", "B-T-2"})));
    BOOST_CHECK(f.release({"hamburg", "A"}, "H-1").what == Outcome::accepted);
    BOOST_CHECK(f.process("hamburg", "H-1").status == Status::released);
  }
}

BOOST_AUTO_TEST_CASE(a_hold_that_was_disposed_of_meanwhile_waits_for_no_stock_on_its_way) {
  two_plants f;
  f.receive({"hamburg", "A"});
  f.cut = {{"hamburg", "kyoto"}};
  f.here = "hamburg";
  f.post("batches/A/transfer-plant", System::erp,
         R"({"posting":"T-1","plant":"kyoto","quantity":"30","unit":"EA"})");
  f.place({"hamburg", "A"}, "H-1", R"(,"quantity":"20","unit":"EA")");
  f.run();
  f.timer("hold/H-1", "enforce");
  BOOST_REQUIRE_EQUAL(f.process("hamburg", "H-1").waits_for.size(), 1u);
  BOOST_CHECK_EQUAL(f.process("hamburg", "H-1").waits_for[0].substr(0, 7), "batch/A");
  BOOST_CHECK(
      f.post(
           "batches/A/post-movement", System::qms,
           R"({"posting":"S-1","movement":"551","quantity":"20","unit":"EA","hold":"H-1","reason":"scrap"})")
          .what == Outcome::accepted);
  f.cut.clear();
  f.run();
  BOOST_CHECK(f.process("hamburg", "H-1").status == Status::enforced);
}

BOOST_AUTO_TEST_CASE(lots_of_one_id_in_two_plants_are_two_lots) {
  two_plants f;
  f.receive({"hamburg", "A"});
  f.receive({"kyoto", "A"});
  f.link({"hamburg", "A"}, {"kyoto", "A"});
  f.place({"hamburg", "A"}, "H-1");
  f.run();
  BOOST_CHECK(actors::held_whole(f.lot({"kyoto", "A"})));
  BOOST_CHECK(f.process("hamburg", "H-1").status == Status::enforced);
  BOOST_CHECK_EQUAL(f.process("hamburg", "H-1").lots, 2u);
  BOOST_CHECK(f.release({"hamburg", "A"}, "H-1").what == Outcome::accepted);
  BOOST_CHECK(f.lot({"kyoto", "A"}).holds.empty());
  BOOST_CHECK(f.process("kyoto", "H-1").status == Status::released);
}

BOOST_AUTO_TEST_CASE(a_release_catches_up_with_its_hold_in_a_circle_of_lots) {
  for (unsigned seed = 0; seed < 20; ++seed) {
    two_plants f;
    const lot_at origins[] = {{"kyoto", "A"}, {"kyoto", "B"}};
    const lot_at circle[] = {{"hamburg", "X"}, {"hamburg", "Y"}, {"kyoto", "Z"}};
    const std::size_t lots = 2 + seed % 2;  // with Z it goes over both plants
    for (const auto& one : origins) f.receive(one);
    for (std::size_t i = 0; i < lots; ++i) f.receive(circle[i]);
    for (std::size_t i = 0; i < lots; ++i) f.link(circle[i], circle[(i + 1) % lots]);
    for (const auto& one : origins) f.link(one, circle[0]);
    if (seed > 1) f.any_order(seed);
    f.cut = {{"hamburg", "kyoto"}};
    for (const auto& one : origins) f.place(one, "H-1");
    f.run();
    for (const auto& one : origins) f.release(one, "H-1");
    f.cut.clear();
    f.run();
    for (std::size_t i = 0; i < lots; ++i) BOOST_CHECK(f.lot(circle[i]).holds.empty());
    BOOST_CHECK(f.process("kyoto", "H-1").status == Status::released);
    BOOST_CHECK(f.process("hamburg", "H-1").status == Status::released);
  }
}

BOOST_AUTO_TEST_CASE(a_hold_that_has_ended_reaches_a_lot_and_its_outputs_from_another_origin) {
  two_plants f;
  for (const char* id : {"A", "B", "X", "Y"}) f.receive({"hamburg", id});
  f.link({"hamburg", "A"}, {"hamburg", "X"});
  f.link({"hamburg", "X"}, {"hamburg", "Y"});
  f.place({"hamburg", "A"}, "H-1");
  f.run();
  f.release({"hamburg", "A"}, "H-1");
  BOOST_CHECK(f.lot({"hamburg", "Y"}).holds.empty());
  f.place({"hamburg", "B"}, "H-1");
  f.run();
  f.link({"hamburg", "B"}, {"hamburg", "X"});
  BOOST_CHECK(actors::held_whole(f.lot({"hamburg", "X"})));
  BOOST_CHECK(actors::held_whole(f.lot({"hamburg", "Y"})));
  BOOST_CHECK(f.process("hamburg", "H-1").status == Status::enforced);
}

BOOST_AUTO_TEST_CASE(placed_in_both_plants_it_ends_when_both_have_released) {
  two_plants f;
  f.receive({"hamburg", "A"});
  f.receive({"kyoto", "B"});
  f.receive({"kyoto", "C"});
  f.link({"hamburg", "A"}, {"kyoto", "B"});
  f.place({"hamburg", "A"}, "H-1");
  f.place({"kyoto", "C"}, "H-1");
  f.run();
  BOOST_CHECK(f.process("hamburg", "H-1").status == Status::enforced);
  BOOST_CHECK(f.process("kyoto", "H-1").status == Status::enforced);
  f.release({"hamburg", "A"}, "H-1");
  BOOST_CHECK(f.lot({"kyoto", "B"}).holds.empty());
  BOOST_CHECK(actors::held_whole(f.lot({"kyoto", "C"})));
  BOOST_CHECK(f.process("kyoto", "H-1").status == Status::enforced);
  f.release({"kyoto", "C"}, "H-1");
  BOOST_CHECK(f.process("hamburg", "H-1").status == Status::released);
  BOOST_CHECK(f.process("kyoto", "H-1").status == Status::released);
}

BOOST_AUTO_TEST_CASE(what_left_another_plant_is_listed_where_it_was_placed) {
  two_plants f;
  f.receive({"hamburg", "A"});
  f.receive({"kyoto", "B"});
  f.link({"hamburg", "A"}, {"kyoto", "B"});
  f.here = "kyoto";
  f.post(
      "shipments/S-1/plan", System::wms,
      R"({"customer":"C-77","items":[{"item":"10","material":"M","quantity":"5","unit":"EA"}]})");
  f.post("shipments/S-1/allocate", System::wms,
         R"({"item":"10","batch":"B","quantity":"5","unit":"EA"})");
  f.post("shipments/S-1/pick", System::wms, "{}");
  f.post("shipments/S-1/ship", System::wms, "{}");
  f.place({"hamburg", "A"}, "H-1");
  f.run();
  const auto& state = f.process("hamburg", "H-1");
  BOOST_CHECK(state.status == Status::enforced_with_escapes);
  BOOST_REQUIRE_EQUAL(state.escaped.size(), 1u);
  BOOST_CHECK_EQUAL(state.escaped[0].shipment, "S-1");
  BOOST_CHECK_EQUAL(state.escaped[0].customer, "C-77");
  BOOST_CHECK_EQUAL(state.escaped[0].plant, "kyoto");
  BOOST_CHECK(state.escaped[0].quantity == decimal::from_units(5));
  BOOST_CHECK(state.recall);
}

BOOST_AUTO_TEST_CASE(all_that_left_is_listed_however_much_it_is) {
  two_plants f;
  f.receive({"hamburg", "A"}, "2000");
  f.here = "hamburg";
  for (int i = 0; i < 1100; ++i) {
    const auto id = "shipments/S-" + std::to_string(i);
    f.post(id + "/plan", System::wms,
           R"({"customer":"C","items":[{"item":"10","material":"M","quantity":"1","unit":"EA"}]})");
    f.post(id + "/allocate", System::wms,
           R"({"item":"10","batch":"A","quantity":"1","unit":"EA"})");
    f.post(id + "/pick", System::wms, "{}");
    f.post(id + "/ship", System::wms, "{}");
  }
  f.place({"hamburg", "A"}, "H-1");
  f.run();
  const auto& state = f.process("hamburg", "H-1");
  BOOST_CHECK(state.status == Status::enforced_with_escapes);
  BOOST_CHECK_EQUAL(state.escapes, 1100u);
  BOOST_CHECK_EQUAL(f.rows<millrace::hold::EscapeRowT>("hold/H-1", "escaped").size(), 1100u);
  BOOST_CHECK_LT(f.state_bytes("hold/H-1"), small_state_bytes / 4);
}

// ---- any sequence of commands, in any interleaving ----

namespace {

struct move {
  int what, from, to;
};
std::ostream& operator<<(std::ostream& out, const move& m) {
  return out << m.what << '/' << m.from << '/' << m.to;
}
constexpr int lots_of_story = 6;

lot_at numbered(int n) { return {n % 2 == 0 ? "hamburg" : "kyoto", "L-" + std::to_string(n)}; }

/// No decision of a lot may move what its holds keep.
void watch_moves(two_plants& f) {
  f.seen_step = [&f](const std::string& plant, const std::string& actor, const decided& d) {
    const auto [kind, id] = split_local(actor);
    if (kind != batch::schema::name) return;
    const auto here = std::exchange(f.here, plant);
    for (const auto& e : d.events)
      for (const auto moving : {batch::Event::Consumed, batch::Event::Shipped, batch::Event::Picked,
                                batch::Event::Allocated, batch::Event::Reserved})
        if (e.type == static_cast<std::uint8_t>(moving))
          RC_ASSERT(!actors::held_whole(f.state<batch::schema>(id)));
    f.here = here;
  };
}

void play(two_plants& f, const move& m, int step) {
  const auto lot = numbered(m.from);
  f.here = lot.plant;
  const auto id = std::to_string(step);
  switch (m.what) {
    case 0:
    case 1: {  // a lot went into a later one: the genealogy has no circles
      const auto low = std::min(m.from, m.to), high = std::max(m.from, m.to);
      if (low == high) return;
      batch::LinkOutputT c;
      c.output = numbered(high).id;
      c.output_plant = numbered(high).plant;
      c.order = "O";
      c.report = id;
      f.here = numbered(low).plant;
      return f.tell<batch::schema>("order/O", numbered(low).id, c);
    }
    case 2:
    case 3:
      f.place(lot, "H-" + std::to_string(m.to % 3));
      return;
    case 4:
      f.release(lot, "H-" + std::to_string(m.to % 3));
      return;
    case 5:
      f.send(
          "shipments/S-" + id + "/plan", System::wms,
          R"({"customer":"C","items":[{"item":"10","material":"M","quantity":"2","unit":"EA"}]})");
      f.run();
      f.send("shipments/S-" + id + "/allocate", System::wms,
             R"({"item":"10","batch":")" + lot.id + R"(","quantity":"2","unit":"EA"})");
      return;
    case 6:
    case 7:
      for (const auto& one : f.actors("shipment"))
        f.send(
            "shipments/" + std::string(split_local(one).second) + (m.what == 6 ? "/pick" : "/ship"),
            System::wms, "{}");
      return;
    case 8: {
      batch::ConsumeT c;
      c.order = "O";
      c.report = id;
      c.quantity = decimal::from_units(1);
      c.unit = "EA";
      return f.tell<batch::schema>("order/O", lot.id, c);
    }
  }
}

/// At rest every lot that came out of a held one is held from the same origins.
void check_rest(two_plants& f) {
  for (int n = 0; n < lots_of_story; ++n) {
    const auto input = numbered(n);
    const auto holds = f.lot(input).holds;
    for (const auto& row :
         f.rows<batch::GenealogyDownRowT>("batch/" + input.id, "genealogy_down")) {
      const lot_at output{row.link->plant.empty() ? input.plant : row.link->plant, row.link->batch};
      for (const auto& hold : holds) {
        const auto& below = f.lot(output).holds;
        const auto found = std::find_if(below.begin(), below.end(),
                                        [&](const auto& h) { return h.hold == hold.hold; });
        RC_ASSERT(found != below.end());
        RC_ASSERT(found->origins.size() >= hold.origins.size());
      }
    }
  }
  for (const char* plant : {"hamburg", "kyoto"})
    for (int h = 0; h < 3; ++h) {
      const auto& p = f.process(plant, "H-" + std::to_string(h));
      if (p.lots == 0) continue;
      bool any = false;
      for (int n = 0; n < lots_of_story; ++n)
        for (const auto& hold : f.lot(numbered(n)).holds)
          any |= hold.hold == "H-" + std::to_string(h);
      if (!any) RC_ASSERT(p.status == Status::released);
      if (p.origins != 0) RC_ASSERT(in_force(p.status));
    }
}

}  // namespace

BOOST_AUTO_TEST_CASE(no_interleaving_lets_held_stock_move_and_every_descendant_follows) {
  const bool holds = rc::check("any commands, any order of messages", [] {
    const auto seed = *rc::gen::arbitrary<unsigned>();
    const auto moves = *rc::gen::container<std::vector<move>>(
        rc::gen::construct<move>(rc::gen::inRange(0, 9), rc::gen::inRange(0, lots_of_story),
                                 rc::gen::inRange(0, lots_of_story)));
    two_plants f;
    if (seed % 2 == 0) f.rules["work.page_size"] = "2";
    for (int n = 0; n < lots_of_story; ++n) f.receive(numbered(n), "10");
    watch_moves(f);
    f.any_order(seed);
    int step = 0;
    for (const auto& one : moves) play(f, one, step++);
    f.run();
    f.seen_step = nullptr;
    check_rest(f);
  });
  BOOST_CHECK(holds);
}

namespace {

/// Whenever a plant with an origin reports the hold as enforced, all lots must have it from there.
void expect_held_when_enforced(two_plants& f, const std::vector<lot_at>& lots,
                               std::size_t origins) {
  f.seen_step = [&f, lots, origins](const std::string& plant, const std::string& actor,
                                    const decided&) {
    if (plant != "hamburg" || actor != "hold/H-1") return;
    const auto& process = f.state<millrace::hold::schema>("H-1", plant);
    if (process.status != Status::enforced || process.origins != origins) return;
    for (const auto& one : lots) {
      const auto& holds = f.state<batch::schema>(one.id, one.plant).holds;
      BOOST_REQUIRE_MESSAGE(!holds.empty() && holds[0].origins.size() == origins,
                            one.id << " is not held yet");
    }
  };
}

/// A line of lots in which each also went into the next three.
std::vector<lot_at> mesh(two_plants& f, std::size_t count, bool circle, bool both_plants) {
  std::vector<lot_at> lots;
  for (std::size_t i = 0; i < count; ++i) {
    lots.push_back({both_plants && i % 3 == 2 ? "kyoto" : "hamburg", "L-" + std::to_string(i)});
    f.receive(lots.back());
  }
  for (std::size_t i = 0; i < count; ++i)
    for (std::size_t to = i + 1; to <= i + 3 && (circle || to < count); ++to)
      f.link(lots[i], lots[to % count]);
  return lots;
}

std::string unit_hold(int n) { return R"(,"serials":["U-)" + std::to_string(n) + R"("])"; }

}  // namespace

BOOST_AUTO_TEST_CASE(stock_that_arrives_does_not_end_the_wait_for_many_outputs) {
  for (unsigned seed = 0; seed < 5; ++seed) {
    two_plants f;
    f.rules["work.page_size"] = "2";
    const lot_at source{"hamburg", "A"};
    f.receive(source);
    std::vector<lot_at> outputs;
    for (int i = 0; i < 30; ++i) {
      outputs.push_back({"hamburg", "P-" + std::to_string(i)});
      f.receive(outputs.back());
      f.link(source, outputs.back());
    }
    f.cut = {{"hamburg", "kyoto"}};
    f.post("batches/A/transfer-plant", System::erp,
           R"({"posting":"T","plant":"kyoto","quantity":"1","unit":"EA"})");
    outputs.push_back({"kyoto", "A"});
    expect_held_when_enforced(f, outputs, 1);
    f.place(source, "H-1");
    f.cut.clear();
    f.any_order(seed);
    f.run();
    BOOST_CHECK(f.process("hamburg", "H-1").status == Status::enforced);
  }
}

BOOST_AUTO_TEST_CASE(a_second_origin_is_enforced_only_when_it_has_reached_every_lot) {
  for (unsigned seed = 0; seed < 8; ++seed) {
    two_plants f;
    f.rules["work.page_size"] = "2";
    const auto lots = mesh(f, 9, seed % 2 == 0, seed % 4 < 2);
    f.any_order(seed);
    std::size_t origins = 0;
    for (const char* id : {"A", "B"}) {
      f.receive({"hamburg", id});
      f.link({"hamburg", id}, lots[0]);
      expect_held_when_enforced(f, lots, ++origins);
      f.place({"hamburg", id}, "H-1");
      f.run();
      BOOST_CHECK(f.process("hamburg", "H-1").status == Status::enforced);
    }
  }
}

BOOST_AUTO_TEST_CASE(a_released_origin_stops_circling_while_another_keeps_the_hold) {
  for (unsigned seed = 0; seed < 16; ++seed) {
    two_plants f;
    if (seed % 4 < 2) f.rules["work.page_size"] = "2";
    const auto lots = mesh(f, 4 + seed % 7, true, seed % 2 == 0);
    for (const char* id : {"A", "B"}) {
      f.receive({"kyoto", id});
      f.link({"kyoto", id}, lots[0]);
    }
    f.place({"kyoto", "A"}, "H-1");
    f.run();
    f.cut = {{"hamburg", "kyoto"}};
    f.place({"kyoto", "B"}, "H-1");
    f.release({"kyoto", "B"}, "H-1");
    f.cut.clear();
    if (seed > 3) f.any_order(seed);
    f.run();
    for (const auto& one : lots)
      BOOST_CHECK(f.lot(one).holds.at(0).origins == std::vector<std::string>{"A"});
    BOOST_CHECK(f.process("kyoto", "H-1").status == Status::enforced);
    f.release({"kyoto", "A"}, "H-1");
    BOOST_CHECK(f.process("kyoto", "H-1").status == Status::released);
  }
}

BOOST_AUTO_TEST_CASE(an_origin_that_is_released_while_it_spreads_leaves_nothing_to_wait_for) {
  // The shared lot reports in parts, because it has many outputs or stock on its way.
  for (const bool in_transit : {false, true})
    for (unsigned seed = 0; seed < 24; ++seed) {
      two_plants f;
      f.rules["work.page_size"] = "2";
      const lot_at released{"hamburg", "A"}, kept{"hamburg", "B"}, shared{"kyoto", "X"};
      for (const auto& one : {released, kept, shared}) f.receive(one);
      f.link(released, shared);
      for (int n = 0; n < (in_transit ? 0 : 12); ++n) {
        const lot_at output{"kyoto", "P-" + std::to_string(n)};
        f.receive(output);
        f.link(shared, output);
      }
      f.here = "kyoto";
      f.cut = {{"kyoto", "lyon"}};
      if (in_transit)
        f.post("batches/X/transfer-plant", System::erp,
               R"({"posting":"T","plant":"lyon","quantity":"1","unit":"EA"})");
      f.any_order(seed);
      // Clients have no order among each other, so each command follows the one before it here.
      std::set<std::string> seen;
      f.seen_step = [&](const std::string&, const std::string& actor, const decided&) {
        if (!seen.insert(actor).second) return;
        const auto here = std::exchange(f.here, "hamburg");
        if (actor == "batch/X") f.place(released, "H-1");
        if (actor == "batch/A")
          f.send("batches/A/release-hold", System::qms, R"({"hold":"H-1","reason":"fine"})");
        f.here = here;
      };
      for (const auto& one : {shared, kept}) f.place(one, "H-1");
      f.run();
      f.cut.clear();
      f.run();
      BOOST_REQUIRE(f.lot(released).holds.empty());
      BOOST_CHECK(f.process("hamburg", "H-1").status == Status::enforced);
      BOOST_CHECK(f.process("kyoto", "H-1").status == Status::enforced);
      for (const auto& one : {kept, shared}) f.release(one, "H-1");
      BOOST_CHECK(f.process("hamburg", "H-1").status == Status::released);
    }
}

BOOST_AUTO_TEST_CASE(holds_beyond_the_state_cross_new_links_and_are_released) {
  two_plants f;
  f.rules["work.page_size"] = "3";
  const lot_at input{"hamburg", "A"}, output{"hamburg", "B"};
  f.receive(input, "1000");
  f.receive(output);
  for (int n = 0; n < 150; ++n) f.place(input, "H-" + std::to_string(n), unit_hold(n));
  f.run();
  BOOST_CHECK_EQUAL(f.lot(input).allocatable.to_string(), "850");
  f.link(input, output);
  BOOST_REQUIRE(f.lot(output).more_holds);
  BOOST_CHECK_EQUAL(f.lot(output).holds.size() + f.lot(output).more_holds->whole, 150u);
  BOOST_CHECK_EQUAL(f.lot(output).inputs, 1u);
  for (int n = 0; n < 150; ++n) {
    const auto id = "H-" + std::to_string(n * 67 % 150);
    BOOST_CHECK(actors::held_whole(f.lot(output)));
    BOOST_CHECK(f.process("hamburg", id).status == Status::enforced);
    f.release(input, id);
    BOOST_CHECK(f.lot(input).allocatable == decimal::from_units(851 + n));
  }
  BOOST_CHECK(!actors::any_hold(f.lot(output)));
  BOOST_CHECK(f.rows<batch::MoreHoldRowT>("batch/A", "more_holds").empty());
  BOOST_CHECK(f.rows<batch::HeldUnitRowT>("batch/A", "held_units").empty());
}

BOOST_AUTO_TEST_CASE(any_number_of_future_holds_take_effect_at_their_operation) {
  two_plants f;
  f.rules["work.page_size"] = "3";
  const lot_at input{"hamburg", "A"};
  f.receive(input, "1000");
  for (int n = 0; n < 140; ++n)
    f.place(input, "H-" + std::to_string(n), unit_hold(n) + R"(,"operation":"10")");
  batch::ConsumeT c;
  c.order = c.report = c.operation = "10";
  c.quantity = decimal::from_units(1);
  c.unit = "EA";
  c.serials = {"U-127"};
  f.tell<batch::schema>("order/10", "A", c);
  BOOST_CHECK_EQUAL(f.parked("batch/A"), 1u);
  BOOST_CHECK_EQUAL(f.lot(input).allocatable.to_string(), "860");
}

BOOST_AUTO_TEST_CASE(reservations_beyond_the_state_count_and_are_revoked_newest_first) {
  two_plants f;
  const lot_at shared{"hamburg", "A"};
  f.receive(shared, "1010");
  batch::ReserveT reserve;
  reserve.quantity = decimal::from_units(1);
  for (int n = 0; n < 1010; ++n) {
    reserve.order = std::to_string(n);
    f.tell<batch::schema>("order/O", "A", reserve);
  }
  BOOST_CHECK(f.lot(shared).allocatable.is_zero());
  batch::UnreserveT unreserve;
  for (const char* order : {"3", "1002"}) {
    unreserve.order = order;
    f.tell<batch::schema>("order/O", "A", unreserve);
  }
  f.place(shared, "H-1", R"(,"quantity":"8","unit":"EA")");
  f.run();
  const auto left = f.rows<batch::MoreReservationRowT>("batch/A", "more_reservations");
  BOOST_REQUIRE_EQUAL(left.size(), 2u);
  BOOST_CHECK_EQUAL(left[0].entry->order + ' ' + left[1].entry->order, "1001 1003");
  f.place(shared, "H-2");
  f.run();
  BOOST_CHECK(actors::reserved_total(f.lot(shared)).is_zero());
}

BOOST_AUTO_TEST_CASE(a_reversal_ends_links_from_before_and_after_the_upgrade) {
  two_plants f;
  f.rules = {{"feature_level", "2"}, {"work.page_size", "2"}};
  f.receive({"hamburg", "A"});
  batch::LinkOutputT link;
  link.order = "O";
  for (int n = 0; n < 12; ++n) {
    if (n == 6) f.rules.erase("feature_level");
    link.output = "P-" + std::to_string(n);
    link.report = n % 2 == 0 ? "even" : "odd";
    f.tell<batch::schema>("order/O", "A", link);
    BOOST_CHECK_EQUAL(f.lot({"hamburg", "A"}).stocked, n < 6 ? "" : "M");
  }
  batch::ReverseConsumeT reverse;
  reverse.order = "O";
  reverse.report = "even";
  f.tell<batch::schema>("order/O", "A", reverse);
  for (const auto& row : f.rows<batch::GenealogyDownRowT>("batch/A", "genealogy_down"))
    BOOST_CHECK_EQUAL(row.removed_at.given(), row.link->report == "even");
}

BOOST_AUTO_TEST_CASE(a_system_that_was_asked_twice_has_to_acknowledge_both) {
  two_plants f;
  f.bound = 1u << static_cast<unsigned>(System::mes);
  f.receive({"hamburg", "A"});
  f.receive({"hamburg", "B"});
  f.place({"hamburg", "A"}, "H-1");
  batch::LinkOutputT link;
  link.order = "O";
  link.output = "B";
  for (const char* unit : {"U-1", "U-2"}) {
    link.report = unit;
    link.output_serials = {unit};
    f.tell<batch::schema>("order/O", "A", link);
  }
  BOOST_REQUIRE_EQUAL(f.outbox.size(), 3u);
  for (; !f.outbox.empty(); f.deliver())
    BOOST_CHECK(f.process("hamburg", "H-1").status == Status::contained);
  BOOST_CHECK(f.process("hamburg", "H-1").status == Status::enforced);
  BOOST_CHECK((f.process("hamburg", "H-1").not_notified == std::vector{System::erp, System::wms}));
}

BOOST_AUTO_TEST_CASE(deliveries_name_the_erps_lot_number_movement_type_and_date) {
  two_plants f;
  f.bound = 1u << static_cast<unsigned>(System::erp);
  f.post("batches/M~A/receive", System::erp,
         R"({"material":"M","quantity":"9","unit":"EA","stock":"returns","erp_id":"A"})");
  f.post("batches/M~A/transfer-stock", System::wms,
         R"({"quantity":"9","unit":"EA","from_stock":"returns","to_location":"01"})");
  f.post(
      "batches/M~A/post-movement", System::wms,
      R"({"posting":"S","movement":"551","quantity":"1","unit":"EA","posting_date":"2026-03-31"})");
  f.place({"hamburg", "M~A"}, "H-1", R"(,"location":"01")");
  f.release({"hamburg", "M~A"}, "H-1");
  BOOST_REQUIRE_EQUAL(f.outbox.size(), 4u);
  const auto transfer = unpack_table<batch::MovementPostingT>(f.outbox[0].body);
  BOOST_CHECK_EQUAL(transfer.movement + ' ' + transfer.erp_batch, "453 A");
  BOOST_CHECK_EQUAL(unpack_table<batch::MovementPostingT>(f.outbox[1].body).posting_date,
                    "2026-03-31");
  BOOST_CHECK_EQUAL(unpack_table<millrace::hold::PlaceT>(f.outbox[2].body).erp_batch, "A");
  const auto lift = unpack_table<millrace::hold::LiftT>(f.outbox[3].body);
  BOOST_CHECK_EQUAL(lift.erp_batch + ' ' + lift.location + ' ' + lift.unit, "A 01 EA");
  BOOST_CHECK_EQUAL(lift.stock.at(0).quantity.to_string(), "8");
}

BOOST_AUTO_TEST_CASE(a_hold_waits_for_uses_that_were_reported_before_the_receipt) {
  for (unsigned seed = 0; seed < 24; ++seed) {
    two_plants f;
    f.rules = {{"work.page_size", "2"}};
    f.post("hamburg/commission", System::ops, R"({"region":"eu","time_zone":"Europe/Berlin"})");
    f.post("materials/P/define", System::erp,
           R"({"revision":"A","base_unit":"EA","routing":[{"operation":"10","work_center":"W"}]})");
    f.post("orders/O/create", System::erp, R"({"material":"P","quantity":"9","unit":"EA"})");
    f.post("orders/O/request-release", System::erp, "{}");
    const auto used =
        f.post("orders/O/report-consumption", System::mes,
               R"({"report":"R","material":"M","batch":"A","quantity":"5","unit":"EA"})");
    BOOST_REQUIRE_EQUAL(used.code, "batch.unknown");
    const std::vector<std::string> outputs{"F1", "F2", "F3", "F4", "F5"};
    for (const auto& id : outputs)
      f.post("orders/O/report-production", System::mes,
             R"({"quantity":"1","unit":"EA","report":")" + id + R"(","batch":")" + id + "\"}");
    f.any_order(seed);
    bool placed = false;
    f.seen_step = [&](const std::string&, const std::string&, const decided&) {
      if (!std::exchange(placed, true)) f.place({"hamburg", "A"}, "H");
      if (in_force(f.process("hamburg", "H").status))
        for (const auto& id : outputs) BOOST_REQUIRE(actors::held_whole(f.lot({"hamburg", id})));
    };
    f.receive({"hamburg", "A"}, seed % 2 == 0 ? "100" : "1");  // the report posts, or is short
    BOOST_CHECK(f.process("hamburg", "H").status == Status::enforced);
    BOOST_CHECK(f.lot({"hamburg", "A"}).awaiting.empty());
  }
}

BOOST_AUTO_TEST_CASE(stock_that_is_added_to_a_held_lot_is_blocked_in_the_erp) {
  two_plants f;
  f.rules = {{"work.page_size", "2"}};
  f.bound = 1u << static_cast<unsigned>(System::erp);
  const std::vector<lot_at> lots{{"hamburg", "A"}, {"hamburg", "B"}, {"kyoto", "C"}};
  const auto holds = {"H1", "H2", "H3"};
  for (const auto& one : lots) f.receive(one);
  f.link(lots[0], lots[1]);
  f.link(lots[1], lots[2]);
  for (const auto* id : holds) f.place(lots[0], id);
  f.run();
  f.deliver_all();
  for (const auto& one : lots) {
    f.receive(one, "7");
    BOOST_REQUIRE_EQUAL(f.outbox.size(), 3u);
    const auto place = unpack_table<millrace::hold::PlaceT>(f.outbox[0].body);
    BOOST_CHECK_EQUAL(place.batch + place.stock.at(0).quantity.to_string(), one.id + "107");
    BOOST_CHECK(f.process("hamburg", "H3").status == Status::contained);
    f.deliver_all();
    BOOST_CHECK(f.process("hamburg", "H3").status == Status::enforced);
  }
  for (const auto* id : holds) f.release(lots[0], id);
  f.deliver_all();
  BOOST_CHECK(f.process("hamburg", "H3").status == Status::released);
  f.place(lots[2], "PART", R"(,"quantity":"8","unit":"EA")");
  f.run();
  f.deliver_all();
  f.receive(lots[2]);
  BOOST_CHECK(f.outbox.empty());
}
