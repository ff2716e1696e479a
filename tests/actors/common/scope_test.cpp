// layer: actors
// Periods as instants, and the index by day.
#define BOOST_TEST_MODULE scope
#include <boost/test/unit_test.hpp>

#include "actors/common/scope/searches.hpp"
#include "actors/common/scope/verdict.hpp"

namespace {

using namespace millrace;
namespace scopes = actors::scopes;

timestamp instant(const char* text) { return *timestamp::parse(text); }

scopes::definition made_in(const std::string& period) {
  scopes::definition out;
  out.made = {period};
  return out;
}

std::string in_berlin(const std::string& period) {
  const auto given = scopes::checked(made_in(period));
  if (!given) return given.error().code;
  const auto when = scopes::scope(*given, "p", "Europe/Berlin").made.at(0);
  const auto shown = [](timestamp at) { return at.given() ? at.to_string() : ""; };
  return shown(when.from) + ' ' + shown(when.until);
}

}  // namespace

BOOST_AUTO_TEST_CASE(days_and_times_without_an_offset_are_those_of_the_plant) {
  BOOST_TEST(in_berlin("2026-12-23..2026-12-25") ==
             "2026-12-22T23:00:00Z 2026-12-25T22:59:59.999999Z");
  BOOST_TEST(in_berlin("2026-07-01") == "2026-06-30T22:00:00Z 2026-07-01T21:59:59.999999Z");
  BOOST_TEST(in_berlin("2026-12-23 14:00..") == "2026-12-23T13:00:00Z ");
  BOOST_TEST(in_berlin("..2026-12-23T14:00+05:30") == " 2026-12-23T08:30:00Z");
}

BOOST_AUTO_TEST_CASE(a_repeated_hour_is_covered_in_both_readings) {
  BOOST_TEST(in_berlin("2026-10-25T02:30..2026-10-25T02:45") ==
             "2026-10-25T00:30:00Z 2026-10-25T01:45:00Z");
}

BOOST_AUTO_TEST_CASE(what_is_no_period_is_refused) {
  for (const auto* text : {"..", "23.12.2026", "2026-02-30", "2026-12-25..2026-12-23", "2026-12"})
    BOOST_TEST(in_berlin(text) == "request.invalid");
}

BOOST_AUTO_TEST_CASE(the_index_finds_every_span_that_overlaps_the_period) {
  constexpr std::int64_t hour_ms = 3'600'000;
  const auto now = instant("2027-01-01T12:00:00Z");
  std::size_t overlapping = 0, missed = 0;
  for (const auto* period : {"2026-12-23", "2026-11-01..2026-11-30", "2026-12-30T22:00.."}) {
    const auto given = made_in(period);
    const scopes::scope asked(given, "p", "Pacific/Kiritimati");
    std::set<std::string> searched;
    for (const auto& list : searches_for(asked, true, now).orders) searched.insert(list.value);
    for (std::int64_t start = -20'000; start < 500; start += 7)
      for (const std::int64_t hours : {0, 5, 30, 49, 200, 1'500, 1'600, 13'000, 19'000}) {
        millrace::batch::WorkT work;
        work.from = now.plus_ms(start * hour_ms);
        work.until = work.from.plus_ms(hours * hour_ms);
        if (judge_work(asked, work).is == scopes::verdict::out) continue;
        ++overlapping;
        missed += 1 - searched.count(scopes::days_of(scopes::span_of(work.from, work.until), now));
      }
  }
  BOOST_TEST(overlapping > 1'000U);
  BOOST_TEST(missed == 0U);
}
