// The idoc connector has an input only.
// Postings to SAP go through another endpoint of the same system.
#include "nodes/adapters/idoc/idoc_connector.hpp"

#include "nodes/adapters/folder/folder_input.hpp"
#include "nodes/adapters/idoc/idoc_reader.hpp"
#include "nodes/adapters/kit/files/folders.hpp"

namespace millrace::connectors {

connector idoc_connector() {
  connector out{"idoc", "Reads SAP IDocs, as XML or flat files, over HTTP or from a folder.",
                transports::folder::with_input_settings(documents::xml_input_settings())};
  for (auto& one : documents::idoc::reader_settings()) out.settings.push_back(std::move(one));
  out.settings.push_back(
      {.name = "speaks_for",
       .type = setting_type::list,
       .help = "With qms, a BATMAS releases the hold that an earlier one placed.",
       .choices = {"qms"}});
  out.open_input = [](const endpoint_context& endpoint) {
    return transports::folder::open_input(
        endpoint, documents::open_xml_reader(endpoint, documents::idoc::format));
  };
  out.check = documents::check_folders;
  return out;
}

}  // namespace millrace::connectors
