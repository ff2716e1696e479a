// layer: nodes
// AMQP values that few clients can send. The bytes of the decimals are those of GCC's _Decimal
// types.
#define BOOST_TEST_MODULE amqp_codec
#include <boost/test/unit_test.hpp>

#include "nodes/adapters/amqp/message_codec.hpp"

using namespace millrace;

namespace {

transports::message decoded(const std::string& hex) {
  std::string encoded;
  for (std::size_t at = 0; at < hex.size(); at += 2)
    encoded += static_cast<char>(std::stoi(hex.substr(at, 2), nullptr, 16));
  return transports::amqp::decode_message(encoded);
}

}  // namespace

BOOST_AUTO_TEST_CASE(a_decimal_property_does_not_cost_the_body) {
  const std::string property_q = "005374c10902a101717432000019", data_ok = "005375a0026f6b";
  const auto got = decoded(property_q + data_ok);
  BOOST_TEST(got.failure == "");
  BOOST_TEST(got.body == "ok");
  BOOST_TEST((got.headers == transports::header_list{{"q", "2.5"}}));
}

BOOST_AUTO_TEST_CASE(a_decimal_keeps_every_digit) {
  const std::string value_section = "005377";
  const std::map<std::string, std::string> texts{
      {"746cb8967f", "9999999"},
      {"743400000c", "12000"},
      {"84b12000000000007d", "-0.00125"},
      {"846c4386f26fc0ffff", "9999999999.999999"},
      {"847c00000000000000", "nan"},
      {"9430343cde6fff9732de825cd07e96aff2", "1234567890123456789012345678.901234"},
      {"942f7a0000000000000000000000000001", "1e-99"},
      {"94303c0000000000000000000000000000", "0"}};
  for (const auto& [hex, text] : texts) BOOST_TEST(decoded(value_section + hex).body == text);
}
