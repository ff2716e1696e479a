// Most lots have no handling units and no returns, and cost no further read.
#include "nodes/gateway/domain/lot_packing.hpp"

#include <algorithm>

#include "schemas/logistics/handling_unit_generated.h"

namespace millrace::gateway {

void traced_whereabouts::note(const actor_view& lot) {
  const auto& state = *flatbuffers::GetRoot<batch::State>(lot.state.data());
  const bool has_returns = state.last_return() != nullptr &&
                           timestamp(flatbuffers::UnPack(*state.last_return())).given();
  if (!has_returns && (state.packed() == nullptr || state.packed()->size() == 0)) return;
  to_read[{lot.where.plant, lot.where.id}] = unpack_table<batch::StateT>(lot.state).packed;
}

void traced_whereabouts::read(read_group& reads) {
  for (const auto& one : to_read) {
    const address where{one.first.plant, "batch", one.first.batch};
    auto& found = lots[one.first] = {};
    reads.rows(where, "customer_returns", {}, [&found](const row_view& r) {
      found.returned[r.key] = unpack_table<batch::CustomerReturnRowT>(r.row).quantity;
    });
    if (one.second.empty()) continue;
    reads.rows(where, "packed", {}, [this, &reads, &found, &one](const row_view& r) {
      auto row = unpack_table<batch::PackedRowT>(r.row);
      const auto group = std::ranges::find(one.second, row.group, &batch::PackedStockT::group);
      const bool is_known = group != one.second.end();  // else it was packed after the lot was read
      if (!row.shipment.empty() || (is_known && group->gone)) return;
      if (is_known) row.location = group->line->location;
      found.in_plant.push_back({std::move(row), !is_known || !group->unsure});
      read_outer(reads, one.first.plant, r.key);
    });
  }
}

void traced_whereabouts::read_outer(read_group& reads, const std::string& plant,
                                    const std::string& id) {
  const auto [entry, is_new] = outer_units.try_emplace({plant, id});
  if (!is_new) return;
  reads.actor({plant, "handling_unit", id}, [this, &reads, &outer = entry->second](const auto& v) {
    outer = flatbuffers::GetString(
        flatbuffers::GetRoot<handling_unit::State>(v.state.data())->parent());
    if (!outer.empty()) read_outer(reads, v.where.plant, outer);
  });
}

std::vector<std::string> traced_whereabouts::around(const std::string& plant,
                                                    std::string id) const {
  std::vector<std::string> out;
  for (auto outer = outer_units.find({plant, std::move(id)});
       outer != outer_units.end() && !outer->second.empty() && out.size() < outer_units.size();
       outer = outer_units.find({plant, outer->second}))
    out.push_back(outer->second);
  return out;
}

}  // namespace millrace::gateway
