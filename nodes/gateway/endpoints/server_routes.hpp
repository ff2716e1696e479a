// Routes that look at an endpoint's OPC UA server from a node, with the endpoint's own settings.
#pragma once

#include "nodes/gateway/endpoints/endpoint_handlers.hpp"

namespace millrace::gateway {

class route_table;

/// `dispatch` runs a handler on a thread that may block.
void add_server_routes(route_table& routes,
                       void (*dispatch)(endpoint_response (*)(const endpoint_call&),
                                        const endpoint_call&));

}  // namespace millrace::gateway
