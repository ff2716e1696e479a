// Books a stock move exactly once. A move has no text field, so a note carries its reference.
//
// 1. Create a draft that belongs to no document, and add the note.
// 2. Delete every other draft with that note. A request of an earlier attempt that is still running
//    then either fails or makes this deletion fail.
// 3. Unless another move with that note is done, do the draft and read its state back.
#pragma once

#include <set>

#include "nodes/adapters/tryton/session.hpp"

namespace millrace::connectors::erp::tryton {

struct move_request {
  json_value product;    // from `find_product`
  std::int64_t lot = 0;  // 0 = none
  decimal quantity;      // in the product's default unit
  std::int64_t from = 0, to = 0;
  std::string date = {};  // empty = today
};

[[nodiscard]] json_value find_product(session& s, const std::string& code);
/// `clause` selects among several products with that code.
[[nodiscard]] json_value find_product(session& s, const std::string& code,
                                      const json_value& clause);
/// The quantity in the product's default unit. Rejects what Tryton would round.
[[nodiscard]] decimal in_default_unit(session& s, const json_value& product, decimal quantity,
                                      const std::string& unit);

/// The done move with this reference, or null. Deletes the drafts of interrupted attempts.
[[nodiscard]] json_value find_booked(session& s, const std::string& reference);
/// The done move with this reference, booked now or earlier. Null after a failure.
json_value book_move(session& s, const std::string& reference, const move_request& move);
/// The ids of those moves that this plant booked.
[[nodiscard]] std::set<std::int64_t> own_moves(session& s, const rows& moves);

}  // namespace millrace::connectors::erp::tryton

namespace millrace::connectors::tryton {  // see released_names.hpp
using erp::tryton::book_move;
using erp::tryton::find_booked;
using erp::tryton::find_product;
using erp::tryton::in_default_unit;
using erp::tryton::move_request;
using erp::tryton::own_moves;
}  // namespace millrace::connectors::tryton
