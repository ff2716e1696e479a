// The folder transport with a mapping. Unlike other transports, it has an input without a folder
// too, for pushed messages.
#include "nodes/adapters/file/file_connector.hpp"

#include "nodes/adapters/exchange/connector_over.hpp"
#include "nodes/adapters/exchange/mapped_reader.hpp"
#include "nodes/adapters/exchange/sender_output.hpp"
#include "nodes/adapters/exchange/session.hpp"
#include "nodes/adapters/folder/folder_input.hpp"
#include "nodes/adapters/folder/folder_transport.hpp"
#include "nodes/adapters/kit/files/folders.hpp"

namespace millrace::connectors {
namespace {

std::vector<setting> file_settings(const transports::transport& folders) {
  std::vector<setting> all{{.name = "mapping",
                            .type = setting_type::file,
                            .required = true,
                            .help = "Mapping file with \"inbound\", \"deliveries\" or both."}};
  exchange::add_settings(all, exchange::file_format_settings());
  exchange::add_settings(all, documents::drop_folder_settings());
  exchange::add_settings(all, exchange::mapped_reader_settings());
  all = transports::folder::with_input_settings(std::move(all));
  auto for_output = folders.sender_settings;
  for_output.push_back(exchange::mapping_secrets_setting());
  for (auto& one : for_output) one.level = 7;
  exchange::add_settings(all, for_output);
  return all;
}

directions file_directions(const setting_values& settings) {
  if (!settings.has("output_directory")) return {true, false};
  const auto file = json_value::parse(settings.text("mapping"));
  return {settings.has("directory") || (file && file->has("inbound")), true};
}

}  // namespace

connector file_connector() {
  const auto folders = transports::folder::transport();
  connector out{"file",
                "Reads and writes files of any format through a mapping, in folders or over HTTP.",
                file_settings(folders), file_directions};
  out.open_input = [](const endpoint_context& endpoint) {
    return transports::folder::open_input(endpoint, exchange::open_mapped_reader(endpoint));
  };
  out.open_output = [folders](const endpoint_context& endpoint) {
    return exchange::open_output(folders, endpoint);
  };
  out.check = [folders](const endpoint_context& endpoint) {
    return exchange::check_over(folders, endpoint);
  };
  return out;
}

}  // namespace millrace::connectors
