// States are read in place, because an order's state is large and few of its fields are needed.
#include "nodes/services/endpoints/actor_links.hpp"

#include "schemas/inventory/batch_generated.h"
#include "schemas/logistics/shipment_generated.h"
#include "schemas/masterdata/material_generated.h"
#include "schemas/masterdata/supplier_generated.h"
#include "schemas/production/order_generated.h"
#include "schemas/text.hpp"

namespace millrace::endpoints {
namespace {

template <class Lines>
void add_component_lines(const Lines* lines, actor_links& out) {
  if (lines == nullptr) return;
  for (const auto* line : *lines) {
    out.components.push_back(flatbuffers::GetString(line->material()));
    out.backflushes |= line->issue() == millrace::material::Issue::backflush_platform;
    if (line->alternatives() != nullptr)
      for (const auto* other : *line->alternatives()) out.components.push_back(other->str());
  }
}

template <class Operations>
void add_work_centers(const Operations* operations, actor_links& out) {
  if (operations == nullptr) return;
  for (const auto* operation : *operations)
    out.work_centers.push_back(flatbuffers::GetString(operation->work_center()));
}

/// The use of stock that quality has not released also places a hold on the product.
bool may_spread_hold(const millrace::batch::State& lot) {
  if (flatbuffers::VectorLength(lot.holds()) > 0 || lot.more_holds() != nullptr ||
      lot.quality() != millrace::batch::Quality::released)
    return true;
  if (lot.stock() != nullptr)
    for (const auto* line : *lot.stock())
      if (line->type() != millrace::batch::StockType::unrestricted) return true;
  return false;
}

void add_held_sources(const millrace::supplier::State& source, actor_links& out) {
  if (source.containments() == nullptr) return;
  for (const auto* one : *source.containments()) {
    if (one->search() != nullptr) out.is_complete = false;  // its scopes are rows
    const auto* numbers = one->supplier_lots();
    if (flatbuffers::VectorLength(numbers) > 0) {
      for (const auto* number : *numbers) out.held_sources.emplace_back(trim_blanks(number->str()));
    } else if (one->hold() == nullptr) {
      out.spreads_hold = true;
    } else {
      out.held_materials.push_back(flatbuffers::GetString(one->hold()->material()));
    }
  }
}

/// A departure gives such allocations back.
bool has_allocations(const millrace::shipment::State& shipment) {
  if (shipment.items() != nullptr)
    for (const auto* item : *shipment.items())
      if (flatbuffers::VectorLength(item->allocations()) > 0) return true;
  return flatbuffers::VectorLength(shipment.revoked()) > 0;
}

actor_links links_in_state(std::string_view kind, const bytes& table) {
  actor_links out;
  if (kind == "batch") {
    const auto* lot = flatbuffers::GetRoot<millrace::batch::State>(table.data());
    out.material = flatbuffers::GetString(lot->material());
    out.supplier = flatbuffers::GetString(lot->supplier());
    out.spreads_hold = may_spread_hold(*lot);
  } else if (kind == "supplier") {
    add_held_sources(*flatbuffers::GetRoot<millrace::supplier::State>(table.data()), out);
  } else if (kind == "shipment") {
    out.reaches_others =
        has_allocations(*flatbuffers::GetRoot<millrace::shipment::State>(table.data()));
  } else if (kind == "handling_unit") {
    out.reaches_others = true;
  } else if (kind == "order") {
    const auto* plan = flatbuffers::GetRoot<millrace::order::State>(table.data());
    out.material = flatbuffers::GetString(plan->material());
    out.planned_lot = flatbuffers::GetString(plan->batch());
    add_component_lines(plan->components(), out);
    add_work_centers(plan->operations(), out);
    out.has_more_outputs = plan->more_outputs() > 0;
    if (plan->outputs() != nullptr)
      for (const auto* lot : *plan->outputs())
        out.output_lots.push_back(flatbuffers::GetString(lot->batch()));
  } else if (const auto* revisions =
                 flatbuffers::GetRoot<millrace::material::State>(table.data())->revisions()) {
    for (const auto* revision : *revisions) {
      add_component_lines(revision->components(), out);
      add_work_centers(revision->routing(), out);
      out.is_complete &= !revision->archived();
    }
  }
  if (kind == "material")
    out.location = flatbuffers::GetString(
        flatbuffers::GetRoot<millrace::material::State>(table.data())->location());
  return out;
}

}  // namespace

void link_reader::prefetch(std::span<const actor_name> actors) {
  std::vector<address> wanted;
  for (const auto& actor : actors)
    if (known_.try_emplace(actor).second && is_actor_id(actor.second))
      wanted.push_back({plant_, actor.first, actor.second});
  const auto views =
      engine_.call_all<actor_view>(wanted.size(), [&](engine_api& api, std::size_t i, auto cb) {
        api.read(wanted[i], consistency::leader, cb);
      });
  for (std::size_t i = 0; i < wanted.size(); ++i) {
    auto& links = known_[{wanted[i].kind, wanted[i].id}];
    const auto& view = views[i];
    if (view && !view->state.empty())
      links = links_in_state(wanted[i].kind, view->state);
    else
      links.is_complete = !view && view.error().code == "actor.unknown";
  }
}

const actor_links& link_reader::of(const actor_name& actor) {
  prefetch({&actor, 1});
  return known_.at(actor);
}

}  // namespace millrace::endpoints
