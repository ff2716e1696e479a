// Fields of shared master data, and the rules that say which system alone writes them.
#pragma once

#include <array>
#include <string_view>

#include "actors/policy/rules.hpp"

namespace millrace::actors {

/// A field that several systems write, as "material.routing", and the rule that says whose it is:
/// "shared" (any system that may send the command) or one system.
struct owned_field {
  std::string_view name;
  rule_entry rule;
};

[[nodiscard]] constexpr owned_field field_of(std::string_view rule, std::string_view choices) {
  constexpr std::string_view prefix = "owner.";
  return {rule.substr(prefix.size()),
          {rule, rule_type::choice, "shared",
           "the only system that may write this field; shared: any owner of the command", choices}};
}

inline constexpr std::string_view definers = "shared|erp|plm";
inline constexpr std::string_view of_suppliers = "shared|erp|sqm";
inline constexpr std::string_view of_work_centers = "shared|erp|ops";
inline constexpr std::array owned_fields{
    field_of("owner.material.revision", definers),
    field_of("owner.material.description", definers),
    field_of("owner.material.routing", definers),
    field_of("owner.material.components", definers),
    field_of("owner.material.base_quantity", definers),
    field_of("owner.material.batch_managed", definers),
    field_of("owner.material.serial_managed", definers),
    field_of("owner.material.shelf_life_days", definers),
    field_of("owner.material.over_delivery_percent", definers),
    field_of("owner.material.under_delivery_percent", definers),
    field_of("owner.material.conversions", definers),
    field_of("owner.material.inspection_required", definers),
    field_of("owner.material.group", definers),
    field_of("owner.material.erp_id", definers),
    field_of("owner.material.effective_from", definers),
    field_of("owner.material.effective_to", definers),
    field_of("owner.material.location", "shared|mes|wms|ops"),
    field_of("owner.supplier.name", of_suppliers),
    field_of("owner.supplier.erp_id", of_suppliers),
    field_of("owner.supplier.status", "shared|sqm"),
    field_of("owner.work_center.name", of_work_centers),
    field_of("owner.work_center.area", of_work_centers),
    field_of("owner.work_center.erp_id", of_work_centers),
    field_of("owner.work_center.mes_id", of_work_centers),
    field_of("owner.work_center.cmms_id", of_work_centers),
};

}  // namespace millrace::actors
