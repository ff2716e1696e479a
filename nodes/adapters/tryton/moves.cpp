// Products, quantities and the booking protocol for stock moves.
#include "nodes/adapters/tryton/moves.hpp"

namespace millrace::connectors::erp::tryton {
namespace {

constexpr std::size_t references_per_request = 200;
constexpr std::string_view booked_fields =
    "state lot internal_quantity from_location to_location origin production_input "
    "production_output";

/// Deletes the reference's drafts, except `keep` while none is done. Returns the move that is left.
json_value settle(session& s, const std::string& reference, std::int64_t keep) {
  auto ids = list();
  for (const auto& note : s.all("ir.note",
                                list(is("message", s.note_prefix() + reference),
                                     list("resource", "like", "stock.move,%")),
                                "resource"))
    ids.push(referenced_id(note.text("resource")));
  if (ids.items().empty()) return {};
  auto moves = s.all("stock.move", list(list("id", "in", ids), list("state", "!=", "cancelled")),
                     booked_fields);
  json_value left;
  for (const auto& move : moves)
    if (move.text("state") == "done" || (left.is_null() && id_of(move) == keep)) left = move;
  std::erase_if(moves,
                [&](const auto& move) { return move == left || move.text("state") == "done"; });
  if (!moves.empty()) s.call("stock.move.delete", list(ids_of(moves)));
  if (const auto why = s.take_rejection()) s.fail(fault::not_yet, *why);
  return left;
}

std::int64_t create_draft(session& s, const move_request& move) {
  auto values = dict({{"product", id_of(move.product)},
                      {"lot", move.lot != 0 ? json_value(move.lot) : json_value()},
                      {"from_location", move.from},
                      {"to_location", move.to},
                      {"quantity", to_float(move.quantity)}});
  // A draft whose creation was never acknowledged has no note and would distort the forecast.
  auto abandoned = list(is("state", "draft"), is("create_uid", s.site().user));
  for (const auto* link : {"shipment", "origin", "production_input", "production_output"})
    abandoned.push(is(link, nullptr));
  for (const auto& [name, value] : values.members()) abandoned.push(is(name, value));
  if (const auto drafts = s.all("stock.move", abandoned, "id"); !drafts.empty()) {
    s.call("stock.move.delete", list(ids_of(drafts)));
    if (const auto why = s.take_rejection()) s.fail(fault::not_yet, *why);
  }
  values.set(s.site().unit_field, id_of(move.product, "default_uom.id"));
  values.set("company", s.site().company);
  values.set("currency", s.site().currency);
  const auto& cost = field(move.product, "cost_price");
  values.set("unit_price",
             cost.is_null() ? dict({{"__class__", "Decimal"}, {"decimal", "0"}}) : cost);
  values.set("effective_date", to_date(move.date));
  return s.create("stock.move", values);
}

}  // namespace

json_value find_product(session& s, const std::string& code) {
  return find_product(s, code, is("code", code));
}

json_value find_product(session& s, const std::string& code, const json_value& clause) {
  return s.one("product.product", list(clause),
               "code cost_price consumable default_uom.symbol default_uom.category "
               "default_uom.factor default_uom.rounding",
               "product with the code " + code);
}

decimal in_default_unit(session& s, const json_value& product, decimal quantity,
                        const std::string& unit) {
  const auto overrides = s.endpoint().settings.list("units");
  const auto matches = [&](const json_value& uom) {
    return unit_code(uom.text("symbol"), overrides) == unit;
  };
  const auto& to = field(product, "default_uom.");
  auto from = to;
  if (!matches(from))
    for (const auto& other : s.all("product.uom", list(is("category", field(to, "category"))),
                                   "symbol category factor"))
      if (matches(other)) from = other;
  if (!matches(from))
    s.fail(fault::rejected, "Tryton has no unit " + unit + " for " + product.text("code") +
                                ". Add it to the setting units.");
  const auto converted = convert_exactly(quantity, from, to);
  if (!converted)
    s.fail(fault::rejected, quantity.to_string() + ' ' + unit + " is not a multiple of " +
                                to.text("rounding") + ' ' + to.text("symbol") +
                                ". Change the unit's rounding and digits in Tryton.");
  return converted.value_or(decimal());
}

json_value find_booked(session& s, const std::string& reference) {
  return s.ok() ? settle(s, reference, 0) : json_value();
}

json_value book_move(session& s, const std::string& reference, const move_request& move) {
  const auto id = create_draft(s, move);
  if (!s.ok()) return {};
  s.create("ir.note", dict({{"resource", reference_to("stock.move", id)},
                            {"message", s.note_prefix() + reference}}));
  auto booked = settle(s, reference, id);
  if (booked.text("state") == "done") return booked;
  if (!booked.is_null() && s.transition("stock.move", id, "do") == "done") return booked;
  // A rejection counts only if the draft still exists: a concurrent attempt may have deleted it.
  if (const auto why = s.take_rejection();
      why && settle(s, reference, id).text("state") != "done" &&
      !s.page("stock.move", list(is("id", id), is("state", "draft")), "id", 1).empty()) {
    s.call("stock.move.delete", list(list(id)));
    s.fail(fault::rejected, *why);
  }
  s.fail(fault::not_yet, "Tryton did not complete the stock move.");
  return {};
}

std::set<std::int64_t> own_moves(session& s, const rows& moves) {
  std::vector<json_value> groups;
  for (const auto& move : moves) {
    if (groups.empty() || groups.back().items().size() == references_per_request)
      groups.emplace_back();
    groups.back().push(reference_to("stock.move", id_of(move)));
  }
  std::set<std::int64_t> own;
  for (const auto& group : groups)
    for (const auto& note :
         s.all("ir.note", list(list("resource", "in", group)), "resource message"))
      if (note.text("message").starts_with(s.note_prefix()))
        own.insert(referenced_id(note.text("resource")));
  return own;
}

}  // namespace millrace::connectors::erp::tryton
