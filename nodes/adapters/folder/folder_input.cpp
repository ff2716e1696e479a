// The folders' names are checked even if the input has no `directory`.
#include "nodes/adapters/folder/folder_input.hpp"

#include "nodes/adapters/exchange/connector_over.hpp"
#include "nodes/adapters/exchange/receiver_input.hpp"
#include "nodes/adapters/folder/folder_transport.hpp"
#include "nodes/adapters/kit/files/folders.hpp"
#include "nodes/adapters/kit/push_access.hpp"

namespace millrace::transports::folder {

std::vector<connectors::setting> with_input_settings(std::vector<connectors::setting> own) {
  exchange::add_settings(own, transport().receiver_settings);
  exchange::add_settings(own, connectors::push_access_settings());
  return own;
}

result<std::unique_ptr<connectors::input>> open_input(
    const connectors::endpoint_context& endpoint,
    result<std::unique_ptr<connectors::message_reader>> reader) {
  static const auto folders = transport();  // every pushed message opens an input
  if (const auto valid = documents::validate_file_settings(endpoint.settings); !valid)
    return valid.error();
  return exchange::open_input(folders, endpoint, std::move(reader));
}

}  // namespace millrace::transports::folder
