// Rights that belong to a kind or a command, and so hold on every route and port that leads to it.
// The operations, the authorization and the event feeds all read them here.
#pragma once

#include <algorithm>
#include <array>
#include <cstdint>
#include <string_view>
#include <utility>

#include "schemas/model.hpp"

namespace millrace::api {

/// The clients that may read a kind's state, rows and events, given access to its plant.
enum class readers : std::uint8_t {
  all,
  operators,          // clients with `ops`
  cluster_operators,  // clients with `ops` and no plant limit
};

[[nodiscard]] inline readers readers_of(const kind_model& kind) {
  if (kind.name == "branch") return readers::operators;  // as /v1/plants/{plant}/conflicts
  // These hold what /v1/cluster shows. Any other system kind may hold credentials.
  const bool topology = kind.name == "node" || kind.name == "placement" || kind.name == "upgrade" ||
                        kind.name == "failover";
  return kind.domain == "system" && !topology ? readers::cluster_operators : readers::all;
}

/// True if the kind's rows and events hold rejected records as they arrived, with any secrets.
/// They are only for clients that may correct such a record.
[[nodiscard]] inline bool keeps_raw_records(const kind_model& kind) {
  return kind.name == "endpoint_input";
}

/// True for a command in which a node records its own work, such as the outcome of an input record.
/// Its owner is `ops`, but no client may send it, because Millrace trusts its content.
[[nodiscard]] inline bool is_runtime_command(std::string_view kind, const table_model& command) {
  using name = std::pair<std::string_view, std::string_view>;
  constexpr std::array names{
      name{"batch", "record-past"},
      name{"branch", "report"},
      name{"endpoint_set", "report-node"},
      name{"history_import", "commit"},
      name{"history_import", "report-progress"},
      name{"history_import", "store-page"},
      name{"hold", "report-doubts"},
      name{"supplier_containment", "report-doubts"},
      name{"material", "record-past"},
      name{"ownership", "note-violation"},
      name{"plant", "adopt-rules"},
      name{"recall_drill", "keep"},
      name{"service_level", "clear-alert"},
      name{"service_level", "raise-alert"},
      name{"shipment", "record-past"},
  };
  return kind == "endpoint_input" || std::ranges::count(names, name{kind, command.wire_name}) != 0;
}

}  // namespace millrace::api
