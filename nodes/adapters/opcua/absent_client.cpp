// Compiled instead of the folder `stack` if the build did not find open62541.
#include "nodes/adapters/opcua/session.hpp"

namespace millrace::connectors::opcua {

result<void> check_library() {
  return error{"config.invalid",
               "The opcua connector is absent: this program was built without open62541. Run "
               "`./mill build` again with access to a Debian mirror, and replace the program."};
}

bool is_node_id(const std::string& /*text*/) { return false; }

result<std::unique_ptr<session>> open_session(const endpoint_context& /*context*/) {
  return check_library().error();
}

result<std::string> fetch_server_certificate(const endpoint_context& /*context*/) {
  return check_library().error();
}

}  // namespace millrace::connectors::opcua
