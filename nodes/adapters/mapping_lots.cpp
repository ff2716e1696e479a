// A record that reads a lot cannot be committed together with others that name it. A lot's material
// never changes, so the endpoint remembers it.
#include "nodes/adapters/mapping_lots.hpp"

#include "nodes/adapters/kit/translation.hpp"

namespace millrace {
namespace {

using connectors::input_command;
using documents::is_one_of;
using documents::items_of;

json_value without(const json_value& object, documents::names keys) {
  auto members = object.members();
  std::erase_if(members, [&](const auto& one) { return is_one_of(one.key, keys); });
  return members;
}

bool is_stop(const input_command& c) {
  if (c.kind == "nonconformance") return is_one_of(c.command, {"raise", "add-lots"});
  return c.kind == "batch" && (c.command == "place-hold" || (c.command == "set-restriction" &&
                                                             c.body.text("restricted") == "true"));
}

bool has_material_field(const input_command& c) {
  if (c.kind == "batch") return is_one_of(c.command, {"receive", "made-from", "regrade"});
  if (c.kind == "nonconformance") return c.command != "add-lots";
  return !is_one_of(c.kind, {"inspection", "shipment"});
}

void readdress(input_command& c, const std::string& from, const std::string& to) {
  if (c.kind == "batch" && c.id == from) c.id = to;
  for (auto& next : c.fallback) readdress(next, from, to);
}

}  // namespace

connectors::lot_materials lot_finder::with_number(const std::string& number) {
  auto* plant = scope_.endpoint.reader();
  if (plant == nullptr || scope_.outage) return {};
  auto lots = connectors::lots_with_number(*plant, number);
  if (!lots) scope_.outage = lots.error();
  return lots ? *std::move(lots) : connectors::lot_materials();
}

/// For a material that no command checks. A typing error must not choose a lot.
std::string lot_finder::if_defined(const std::string& material) {
  const auto exists = scope_.endpoint.exists("material", material);
  if (!exists) scope_.outage = exists.error();
  return exists && *exists ? material : "";
}

std::string lot_finder::of_material(const std::string& number, const std::string& material) {
  if (const auto own = new_lots_.find(number); own != new_lots_.end() && own->second != material)
    if (!scope_.state("batch", number).has("material")) return number + '@' + material;
  auto* plant = scope_.endpoint.reader();
  const auto fact = "batch/" + number + '\n' + material;
  if (plant == nullptr || scope_.outage || scope_.endpoint.remembers(fact)) return number;
  const auto id = connectors::lot_of_material(*plant, number, material);
  if (!id) scope_.outage = id.error();
  if (id && scope_.state("batch", number).text("material") == material)
    scope_.endpoint.remember(fact);
  return id ? *id : number;
}

/// An output is of the order's product, unless the order has made it as another material.
std::string lot_finder::of_output(const std::string& number, const input_command& c) {
  const auto fact = "batch/" + number + '\n' + c.id + '\n' + c.command;
  if (scope_.endpoint.remembers(fact)) return number;
  auto lots = with_number(number);
  if (lots.empty()) return number;
  const auto order = scope_.state(c.kind, c.id);
  if (!order.has("material")) return of_number(number, c, {});
  const auto product = of_material(number, order.text("material"));
  if (product == number) scope_.endpoint.remember(fact);
  if (lots.contains(product) || !c.body.has("output_batch")) return product;
  for (const auto& output : items_of(order, "outputs"))
    if (lots.contains(output.text("batch"))) return output.text("batch");
  return product;
}

std::string lot_finder::of_number(const std::string& number, const input_command& c,
                                  const json_value& line) {
  const auto arrived = arrivals_.find({item_, number});
  auto lots = arrived != arrivals_.end() ? arrived->second : with_number(number);
  if (lots.size() > 1 && c.kind == "shipment") {
    const auto shipment = scope_.state(c.kind, c.id);
    auto items = items_of(shipment, "items");
    if (line.has("item"))
      std::erase_if(items, [&](const auto& one) { return one.text("item") != line.text("item"); });
    connectors::narrow_to(lots, items);
  }
  if (c.kind == "nonconformance") connectors::narrow_to(lots, json_value::array(1, c.body));
  if (lots.size() <= 1) return lots.empty() ? number : lots.begin()->first;
  if (!is_stop(c)) unclear_ = connectors::ask_for_material(number, lots);
  shared_[number] = std::move(lots);
  return number;
}

void lot_finder::note_arrival(const std::string& id, const std::string& number,
                              const std::string& material) {
  if (!material.empty()) new_lots_.try_emplace(id, material);
  arrivals_[{item_, number}][id] = material;
}

void lot_finder::identify_actor(input_command& c) {
  auto material = c.command == "regrade" ? "" : c.body.text("material");
  if (!has_material_field(c)) material = if_defined(material);
  const auto number = c.id;
  c.id = material.empty() ? of_number(number, c, {}) : of_material(number, material);
  if (is_stop(c) && c.id != number && !material.empty() && !new_lots_.contains(c.id))
    if (auto lots = with_number(number); lots.try_emplace(c.id, material).second)
      shared_[c.id] = std::move(lots);  // the lot comes later, or the material is wrong
  if (material.empty() || !has_material_field(c)) return;
  note_arrival(c.id, number, material);
  if (const auto own = connectors::number_of_lot(c.id, material);
      own != c.id && !c.body.has("erp_id"))
    c.body.set("erp_id", own);
}

void lot_finder::identify_lines(input_command& c, const std::string& list) {
  if (items_of(c.body, list).empty() || (c.kind == "nonconformance" && list != "lots")) return;
  const bool keeps_material = list == "components" || c.kind == "stock_reconciliation";
  json_value::array lines;
  for (auto line : items_of(c.body, list)) {
    const auto number = line.text("batch");
    const auto material =
        keeps_material ? line.text("material") : if_defined(line.text("material"));
    if (!number.empty() && !line.has("plant"))
      line.set("batch",
               material.empty() ? of_number(number, c, line) : of_material(number, material));
    if (!number.empty() && !keeps_material) line = without(line, {"material"});
    if (!material.empty() || !is_stop(c) || !shared_.contains(number)) {
      lines.push_back(std::move(line));
      continue;
    }
    line = without(line, {"quantity", "unit", "serials"});
    for (const auto& lot : shared_[number]) lines.push_back(line.set("batch", lot.first));
  }
  c.body.set(list, std::move(lines));
}

void lot_finder::identify(input_command& c, const json_value* item) {
  if (is_one_of(c.kind, {"hold", "material"})) return;
  item_ = item;
  if (c.kind == "batch") identify_actor(c);
  for (const auto* list : {"lines", "inputs", "lots", "components"}) identify_lines(c, list);
  auto material = c.body.text("material");
  if (!has_material_field(c)) material = if_defined(material);
  if (!has_material_field(c) && c.body.has("material")) c.body = without(c.body, {"material"});
  if (const auto output = c.body.text("output_batch"); !output.empty())
    c.body.set("output_batch", of_output(output, c));
  const auto number = c.body.text("batch");
  // The other lot of these commands is a new one, or in another plant.
  if (number.empty() || is_one_of(c.command, {"split", "transfer-plant"})) return;
  if (c.command == "merge") material = scope_.state("batch", c.id).text("material");
  const auto id = !material.empty()                           ? of_material(number, material)
                  : is_one_of(c.kind, {"order", "batch_run"}) ? of_output(number, c)
                                                              : of_number(number, c, c.body);
  c.body.set("batch", id);
  if (is_one_of(c.command, {"report-production", "regrade"})) note_arrival(id, number, material);
}

std::vector<std::string> lot_finder::lots_to_stop(const std::string& number,
                                                  const std::string& material) {
  auto lots = with_number(number);
  connectors::narrow_to(lots,
                        json_value::array(1, json_value::make_object({{"material", material}})));
  std::vector<std::string> ids;
  for (const auto& lot : lots) ids.push_back(lot.first);
  return ids.empty() ? std::vector{number} : ids;
}

void lot_finder::extend_stops(command_list& commands) const {
  command_list out;
  for (auto& c : commands) {
    if (const auto lots = shared_.find(c.id);
        is_stop(c) && c.kind == "batch" && lots != shared_.end()) {
      for (const auto& lot : lots->second) readdress(out.emplace_back(c), c.id, lot.first);
    } else {
      extend_stops(c.fallback);
      out.push_back(std::move(c));
    }
  }
  commands = std::move(out);
}

void lot_finder::conclude(connectors::mapped_record& out) const {
  using action = connectors::mapped_record::action;
  if (shared_.empty()) return;
  extend_stops(out.commands);
  if (out.what != action::submit) return;
  if (!unclear_.empty()) out.what = action::reject;
  const auto& [number, lots] = *shared_.begin();
  out.reason = unclear_.empty()
                   ? connectors::describe_shared(number, lots) + " All of these lots are stopped."
                   : unclear_;
}

}  // namespace millrace
