// Makes Odoo block what Millrace blocks. The lot's mark makes Odoo refuse the stock, and the hold
// location keeps Odoo from reserving it.
#pragma once

#include "nodes/adapters/odoo/lots.hpp"

namespace millrace::connectors::erp::odoo {

/// Sets or clears the mark, and moves stock into or out of the hold location. Returns the quantity
/// there. Fails, after doing what it can, while Odoo would not refuse a blocked lot.
decimal align_blocked_stock(session& s, linked_lot& lot);

/// Makes Odoo refuse lots that are held whole, with one write. Their stock is not moved.
void mark_whole_lots(session& s, std::span<const plant_lot> lots);

/// As `align_blocked_stock` after a posting, if its `transfer` can have changed anything.
void align_after(session& s, linked_lot& lot, const json_value& transfer);

/// `erp_movement::from_block` of a user's done line that leaves the warehouse.
[[nodiscard]] decimal held_part_of(session& s, const json_value& line);

/// As `input::read_blocks`, with two requests, and more for a lot that seems to have a surplus.
[[nodiscard]] std::vector<block_reading> read_blocks(session& s, std::span<const std::string> ids);

}  // namespace millrace::connectors::erp::odoo
