// The sql connector's output, as released programs open it.
#include "cluster/base/check.hpp"
#include "nodes/adapters/sql/sql_connector.hpp"
#include "nodes/adapters/sql/sql_sender.hpp"

namespace millrace::connectors::sql {

/// The output reads the setting `mapping`, so `rules` takes its place.
std::unique_ptr<output> make_output(const endpoint_context& context,
                                    std::shared_ptr<endpoint_mapping> rules) {
  auto own = context;
  own.settings.values["mapping"] = {rules->outbound().file().dump()};
  auto opened = open_table_output(own);
  check(opened.has_value());
  return *std::move(opened);
}

}  // namespace millrace::connectors::sql
