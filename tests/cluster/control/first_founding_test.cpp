// layer: cluster
// Who may found the cluster's system group: those that are there at the beginning, and never a node
// that came later, whatever its configuration says.
#define BOOST_TEST_MODULE first_founding
#include "cluster/control/first_founding.hpp"

#include <boost/test/unit_test.hpp>

using namespace millrace;

namespace {

const std::vector<node_number> three{1, 2, 3};

bool is(founding_step got, founding_step expected) { return got == expected; }

}  // namespace

BOOST_AUTO_TEST_CASE(a_cluster_that_begins_is_founded_when_all_are_heard) {
  BOOST_TEST(is(first_founding(three, {}, 2, false), founding_step::wait));
  BOOST_TEST(is(first_founding(three, {{2}}, 2, false), founding_step::wait));
  BOOST_TEST(is(first_founding(three, {{2}, {3}}, 2, false), founding_step::found));
}

BOOST_AUTO_TEST_CASE(a_majority_does_when_the_others_are_late) {
  BOOST_TEST(is(first_founding(three, {{2}}, 2, true), founding_step::found));
  BOOST_TEST(is(first_founding(three, {}, 2, true), founding_step::wait));
  BOOST_TEST(is(first_founding(three, {{7}, {8}}, 9, true), founding_step::wait));  // no founders
  BOOST_TEST(is(first_founding({1}, {}, 2, true), founding_step::found));
}

BOOST_AUTO_TEST_CASE(who_was_added_later_founds_nothing) {
  const std::vector<node_number> all{1, 2, 3, 4};  // its configuration lacks the line
  BOOST_TEST(is(first_founding(all, {{1, true, false}}, 3, false), founding_step::stay_out));
  BOOST_TEST(is(first_founding(all, {{1}, {2, true, false}}, 3, true), founding_step::stay_out));
  BOOST_TEST(is(first_founding({4}, {{2, true, false}}, 3, true), founding_step::stay_out));
}

BOOST_AUTO_TEST_CASE(a_founder_that_is_late_enters_what_the_others_have_begun) {
  BOOST_TEST(is(first_founding(three, {{1, true, true}}, 2, false), founding_step::enter));
  BOOST_TEST(is(first_founding(three, {{1, true, false}, {2, true, true}}, 2, false),
                founding_step::enter));  // the first has not heard of it yet
}
