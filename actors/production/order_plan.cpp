// Planned operations and components of an order, scaled to its quantity with exact arithmetic.
// A plan is made once and kept on the order, so that a later revision of the material changes
// nothing here.
#include "actors/production/order_plan.hpp"

#include <algorithm>
#include <map>

#include "actors/common/duration.hpp"
#include "actors/common/row_keys.hpp"
#include "actors/masterdata/material.hpp"
#include "cluster/feature_level.hpp"

namespace millrace::actors {

namespace po = millrace::order;

std::vector<po::OperationT> plan_operations(
    const std::vector<millrace::material::RoutingStepT>& routing, decimal quantity, decimal base) {
  std::vector<po::OperationT> out;
  out.reserve(routing.size());
  for (const auto& step : routing) {
    auto& operation = out.emplace_back();
    operation.operation = step.operation;
    operation.work_center = step.work_center;
    operation.description = step.description;
    operation.setup_time = step.setup_time;
    const auto timed = step.times_for ? *step.times_for : base;
    operation.machine_time = duration_scaled(step.machine_time, quantity, timed);
    operation.labour_time = duration_scaled(step.labour_time, quantity, timed);
    operation.confirmation_required = step.confirmation_required;
    operation.milestone = step.milestone;
    operation.planned = quantity;
  }
  return out;
}

std::vector<po::ComponentT> plan_components(
    const std::vector<millrace::material::ComponentT>& components, decimal quantity, decimal base) {
  const auto hundred = decimal::from_units(100);
  std::vector<po::ComponentT> out;
  out.reserve(components.size());
  for (const auto& part : components) {
    const auto with_scrap = [&](decimal net) {
      return decimal::proportion(net, hundred + part.scrap_percent, hundred).value_or(net);
    };
    const auto needed = with_scrap(
        part.fixed ? part.quantity
                   : decimal::proportion(part.quantity, quantity, base).value_or(part.quantity));
    auto& component = out.emplace_back();
    component.material = part.material;
    component.unit = part.unit;
    component.planned = needed;
    component.operation = part.operation;
    component.issue = part.issue;
    component.alternatives = part.alternatives;
    component.fixed = part.fixed;
    component.batch = part.batch;
    component.location = part.location;
    if (part.fixed) continue;
    component.usage = with_scrap(part.quantity);
    component.usage_per = base;
  }
  return out;
}

bool resolve_from_material(po::SnapshotT& order, const millrace::material::StateT& material) {
  return resolve_from_revision(order, material, find_revision(material, order.revision));
}

bool resolve_plan(po::SnapshotT& order, const millrace::material::StateT& material, context& ctx) {
  const auto* revision = find_revision(material, order.revision);
  std::optional<millrace::material::RevisionRowT> row;
  if (revision && revision->archived && (order.operations.empty() || order.components.empty())) {
    row = ctx.look_up_row<millrace::material::schema, millrace::material::RevisionRowT>(
        order.material, archived_revisions, revision->revision);
    revision = row ? row->revision.get() : nullptr;
  }
  return resolve_from_revision(order, material, revision);
}

void fit_to_level(po::SnapshotT& order, const context& ctx) {
  if (in_force(ctx, feature::plant_data)) return;
  for (auto& component : order.components) {
    component.fixed = false;
    component.usage = component.usage_per = {};
  }
}

bool resolve_from_revision(po::SnapshotT& order, const millrace::material::StateT& material,
                           const millrace::material::RevisionT* revision) {
  const auto in_base = convert(material, order.quantity, order.unit, material.base_unit);
  if (revision == nullptr || !in_base) return false;
  order.revision = revision->revision;
  if (order.operations.empty()) {
    order.operations = plan_operations(revision->routing, *in_base, revision->base_quantity);
    for (auto& operation : order.operations) operation.planned = order.quantity;
  }
  if (!order.components.empty()) return true;
  order.components = plan_components(revision->components, *in_base, revision->base_quantity);
  for (auto& component : order.components)
    if (*in_base != order.quantity) component.usage = component.usage_per = {};
  return true;
}

void rescale(po::SnapshotT& order, decimal quantity) {
  for (auto& operation : order.operations) {
    operation.machine_time = duration_scaled(operation.machine_time, quantity, order.quantity);
    operation.labour_time = duration_scaled(operation.labour_time, quantity, order.quantity);
    operation.planned = quantity;
  }
  for (auto& component : order.components) {
    if (component.fixed || component.planned.is_zero()) continue;
    // Scale from the original ratio, so that repeated changes do not accumulate rounding.
    if (!component.usage_per.is_positive() ||
        decimal::proportion(component.usage, order.quantity, component.usage_per) !=
            component.planned) {
      component.usage = component.planned;
      component.usage_per = order.quantity;
    }
    component.planned = decimal::proportion(component.usage, quantity, component.usage_per)
                            .value_or(component.planned);
  }
  order.quantity = quantity;
}

static std::vector<po::OperationT> merged_operations(const po::StateT& state,
                                                     std::vector<po::OperationT> wanted) {
  std::vector<po::OperationT> out;
  for (const auto& old : state.operations)
    if (old.status >= po::OperationStatus::started &&
        std::ranges::count(wanted, old.operation, &po::OperationT::operation) == 0)
      out.emplace_back(old).confirmation_required = false;
  for (auto& one : wanted) {
    const auto old = std::ranges::find(state.operations, one.operation, &po::OperationT::operation);
    if (old != state.operations.end()) {
      one.status = old->status;
      one.yield = old->yield;
      one.scrap = old->scrap;
      one.rework = old->rework;
      one.labour = old->labour;
      one.machine = old->machine;
      one.started = old->started;
      one.finished = old->finished;
      one.confirmations = old->confirmations;
    } else if (state.life == po::Life::released) {
      one.status = po::OperationStatus::released;
    }
    out.push_back(std::move(one));
  }
  return out;
}

void keep_progress(po::SnapshotT& wanted, const po::StateT& state) {
  if (state.life == po::Life::created && !state.release_waits) return;
  wanted.operations = merged_operations(state, std::move(wanted.operations));
  const auto name_of = [](const po::ComponentT& c) {
    return key_of(c.material, c.operation, c.unit, c.batch);
  };
  auto lines = state.components;
  std::multimap<std::string, std::size_t> unmatched;
  for (std::size_t i = 0; i < lines.size(); ++i) {
    unmatched.emplace(name_of(lines[i]), i);
    lines[i].planned = {};
  }
  for (auto& one : wanted.components) {
    const auto [first, last] = unmatched.equal_range(name_of(one));
    if (first == last) {
      lines.push_back(std::move(one));
      continue;
    }
    auto& line = lines[first->second];
    one.consumed = line.consumed;
    one.backflushed = line.backflushed;
    one.withdrawn = line.withdrawn;
    line = std::move(one);
    unmatched.erase(first);
  }
  wanted.components = std::move(lines);
}

po::SnapshotT snapshot_of(const po::StateT& state) {
  po::SnapshotT out;
  out.type = state.type;
  out.material = state.material;
  out.revision = state.revision;
  out.quantity = state.quantity;
  out.unit = state.unit;
  out.due = state.due;
  out.start = state.start;
  out.erp_id = state.erp_id;
  out.mes_id = state.mes_id;
  out.batch = state.batch;
  out.serials = state.serials;
  out.custom_fields = state.custom_fields;
  out.operations = state.operations;
  out.components = state.components;
  return out;
}

}  // namespace millrace::actors
