// layer: nodes
// A program's own subscription protocol, which implements only `probe`, `group_size` and `send`.
#define BOOST_TEST_MODULE own_transport
#include <boost/test/unit_test.hpp>

#include "nodes/adapters/subscriptions/subscription.hpp"

using namespace millrace;
using namespace millrace::connectors;

namespace {

class plant_without_actors final : public plant_reader, public feed_source {
 public:
  result<json_value> state(std::string_view, std::string_view) override {
    return error{"actor.unknown", ""};
  }
  result<std::vector<std::string>> find(std::string_view, std::string_view,
                                        std::string_view) override {
    return std::vector<std::string>();
  }
  result<std::string> time_zone() override { return std::string("UTC"); }
  result<state_list> states(const std::string&, std::span<const std::string> ids) override {
    return state_list(ids.size(), json_value());
  }
  result<json_value::object> rows(const std::string&, const std::string&, const std::string&,
                                  const std::string&, std::uint32_t) override {
    return json_value::object();
  }
  using plant_reader::rows;
};

/// The first connection is broken for good.
class fragile_link final : public subscriptions::transport {
 public:
  static inline int opened = 0;
  static inline std::vector<std::string> received;

  result<void> probe() override { return {}; }
  [[nodiscard]] std::size_t group_size(std::span<const subscriptions::message>) const override {
    return 1;
  }
  result<void> send(std::span<const subscriptions::message> group) override {
    if (is_broken_) return error{"client.connection", "Broken pipe."};
    received.push_back(group.front().event->id);
    return {};
  }

 private:
  bool is_broken_ = ++opened == 1;
};

result<std::unique_ptr<subscriptions::transport>> open_fragile_link(
    const endpoint_context&, const subscriptions::event_rules&) {
  return std::unique_ptr<subscriptions::transport>(std::make_unique<fragile_link>());
}

}  // namespace

BOOST_AUTO_TEST_CASE(a_transport_is_opened_again_after_an_error) {
  const auto plant = std::make_shared<plant_without_actors>();
  const auto sink = subscriptions::feed_over(open_fragile_link)
                        .make_sink({.plant = "hamburg", .name = "own", .reader = plant}, *plant);
  feed_event event{{}, "hamburg/1.0", R"({"id":"hamburg/1.0","data":{}})"};
  event.meta.type = "inventory.batch.received.v1";
  const feed_batch batch{.events = {event}};

  BOOST_REQUIRE(sink->open({}, 1));
  BOOST_TEST(!sink->write(batch));
  BOOST_REQUIRE(sink->open({}, 1));
  BOOST_REQUIRE(sink->write(batch));
  BOOST_TEST(fragile_link::opened == 2);
  BOOST_TEST(fragile_link::received == std::vector<std::string>{event.id});
}
