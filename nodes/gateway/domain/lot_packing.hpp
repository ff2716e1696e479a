// On which handling units the stock of traced lots stands, and which customers have returned some.
#pragma once

#include <map>

#include "actors/inventory/genealogy.hpp"
#include "nodes/gateway/domain/read_group.hpp"

namespace millrace::gateway {

struct lot_whereabouts {
  struct packed {
    batch::PackedRowT row;
    bool certain = true;  // no stock has left its location that was not loose
  };
  std::vector<packed> in_plant;
  std::map<std::string, decimal> returned;  // by customer
};

struct traced_whereabouts {
  std::map<actors::lot_id, lot_whereabouts> lots;     // without serial numbers
  std::map<actors::lot_id, std::string> outer_units;  // by plant and handling unit
  std::map<actors::lot_id, std::vector<batch::PackedStockT>> to_read;

  /// Call for each lot of the trace, and then `read`.
  void note(const actor_view& lot);
  /// This object must outlive the reads.
  void read(read_group& reads);
  /// The handling units around that one, from the inside out.
  [[nodiscard]] std::vector<std::string> around(const std::string& plant, std::string id) const;

 private:
  void read_outer(read_group& reads, const std::string& plant, const std::string& id);
};

}  // namespace millrace::gateway
