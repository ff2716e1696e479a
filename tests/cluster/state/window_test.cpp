// layer: cluster
// The idempotency window: what it remembers, how it forgets, what it costs, and that it comes back
// from its rows.
#define BOOST_TEST_MODULE window
#include <boost/test/unit_test.hpp>

#include "cluster/base/uuid.hpp"
#include "cluster/state/window.hpp"

using namespace millrace;

namespace {

constexpr std::int64_t second = 1'000'000;
constexpr std::int64_t day = 86'400 * second;
const auto start = timestamp::from_micros(1'800'000'000 * second);

timestamp later(std::int64_t us) { return timestamp::from_micros(start.micros() + us); }
hash128 id(std::uint64_t n) { return command_key("dev-mes", "hamburg", std::to_string(n)); }

std::string uuid7(timestamp at) {
  const auto ms = static_cast<std::uint64_t>(at.micros() / 1000);
  char text[64];
  std::snprintf(text, sizeof text, "%08llx-%04llx-7abc-9def-001122334455",
                static_cast<unsigned long long>(ms >> 16),
                static_cast<unsigned long long>(ms & 0xFFFF));
  return text;
}

}  // namespace

BOOST_AUTO_TEST_CASE(what_was_answered_stays_the_answer) {  // a parked fact that posts itself
                                                            // later: simulation seed 1
  idempotency_window w;
  w.add(id(1), 7, 0, 99, engine::Outcome::parked, start);
  w.settle(id(1), 9, 0, engine::Outcome::accepted);
  w.add(id(2), 8, 0, 98, engine::Outcome::pending, start);
  w.settle(id(2), 9, 1, engine::Outcome::parked);
  w.settle(id(2), 10, 0, engine::Outcome::accepted);
  window_hit hit;
  BOOST_TEST(w.find(id(1), hit));
  BOOST_TEST(hit.index == 7u);
  BOOST_CHECK(hit.outcome == engine::Outcome::parked);
  BOOST_TEST(w.find(id(2), hit));
  BOOST_TEST(hit.index == 9u);
  BOOST_TEST(hit.ordinal == 1u);
  BOOST_CHECK(hit.outcome == engine::Outcome::parked);
}

BOOST_AUTO_TEST_CASE(it_remembers_position_fingerprint_and_outcome) {
  idempotency_window w;
  window_hit hit;
  BOOST_TEST(!w.find(id(1), hit));
  w.add(id(1), 7, 3, 99, engine::Outcome::refused, start);
  BOOST_TEST(w.find(id(1), hit));
  BOOST_TEST(hit.index == 7u);
  BOOST_TEST(hit.ordinal == 3u);
  BOOST_TEST(hit.fingerprint == 99u);
  BOOST_CHECK(hit.outcome == engine::Outcome::refused);
  BOOST_TEST(!w.find(id(2), hit));
}

BOOST_AUTO_TEST_CASE(the_first_outcome_of_an_id_stands) {
  idempotency_window w;
  w.add(id(1), 7, 0, 1, engine::Outcome::accepted, start);
  w.add(id(1), 8, 0, 2, engine::Outcome::refused, start);
  window_hit hit;
  BOOST_TEST(w.find(id(1), hit));
  BOOST_TEST(hit.index == 7u);
  BOOST_TEST(w.size() == 1u);
}

BOOST_AUTO_TEST_CASE(a_pending_id_points_at_what_settled_it) {
  idempotency_window w;
  w.add(id(1), 7, 0, 5, engine::Outcome::pending, start);
  w.settle(id(1), 9, 4, engine::Outcome::accepted);
  w.settle(id(2), 9, 5, engine::Outcome::accepted);
  window_hit hit;
  BOOST_TEST(w.find(id(1), hit));
  BOOST_TEST(hit.index == 9u);
  BOOST_TEST(hit.ordinal == 4u);
  BOOST_CHECK(hit.outcome == engine::Outcome::accepted);
  BOOST_TEST(!w.find(id(2), hit));
}

BOOST_AUTO_TEST_CASE(the_oldest_entries_go_when_there_are_too_many_ids) {
  idempotency_window w({.ids_max = 10});
  for (std::uint64_t n = 0; n < 25; ++n)
    w.add(id(n), 1 + n / 2, n % 2, n, engine::Outcome::accepted,
          later(static_cast<std::int64_t>(n) * second));
  window_hit hit;
  BOOST_TEST(w.size() <= 10u);
  BOOST_TEST(!w.find(id(0), hit));
  BOOST_TEST(!w.find(id(13), hit));
  for (std::uint64_t n = 16; n < 25; ++n) BOOST_TEST(w.find(id(n), hit));
  BOOST_TEST(w.first_index() > 7u);
  BOOST_TEST(w.horizon().given());
}

BOOST_AUTO_TEST_CASE(what_is_older_than_fourteen_days_goes) {
  idempotency_window w;
  w.add(id(1), 1, 0, 0, engine::Outcome::accepted, start);
  w.add(id(2), 2, 0, 0, engine::Outcome::accepted, later(13 * day));
  window_hit hit;
  BOOST_TEST(w.find(id(1), hit));
  w.add(id(3), 3, 0, 0, engine::Outcome::accepted, later(15 * day));
  BOOST_TEST(!w.find(id(1), hit));
  BOOST_TEST(w.find(id(2), hit));
}

BOOST_AUTO_TEST_CASE(keys_with_a_time_before_the_window_are_expired) {
  idempotency_window w({.ids_max = 2});
  BOOST_TEST(!w.expired(uuid7(start), later(second)));
  BOOST_TEST(w.expired(uuid7(start), later(15 * day)));
  for (std::uint64_t n = 0; n < 5; ++n)
    w.add(id(n), 1 + n, 0, n, engine::Outcome::accepted,
          later(static_cast<std::int64_t>(n) * 10 * second));
  BOOST_TEST(w.expired(uuid7(later(5 * second)), later(50 * second)));
  BOOST_TEST(!w.expired(uuid7(later(45 * second)), later(50 * second)));
  BOOST_TEST(!w.expired("order-17", later(100 * day)));
  BOOST_TEST(!w.expired("01890a5d-ac96-474b-bcce-b302099a8057", later(100 * day)));
}

BOOST_AUTO_TEST_CASE(its_rows_give_the_same_window_back) {
  const window_limits limits{.ids_max = 50};
  idempotency_window w(limits);
  std::uint64_t n = 0;
  for (std::uint64_t index = 1; index <= 40; ++index) {
    for (std::uint32_t ordinal = 0; ordinal < index % 4; ++ordinal, ++n)
      w.add(id(n), index, ordinal, n,
            n % 3 == 0 ? engine::Outcome::pending : engine::Outcome::accepted,
            later(static_cast<std::int64_t>(index) * second));
    if (n > 8) w.settle(id(n - 8), index, 9, engine::Outcome::refused);
  }
  idempotency_window again(limits);
  for (auto index = w.first_index(); index <= 40; ++index)
    if (const auto row = w.entry_row(index); !row.empty())
      BOOST_REQUIRE(again.load_entry(index, row));
  again.set_horizon(w.horizon());
  BOOST_TEST(again.hash() == w.hash());
  BOOST_TEST(again.size() == w.size());
  w.add(id(1000), 41, 0, 0, engine::Outcome::accepted, later(41 * second));
  BOOST_TEST(again.hash() != w.hash());
}

BOOST_AUTO_TEST_CASE(a_flipped_bit_in_a_row_is_seen) {
  idempotency_window w;
  w.add(id(1), 1, 0, 7, engine::Outcome::accepted, start);
  auto row = w.entry_row(1);
  for (std::size_t bit = 0; bit < row.size() * 8; ++bit) {
    row[bit / 8] ^= static_cast<std::uint8_t>(1u << bit % 8);
    idempotency_window other;
    const auto loaded = other.load_entry(1, row);
    BOOST_TEST(!loaded);
    if (!loaded) BOOST_TEST(loaded.error().code == "state.damaged");
    row[bit / 8] ^= static_cast<std::uint8_t>(1u << bit % 8);
  }
}

BOOST_AUTO_TEST_CASE(an_id_costs_at_most_48_bytes) {
  idempotency_window w;
  for (std::uint64_t n = 0; n < 600'000; ++n)
    w.add({n * 0x9E3779B97F4A7C15ull, n + 1}, 1 + n / 100, static_cast<std::uint32_t>(n % 100), n,
          engine::Outcome::accepted, start);
  BOOST_TEST(w.size() <= 262'144u);
  BOOST_TEST(w.memory() <= 262'144u * 48u);
}

// The example of RFC 9562, appendix A.6.
BOOST_AUTO_TEST_CASE(an_id_has_its_time_in_front) {
  const auto id = millrace::uuid7(0x017F22E279B0, 0xCC3, 0x18C4DC0C0C07398F);
  BOOST_TEST(id == "017f22e2-79b0-7cc3-98c4-dc0c0c07398f");
  BOOST_TEST(uuid7_time(id).micros() == 0x017F22E279B0 * 1000);
}
