// Both routes are POST, as the endpoint test is: they open a connection to another system.
#include "nodes/gateway/endpoints/server_routes.hpp"

#include "nodes/adapters/opcua/opcua_connector.hpp"
#include "nodes/gateway/routes/route_table.hpp"
#include "nodes/services/endpoints/command_runner.hpp"

namespace millrace::gateway {
namespace {

template <class Ask>
endpoint_response ask_server(const endpoint_call& in, Ask ask) {
  const auto stored = in.read_endpoint();
  if (!stored) return stored.error();
  if (stored->definition->connector != "opcua")
    return error{"request.invalid", "Only an opcua endpoint has nodes and certificates."};
  const auto resolved = in.inputs().factory.resolve(in.plant, *stored->definition);
  if (!resolved) return error{resolved.error().code, endpoints::describe_error(resolved.error())};
  auto response = ask(resolved->context);
  if (!response) return error{"request.invalid", resolved->redact(response.error().detail)};
  return response;
}

endpoint_response browse_server(const endpoint_call& in) {
  const auto body = in.body({"node"});
  if (!body) return body;
  return ask_server(in, [&](const connectors::endpoint_context& context) {
    return connectors::opcua::browse(context, body->text("node"));
  });
}

endpoint_response show_certificates(const endpoint_call& in) {
  if (auto body = in.body({}); !body) return body;
  return ask_server(in, connectors::opcua::describe_certificates);
}

}  // namespace

void add_server_routes(route_table& routes,
                       void (*dispatch)(endpoint_response (*)(const endpoint_call&),
                                        const endpoint_call&)) {
  const auto handled_by = [dispatch](endpoint_response (*handler)(const endpoint_call&)) {
    return [dispatch, handler](core& g, const call_ptr& c) {
      dispatch(handler, {g, c, c->param("plant"), c->param("name"), {}});
    };
  };
  routes.type("ServerNode", R"({node, name, class: `object`|`variable`|`method`|`other`, type?,
      access?, value?: any, status?})");
  routes.add({.route = "POST /v1/plants/{plant}/endpoints/{name}/browse",
              .summary = "List the children of a node of the endpoint's OPC UA server",
              .needs = api::access::operator_write,
              .plants = api::scope::path,
              .request = "{node?}",
              .response = "{items: ServerNode[]}",
              .tag = "endpoints"},
             handled_by(browse_server));
  routes.type("ApplicationCertificate", R"({fingerprint "SHA-256", thumbprint "SHA-1", subject,
      application_uri, expires})");
  routes.add({.route = "POST /v1/plants/{plant}/endpoints/{name}/certificates",
              .summary = "Show the certificates of the endpoint and of its OPC UA server",
              .needs = api::access::operator_write,
              .plants = api::scope::path,
              .request = "{}",
              .response = R"({client: ApplicationCertificate, client_der_base64,
                  server?: ApplicationCertificate, trusted?: boolean,
                  problem? "Why the server's certificate could not be read"})",
              .tag = "endpoints"},
             handled_by(show_certificates));
}

}  // namespace millrace::gateway
