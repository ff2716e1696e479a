// The transports in this program. The table is in nodes/adapters/transport_table.cpp.
#pragma once

#include "nodes/adapters/transport/transport.hpp"

namespace millrace::transports {

/// The connector and the feed that are made of a transport. An empty name makes none, as for a
/// transport whose connector is a preset.
struct table_entry {
  transport over;
  std::string connector;
  std::string feed;
};

[[nodiscard]] std::span<const table_entry> all_transports();

}  // namespace millrace::transports
