// layer: actors
// Distribution of master data: on change, on a schedule, versions, gaps seen and repaired; and what
// a plant's material makes of its master.
#define BOOST_TEST_MODULE master_data_sync
#include <boost/test/unit_test.hpp>

#include "actors/maintenance/work_center.hpp"
#include "actors/masterdata/master_data_sync.hpp"
#include "actors/masterdata/material.hpp"
#include "actors/masterdata/supplier.hpp"
#include "tests/kind_harness.hpp"
#include "tests/support/floor_double.hpp"
#include "tests/support/transition_table.hpp"

namespace {

using namespace millrace;
using namespace millrace::testing;
namespace ms = millrace::master_data_sync;
namespace mt = millrace::material;
using subject = actors::master_data_sync;
using ms::Status;

ms::AssignT assign(std::vector<std::string> plants, std::uint32_t every_s = 0) {
  ms::AssignT c;
  c.plants = std::move(plants);
  c.every_s = every_s;
  return c;
}
ms::ChangedT changed(std::uint64_t version) {
  ms::ChangedT c;
  c.version = version;
  return c;
}
std::string tag(const std::string& plant, int version) {
  return plant + '\x1f' + std::to_string(version);
}
given<subject> fresh() {
  mt::StateT housing;
  housing.base_unit = "EA";
  housing.revision = "A";
  given<subject> g;
  g.id("material~HOUSING")
      .plant("enterprise")
      .reference<actors::material>("HOUSING", std::move(housing));
  return g;
}
given<subject> assigned() {
  auto g = fresh();
  g.when(assign({"hamburg", "lyon"}), System::erp)
      .when_granted<actors::material>("material/HOUSING", tag("hamburg", 1), mt::MasterTakenT())
      .when_granted<actors::material>("material/HOUSING", tag("lyon", 1), mt::MasterTakenT());
  return g;
}
auto status(Status wanted) {
  return [wanted](const ms::StateT& s) {
    BOOST_CHECK_MESSAGE(s.status == wanted, "status is " << ms::EnumNameStatus(s.status));
  };
}
mt::TakeMasterT master(std::uint64_t version, std::string unit = "EA") {
  mt::TakeMasterT c;
  c.version = version;
  c.master = std::make_unique<mt::MasterT>();
  c.master->base_unit = std::move(unit);
  c.master->revision = "B";
  c.master->revisions.emplace_back();
  c.master->revisions.back().revision = "B";
  return c;
}
mt::DefineT define(bool local = false) {
  mt::DefineT c;
  c.revision = "A";
  c.base_unit = "EA";
  c.local = local;
  return c;
}

}  // namespace

BOOST_AUTO_TEST_CASE(assigned_plants_get_the_object_at_once) {
  auto g = fresh();
  g.when(assign({"hamburg", "lyon"}), System::erp)
      .then_event_names({"PlantsAssigned", "CopySent", "CopySent", "CheckPlanned"})
      .then_effects({"ask hamburg:material/HOUSING " + tag("hamburg", 1),
                     "ask lyon:material/HOUSING " + tag("lyon", 1), "timer check"})
      .then_state(status(Status::distributing));
  g.when_granted<actors::material>("material/HOUSING", tag("hamburg", 1), mt::MasterTakenT());
  BOOST_CHECK_EQUAL(g.state().waits_for.at(0), "lyon: not answered yet");
  g.when_granted<actors::material>("material/HOUSING", tag("lyon", 1), mt::MasterTakenT())
      .then_state(status(Status::current));
  BOOST_CHECK_EQUAL(g.state().gaps, 0u);
  g.when(assign({"lyon"}), System::erp).then_nothing();
}

BOOST_AUTO_TEST_CASE(a_change_reaches_every_plant_and_an_older_one_nobody) {
  assigned()
      .when_from("material/HOUSING", changed(5))
      .then_event_names({"MasterChanged", "CopySent", "CopySent"})
      .then_effects({"ask hamburg:material/HOUSING " + tag("hamburg", 5),
                     "ask lyon:material/HOUSING " + tag("lyon", 5)})
      .when_from("material/HOUSING", changed(4))
      .then_nothing()
      .when_granted<actors::material>("material/HOUSING", tag("hamburg", 5), mt::MasterTakenT())
      .when_granted<actors::material>("material/HOUSING", tag("lyon", 5), mt::MasterTakenT())
      .then_state(status(Status::current));
}

