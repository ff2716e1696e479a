// The queries of a sweep, and the records that they yield.
#include "nodes/adapters/tryton/change_feed.hpp"

#include <algorithm>

#include "nodes/adapters/kit/erp_keys.hpp"
#include "nodes/adapters/kit/erp_locations.hpp"
#include "nodes/adapters/tryton/earlier_moves.hpp"
#include "nodes/adapters/tryton/holds.hpp"
#include "nodes/adapters/tryton/moves.hpp"
#include "nodes/adapters/tryton/production_links.hpp"
#include "nodes/adapters/tryton/restores.hpp"

namespace millrace::connectors::erp::tryton {
namespace {

/// Rows that changed themselves or in one of `parts`. A new row has no write_date, and a row's
/// write_date stays when a child is added.
json_value changed(const sweep_window& window, std::initializer_list<std::string> parts = {""}) {
  auto any = list("OR");
  for (const auto& part : parts)
    for (const auto* stamp : {"create_date", "write_date"})
      any.push(list(part + stamp, ">=", to_datetime(window.since)));
  return list(list("id", ">", window.after), any);
}

/// The fields and time stamps of a related record.
std::string with_stamps(const std::string& part, std::initializer_list<std::string> names = {}) {
  auto fields = ' ' + part + "create_date " + part + "write_date";
  for (const auto& name : names) fields += ' ' + part + name;
  return fields;
}

std::string latest_stamp(const json_value& value) {
  if (value.text("__class__") == "datetime") return iso_of(value);
  std::string latest;
  for (const auto& item : value.items()) latest = std::max(latest, latest_stamp(item));
  for (const auto& member : value.members()) latest = std::max(latest, latest_stamp(member.value));
  return latest;
}

rows changed_products(session& s, const sweep_window& window) {
  auto fields =
      "code name lot_required default_uom default_uom.symbol default_uom.category.uoms.symbol "
      "default_uom.category.uoms.factor" +
      with_stamps("") + with_stamps("template.") + with_stamps("boms.") +
      with_stamps("boms.bom.", {"active"});
  const auto unit = s.site().unit_field;
  for (const auto* lines : {"boms.bom.inputs.", "boms.bom.outputs."})
    fields += with_stamps(lines, {"product.code", "quantity", unit + ".symbol", unit + ".factor"});
  return s.page(
      "product.product",
      list(is("type", "goods"), changed(window, {"", "template.", "boms.", "boms.bom.",
                                                 "boms.bom.inputs.", "boms.bom.outputs."})),
      fields, window.limit);
}

/// A new lot arrives with its first receipt. Millrace's own change may hide a user's new number.
rows changed_lots(session& s, const sweep_window& window) {
  auto lots = s.page(
      "stock.lot", list(list("write_uid", "!=", nullptr), changed(window)),
      "number product.code shelf_life_expiration_date expiration_date write_uid" + with_stamps(""),
      window.limit);
  for (auto& lot : lots) lot.set("own", id_of(lot, "write_uid") == s.site().user);
  return lots;
}

void add_parties(session& s, rows& moves, const std::string& model, const std::string& party) {
  auto ids = list();
  for (const auto& move : moves)
    if (move.text("shipment").starts_with(model + ','))
      ids.push(referenced_id(move.text("shipment")));
  if (ids.items().empty()) return;
  for (const auto& shipment :
       s.all(model, list(list("id", "in", ids)), "number " + party + ".code"))
    for (auto& move : moves) {
      if (move.text("shipment") != reference_to(model, id_of(shipment))) continue;
      move.set("party", field(shipment, party + ".code"));
      move.set("document", field(shipment, "number"));
    }
}

/// Another warehouse's sales of lots, and what it gets from suppliers and productions.
json_value moves_elsewhere(const session& s) {
  const auto between = [&](const std::string& store, const std::string& other,
                           const json_value& types) {
    return list(is(store + ".type", "storage"),
                list(store, "not child_of", list(s.site().warehouse), "parent"),
                list(other + ".type", "in", types));
  };
  return list(list("lot", "!=", nullptr),
              list("OR", between("from_location", "to_location", list("customer")),
                   between("to_location", "from_location", list("supplier", "production"))));
}

/// Moves into or out of the warehouse, those of users out of the hold location, and those of other
/// warehouses. A cancelled move may have been done before.
rows changed_moves(session& s, const sweep_window& window) {
  const auto crossing = [&](std::string_view inside, std::string_view outside) {
    const auto warehouse = list(s.site().warehouse);
    return list(list(inside, "child_of", warehouse, "parent"),
                list(outside, "not child_of", warehouse, "parent"));
  };
  auto domain = list(
      list("state", "in", list("done", "cancelled")), is("company", s.site().company),
      list("quantity", ">", 0), changed(window),
      list("OR", crossing("from_location", "to_location"), crossing("to_location", "from_location"),
           list(is("from_location", s.site().hold), list("write_uid", "!=", s.site().user)),
           moves_elsewhere(s)));
  if (const auto from = to_date(s.endpoint().settings.text("moves_from")); !from.is_null())
    domain.push(list("effective_date", ">=", from));
  return s.page(
      "stock.move", domain,
      "internal_quantity effective_date shipment product.code product.default_uom.symbol "
      "lot.number lot.shelf_life_expiration_date lot.expiration_date to_location.type "
      "to_location.name to_location.warehouse to_location.warehouse.code from_location.type "
      "from_location.name from_location.warehouse from_location.warehouse.code lot.create_date "
      "state write_uid production_output.number production_input.warehouse.code" +
          with_stamps(""),
      window.limit);
}

void describe_moves(session& s, rows& moves) {
  const auto own = own_moves(s, moves);
  for (auto& move : moves) {
    move.set("own", own.contains(id_of(move)));
    move.set("inbound", id_of(move, "to_location.warehouse") == s.site().warehouse);
    move.set("internal", field(move, "inbound").truth() &&
                             id_of(move, "from_location.warehouse") == s.site().warehouse);
    move.set("elsewhere", !field(move, "inbound").truth() &&
                              id_of(move, "from_location.warehouse") != s.site().warehouse);
    move.set("location", s.site().storage_code);
    // No link can follow an input of another warehouse's production.
    if (const auto user = id_of(move, "production_input.warehouse.id");
        user != 0 && user != s.site().warehouse)
      move.set("used_elsewhere", true);
  }
  add_parties(s, moves, "stock.shipment.in", "supplier");
  add_parties(s, moves, "stock.shipment.out", "customer");
  add_parties(s, moves, "stock.shipment.internal", "to_location.warehouse");
}

/// Inputs are read until the first is posted. From then on they show what is left, not the plan.
rows changed_productions(session& s, const sweep_window& window) {
  auto productions =
      s.page("production",
             list(is("company", s.site().company), is("warehouse", s.site().warehouse),
                  list("state", "!=", "request"), changed(window, {"", "inputs."})),
             "number state product.code quantity planned_date planned_start_date " +
                 s.site().unit_field + ".symbol" + with_stamps(""),
             window.limit);
  if (productions.empty()) return productions;
  // "not where" becomes NOT IN, which matches nothing if its subquery returns a NULL.
  const auto posted =
      list(is("state", "done"), list("production_input", "in", ids_of(productions)));
  const auto plans =
      s.all("production",
            list(list("id", "in", ids_of(productions)), list("inputs", "not where", posted)),
            "id" + with_stamps("inputs.", {"state", "internal_quantity", "product.code",
                                           "product.default_uom.symbol"}));
  for (auto& production : productions) {
    for (const auto& plan : plans)
      if (id_of(plan) == id_of(production)) production.set("inputs.", field(plan, "inputs."));
  }
  return productions;
}

rows changed_production_moves(session& s, const sweep_window& window) {
  return s.page("stock.move",
                list(is("state", "done"), is("company", s.site().company), changed(window),
                     list("OR", is("production_input.warehouse", s.site().warehouse),
                          is("production_output.warehouse", s.site().warehouse))),
                "production_input production_output" + with_stamps(""), window.limit);
}

/// Tryton may give a restored location's id to a new one. That can only cause a needless record.
std::string location_key(std::int64_t id) { return reference_to("stock.location", id); }

rows changed_locations(session& s, const sweep_window& window) {
  return s.page("stock.location", changed(location_window(s, window, location_key(s.site().hold))),
                "parent" + with_stamps(""), window.limit);
}

std::vector<location_movement> movements_at(session& s, std::int64_t location, timestamp since) {
  std::vector<location_movement> out;
  for (const auto& move :
       s.all("stock.move",
             list(is("state", "done"), is("company", s.site().company),
                  list("OR", is("from_location", location), is("to_location", location))),
             "internal_quantity to_location lot.number product.code" + with_stamps(""))) {
    const auto quantity = s.quantity(move, "internal_quantity");
    const auto at = timestamp::parse(latest_stamp(move));
    out.push_back(
        {field(move, field(move, "lot.").is_null() ? "product.code" : "lot.number").text(),
         id_of(move, "to_location") == location ? quantity : -quantity, at && *at >= since});
  }
  return out;
}

/// A location takes its children along, and they keep their time stamps.
void add_locations(session& s, const rows& found, timestamp since, page_records& out) {
  for (const auto& place : s.all(
           "stock.location", list(list("parent", "child_of", ids_of(found)), is("type", "storage")),
           "name warehouse"))
    add_location(
        s,
        {location_key(id_of(place)), place.text("name"),
         id_of(place, "warehouse") == s.site().warehouse},
        [&] { return movements_at(s, id_of(place), since); }, out);
}

/// All of a done move that no ordinary edit changes. Tryton may rewrite its cost later, and a user
/// its lot.
std::string essence_of(const json_value& move) {
  auto text = lasting_key("stock.move", move) + ' ' + move.text("internal_quantity");
  for (const auto* part : {"product.id", "from_location.id", "to_location.id"})
    text += ' ' + std::to_string(id_of(move, part));
  return text;
}

void add_snapshots(session&, std::string_view model, rows& found, page_records& out) {
  for (const auto& row : found) add_snapshot(model, row, latest_stamp(row), out);
}

void add_productions(session& s, std::string_view model, rows& found, page_records& out) {
  for (const auto& row : found)
    add_key(s, production_key(row), dict({{"value", iso_of(field(row, "create_date"))}}), out);
  add_snapshots(s, model, found, out);
}

/// Most cancelled moves were only planned. Those that Millrace has booked get a record.
void add_cancelled_move(session& s, const std::string& key, const json_value& row,
                        page_records& out) {
  if (field(row, "own").truth() ||
      s.need(value_of_key(s.endpoint(), key)).starts_with(fact_print(essence_of(row))))
    out.push_back({"cancelled " + lasting_key("stock.move", row), row.dump(), key});
}

/// Whether this plant has had the lot, and no other plant mirrors the move.
bool concerns_plant(session& s, const json_value& move, const page_records& out) {
  for (const auto& code : s.endpoint().settings.list("mirrored_warehouses"))
    for (const auto* side : {"from_location.warehouse.code", "to_location.warehouse.code"})
      if (field(move, side).text() == code) return false;
  const auto key = lasting_key("stock.lot", field(move, "lot."));
  return !s.need(value_of_key(s.endpoint(), key)).empty() ||
         std::ranges::count(out, "key " + key, &input_record::key) > 0;
}

void add_moves(session& s, std::string_view model, rows& found, page_records& out) {
  describe_moves(s, found);
  for (auto& row : found) {
    const auto key = reference_to(model, id_of(row)), version = latest_stamp(row);
    row.set("model", model).set("version", version);
    if (row.text("state") == "cancelled") {
      add_cancelled_move(s, key, row, out);
      continue;
    }
    const bool elsewhere = field(row, "elsewhere").truth();
    if (elsewhere && !concerns_plant(s, row, out)) continue;
    if (const auto& lot = field(row, "lot."); !lot.is_null())
      add_key(s, lasting_key("stock.lot", lot),
              dict({{"number", lot.text("number")}, {"product.", field(row, "product.")}}), out);
    if (!elsewhere && !field(row, "inbound").truth() && !field(row, "own").truth())
      row.set("from_block", to_float(held_part_of(s, row)));
    if (!s.ok()) return;
    const auto& moved = field(row, "lot.");
    const auto state = dict({{"lot", moved.is_null() ? "" : lasting_key("stock.lot", moved)}});
    // Millrace's own move changes nothing, so its id need not be checked for reuse.
    const auto fact_key = field(row, "own").truth() ? lasting_key(model, row) : key;
    if (auto record = s.need(
            fact_record(s.endpoint(), fact_key, row, essence_of(row), {state, version, true})))
      out.push_back(*std::move(record));
  }
}

void add_links(session& s, std::string_view, rows& found, page_records& out) {
  add_production_links(s, found, out);
}

struct swept_model {
  std::string_view name;
  rows (*read)(session&, const sweep_window&);
  void (*add_records)(session&, std::string_view, rows&, page_records&);
};
constexpr swept_model swept_models[] = {{"product.product", changed_products, add_snapshots},
                                        {"stock.move", changed_moves, add_moves},
                                        {"stock.lot", changed_lots, add_snapshots},
                                        {"production", changed_productions, add_productions},
                                        {output_model, changed_production_moves, add_links},
                                        {"stock.location", changed_locations, nullptr}};

}  // namespace

change_feed::change_feed() : erp_feed(std::size(swept_models)) {}

result<input_page> change_feed::poll(session& s, const std::string& cursor) {
  session_ = &s;
  auto page = erp_feed::poll(s, cursor);
  if (page) note_upgrade(s, cursor, *page);
  return page;
}

rows change_feed::read(std::size_t model, const sweep_window& window) {
  since_ = window.since;
  return swept_models[model].read(*session_, window);
}

std::string change_feed::seen_key(std::size_t model, const json_value& row) const {
  const auto name = swept_models[model].name;
  return name == "stock.move"
             ? essence_of(row) + row.text("state") + field(row, "lot.id").text() + latest_stamp(row)
             : snapshot_key(name, row);
}

std::string change_feed::changed_at(const json_value& row) const { return latest_stamp(row); }

void change_feed::add_records(std::size_t model, rows& found, page_records& out) {
  if (found.empty()) return;
  if (swept_models[model].read == changed_locations)
    return add_locations(*session_, found, since_, out);
  swept_models[model].add_records(*session_, swept_models[model].name, found, out);
}

json_value change_feed::check_anchor(const json_value& anchor, page_records& out) {
  return tryton::check_anchor(*session_, anchor, out);
}

}  // namespace millrace::connectors::erp::tryton
