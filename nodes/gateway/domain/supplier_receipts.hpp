// Finds the lots that received a supplier lot.
// The search and the recall both use it, so they agree.
#pragma once

#include "nodes/gateway/domain/read_group.hpp"

namespace millrace::gateway {

struct receipt_query {
  std::string plant;
  std::string supplier;  // empty = any
  std::string supplier_lot;
};
using receipt_visitor = std::function<void(const std::string& lot, const std::string& supplier)>;

/// A lot may be visited more than once. `enough` can end the search early.
void find_receipts(read_group& reads, const receipt_query& wanted, const receipt_visitor& visit,
                   const std::function<bool()>& enough = {});
/// The same for a recall, which also has to know the lots that received the number in capitals or
/// in small letters, or from the supplier in another letter case. It adds a reason for each of those
/// to `doubts`, by lot. A signed explanation at the lot says that it is another lot.
void find_recalled_receipts(read_group& reads, const receipt_query& wanted,
                            const receipt_visitor& visit,
                            std::map<std::string, std::string>& doubts);
/// Reports false unless the plant is known to have no data from below feature level 3.
void read_plant_indexed(read_group& reads, const std::string& site, std::function<void(bool)> then);

}  // namespace millrace::gateway
