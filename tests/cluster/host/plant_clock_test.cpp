// layer: cluster
// A plant's time follows the real time, never goes back, and keeps running while it is ahead.
#define BOOST_TEST_MODULE plant_clock
#include "cluster/host/plant_clock.hpp"

#include <boost/test/unit_test.hpp>

using namespace millrace;

namespace {

timestamp second(std::int64_t n) { return timestamp::from_micros((1'800'000'000 + n) * 1'000'000); }

}  // namespace

BOOST_AUTO_TEST_CASE(it_is_the_real_time_unless_a_stamp_is_ahead) {
  plant_clock time;
  time.reach(second(-5), second(0));
  BOOST_CHECK(time.read(second(10), 0) == second(10));
  BOOST_CHECK(time.when(second(30), 0) == second(30));
}

BOOST_AUTO_TEST_CASE(a_time_that_is_ahead_runs_at_half_speed_until_the_real_time_catches_up) {
  plant_clock time;
  time.reach(second(7'200), second(0));
  time.reach(second(7'200), second(40));  // an idle plant sees its last stamp again and again
  BOOST_CHECK(time.read(second(60), 0) == second(7'230));
  BOOST_CHECK(time.when(second(7'230), 0) == second(60));
  BOOST_CHECK(time.when(second(100), 0) == second(0));
  BOOST_CHECK(time.read(second(14'400), 0) == second(14'400));
  BOOST_CHECK(time.read(second(15'000), 0) == second(15'000));
  BOOST_CHECK(time.when(second(15'000), 0) == second(15'000));
}

BOOST_AUTO_TEST_CASE(a_corrected_clock_gives_the_real_time) {
  for (const std::int64_t ahead_s : {7'200, -7'200}) {
    plant_clock time;
    time.reach(second(0), second(ahead_s));
    BOOST_CHECK(time.read(second(ahead_s + 10), -ahead_s * 1'000'000) == second(10));
    BOOST_CHECK(time.when(second(30), -ahead_s * 1'000'000) == second(ahead_s + 30));
  }
}
