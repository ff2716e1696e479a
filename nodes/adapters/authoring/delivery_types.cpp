// The kinds choose the receivers in their code, so a new delivery of a built-in kind needs a row
// here.
#include "nodes/adapters/authoring/delivery_types.hpp"

#include <algorithm>

#include "nodes/adapters/kit/redaction.hpp"
#include "schemas/delivery_examples.hpp"

namespace millrace::authoring {
namespace {

struct delivery_route {
  std::string_view type, receivers, often_absent = {};
};

constexpr delivery_route delivery_routes[] = {
    {"quality.hold.place.v1", "erp mes wms qms", "quantity location"},
    {"quality.hold.lift.v1", "erp mes wms qms", "quantity location"},
    {"production.order.dispatch.v1", "mes", "erp_id mes_id due start batch"},
    {"production.order.change.v1", "mes", "mes_id due start batch"},
    {"production.order.cancel.v1", "mes", "mes_id"},
    {"production.order.hold.v1", "mes", "mes_id"},
    {"production.order.release.v1", "erp", "erp_id"},
    {"production.confirmation.post.v1", "erp", "erp_id"},
    {"production.confirmation.cancel.v1", "erp", "erp_id document"},
    {"production.goods_movement.post.v1", "erp", "erp_id reversal_of"},
    {"production.batch_run.record.v1", "erp qms"},
    {"production.batch_run.window_request.v1", "historian", "phase lower upper unit"},
    {"inventory.batch.movement.v1", "erp", "to_location to_batch to_plant reversal_of hold"},
    {"inventory.reconciliation.stock_query.v1", "erp mes wms", "material"},
    {"logistics.shipment.goods_issue.v1", "erp", "location"},
    {"logistics.shipment.goods_issue_reversal.v1", "erp", "location"},
    {"quality.inspection.usage.v1", "mes"},
    {"quality.supplier.block_procurement.v1", "erp", "erp_id"},
    {"quality.supplier.unblock_procurement.v1", "erp", "erp_id"},
    {"quality.supplier.restrict_material.v1", "mes"},
    {"quality.supplier.unrestrict_material.v1", "mes"},
    {"quality.nonconformance.notify.v1", "qms ops"},
    {"quality.supplier_containment.alert.v1", "ops"}};

const delivery_route* route_of(std::string_view type) {
  return std::ranges::find(delivery_routes, type, &delivery_route::type);
}

std::vector<delivery_type> collect_delivery_types() {
  std::vector<delivery_type> out;
  for (const auto& kind : schema_model::built_in().kinds())
    for (const auto& table : kind.deliveries) {
      if (table.plan == nullptr) continue;
      out.push_back(
          {table.wire_name, table.doc, *json_value::parse(example_envelope(kind, table))});
      const auto* route = route_of(table.wire_name);
      if (route == std::end(delivery_routes)) continue;
      for (const auto name : connectors::split_at_any(route->receivers, " "))
        out.back().receivers.push_back(static_cast<System>(system_number(name).value_or(0)));
      for (const auto name : connectors::split_at_any(route->often_absent, " "))
        out.back().often_absent.push_back("/data/" + std::string(name));
    }
  std::ranges::stable_sort(out, {}, [](const delivery_type& one) { return route_of(one.name); });
  return out;
}

}  // namespace

bool delivery_type::is_sent_to(System system) const {
  return std::ranges::count(receivers, system) > 0;
}

std::span<const delivery_type> delivery_types() {
  static const auto all = collect_delivery_types();
  return all;
}

const delivery_type* find_delivery_type(std::string_view name) {
  const auto all = delivery_types();
  const auto found = std::ranges::find(all, name, &delivery_type::name);
  return found == all.end() ? nullptr : &*found;
}

}  // namespace millrace::authoring
