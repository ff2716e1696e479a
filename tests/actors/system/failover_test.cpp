// layer: actors
// A failover on record: generations of a plant only rise, one node goes on in each, and who does so
// alone is taken over from only when somebody says that it is stopped.
#define BOOST_TEST_MODULE failover
#include "actors/system/failover.hpp"

#include "tests/kind_harness.hpp"

using namespace millrace;
using namespace millrace::testing;
using namespace millrace::failover;
using subject = actors::failover;

namespace {

DeclareT into(std::uint32_t generation, std::string site_stopped = {}) {
  DeclareT c;
  c.generation = generation;
  c.node = 3;
  c.entry = 70;
  c.reason = "the hall burnt down";
  c.site_stopped = std::move(site_stopped);
  return c;
}

}  // namespace

BOOST_AUTO_TEST_CASE(generations_only_rise) {
  given<subject> g;
  g.plant("_system");
  g.when(into(2), System::ops, "ann").then_state([](const StateT& s) {
    BOOST_TEST(s.generation == 2u);
    BOOST_TEST(s.by == "ann");
    BOOST_TEST(s.entry == 70u);
  });
  g.when(into(2), System::ops).then_nothing();
  g.when(into(2, "bob"), System::ops).then_event_names({"Declared"});
  g.when(into(4), System::ops).then_event_names({"Declared"});
  g.when(into(3), System::ops).then_refused("failover.superseded");
}

BOOST_AUTO_TEST_CASE(one_node_goes_on_in_a_generation) {
  given<subject> g;
  g.plant("_system").when(into(2), System::ops);
  auto other = into(2, "bob");
  other.node = 4;
  g.when(other, System::ops).then_refused("failover.superseded");
}

BOOST_AUTO_TEST_CASE(who_took_a_plant_over_alone_has_no_lease_that_could_run_out) {
  given<subject> g;
  g.plant("_system").when(into(2), System::ops);
  g.when(into(3), System::ops).then_refused("failover.site_not_stopped");
  g.when(into(3, "bob"), System::ops).then_event_names({"Declared"});
  g.when(into(5), System::ops).then_event_names({"Declared"});  // the others had come back in 4
}

BOOST_AUTO_TEST_CASE(only_the_system_group_knows_of_failovers) {
  given<subject>().when(into(2), System::ops).then_refused("failover.not_system");
}
