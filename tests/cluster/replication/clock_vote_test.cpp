// layer: cluster
// Which time a node takes when the clocks of the cluster differ.
#define BOOST_TEST_MODULE clock_vote
#include "cluster/replication/clock_vote.hpp"

#include <boost/test/unit_test.hpp>

using namespace millrace;

namespace {

struct voting_node {
  voting_node() { time.advance_us(100'000'000); }
  void hears(node_number peer, std::int64_t ahead_s, std::int64_t delay_s = 0) {
    const auto echo_ms = static_cast<std::uint64_t>(time.monotonic_us() / 1000 - delay_s * 1000);
    vote.on_envelope(peer, {1, echo_ms, time.now().plus_ms((ahead_s - delay_s) * 1000).micros()});
  }
  [[nodiscard]] std::int64_t correction_s() const { return vote.correction_us() / 1'000'000; }

  manual_clock time{timestamp::from_micros(1'800'000'000'000'000)};
  clock_vote vote{time};
};

}  // namespace

BOOST_FIXTURE_TEST_CASE(the_majority_decides_in_both_directions, voting_node) {
  for (const std::int64_t ahead_s : {7'200, -7'200, 6, 5, -6, -5}) {
    hears(2, ahead_s);
    hears(3, ahead_s);
    const bool differs = ahead_s > 5 || ahead_s < -5;
    BOOST_TEST(correction_s() == (differs ? ahead_s : 0));
    BOOST_TEST(vote.is_suspect() == differs);
    BOOST_TEST(!vote.is_disputed());
  }
}

BOOST_FIXTURE_TEST_CASE(without_any_majority_the_earlier_clock_counts, voting_node) {
  for (const std::int64_t ahead_s : {7'200, -7'200}) {
    hears(2, ahead_s);
    BOOST_TEST(correction_s() == (ahead_s < 0 ? ahead_s : 0));
    BOOST_TEST(vote.is_disputed());
    BOOST_TEST(vote.is_suspect());
  }
  hears(3, 0);
  BOOST_TEST(!vote.is_suspect());
}

BOOST_FIXTURE_TEST_CASE(a_confirmed_clock_stays_right_when_its_witness_is_gone, voting_node) {
  hears(2, 0);
  time.advance_us(60'000'000);
  hears(3, -1'000'000'000);
  BOOST_TEST(vote.is_disputed());
  BOOST_TEST(!vote.is_suspect());
}

BOOST_FIXTURE_TEST_CASE(delayed_envelopes_and_earlier_releases_do_not_vote, voting_node) {
  hears(2, 0);
  for (const node_number peer : {2U, 3U}) {
    hears(peer, 0, 30);
    vote.on_envelope(peer, {1, 0});
  }
  BOOST_TEST(!vote.is_disputed());
  BOOST_TEST(!vote.is_suspect());
}

BOOST_FIXTURE_TEST_CASE(the_journal_refutes_one_late_clock_but_not_a_majority, voting_node) {
  hears(2, -7'200);
  BOOST_TEST(vote.correction_us(time.now().plus_ms(-600'000)) == 0);
  BOOST_TEST(vote.correction_us(time.now().plus_ms(-7'200'000)) == -7'200'000'000);
  hears(3, -7'200);
  BOOST_TEST(vote.correction_us(time.now()) == -7'200'000'000);
}
