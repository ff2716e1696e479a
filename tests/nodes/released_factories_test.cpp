// layer: nodes
// The released factories of mqtt and sql apply the rules that a program passes to them.
#define BOOST_TEST_MODULE released_factories
#include <boost/test/unit_test.hpp>

#include "nodes/adapters/mqtt/mqtt_connector.hpp"
#include "nodes/adapters/sql/sql_connector.hpp"
#include "tests/support/outer_system.hpp"

using namespace millrace;

namespace {

class plant_in_utc final : public connectors::plant_reader {
 public:
  result<json_value> state(std::string_view, std::string_view) override {
    return error{"actor.unknown", "none"};
  }
  result<std::vector<std::string>> find(std::string_view, std::string_view,
                                        std::string_view) override {
    return std::vector<std::string>();
  }
  result<std::string> time_zone() override { return std::string("UTC"); }
};

connectors::endpoint_context context_of(const connectors::connector& protocol,
                                        const std::map<std::string, std::string>& values) {
  connectors::setting_values given;
  given.values["host"] = {"127.0.0.1"};
  for (const auto& [name, value] : values) given.values[name] = {value};
  const auto settings = connectors::validate_settings(protocol.settings, given);
  BOOST_REQUIRE(settings);
  return {"hamburg", "erp", System::erp, *settings, std::make_shared<plant_in_utc>()};
}

std::shared_ptr<connectors::endpoint_mapping> own_rules(const connectors::endpoint_context& context,
                                                        const std::string& path) {
  auto rule = *json_value::parse(R"({"body": {"lot": {"$from": "/data/batch"}}})");
  const auto rules = connectors::endpoint_mapping::load(context, rule.set("path", path));
  BOOST_REQUIRE(rules);
  return *rules;
}

}  // namespace

BOOST_AUTO_TEST_CASE(an_mqtt_output_has_the_programs_default_rule) {
  const auto context = context_of(connectors::mqtt_connector(),
                                  {{"command_topic", "line"}, {"trust_broker", "true"}});
  const auto output = connectors::mqtt::make_output(context, own_rules(context, "/holds"));
  BOOST_REQUIRE(output);
  const auto request = output->preview(hold_attempt());
  BOOST_REQUIRE(request);
  BOOST_TEST(request->path == "line/holds");
  BOOST_TEST(request->body == R"({"lot":"PMP-0001"})");
}

BOOST_AUTO_TEST_CASE(an_sql_output_has_the_programs_default_rule) {
  const auto context =
      context_of(connectors::sql_connector(), {{"database", "erp"}, {"output_table", "inbox"}});
  const auto output = connectors::sql::make_output(context, own_rules(context, "/holds"));
  const auto request = output->preview(hold_attempt());
  BOOST_REQUIRE(request);
  BOOST_TEST(request->path == "holds");
  BOOST_TEST(request->body == R"({"lot":"PMP-0001"})");
}

BOOST_AUTO_TEST_CASE(an_mqtt_input_has_the_programs_mapping) {
  const auto protocol = connectors::mqtt_connector();
  const auto with_mapping = context_of(protocol, {{"mapping", R"({"mapping": "m", "version": 1,
      "inbound": {"rules": [{"ignore": "The program's own."}]}})"}});
  const auto input = connectors::mqtt::make_topic_input(context_of(protocol, {{"topics", "line"}}),
                                                        own_rules(with_mapping, ""));
  BOOST_REQUIRE(input);
  const auto mapped = input->map({"key", "{}", "line"});
  BOOST_REQUIRE(mapped);
  BOOST_TEST(mapped->reason == "The program's own.");
}
