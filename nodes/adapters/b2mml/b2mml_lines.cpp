// An assembly in an output lists its inputs. An assembly of the line's own material lists its lots
// or containers. Any other assembly stays unread, which keeps the document for a person.
#include "nodes/adapters/b2mml/b2mml_lines.hpp"
#include "actors/common/lot_number.hpp"

#include <algorithm>

namespace millrace::documents::b2mml {
namespace {

constexpr const char* any_lot = "\n";  // no id contains it

/// Completes a part of an assembly from its whole. False if its meaning is not clear.
bool fit_into(translation& t, const material_line& whole, material_line& part) {
  const bool same_stock = is_one_of(part.material, {"", whole.material}) &&
                          (whole.lot.empty() || is_one_of(part.lot, {"", whole.lot}));
  const bool unstated = part.use == material_use::unstated;
  if ((whole.material.empty() && !is_output(whole.use)) ||
      (same_stock && (unstated || part.use == whole.use))) {
    if (unstated) part.use = whole.use;
    if (part.material.empty()) part.material = whole.material;
    if (part.lot.empty()) part.lot = whole.lot;
    part.output = whole.output;
    return true;
  }
  if (!is_output(whole.use)) return false;
  if (unstated) part.use = material_use::consumed;
  if (part.use == material_use::consumed)
    part.output =
        lot_id(t, number_in_order(t, whole.at, whole.lot, whole.material), whole.material);
  return true;
}

/// False for a line that is left out.
bool read_identity(translation& t, const material_line* whole, const std::string& product,
                   material_line& line) {
  const auto at = line.at;
  const bool is_plan = at.name().ends_with("Requirement");
  line.use = use_of(t, at);
  line.lot = at["MaterialLotID"].text();
  line.material = material_of_lot(t, at, line.lot, product);
  if (whole != nullptr && !fit_into(t, *whole, line)) {
    leave_unread(t, at, part_rank::essential);
    return false;
  }
  if (line.material.empty() && line.use != material_use::consumed &&
      line.use != material_use::unstated)
    line.material = product;
  const bool counts =
      is_plan ? line.use <= material_use::product : line.use != material_use::unmoved;
  if (counts) return true;
  t.note("The line " + at["MaterialUse"].text() + " of " + line.material +
         (is_plan ? " is not planned." : " moves no stock."));
  at.skip();
  return false;
}

std::vector<material_line> lines_below(translation& t, const std::vector<element>& elements,
                                       const material_line* whole, const std::string& product,
                                       line_shares& shares) {
  std::vector<material_line> out, own;
  for (const auto at : elements) {
    material_line line{at};
    if (!read_identity(t, whole, product, line)) continue;
    line_shares inner;
    const auto assembly = at.children({"AssemblyActual", "AssemblyRequirement"});
    const auto parts = lines_below(t, assembly, &line, product, inner);
    out.insert(out.end(), parts.begin(), parts.end());
    shares.merge(inner);
    if (!assembly.empty() && line.material.empty() && !is_output(line.use)) {
      leave_unread(t, at["Quantity"], part_rank::named);  // of a mere group
      continue;
    }
    line.lot = lot_id(t, number_in_order(t, line.at, line.lot, line.material), line.material);
    if (line.use == material_use::unstated) t.reject(at, "MaterialUse is missing.");
    // The order knows its product, even if it has not arrived yet.
    if (line.material.empty() &&
        (line.use == material_use::consumed || at.name().ends_with("Requirement")))
      t.reject(at, "MaterialDefinitionID is missing.");
    line.quantity = quantity_of(t, at, line.material);
    own.push_back(std::move(line));
  }
  shares.drop_totals(t, own);
  for (const auto& line : own) shares.add(line);
  out.insert(out.end(), own.begin(), own.end());
  return out;
}

json_value order_of_line(translation& t, element line) {
  element request;
  for (auto owner = line; owner && !request; owner = owner.parent())
    request = owner.first_of({"OperationsRequestID", "ProductionRequestID"});
  return t.state("order", t.id_of("order", request.peek()));
}

}  // namespace

std::string number_in_order(translation& t, element line, const std::string& number,
                            const std::string& material) {
  if (number.empty() || !is_output(use_of(t, line))) return number;
  const auto order = order_of_line(t, line);
  const auto own =
      actors::qualified_lot(number, material.empty() ? order.text("material") : material);
  return order.text("batch") == own ? own : number;
}

std::string material_of_lot(translation& t, element line, const std::string& number,
                            const std::string& product) {
  auto own = t.id_of("material", line["MaterialDefinitionID"].text());
  auto lots = own.empty() ? lots_with_number(t, number) : connectors::lot_materials();
  if (lots.empty()) return own;
  const auto order = order_of_line(t, line);
  const auto use = use_of(t, line);
  // An output can add to a lot that the order has made as another material.
  if (use == material_use::product && !product.empty()) {
    const auto is_own = [&](const auto& one) { return lots.contains(one.text("batch")); };
    if (lots.size() > 1 || std::ranges::none_of(items_of(order, "outputs"), is_own)) return product;
  }
  if (!is_output(use)) connectors::narrow_to(lots, items_of(order, "components"));
  if (lots.size() > 1) t.reject(line, connectors::ask_for_material(number, lots));
  return lots.size() == 1 ? lots.begin()->second : "";
}

bool is_output(material_use use) {
  return use == material_use::product || use == material_use::co_product ||
         use == material_use::by_product || use == material_use::yield;
}

void add_share(measure& sum, const measure& more) {
  const auto value = decimal::checked_add(sum.value, more.value);
  const bool fits = value && (more.unit.empty() || is_one_of(sum.unit, {"", more.unit}));
  sum.value = value.value_or(sum.value);
  if (!fits || !more.unit.empty()) sum.unit = fits ? more.unit : "?";
}

bool repeats_shares(translation& t, const measure& total, const measure& shares, element where) {
  const bool same_unit = total.unit.empty() || is_one_of(shares.unit, {"", total.unit});
  if (total.value == shares.value && same_unit && shares.unit != "?") return true;
  t.reject(where, "the quantity " + total.value.to_string() + " is not the total of " +
                      shares.value.to_string() +
                      " that the nested segments or lines give. Send it on one level only.");
  return false;
}

void line_shares::add(const material_line& line) {
  if (line.quantity.value.is_zero()) return;
  add_share(sums_[{line.use, line.material, line.lot}], line.quantity);
  add_share(sums_[{line.use, line.material, any_lot}], line.quantity);
}

void line_shares::merge(const line_shares& other) {
  for (const auto& [name, sum] : other.sums_) add_share(sums_[name], sum);
}

void line_shares::drop_totals(translation& t, std::vector<material_line>& lines) const {
  if (sums_.empty()) return;
  line_shares totals;
  for (const auto& line : lines) totals.add(line);
  std::erase_if(lines, [&](const material_line& line) {
    // A plan may name its product in every segment that it passes through.
    const bool is_plan = line.at.name().ends_with("Requirement");
    if (line.quantity.value.is_zero() || (is_plan && line.use == material_use::product))
      return false;
    if (!line.lot.empty() && sums_.contains({line.use, line.material, ""}))
      t.reject(line.at, "the nested segments or lines have " + line.material +
                            " too, but without a lot. Send it on one level only.");
    const auto shares =
        sums_.find({line.use, line.material, line.lot.empty() ? any_lot : line.lot});
    return shares != sums_.end() &&
           repeats_shares(t, totals.sums_[{line.use, line.material, line.lot}], shares->second,
                          line.at);
  });
}

std::vector<material_line> read_lines(translation& t, const std::vector<element>& lines,
                                      const std::string& product, line_shares& shares) {
  return lines_below(t, lines, nullptr, product, shares);
}

}  // namespace millrace::documents::b2mml
