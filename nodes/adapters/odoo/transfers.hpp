// Books stock exactly once, as a transfer (stock.picking) whose name is derived from a reference.
// Odoo's database keeps those names unique, and validating a done transfer does nothing. So no
// request books twice, however late it arrives.
//
// 1. Look the name up. Delete the transfer unless it is done: its lines may be outdated.
// 2. Create the transfer with its lines, and validate it.
// 3. Read it back. Odoo can respond with a dialogue and book nothing.
#pragma once

#include "nodes/adapters/odoo/lots.hpp"

namespace millrace::connectors::erp::odoo {

/// How the name of each transfer of this plant starts.
[[nodiscard]] std::string transfer_prefix(const session& s);

/// What `is_own` needs of a stock.move.line.
inline constexpr std::string_view own_line_fields =
    "create_uid picking_id.name picking_id.create_uid ";
/// Whether this plant booked the line. A user can add lines to a done transfer.
[[nodiscard]] bool is_own(const session& s, const json_value& line);

/// The quantity that the `origin` of one of this plant's transfers names. Its move cannot tell,
/// because Odoo scales the demand of an order's done moves when it creates a backorder.
[[nodiscard]] std::optional<decimal> quantity_asked_for(const json_value& transfer);
/// The id of the lot that Millrace posted its line with, which a user may have replaced since.
/// Needs "picking_id.origin" and "lot_id.id".
[[nodiscard]] std::int64_t lot_asked_for(const json_value& line);

/// The posting's quantity in the product's unit. Rejects what Odoo would round.
[[nodiscard]] decimal in_product_unit(session& s, const json_value& product,
                                      const erp_posting& posting);

/// The done transfer with this reference, or null. Deletes that of an interrupted attempt.
[[nodiscard]] json_value find_transfer(session& s, const std::string& reference);
/// Deletes the lot's unfinished transfers, so that none completes after its stock was counted.
void delete_unfinished_transfers(session& s, const linked_lot& lot);

/// Moves stock within the warehouse, taking it from `quants` in their order.
void relocate(session& s, const std::string& reference, const linked_lot& lot, const rows& quants,
              std::int64_t to, decimal quantity);

/// Books the posting once and returns its transfer. Creates the lot for inbound stock. Waits for
/// missing stock. `outside` is the location at the other end, and `inside` the one that the stock
/// goes to or is first taken from; 0 = the usual one.
json_value post_stock(session& s, linked_lot& lot, const erp_posting& posting,
                      std::int64_t outside = 0, std::int64_t inside = 0);

}  // namespace millrace::connectors::erp::odoo
