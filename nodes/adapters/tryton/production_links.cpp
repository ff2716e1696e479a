// Reads all done moves of each production, because a new one is linked to the earlier ones.
#include "nodes/adapters/tryton/production_links.hpp"

#include <algorithm>
#include <map>

#include "nodes/adapters/tryton/moves.hpp"

namespace millrace::connectors::erp::tryton {
namespace {

/// Takes Millrace's reversals and partial returns off the moves that they refer to.
void subtract_reversals(session& s, rows& moves) {
  auto origins = list();
  for (const auto& move : moves)
    if (field(move, "own").truth()) origins.push(reference_to("stock.move", id_of(move)));
  if (origins.items().empty()) return;
  std::set<std::int64_t> reversals;
  for (const auto& back :
       s.all("stock.move", list(list("origin", "in", origins), is("state", "done")),
             "origin internal_quantity")) {
    reversals.insert(id_of(back));
    for (auto& move : moves)
      if (id_of(move) == referenced_id(back.text("origin")))
        move.set("internal_quantity", to_float(s.quantity(move, "internal_quantity") -
                                               s.quantity(back, "internal_quantity")));
  }
  std::erase_if(moves, [&](const json_value& move) {
    return reversals.contains(id_of(move)) || !s.quantity(move, "internal_quantity").is_positive();
  });
}

std::string moved_lot_key(const json_value& move) {
  return field(move, "product.id").text() + ' ' + field(move, "lot.id").text();
}

/// A planner and the MES can each book the return of a component, and neither names the other's
/// move. `done` still has Millrace's reversals.
void note_double_returns(session& s, const rows& done, page_records& out) {
  const auto is_return = [](const json_value& move) {
    return id_of(move, "production_output") != 0 &&
           id_of(move, "product.id") != id_of(move, "production_output.product");
  };
  for (const auto& ours : done) {
    if (!field(ours, "own").truth() || !is_return(ours) || ours.text("origin").empty()) continue;
    for (const auto& theirs : done) {
      if (field(theirs, "own").truth() || moved_lot_key(theirs) != moved_lot_key(ours) ||
          id_of(theirs, "production_output") != id_of(ours, "production_output"))
        continue;
      const auto lot = field(ours, "lot.number").text();
      add_notice(
          lasting_key("stock.move", theirs) + " and " + lasting_key("stock.move", ours),
          "A Tryton user has returned " + s.quantity(theirs, "internal_quantity").to_string() +
              " of " + (lot.empty() ? field(ours, "product.code").text() : "lot " + lot) +
              " from production " + field(ours, "production_output.number").text() +
              ", and the MES " + s.quantity(ours, "internal_quantity").to_string() +
              ". Tryton and Millrace have both returns. If they are the same goods, book the "
              "surplus as an input of that production in Tryton",
          out);
    }
  }
}

/// A quantity in another unit than the product's own counts as not known.
booked_production booked_production_of(session& s, const json_value& production,
                                       const production_moves& moves) {
  booked_production out{production.text("number"), iso_of(field(production, "create_date"))};
  if (id_of(production, s.site().unit_field) == id_of(production, "product.default_uom") &&
      !field(production, "quantity").is_null())
    out.planned = s.quantity(production);
  for (const auto& move : field(production, "inputs.").items()) {
    if (move.text("state") == "done") continue;
    auto& sums = out.components[field(move, "product.code").text()];
    if (!field(move, "internal_quantity").is_null())
      (move.text("state") == "cancelled" ? sums.cancelled : sums.planned) +=
          s.quantity(move, "internal_quantity");
  }
  for (const auto& move : moves.inputs) {
    auto& sums = out.components[field(move, "product.code").text()];
    sums.planned += s.quantity(move, "internal_quantity");
    sums.booked += s.quantity(move, "internal_quantity");
  }
  for (const auto& move : moves.outputs) {
    if (!field(move, "is_product").truth()) continue;
    out.made += s.quantity(move, "internal_quantity");
    out.product = field(move, "product.code").text();
  }
  return out;
}

}  // namespace

void add_production_links(session& s, const rows& moves, page_records& out) {
  if (moves.empty()) return;
  auto ids = list();
  for (const auto& move : moves)
    for (const auto* side : {"production_input", "production_output"})
      if (id_of(move, side) != 0) ids.push(id_of(move, side));
  auto domain =
      list(is("state", "done"), list("quantity", ">", 0),
           list("OR", list("production_input", "in", ids), list("production_output", "in", ids)));
  if (const auto from = to_date(s.endpoint().settings.text("moves_from")); !from.is_null())
    domain.push(list("effective_date", ">=", from));
  auto done = s.all("stock.move", domain,
                    "internal_quantity create_date write_date production_input production_output "
                    "production_output.number production_output.product product.code "
                    "product.default_uom.symbol lot.number "
                    "lot.create_date origin");
  const auto own = own_moves(s, done);
  if (own.size() == done.size()) return;
  for (auto& move : done) move.set("own", own.contains(id_of(move)));
  note_double_returns(s, done, out);
  subtract_reversals(s, done);
  std::map<std::int64_t, production_moves> by_production;
  for (const auto& move : done)
    if (const auto id = id_of(move, "production_input"); id != 0)
      by_production[id].inputs.push_back(move);
    else
      by_production[id_of(move, "production_output")].outputs.push_back(json_value(move).set(
          "is_product", id_of(move, "product.id") == id_of(move, "production_output.product")));
  for (const auto& entry : by_production)
    add_outputs(s, "stock.move", entry.second, moved_lot_key, out);
  for (const auto& production :
       s.all("production", list(list("id", "in", ids)),
             "number create_date quantity product.default_uom inputs.state "
             "inputs.internal_quantity inputs.product.code " +
                 s.site().unit_field)) {
    const auto& booked = by_production[id_of(production)];
    add_unbooked_inputs(s, "stock.move", booked, booked_production_of(s, production, booked),
                        moved_lot_key, out);
  }
}

}  // namespace millrace::connectors::erp::tryton
