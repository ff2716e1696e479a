// The sql connector: staging tables in both directions. See docs/connectors/sql.md.
#pragma once

#include "nodes/adapters/kit/outcomes.hpp"
#include "nodes/adapters/kit/servers/server_settings.hpp"
#include "nodes/adapters/mapping/endpoint_mapping.hpp"

namespace millrace::connectors {

[[nodiscard]] connector sql_connector();

namespace sql {

// Both take validated settings.
[[nodiscard]] std::unique_ptr<input> make_input(const endpoint_context& context,
                                                std::shared_ptr<endpoint_mapping> rules);
/// For released programs only.
[[nodiscard]] std::unique_ptr<output> make_output(const endpoint_context& context,
                                                  std::shared_ptr<endpoint_mapping> rules);

/// With the setting history_query.
[[nodiscard]] result<std::unique_ptr<output>> make_history_output(const endpoint_context& context);
[[nodiscard]] check_result check_history_query(const endpoint_context& context);

}  // namespace sql
}  // namespace millrace::connectors
