// A setting that the transport declares itself keeps the transport's default and help.
#include "nodes/adapters/exchange/connector_over.hpp"

#include "nodes/adapters/exchange/mapped_reader.hpp"
#include "nodes/adapters/exchange/receiver_input.hpp"
#include "nodes/adapters/exchange/sender_output.hpp"
#include "nodes/adapters/exchange/session.hpp"

namespace millrace::exchange {
namespace {

using connectors::endpoint_context;
using connectors::setting;
using connectors::setting_type;

std::vector<setting> settings_over(const transports::transport& over,
                                   const connectors::document_readers& documents) {
  auto all = over.settings;
  add_settings(all, over.receiver_settings);
  add_settings(all, over.sender_settings);
  add_settings(all, {{.name = "mapping",
                      .type = setting_type::file,
                      .help = "Mapping file. Without one, deliveries are sent as JSON envelopes."},
                     mapping_secrets_setting(),
                     {.name = "timeout_ms",
                      .type = setting_type::integer,
                      .default_value = "10000",
                      .help = "Time limit of one operation.",
                      .min = 1}});
  if (over.open_sender) add_settings(all, output_settings(over));
  if (!over.open_receiver) return all;
  add_settings(all, {{.name = "poll_interval_ms",
                      .type = setting_type::integer,
                      .default_value = "1000",
                      .help = "Pause after a poll that has left no message waiting.",
                      .min = 10}});
  add_settings(all, mapped_reader_settings());
  if (!documents.open) return all;
  add_settings(all, {{.name = "documents",
                      .help = "Read these standard documents, and not a mapping's \"inbound\".",
                      .choices = documents.names}});
  add_settings(all, documents.settings);
  return all;
}

result<std::unique_ptr<connectors::message_reader>> open_reader_for(
    const endpoint_context& endpoint, const connectors::document_readers& documents) {
  const auto& settings = endpoint.settings;
  const auto file = json_value::parse(settings.text("mapping"));
  if (!settings.has("documents")) {
    if (settings.has("mapping")) return open_mapped_reader(endpoint);
    return error{"config.invalid", "An input needs a mapping with an \"inbound\" section" +
                                       std::string(documents.open ? ", or `documents`." : ".")};
  }
  if (file && file->has("inbound"))
    return error{
        "config.invalid",
        "With `documents`, the mapping's \"inbound\" section would not be used. Remove one "
        "of them, or add a second endpoint."};
  return documents.open(settings.text("documents"), endpoint);
}

}  // namespace

connectors::connector connector_over(const transports::transport& over,
                                     const connectors::document_readers& documents) {
  connectors::connector out{over.name, over.summary, settings_over(over, documents), over.enabled};
  if (over.open_sender)
    out.open_output = [over](const endpoint_context& endpoint) {
      return open_output(over, endpoint);
    };
  if (over.open_receiver)
    out.open_input = [over, documents](const endpoint_context& endpoint) {
      return open_input(over, endpoint, open_reader_for(endpoint, documents));
    };
  out.check = [over](const endpoint_context& endpoint) { return check_over(over, endpoint); };
  return out;
}

std::vector<connectors::check_result> check_over(const transports::transport& over,
                                                 const endpoint_context& endpoint) {
  auto checks = over.check ? over.check(endpoint) : std::vector<connectors::check_result>();
  if (over.open_sender && (!over.enabled || over.enabled(endpoint.settings).out))
    std::ranges::move(check_output(over, endpoint), std::back_inserter(checks));
  return checks;
}

}  // namespace millrace::exchange
