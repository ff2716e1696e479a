// A kept record is a copy of what Odoo had. Its moves do not change when the product gets a
// reference, so no sweep reads them again.
#include "nodes/adapters/odoo/references.hpp"

#include "nodes/adapters/odoo/records.hpp"

namespace millrace::connectors::erp::odoo {
namespace {

constexpr std::size_t named_products_max = 5;

/// Replaces each missing reference of a product with tracked inventory by `reference_of` its id.
json_value with_references(const json_value& value,
                           const std::function<json_value(std::int64_t)>& reference_of) {
  if (!value.items().empty()) {
    auto out = list();
    for (const auto& item : value.items()) out.push(with_references(item, reference_of));
    return out;
  }
  auto out = value;
  for (const auto& member : value.members())
    out.set(member.key, with_references(member.value, reference_of));
  const bool is_tracked = !value.has("is_storable") || field(value, "is_storable").truth();
  if (value.has("default_code") && value.text("default_code").empty() && is_tracked)
    out.set("default_code", reference_of(id_of(value)));
  return out;
}

std::string lack_of(const rows& products) {
  std::string names;
  for (std::size_t i = 0; i < std::min(products.size(), named_products_max); ++i)
    names += (i == 0 ? "'" : ", '") + products[i].text("name") + '\'';
  if (products.size() > named_products_max)
    names += " and " + std::to_string(products.size() - named_products_max) + " more products";
  return "Give " + names + " an internal reference in Odoo. Millrace uses it as the material.";
}

}  // namespace

void check_references(session& s) {
  const auto in_stock =
      list(is("location_id.warehouse_id", s.site().warehouse), list("quantity", "!=", 0));
  const auto products =
      s.all(product_model,
            list(is("default_code", false), list("stock_quant_ids", "any", in_stock)), "name");
  if (!products.empty()) s.fail(fault::setup, lack_of(products));
}

result<mapped_record> map_with_present_references(session& s, const std::string& content,
                                                  mapped_record rejected) {
  const auto row = json_value::parse(content);
  if (!row) return rejected;
  std::map<std::int64_t, json_value> products;
  const auto completed = with_references(*row, [&](std::int64_t id) {
    if (products.empty()) s.begin();
    if (!products.contains(id))
      products[id] = s.first(product_model, list(is("id", id)), "name default_code");
    return field(products[id], "default_code");
  });
  if (products.empty()) return rejected;
  if (const auto done = s.outcome(); !done) return done.error();
  rows lacking;
  for (const auto& [id, product] : products)
    if (!product.is_null() && product.text("default_code").empty()) lacking.push_back(product);
  if (lacking.empty()) return map_record(s.endpoint(), completed.dump());
  rejected.what = mapped_record::action::wait;
  rejected.reason = lack_of(lacking);
  return rejected;
}

}  // namespace millrace::connectors::erp::odoo
