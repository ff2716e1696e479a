// Settings, validation and connection check of the kafka_topics transport.
#include "nodes/adapters/kafka/kafka_transport.hpp"

#include <algorithm>

#include "nodes/adapters/kafka/client.hpp"
#include "nodes/adapters/kit/endpoint_guard.hpp"
#include "nodes/adapters/kit/outcomes.hpp"

namespace millrace::connectors::kafka {
namespace {

constexpr std::size_t producers_max = 4;

result<void> validate_topics(const endpoint_context& context) {
  const auto& given = context.settings;
  for (const std::string name : {"send_to", "receive_from"})
    for (const auto& topic : given.list(name))
      if (auto valid = validate_topic(name, topic); !valid) return valid;
  if (std::ranges::count(given.list("receive_from"), given.text("send_to")) > 0)
    return error{"config.invalid", "receive_from would read Millrace's own messages from send_to."};
  return validate_connection(context);
}

std::vector<check_result> check_topics(const endpoint_context& context) {
  auto guard = endpoint_guard(context);
  if (!guard) return {checked("connect", guard.error())};
  std::vector<check_result> out;
  for (const auto& [name, role] : {std::pair("send_to", client_role::producer),
                                   std::pair("receive_from", client_role::consumer)}) {
    if (!context.settings.has(name)) continue;
    client brokers(context, *guard, role);
    auto outcome = brokers.start({});
    const auto topics = context.settings.list(name);
    if (outcome)
      if (const auto found = brokers.find_topics(topics); !found) outcome = found.error();
    out.push_back(checked(std::string("find the topics of ") + name, outcome));
  }
  return out;
}

}  // namespace

transports::transport transport() {
  transports::transport out{
      .name = "kafka_topics",
      .summary = "Exchanges mapped messages with the topics of a Kafka cluster.",
      .settings = connection_settings(),
      .sender_settings = {{.name = "send_to",
                           .help = "An existing topic to write; a rule's path names another",
                           .names_target = true},
                          compression_setting(),
                          {.name = "max_message_bytes",
                           .type = setting_type::integer,
                           .default_value = "1000000",
                           .help = "The topic's limit; a larger message is refused",
                           .min = 4096,
                           .max = 100'000'000}},
      .receiver_settings = {{.name = "receive_from",
                             .type = setting_type::list,
                             .help = "Topics to read"},
                            {.name = "start_at",
                             .default_value = "earliest",
                             .help = "Where to begin in a topic that the endpoint has not read yet",
                             .choices = {"earliest", "latest"}},
                            {.name = "poll_interval_ms",
                             .type = setting_type::integer,
                             .default_value = "100",
                             .help = "Pause after a poll that has found no backlog",
                             .min = 10}},
      .check = check_topics,
      .senders = producers_max};
  out.method = "SEND";
  out.settings.front().names_target = true;
  out.enabled = [](const setting_values& given) {
    return directions{given.has("receive_from"), given.has("send_to")};
  };
  out.open_sender =
      [](const endpoint_context& context) -> result<std::unique_ptr<transports::sender>> {
    if (const auto valid = validate_topics(context); !valid) return valid.error();
    return make_sender(context);
  };
  out.open_receiver =
      [](const endpoint_context& context,
         const transports::completeness_test&) -> result<std::unique_ptr<transports::receiver>> {
    if (const auto valid = validate_topics(context); !valid) return valid.error();
    return make_receiver(context);
  };
  return out;
}

}  // namespace millrace::connectors::kafka
