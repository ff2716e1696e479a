// layer: cluster. Plants with a hold in hand go first; the others lose no more than a few turns.
#define BOOST_TEST_MODULE right_of_way
#include "cluster/runtime/right_of_way.hpp"

#include <boost/test/unit_test.hpp>

#include <deque>
#include <string>

using namespace millrace;
using place = right_of_way::place;

namespace {

constexpr auto now = timestamp::from_micros(1'000'000);

struct plants {
  right_of_way turns;
  place first{&turns}, a{&turns}, b{&turns};
};

}  // namespace

BOOST_FIXTURE_TEST_CASE(nobody_steps_back_while_there_is_no_hold, plants) {
  a.woken(now);
  b.woken(now);
  BOOST_CHECK(!a.steps_back());
  BOOST_CHECK(!b.steps_back());
  BOOST_CHECK(!a.others_wait());
}

BOOST_FIXTURE_TEST_CASE(others_step_back_behind_a_plant_with_a_hold, plants) {
  // As the scheduler has them: one queue, who steps back goes to its end.
  std::deque<std::pair<char, place*>> queue = {{'a', &a}, {'b', &b}, {'f', &first}};
  first.holds(now);
  for (auto& [name, p] : queue) p->woken(now);
  std::string turns_had;
  while (!queue.empty()) {
    const auto next = queue.front();
    queue.pop_front();
    if (next.second->steps_back())
      queue.push_back(next);
    else
      turns_had += next.first;
  }
  BOOST_TEST(turns_had == "fab");
}

BOOST_FIXTURE_TEST_CASE(it_steps_back_once_while_the_other_is_in_the_middle_of_a_turn, plants) {
  first.holds(now);
  first.woken(now);
  BOOST_CHECK(!first.steps_back());  // its turn begins,
  first.woken(now);                  // and more comes meanwhile
  BOOST_CHECK(!first.others_wait());
  BOOST_CHECK(a.others_wait());
  BOOST_CHECK(a.steps_back());
  BOOST_CHECK(!a.steps_back());
  first.turned();  // now it queues behind `a`
  BOOST_CHECK(a.steps_back());
  BOOST_CHECK(!first.steps_back());
  BOOST_CHECK(!a.others_wait());
}

BOOST_FIXTURE_TEST_CASE(a_flood_of_holds_starves_nobody, plants) {
  std::uint32_t lost = 0;
  for (; lost < 1'000; ++lost) {
    first.holds(now);
    first.woken(now);
    if (!a.steps_back()) break;
    BOOST_CHECK(!first.steps_back());
  }
  BOOST_TEST(lost == right_of_way::steps_back_max);
}

BOOST_FIXTURE_TEST_CASE(a_hold_that_waits_for_an_outer_system_loses_its_place, plants) {
  first.holds(now);
  first.woken(timestamp::from_micros(now.micros() + right_of_way::hold_us + 1));
  BOOST_CHECK(!a.steps_back());
}

BOOST_AUTO_TEST_CASE(a_plant_that_ends_is_waited_for_no_more) {
  right_of_way turns;
  place a(&turns);
  {
    place gone(&turns);
    gone.holds(now);
    gone.woken(now);
    BOOST_CHECK(a.others_wait());
  }
  BOOST_CHECK(!a.others_wait());
  BOOST_CHECK(!a.steps_back());
}

BOOST_AUTO_TEST_CASE(without_others_there_is_no_order) {
  place alone(nullptr);
  alone.holds(now);
  alone.woken(now);
  BOOST_CHECK(!alone.steps_back());
  BOOST_CHECK(!alone.others_wait());
}
