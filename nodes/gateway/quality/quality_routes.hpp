// The routes of a quality engineer's work across plants.
// They read the plants' processes and keep no state of their own.
#pragma once

#include "nodes/gateway/routes/route_table.hpp"

namespace millrace::gateway {

void add_hold_list_route(route_table& routes);
/// Needs the types of the hold list.
void add_hold_view_routes(route_table& routes);
void add_recall_drill_route(route_table& routes);
void add_gap_routes(route_table& routes);
void add_trace_records_route(route_table& routes);

}  // namespace millrace::gateway
