// The transports in this program.
// To add one, include its header and add one line to the table.
#include "nodes/adapters/transport/transport_table.hpp"

namespace millrace::transports {

std::span<const table_entry> all_transports() {
  static const std::vector<table_entry> table{
      // The transport, the name of its connector, and the name of its feed.
  };
  return table;
}

}  // namespace millrace::transports
