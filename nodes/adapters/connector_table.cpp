// The connectors in this program.
// To add one, include its header and add one line to the table.
#include <algorithm>

#include "nodes/adapters/b2mml/b2mml_connector.hpp"
#include "nodes/adapters/b2mml/b2mml_request.hpp"
#include "nodes/adapters/documents/documents_connector.hpp"
#include "nodes/adapters/epcis/epcis_connector.hpp"
#include "nodes/adapters/exchange/connector_over.hpp"
#include "nodes/adapters/file/file_connector.hpp"
#include "nodes/adapters/idoc/idoc_connector.hpp"
#include "nodes/adapters/kafka/kafka_connector.hpp"
#include "nodes/adapters/kit/connector.hpp"
#include "nodes/adapters/kit/contract_checks.hpp"
#include "nodes/adapters/kit/custom_connectors.hpp"
#include "nodes/adapters/kit/exception_guard.hpp"
#include "nodes/adapters/mqtt/mqtt_connector.hpp"
#include "nodes/adapters/odoo/odoo_connector.hpp"
#include "nodes/adapters/opcua/opcua_connector.hpp"
#include "nodes/adapters/rest/rest_connector.hpp"
#include "nodes/adapters/sap/sap_connector.hpp"
#include "nodes/adapters/sql/sql_connector.hpp"
#include "nodes/adapters/sql_feed/sql_feed_connector.hpp"
#include "nodes/adapters/subscriptions/subscription.hpp"
#include "nodes/adapters/subscriptions/transport_feed.hpp"
#include "nodes/adapters/transport/transport_table.hpp"
#include "nodes/adapters/tryton/tryton_connector.hpp"

namespace millrace::connectors {
namespace {

std::vector<connector> with_transports(std::vector<connector> table) {
  for (const auto& one : transports::all_transports()) {
    if (!one.connector.empty()) {
      table.push_back(documents::b2mml::with_b2mml_output(
          exchange::connector_over(one.over, standard_documents()), one.over));
      table.back().name = one.connector;
    }
    if (!one.feed.empty()) table.push_back(subscriptions::describe_over(one.over, one.feed));
  }
  return table;
}

/// A custom connector replaces a built-in one of its name, which a later release may have added.
std::vector<connector> with_custom_connectors(std::vector<connector> table) {
  for (auto& custom : custom_connectors()) {
    std::erase_if(table, [&](const connector& one) { return one.name == custom.name; });
    table.push_back(with_exception_guard(std::move(custom)));
  }
  return table;
}

}  // namespace

[[gnu::weak]] std::vector<connector> custom_connectors() { return {}; }

std::span<const connector> all_connectors() {
  static const auto table = with_custom_connectors(with_transports({
      tryton_connector(),
      idoc_connector(),
      b2mml_connector(),
      file_connector(),
      documents_connector(),
      rest_connector(),
      sap_connector(),
      mqtt_connector(),
      sql_connector(),
      epcis_connector(),
      odoo_connector(),
      sql_feed_connector(),
      kafka_connector(),
      opcua_connector(),
      webhook_connector(),
      mqtt_feed_connector(),
      email_connector(),
  }));
  return table;
}

const connector* find_connector(std::string_view name) {
  const auto table = all_connectors();
  const auto found = std::ranges::find(table, name, &connector::name);
  return found == table.end() ? nullptr : &*found;
}

const feed_connector* find_feed(std::string_view connector_name) {
  static const auto table = [] {
    std::map<std::string_view, feed_connector> feeds{{"sql_feed", sql_table_feed()},
                                                     {"kafka", kafka_feed()},
                                                     {"webhook", webhook_feed()},
                                                     {"mqtt_feed", mqtt_topic_feed()},
                                                     {"email", email_feed()}};
    for (const auto& one : transports::all_transports())
      if (!one.feed.empty()) feeds.emplace(one.feed, subscriptions::feed_over_transport(one.over));
    for (const auto& custom : custom_connectors()) feeds.erase(custom.name);
    return feeds;
  }();
  const auto found = table.find(connector_name);
  return found == table.end() ? nullptr : &found->second;
}

check_result set_up_system(const connector& protocol, const endpoint_context& context) {
  if (protocol.name == "odoo") return set_up_odoo(context);
  return {"set-up", check_result::verdict::skipped, "This connector has nothing to set up."};
}

}  // namespace millrace::connectors
