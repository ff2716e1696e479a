// The epcis connector has an input only.
// It takes documents that a partner sends, and does not query a repository.
#include "nodes/adapters/epcis/epcis_connector.hpp"

#include "nodes/adapters/epcis/epcis_reader.hpp"
#include "nodes/adapters/folder/folder_input.hpp"
#include "nodes/adapters/kit/files/folders.hpp"

namespace millrace::connectors {

connector epcis_connector() {
  connector out{"epcis",
                "Reads EPCIS transformation and shipping events over HTTP or from a folder.",
                transports::folder::with_input_settings(documents::xml_input_settings())};
  for (auto& one : documents::epcis::reader_settings()) out.settings.push_back(std::move(one));
  out.open_input = [](const endpoint_context& endpoint) {
    return transports::folder::open_input(
        endpoint, documents::open_xml_reader(endpoint, documents::epcis::format));
  };
  out.check = documents::check_folders;
  return out;
}

}  // namespace millrace::connectors
