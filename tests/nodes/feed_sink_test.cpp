// layer: nodes
// The parts of the event feed that a node in development mode cannot show.
#define BOOST_TEST_MODULE feed_sink
#include <librdkafka/rdkafka.h>
#include <librdkafka/rdkafka_mock.h>
#include <boost/test/unit_test.hpp>

#include "nodes/adapters/feed/feed_settings.hpp"

using namespace millrace;
using namespace millrace::connectors;

BOOST_AUTO_TEST_CASE(kafka_reaches_a_private_broker_only_if_it_is_allowed) {
  const std::unique_ptr<rd_kafka_t, decltype(&rd_kafka_destroy)> owner(
      rd_kafka_new(RD_KAFKA_PRODUCER, nullptr, nullptr, 0), rd_kafka_destroy);
  const std::unique_ptr<rd_kafka_mock_cluster_t, decltype(&rd_kafka_mock_cluster_destroy)> mock(
      rd_kafka_mock_cluster_new(owner.get(), 1), rd_kafka_mock_cluster_destroy);
  rd_kafka_mock_topic_create(mock.get(), "events", 1, 1);
  const auto check = [&](std::vector<std::string> allowed, const char* timeout_ms) {
    const auto& kafka = *find_connector("kafka");
    setting_values given;
    given.values["brokers"] = {rd_kafka_mock_cluster_bootstraps(mock.get())};
    given.values["topic"] = {"events"};
    given.values["tls"] = {"false"};
    given.values["timeout_ms"] = {timeout_ms};
    given.values["allowed"] = std::move(allowed);
    const auto valid = validate_settings(kafka.settings, given);
    return kafka.check({"hamburg", "events", System::ops, valid.value()}).at(0);
  };
  BOOST_TEST((check({"127.0.0.0/8"}, "60000").what == check_result::verdict::passed));
  auto refused = check({}, "200");
  BOOST_TEST((refused.what == check_result::verdict::failed));
  if (refused.detail.find("is not public") == std::string::npos) refused = check({}, "20000");
  BOOST_TEST(refused.detail.find("127.0.0.1 is not public") != std::string::npos, refused.detail);
}

BOOST_AUTO_TEST_CASE(a_feed_omits_events_of_operators_and_endpoints) {
  const event_filter all(*find_feed("kafka"), {});
  const auto passes = [&](const char* kind) {
    event_view event;
    event.kind = kind;
    return all.passes(event);
  };
  for (const auto* kind : {"branch", "client_set", "secret_set", "endpoint_set", "endpoint_input"})
    BOOST_TEST(!passes(kind), kind);
  for (const auto* kind : {"batch", "hold", "plant", "platform"}) BOOST_TEST(passes(kind), kind);
}

BOOST_AUTO_TEST_CASE(text_of_external_systems_becomes_utf8) {
  BOOST_TEST(well_formed("Ma\xDF 🏭\xF0\x9F") == "Ma\uFFFD 🏭\uFFFD\uFFFD");
}

BOOST_AUTO_TEST_CASE(data_is_not_found_inside_an_attribute) {
  const feed_event event{{}, {}, R"({"subject":"a,\"data\":b","data":{"x":1,"data":2}})"};
  BOOST_TEST(event.data() == R"({"x":1,"data":2})");
  BOOST_TEST(event.json_with_reference("/e") == R"({"subject":"a,\"data\":b","dataref":"/e"})");
}
