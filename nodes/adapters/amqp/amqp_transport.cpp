// Settings, validation and connection check of the amqp transport.
#include "nodes/adapters/amqp/amqp_transport.hpp"

#include "nodes/adapters/amqp/connection.hpp"
#include "nodes/adapters/kit/outcomes.hpp"
#include "nodes/adapters/kit/servers/server_settings.hpp"

namespace millrace::transports::amqp {
namespace {

using connectors::endpoint_context;

constexpr std::size_t deliveries_in_flight_max = 16, events_in_flight_max = 100;

/// Gives its receiving links no credit, so it takes no message.
std::vector<connectors::check_result> check_amqp(const endpoint_context& context) {
  const auto deadline =
      steady::now() + std::chrono::milliseconds(context.settings.integer("timeout_ms"));
  const auto opened = connection::open(context, nullptr, deadline);
  std::vector out{
      connectors::checked("connect and log on", opened ? result<void>() : opened.error())};
  if (!opened) return out;
  auto held = (*opened)->lock();
  const auto check_link = [&](link_role role, const std::string& name, const std::string& address) {
    const auto link = (*opened)->attach(held, role, address, deadline);
    out.push_back(connectors::checked(name + address, link ? result<void>() : link.error()));
  };
  for (const auto& address : context.settings.list("send_to"))
    check_link(link_role::sender, "send to ", address);
  for (const auto& address : context.settings.list("receive_from"))
    check_link(link_role::receiver, "receive from ", address);
  return out;
}

result<void> validate_amqp(const endpoint_context& context) {
  const auto& given = context.settings;
  const auto sources = given.list("receive_from");
  if (given.has("send_to") && std::ranges::count(sources, given.text("send_to")) > 0)
    return error{"config.invalid", "receive_from would read Millrace's own messages from send_to."};
  if (std::set(sources.begin(), sources.end()).size() < sources.size())
    return error{"config.invalid", "receive_from names an address twice."};
  return connectors::validate_server_access(context);
}

}  // namespace

transports::transport transport() {
  using connectors::setting_type;
  transports::transport out{
      .name = "amqp",
      .summary = "Exchanges messages with the queues of an AMQP 1.0 broker, such as RabbitMQ.",
      .settings = connectors::server_settings("5671"),
      .sender_settings = {{.name = "send_to",
                           .help = "Address of the queue to write, such as /queues/mes-in",
                           .names_target = true},
                          {.name = "body_type",
                           .default_value = "bytes",
                           .help = "How a body is sent; a JMS TextMessage needs text",
                           .choices = {"bytes", "text"}}},
      .receiver_settings = {{.name = "receive_from",
                             .type = setting_type::list,
                             .help = "Addresses of the queues to read"},
                            {.name = "poll_interval_ms",
                             .type = setting_type::integer,
                             .default_value = "100",
                             .help = "Pause after a poll that has found no backlog",
                             .min = 10}},
      .check = check_amqp,
      .senders = deliveries_in_flight_max,
      .shares_sender = true,
      .group_size_max = events_in_flight_max};
  out.method = "SEND";
  out.settings.front().required = true;
  out.settings.push_back({.name = "virtual_host",
                          .help = "RabbitMQ's virtual host, if it is not the default one",
                          .names_target = true});
  out.enabled = [](const connectors::setting_values& given) {
    return connectors::directions{given.has("receive_from"), given.has("send_to")};
  };
  out.open_sender = [](const endpoint_context& context) -> result<std::unique_ptr<sender>> {
    if (const auto valid = validate_amqp(context); !valid) return valid.error();
    if (context.settings.text("send_to").empty()) return error{"config.invalid", "Set send_to."};
    return make_sender(context);
  };
  out.open_receiver = [](const endpoint_context& context,
                         const completeness_test&) -> result<std::unique_ptr<receiver>> {
    if (const auto valid = validate_amqp(context); !valid) return valid.error();
    return make_receiver(context);
  };
  return out;
}

}  // namespace millrace::transports::amqp
