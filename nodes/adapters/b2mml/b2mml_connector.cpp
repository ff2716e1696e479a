// The input is always on, since it also takes pushed messages.
// The output is on once it has a destination.
#include "nodes/adapters/b2mml/b2mml_connector.hpp"

#include "nodes/adapters/b2mml/b2mml_message.hpp"
#include "nodes/adapters/b2mml/b2mml_output.hpp"
#include "nodes/adapters/folder/folder_input.hpp"
#include "nodes/adapters/kit/files/folders.hpp"

namespace millrace::connectors {

connector b2mml_connector() {
  namespace b2mml = documents::b2mml;
  connector out{"b2mml", "Exchanges B2MML (ISA-95) messages over HTTP or through folders.",
                transports::folder::with_input_settings(documents::xml_input_settings())};
  out.settings.push_back({.name = "speaks_for",
                          .type = setting_type::list,
                          .help = "Further systems whose commands this endpoint may send.",
                          .choices = {"erp", "mes", "qms"}});
  for (const auto& more : {b2mml::reader_settings(), b2mml::output_settings()})
    out.settings.insert(out.settings.end(), more.begin(), more.end());
  out.enabled = [](const setting_values& settings) {
    return directions{true, settings.has("url") || settings.has("output_directory") ||
                                settings.has("reply_directory")};
  };
  out.open_input = [](const endpoint_context& endpoint) {
    return transports::folder::open_input(endpoint,
                                          documents::open_xml_reader(endpoint, b2mml::format));
  };
  out.open_output = b2mml::open_output;
  out.check = [](const endpoint_context& endpoint) {
    auto checks = documents::check_folders(endpoint);
    for (auto& one : b2mml::check_receiver(endpoint)) checks.push_back(std::move(one));
    return checks;
  };
  return out;
}

}  // namespace millrace::connectors