BOOST_AUTO_TEST_CASE(an_answer_to_an_older_version_is_not_enough) {
  fresh()
      .when(assign({"hamburg"}), System::erp)
      .when_from("material/HOUSING", changed(5))
      .when_granted<actors::material>("material/HOUSING", tag("hamburg", 1), mt::MasterTakenT())
      .then_state(status(Status::distributing))
      .when_granted<actors::material>("material/HOUSING", tag("hamburg", 5), mt::MasterTakenT())
      .then_state(status(Status::current));
}

BOOST_AUTO_TEST_CASE(a_check_sees_a_gap_and_repairs_it) {
  auto g = assigned();
  g.when_timer("check")
      .then_event_names({"CheckBegun", "CopySent", "CopySent", "CheckPlanned"})
      .when_granted<actors::material>("material/HOUSING", tag("hamburg", 1))
      .when_granted<actors::material>("material/HOUSING", tag("lyon", 1), mt::MasterTakenT())
      .then_state(status(Status::current));
  BOOST_CHECK_EQUAL(g.state().gaps, 1u);
  BOOST_CHECK_EQUAL(g.state().plants.at(1).gaps, 1u);
}

BOOST_AUTO_TEST_CASE(a_plant_that_refuses_is_behind_with_its_reason_until_a_check) {
  auto g = fresh();
  g.when(assign({"hamburg"}), System::erp)
      .when_refused("material/HOUSING", tag("hamburg", 1), "material.local")
      .then_state(status(Status::behind));
  BOOST_CHECK_EQUAL(g.state().waits_for.at(0), "hamburg: material.local");
  g.when(ms::CheckT(), System::ops)
      .when_granted<actors::material>("material/HOUSING", tag("hamburg", 1), mt::MasterTakenT())
      .then_state(status(Status::current));
  BOOST_CHECK_EQUAL(g.state().gaps, 0u);
}

