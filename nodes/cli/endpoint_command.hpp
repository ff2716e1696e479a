// `millrace endpoint` and `millrace connector`.
// Endpoints are changed through a node's HTTP API; connectors are described offline.
#pragma once

namespace CLI {
class App;
}

namespace millrace::cli {

void add_endpoint_command(CLI::App& app, int& exit_code);
void add_connector_command(CLI::App& app, int& exit_code);

}  // namespace millrace::cli
