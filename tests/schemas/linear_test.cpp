// layer: schemas
// The search that the simulation judges histories with: what has an order, what has none, and that
// calls without an answer may have happened or not.
#define BOOST_TEST_MODULE linear
#include <boost/test/unit_test.hpp>

#include "tests/simulation/linear.hpp"

using millrace::simulation::misplaced_call;
using millrace::simulation::span_of_call;

namespace {

/// A register: writes of a value, and reads that were shown one.
struct access {
  span_of_call when;
  bool writes;
  int value;
};

std::optional<std::size_t> misplaced(const std::vector<access>& history) {
  std::vector<span_of_call> calls;
  for (const auto& a : history) calls.push_back(a.when);
  return misplaced_call(calls, 0, [&](int state, std::size_t call) -> std::optional<int> {
    const auto& a = history[call];
    if (a.writes) return a.value;
    return state == a.value ? std::optional(state) : std::nullopt;
  });
}

}  // namespace

BOOST_AUTO_TEST_CASE(one_after_the_other_and_overlapping_calls_have_an_order) {
  BOOST_TEST(!misplaced({}));
  BOOST_TEST(!misplaced({{{0, 1}, true, 1}, {{2, 3}, false, 1}, {{4, 5}, true, 2}}));
  // The second read began before the write had ended, and was served first.
  BOOST_TEST(!misplaced({{{0, 10}, true, 1}, {{1, 9}, false, 1}, {{2, 8}, false, 0}}));
  BOOST_TEST(!misplaced({{{0, 5}, true, 1}, {{5, 6}, false, 0}}));  // at the same time is not after
}

BOOST_AUTO_TEST_CASE(a_stale_read_is_found) {
  const auto stale = misplaced({{{0, 1}, true, 1}, {{2, 3}, true, 2}, {{4, 5}, false, 1}});
  BOOST_REQUIRE(stale.has_value());
  BOOST_TEST(*stale == 2u);
  // Two reads that saw two writes in another order.
  BOOST_TEST(
      misplaced({{{0, 9}, true, 1}, {{0, 9}, true, 2}, {{10, 11}, false, 1}, {{12, 13}, false, 2}})
          .has_value());
}

BOOST_AUTO_TEST_CASE(a_call_without_an_answer_has_happened_or_not) {
  for (const int seen : {0, 1}) BOOST_TEST(!misplaced({{{0, -1}, true, 1}, {{5, 6}, false, seen}}));
  // But not before it began, and not undone.
  BOOST_TEST(misplaced({{{5, -1}, true, 1}, {{0, 1}, false, 1}}).has_value());
  BOOST_TEST(misplaced({{{0, -1}, true, 1}, {{2, 3}, false, 1}, {{4, 5}, false, 0}}).has_value());
}
