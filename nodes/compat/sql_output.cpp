// The sql connector's output, as released programs open it.
#include "cluster/base/check.hpp"
#include "nodes/adapters/sql/sql_connector.hpp"
#include "nodes/adapters/sql/sql_sender.hpp"

namespace millrace::connectors::sql {

/// The output reads the mapping from the settings, as the second argument did.
std::unique_ptr<output> make_output(const endpoint_context& context,
                                    std::shared_ptr<endpoint_mapping> /*rules*/) {
  auto opened = open_table_output(context);
  check(opened.has_value());
  return *std::move(opened);
}

}  // namespace millrace::connectors::sql
