// The parts that B2MML nouns have in common: codes, properties, quantities and segments.
// Each accepts the spellings of all supported versions.
#include "nodes/adapters/b2mml/b2mml_message.hpp"
#include "schemas/text.hpp"

namespace millrace::documents::b2mml {

std::string plain_code(std::string_view text) {
  auto code = fold_case(text);
  std::erase_if(code, [](char c) { return c == ' ' || c == '-' || c == '_'; });
  return code;
}

std::string code_in(element field) {
  const auto code = plain_code(field.text());
  const auto other = plain_code(field.attribute("OtherValue"));
  return code == "other" && !other.empty() ? other : code;
}

element property_of(element owner, names ids) {
  for (const auto child : owner.children())
    if (child["Value"] && is_one_of(code_in(child["ID"]), ids)) return child["Value"];
  return {};
}

std::string storage_location_of(element owner) {
  const auto storage = owner["StorageLocation"];
  return (storage["Location"] ? storage["Location"] : storage).text();
}

std::string bounded_id(const std::string& id) {
  return id.size() <= 64 && is_actor_id(id) ? id : fingerprint(id);
}

measure quantity_of(translation& t, element owner, const std::string& material) {
  const auto quantity = owner["Quantity"];
  if (!quantity) t.reject(owner, "Quantity is missing.");
  for (const auto other : owner.children({"Quantity"}))
    if (other != quantity && other["Key"].text() == quantity["Key"].text() &&
        other["UnitOfMeasure"].text() == quantity["UnitOfMeasure"].text())
      t.reject(other, "several quantities in one unit are ambiguous. Send one line for each.");
  const auto value = quantity.text().empty() ? t.required(quantity, {"QuantityString"}) : quantity;
  measure out{t.number(value), t.unit(quantity["UnitOfMeasure"])};
  if (out.value.is_negative()) t.reject(value, "the quantity must not be negative.");
  if (out.unit.empty()) out.unit = t.state("material", material).text("base_unit");
  if (out.unit.empty())
    t.wait("A quantity has no UnitOfMeasure, and material " + material + " is not known.");
  return out;
}

void add_to(translation& t, measure& sum, const measure& more, element where) {
  if (!is_one_of(sum.unit, {"", more.unit}))
    return t.reject(where,
                    "quantities in " + sum.unit + " and " + more.unit + " cannot be combined.");
  const auto value = decimal::checked_add(sum.value, more.value);
  if (!value) return t.reject(where, "the total quantity is out of range.");
  sum = {*value, more.unit};
}

json_value::array serials_of(element owner) {
  json_value::array out;
  for (const auto property : owner.children())
    if (code_in(property["ID"]) == "serialnumber")
      for (const auto value : property.children({"Value"}))
        out.emplace_back(value["ValueString"].text());
  return out;
}

material_use use_of(translation& t, element line) {
  const auto use = code_in(line["MaterialUse"]);
  if (use.empty()) {
    if (line.name().starts_with("MaterialProduced")) return material_use::product;
    const bool consumed = line.name().find("Consum") != std::string_view::npos;
    return consumed ? material_use::consumed : material_use::unstated;
  }
  if (is_one_of(use, {"consumed", "materialconsumed", "consumable"})) return material_use::consumed;
  if (is_one_of(use, {"produced", "materialproduced"})) return material_use::product;
  if (use.starts_with("coproduct")) return material_use::co_product;
  if (use.starts_with("byproduct")) return material_use::by_product;
  if (use.starts_with("yield")) return material_use::yield;
  if (use.starts_with("scrap")) return material_use::scrap;
  if (use.starts_with("rework")) return material_use::rework;
  if (is_one_of(use, {"sample", "retainedsample"})) return material_use::sample;
  t.reject(line["MaterialUse"], '"' + line["MaterialUse"].text() + "\" is not supported.");
  return material_use::unstated;
}

std::vector<element> segments_of(element parent) {
  const bool actual = parent.name().find("Response") != std::string_view::npos;
  const std::string name = actual ? "SegmentResponse" : "SegmentRequirement";
  std::vector<element> out;
  for (const auto segment : parent.children({name, name + "Child"})) {
    const auto nested = segments_of(segment);
    out.insert(out.end(), nested.begin(), nested.end());
    out.push_back(segment);
  }
  return out;
}

}  // namespace millrace::documents::b2mml
