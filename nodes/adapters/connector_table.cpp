// The connectors in this program.
// To add one, include its header and add one line to the table.
#include <algorithm>

#include "nodes/adapters/connector.hpp"
#include "nodes/adapters/rest/rest_connector.hpp"
#include "nodes/adapters/tryton/tryton_connector.hpp"

namespace millrace::connectors {

std::span<const connector> all_connectors() {
  static const std::vector<connector> table = {
      tryton_connector(),
      rest_connector(),
  };
  return table;
}

const connector* find_connector(std::string_view name) {
  const auto table = all_connectors();
  const auto found = std::ranges::find(table, name, &connector::name);
  return found == table.end() ? nullptr : &*found;
}

}  // namespace millrace::connectors
