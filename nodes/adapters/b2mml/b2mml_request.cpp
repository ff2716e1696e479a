// Over a transport that only stores it, a message stays accepted until the input reads its reply.
#include "nodes/adapters/b2mml/b2mml_request.hpp"

#include <algorithm>

#include "nodes/adapters/b2mml/b2mml_writer.hpp"
#include "nodes/adapters/exchange/connector_over.hpp"
#include "nodes/adapters/folder/file_names.hpp"
#include "nodes/adapters/kit/delivery_json.hpp"
#include "nodes/adapters/mapping/request_details.hpp"
#include "nodes/http/http_client.hpp"

namespace millrace::documents::b2mml {
namespace {

std::string file_path_of(const attempt& a, const written_message& message) {
  namespace folder = transports::folder;
  return '/' + percent_encode(folder::sequence_of(a.filed_at, a.number) + '-' + message.name + '-' +
                              folder::file_stem(a.id) + ".xml");
}

}  // namespace

std::vector<connectors::setting> writer_settings() {
  using connectors::setting_type;
  return {
      {.name = "version",
       .default_value = "V0701",
       .help = "B2MML version of outgoing messages.",
       .choices = {"V0401", "V0701"}},
      {.name = "trust_delivery",
       .type = setting_type::boolean,
       .default_value = "false",
       .help = "Count a hold as enforced once it is delivered, without a reply."},
      {.name = "skip", .type = setting_type::list, .help = "Delivery types that are not sent."}};
}

exchange::output_preset preset_over(const transports::transport& over,
                                    const connectors::endpoint_context& endpoint,
                                    bool wants_reply) {
  const auto& settings = endpoint.settings;
  const auto sites = settings.list("sites");
  const writer_options options{settings.text("version") == "V0401",
                               sites.empty() ? endpoint.plant : sites.front(), wants_reply};
  const auto details = std::make_shared<const request_details>(
      request_details{.media_type = "application/xml; charset=utf-8",
                      .late = {.stored_is_booked = settings.boolean("trust_delivery")}});
  return {
      .render = [options, details, skipped = settings.list("skip"),
                 names_files = over.method == "WRITE"](const attempt& a) -> result<mapped_request> {
        const auto delivery = connectors::delivery_of(a);
        if (!delivery) return delivery.error();
        if (std::ranges::count(skipped, delivery->text("type")) > 0)
          return error{"mapping.ignored", "Omitted by the `skip` setting."};
        auto message = write_message(*delivery, options);
        if (!message) return message.error();
        return mapped_request{.method = "POST",
                              .path = names_files ? file_path_of(a, *message) : "",
                              .body = std::move(message->text),
                              .document_pointer = {},
                              .details = details};
      }};
}

connectors::connector with_b2mml_output(connectors::connector plain,
                                        const transports::transport& over) {
  if (!plain.open_output) return plain;
  auto added = writer_settings();
  for (auto& one : added) one.help.insert(0, "With `output_documents`: ");
  added.insert(added.begin(),
               {.name = "output_documents",
                .help = "Send these standard documents, and not a mapping's \"deliveries\".",
                .choices = {"b2mml"}});
  exchange::add_settings(plain.settings, added);
  plain.open_output =
      [over, mapped = std::move(plain.open_output)](const connectors::endpoint_context& endpoint)
      -> result<std::unique_ptr<connectors::output>> {
    const auto& settings = endpoint.settings;
    const bool is_trusted = settings.boolean("trust_delivery");
    if (!settings.has("output_documents")) {
      if (!is_trusted && !settings.has("skip")) return mapped(endpoint);
      return error{"config.invalid",
                   "`trust_delivery` and `skip` need `output_documents`. In a mapping, give the "
                   "rule \"on_stored\" or \"ignore\"."};
    }
    if (const auto file = json_value::parse(settings.text("mapping"));
        file && file->has("deliveries"))
      return error{
          "config.invalid",
          "With `output_documents`, the mapping's \"deliveries\" would not be used. Remove "
          "one of them."};
    return exchange::open_output(over, endpoint, preset_over(over, endpoint, !is_trusted));
  };
  return plain;
}

}  // namespace millrace::documents::b2mml
