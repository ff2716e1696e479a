// A hold's scopes travel to each plant in one message, which limits their size.
#include "actors/quality/recall/hold_scope.hpp"

#include "actors/masterdata/material.hpp"
#include "actors/masterdata/supplier.hpp"
#include "actors/policy/rules.hpp"
#include "cluster/feature_level.hpp"
#include "schemas/text.hpp"

namespace millrace::actors {
namespace {

using hold_state = millrace::supplier_containment::StateT;
using hold_command = millrace::supplier_containment::PlaceHoldT;
using scopes::definition;

constexpr std::size_t hold_scopes_max = 100, hold_values_max = 20'000;

error invalid_hold(std::string why) { return {"request.invalid", std::move(why)}; }

result<void> check_level(const context& ctx, feature needed, std::string_view what) {
  if (in_force(ctx, needed)) return {};
  return error{"command.unknown", std::string(what) + " needs feature level " +
                                      std::to_string(static_cast<level_number>(needed)) +
                                      ". Finish the cluster's upgrade first, and hold each lot "
                                      "meanwhile."};
}

scopes::names with_name(scopes::names all, const std::string& one) {
  if (!trim_blanks(one).empty()) all.push_back(one);
  return all;
}

definition named_in(const hold_command& c) {
  definition out;
  out.batch = c.batch;
  out.serial = c.serial;
  out.supplier_lot = with_name(c.supplier_lots, c.supplier_lot);
  out.supplier = with_name(c.suppliers, c.supplier);
  out.material = with_name(c.materials, c.material);
  out.contains = c.contains;
  out.equipment = c.equipment;
  out.made = c.made;
  out.received = c.received;
  out.expires = c.expires;
  return out;
}

definition first_scope_of(const hold_state& hold) {
  definition out;
  for (const auto& number : hold.supplier_lots) out.supplier_lot.emplace_back(trim_blanks(number));
  if (hold.supplier != any_supplier) out.supplier = with_name({}, hold.supplier);
  out.material = hold.hold ? with_name({}, hold.hold->material) : hold.materials;
  std::ranges::sort(out.supplier_lot);
  std::ranges::sort(out.material);
  return out;
}

}  // namespace

bool is_single_name(const definition& given) {
  if (given.supplier_lot.size() == 1 && given.supplier.size() <= 1)
    return scopes::has_only(given, {&definition::supplier_lot, &definition::supplier});
  return given.material.size() <= 1 && scopes::has_only(given, {&definition::material});
}

result<definition> scope_to_hold(context& ctx, const hold_command& c) {
  if (auto ok = check_level(ctx, feature::supplier_lot_holds, "A hold on a supplier lot"); !ok)
    return ok.error();
  const auto named = named_in(c);
  const bool has_location = !c.location.empty();
  auto wanted = has_location && scopes::count_values(named) == 0 ? result<definition>(named)
                                                                 : scopes::checked(named);
  if (!wanted) return wanted;
  const bool is_single = is_single_name(*wanted);
  if (has_location && !(is_single && wanted->supplier_lot.empty()))
    return invalid_hold("A hold on a location takes one material at most, and no other field.");
  auto ok = is_single ? result<void>() : check_level(ctx, feature::scopes, "A hold on this scope");
  if (ok && wanted->supplier_lot.empty())
    ok = check_level(ctx, feature::quality_portions, "A hold on a material or a location");
  if (!ok) return ok.error();
  if (ctx.plant() == enterprise_plant)
    return has_location ? invalid_hold("A location is held in its own plant.") : wanted;
  // A list is held as far as it is right. The hold's view names the rest.
  if (wanted->material.size() == 1 && ctx.look_up<material>(wanted->material.front()) == nullptr)
    return invalid_hold("The material is not defined at this plant, so nothing would be held.");
  return wanted;
}

std::vector<definition> scopes_of(const hold_state& hold) {
  auto out = hold.scopes;
  auto first = first_scope_of(hold);
  // A quality event without supplier lots holds only what names its supplier.
  if (hold.hold ? !hold.hold->scopes_only && hold.hold->location.empty()
                : !first.supplier_lot.empty())
    out.insert(out.begin(), std::move(first));
  return out;
}

bool has_scope(const hold_state& hold, const definition& given, const std::string& location) {
  const auto is_given = [&given](const definition& one) { return scopes::is_same(one, given); };
  return location == hold.hold->location &&
         (is_given(first_scope_of(hold)) || std::ranges::any_of(hold.scopes, is_given));
}

result<void> check_widening(context& ctx, const hold_state& hold, const hold_command& c,
                            const definition& wanted) {
  if (auto ok = check_level(ctx, feature::scopes, "Widening a hold"); !ok) return ok;
  if (!c.location.empty() || !hold.hold->location.empty())
    return invalid_hold("A hold on a location stands alone. Place another hold with a new id.");
  auto values = scopes::count_values(wanted);
  for (const auto& one : hold.scopes) values += scopes::count_values(one);
  if (hold.scopes.size() >= hold_scopes_max || values > hold_values_max)
    return invalid_hold(
        "A hold takes at most 100 scopes, with 20,000 values in all. Place another hold with a new "
        "id.");
  return {};
}

}  // namespace millrace::actors
