// layer: cluster
// The round trip that two nodes with unrelated clocks measure from their envelopes.
#define BOOST_TEST_MODULE round_trips
#include <boost/test/unit_test.hpp>

#include "cluster/replication/round_trips.hpp"

using namespace millrace;

namespace {

struct two_nodes {
  static constexpr std::uint64_t skew_ms = 77'000'000;
  round_trips one, two;
  std::uint64_t now_ms = 1'000;

  /// Node 2 holds the envelope for `held_ms` before it sends one of its own.
  std::uint32_t exchange(std::uint64_t one_way_ms, std::uint64_t held_ms = 900) {
    const auto out = one.times_for(2, now_ms);
    two.on_envelope(1, out, (now_ms += one_way_ms) + skew_ms);
    const auto back = two.times_for(1, (now_ms += held_ms) + skew_ms);
    return one.on_envelope(2, back, now_ms += one_way_ms).value_or(UINT32_MAX);
  }
};

}  // namespace

BOOST_FIXTURE_TEST_CASE(one_late_envelope_changes_nothing_but_a_slower_link_does, two_nodes) {
  BOOST_TEST(exchange(45) == 90u);
  BOOST_TEST(exchange(30'000) == 90u);
  for (int n = 0; n < 7; ++n) exchange(200);
  BOOST_TEST(exchange(200) == 400u);
  BOOST_TEST(exchange(0, 0) == 0u);
}

BOOST_FIXTURE_TEST_CASE(a_first_measurement_is_bounded, two_nodes) {
  BOOST_TEST(exchange(30'000) == round_trips::round_trip_ms_max);
}

BOOST_FIXTURE_TEST_CASE(an_earlier_release_or_an_echo_from_before_a_reboot_measures_nothing,
                        two_nodes) {
  BOOST_TEST(!one.on_envelope(2, {}, now_ms).has_value());
  BOOST_TEST(!one.on_envelope(2, {5, now_ms + skew_ms}, now_ms).has_value());
}