BOOST_AUTO_TEST_CASE(the_schedule_is_its_own_or_the_rules) {
  fresh()
      .rule("masterdata.check_s", "60")
      .when(assign({"hamburg"}), System::erp)
      .then_timer("check", timestamp::from_micros(1'800'000'060'000'000))
      .when(assign({"hamburg"}, 10), System::erp)
      .then_timer("check", timestamp::from_micros(1'800'000'010'000'000));
}

BOOST_AUTO_TEST_CASE(suppliers_are_watched_as_well) {
  supplier::StateT acme;
  acme.version = 3;
  ms::JoinedT join;
  join.plant = "hamburg";
  given<subject> g;
  g.id("supplier~ACME")
      .plant("enterprise")
      .reference<actors::supplier>("ACME", std::move(acme))
      .when_from("supplier/ACME", join)
      .then_effects({"ask hamburg:supplier/ACME " + tag("hamburg", 3), "timer check"});
}

BOOST_AUTO_TEST_CASE(what_cannot_be_distributed_is_refused) {
  given<subject>()
      .id("material~X")
      .when(assign({"a"}), System::erp)
      .then_refused("master_data_sync.not_enterprise");
  given<subject> odd;
  odd.plant("enterprise")
      .id("order~1")
      .when(assign({"a"}), System::erp)
      .then_refused("master_data_sync.object_invalid");
  given<subject> unknown;
  unknown.plant("enterprise")
      .id("material~NONE")
      .when(assign({"a"}), System::erp)
      .then_refused("master_data_sync.object_unknown");
  ms::UnassignT gone;
  gone.plants = {"nowhere"};
  auto g = assigned();
  g.when(gone, System::erp).then_refused("master_data_sync.plant_unknown");
  gone.plants = {"hamburg", "lyon"};
  g.when(gone, System::erp)
      .then_event_names({"PlantsUnassigned"})
      .then_effects({"cancel check"})
      .when_timer("check")
      .then_nothing();
  std::vector<std::string> many;
  for (int n = 0; n < 201; ++n) many.push_back("p" + std::to_string(n));
  fresh().when(assign(many), System::erp).then_refused("master_data_sync.too_many");
}

BOOST_AUTO_TEST_CASE(a_plant_takes_the_master_and_keeps_its_own) {
  mt::SetPlantDataT own;
  own.location = "HALL-3";
  given<actors::material> g;
  g.id("HOUSING")
      .when(define(), System::erp)
      .when(own, System::wms)
      .when_from("master_data_sync/material~HOUSING", master(4), "enterprise")
      .then_event_names({"MasterTaken"})
      .when_from("master_data_sync/material~HOUSING", master(4), "enterprise")
      .then_nothing()
      .when_from("master_data_sync/material~HOUSING", master(3), "enterprise")
      .then_nothing()
      .when_from("master_data_sync/material~HOUSING", master(6, "KGM"), "enterprise")
      .then_refused("material.base_unit_fixed")
      .when(define(), System::erp)
      .then_refused("material.from_master");
  BOOST_CHECK_EQUAL(g.state().revision, "B");
  BOOST_CHECK_EQUAL(g.state().location, "HALL-3");
  BOOST_CHECK_EQUAL(g.state().master_version, 4u);
  g.when(own, System::wms).then_accepted();
}

BOOST_AUTO_TEST_CASE(what_a_plant_defined_itself_is_adopted_first) {
  given<actors::material>()
      .id("HOUSING")
      .when(define(true), System::erp)
      .when_from("master_data_sync/material~HOUSING", master(4), "enterprise")
      .then_refused("material.local")
      .when(mt::AdoptT(), System::erp)
      .then_event_names({"Adopted"})
      .when(mt::AdoptT(), System::erp)
      .then_nothing()
      .when_from("master_data_sync/material~HOUSING", master(4), "enterprise")
      .then_event_names({"MasterTaken"});
}

BOOST_AUTO_TEST_CASE(the_enterprises_material_tells_its_distribution) {
  given<actors::material>()
      .id("HOUSING")
      .plant("enterprise")
      .when(define(), System::erp)
      .then_effects({"tell master_data_sync/material~HOUSING"});
  given<actors::material>().id("HOUSING").when(define(), System::erp).then_effects({});
}

BOOST_AUTO_TEST_CASE(a_story_from_the_master_to_two_plants) {
  floor_double f;
  const auto ok = [](const floor_double::outcome& o) {
    BOOST_CHECK_MESSAGE(o.what == engine::Outcome::accepted, o.code);
  };
  ok(f.post("materials/HOUSING/define", System::erp, R"({"revision":"A","base_unit":"EA"})",
            "enterprise"));
  ok(f.post("master-data-syncs/material~HOUSING/assign", System::erp,
            R"({"plants":["hamburg","lyon"]})", "enterprise"));
  BOOST_CHECK_EQUAL(f.state<material::schema>("HOUSING").revision, "A");
  ok(f.post("materials/HOUSING/define", System::plm, R"({"revision":"B","base_unit":"EA"})",
            "enterprise"));
  ok(f.post("materials/HOUSING/set-inspection-plan", System::qms,
            R"({"plan":"IP-1","revision":"1","characteristics":[{"name":"width"}]})",
            "enterprise"));
  BOOST_CHECK_EQUAL(f.state<material::schema>("HOUSING", "lyon").revision, "B");
  BOOST_CHECK_EQUAL(f.state<material::schema>("HOUSING", "lyon").plans.size(), 1u);
  const auto& sync = f.state<master_data_sync::schema>("material~HOUSING", "enterprise");
  BOOST_CHECK(sync.status == ms::Status::current);
  BOOST_CHECK_EQUAL(sync.plants.at(0).version, sync.version);
}

BOOST_AUTO_TEST_CASE(work_centers_follow_the_materials_that_are_made_on_them) {
  floor_double f;
  const auto ok = [](const floor_double::outcome& o) {
    BOOST_CHECK_MESSAGE(o.what == engine::Outcome::accepted, o.code);
  };
  const auto at_hamburg = [&]() -> const work_center::StateT& {
    return f.state<work_center::schema>("WC-1");
  };
  ok(f.post("work-centers/WC-1/define", System::erp, R"({"name":"Assembly"})", "enterprise"));
  ok(f.post(
      "materials/PUMP/define", System::erp,
      R"({"revision":"A","base_unit":"EA","routing":[{"operation":"0010","work_center":"WC-1"},
                {"operation":"0020","work_center":"WC-OF-NOBODY"}]})",
      "enterprise"));
  ok(f.post("master-data-syncs/material~PUMP/assign", System::erp, R"({"plants":["hamburg"]})",
            "enterprise"));
  BOOST_CHECK_EQUAL(at_hamburg().name, "Assembly");
  // A change reaches the plant; what the plant owns stays.
  ok(f.post("work-centers/WC-1/define", System::erp, R"({"name":"Assembly","mes_id":"M7"})"));
  ok(f.post("work-centers/WC-1/define", System::erp, R"({"name":"Assembly","area":"hall 2"})",
            "enterprise"));
  BOOST_CHECK_EQUAL(at_hamburg().area, "hall 2");
  BOOST_CHECK_EQUAL(at_hamburg().mes_id, "M7");
  BOOST_CHECK_EQUAL(f.post("work-centers/WC-1/define", System::erp, R"({"name":"Ours"})").code,
                    "work_center.from_master");
  const auto& sync = f.state<ms::schema>("work_center~WC-1", "enterprise");
  BOOST_CHECK(sync.status == ms::Status::current);
  BOOST_CHECK_EQUAL(sync.plants.at(0).version, sync.version);
  BOOST_CHECK(f.faults.empty());
}

BOOST_AUTO_TEST_CASE(a_plants_own_work_center_is_adopted_first) {
  work_center::DefineT own;
  own.name = "Ours";
  own.local = true;
  work_center::TakeMasterT master;
  master.version = 4;
  master.name = "Assembly";
  given<actors::work_center> g;
  g.id("WC-1")
      .when(own, System::erp)
      .when_from("master_data_sync/work_center~WC-1", master, "enterprise")
      .then_refused("work_center.local")
      .when(work_center::AdoptT(), System::ops)
      .then_event_names({"Adopted"})
      .when(work_center::AdoptT(), System::ops)
      .then_nothing()
      .when_from("master_data_sync/work_center~WC-1", master, "enterprise")
      .then_event_names({"MasterTaken"})
      .when_from("master_data_sync/work_center~WC-1", master, "enterprise")
      .then_nothing();
  BOOST_CHECK_EQUAL(g.state().name, "Assembly");
}

BOOST_AUTO_TEST_CASE(a_check_repairs_what_a_plant_lacks_of_a_work_center) {
  work_center::StateT press;
  press.name = "Press";
  given<subject> g;
  g.id("work_center~WC-1")
      .plant("enterprise")
      .reference<actors::work_center>("WC-1", std::move(press))
      .when(assign({"hamburg"}), System::erp)
      .when_granted<actors::work_center>("work_center/WC-1", tag("hamburg", 1),
                                         work_center::MasterTakenT())
      .then_state(status(Status::current))
      .when_timer("check")
      .when_granted<actors::work_center>("work_center/WC-1", tag("hamburg", 1),
                                         work_center::MasterTakenT());
  BOOST_CHECK_EQUAL(g.state().gaps, 1u);
}

BOOST_AUTO_TEST_CASE(every_status_by_every_command_and_answer) {
  using ms::Command;
  transition_table<subject> t;
  t.name_of = [](const ms::StateT& s) {
    return s.plants.empty() ? "unassigned" : ms::EnumNameStatus(s.status);
  };
  const auto answered = [](int version) {
    return [version](given<subject>& g) {
      g.when_granted<actors::material>("material/HOUSING", tag("hamburg", version),
                                       mt::MasterTakenT());
    };
  };
  const auto refused = [](given<subject>& g) {
    g.when_refused("material/HOUSING", tag("hamburg", 1), "material.local");
  };
  ms::UnassignT unassign;
  unassign.plants = {"hamburg"};
  // hamburg has been asked for version 1; then what follows.
  const auto asked = [](auto then) {
    return [then](given<subject>& g) {
      g = fresh();
      g.when(assign({"hamburg"}), System::erp).then_accepted();
      then(g);
    };
  };
  t.columns = {{"unassigned", asked(by<subject>(System::erp, unassign))},
               {"distributing", asked([](given<subject>&) {})},
               {"current", asked(answered(1))},
               {"behind", asked(refused)}};
  ms::JoinedT joined;
  joined.plant = "lyon";
  const auto erp = [](auto command) { return by<subject>(System::erp, command); };
  const auto anew = cells("= distributing distributing distributing");
  t.rows = {
      {Command::Assign, erp(assign({"lyon"})), cells("distributing = distributing =")},
      {Command::Unassign, erp(unassign), cells("-plant_unknown unassigned unassigned unassigned")},
      {Command::Check, erp(ms::CheckT()), anew},
      {Command::Changed, from<subject>("material/HOUSING", changed(5)), anew},
      {Command::Joined, from<subject>("supplier/ACME", joined),
       cells("distributing = distributing =")},
  };
  t.inputs = {{"an older change", from<subject>("material/HOUSING", changed(0)), cells("=")},
              {"the plant has it", answered(1), cells("= current = current")},
              {"the plant refuses", refused, cells("= behind behind =")},
              {"time for a check", [](given<subject>& g) { g.when_timer("check"); }, anew}};
  t.check(ms::EnumValuesCommand());
}
