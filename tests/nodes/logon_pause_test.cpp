// layer: nodes
// The ways in which a pause after refused logons ends.
#define BOOST_TEST_MODULE logon_pause
#include "nodes/adapters/kit/servers/logon_pause.hpp"

#include <boost/test/unit_test.hpp>

#include <chrono>
#include <thread>

using namespace millrace;
using namespace millrace::connectors;

namespace {

/// Pauses are shared within the process, so each case has a user of its own.
logon_pause logons_of(const std::string& user, const std::string& password = "wrong") {
  setting_values given;
  given.values["host"] = {"broker"};
  given.values["username"] = {user};
  given.values["password"] = {password};
  return logon_pause(given);
}

void refuse_logons(const logon_pause& logons, int times) {
  for (int i = 0; i < times; ++i) logons.note_refusal({"client.connection", "Not authorised."});
}

}  // namespace

BOOST_AUTO_TEST_CASE(the_first_pause_ends_by_itself) {
  const auto logons = logons_of("once");
  const auto start = std::chrono::steady_clock::now();
  const auto elapsed = [&] { return std::chrono::steady_clock::now() - start; };
  refuse_logons(logons, 1);
  while (!logons.check() && elapsed() < std::chrono::seconds(60))
    std::this_thread::sleep_for(std::chrono::milliseconds(50));
  BOOST_TEST(static_cast<bool>(logons.check()));
  BOOST_TEST((elapsed() >= std::chrono::seconds(2)));
}

BOOST_AUTO_TEST_CASE(a_long_pause_stops_every_connection_with_those_credentials_until_it_is_ended) {
  refuse_logons(logons_of("often"), 4);
  const auto paused = logons_of("often").check();
  BOOST_REQUIRE(!paused);
  BOOST_TEST(paused.error().detail.starts_with("Not authorised."));
  BOOST_TEST(paused.error().detail.find("logons pause") != std::string::npos);
  BOOST_TEST(static_cast<bool>(logons_of("often", "new").check()));

  logons_of("often").end();
  BOOST_TEST(static_cast<bool>(logons_of("often").check()));
}
