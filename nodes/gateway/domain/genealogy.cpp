// Genealogy of a lot over HTTP.
#include "actors/inventory/genealogy.hpp"

#include <algorithm>
#include <set>
#include <utility>

#include "nodes/gateway/answers.hpp"
#include "nodes/gateway/domain/lot_packing.hpp"
#include "nodes/gateway/domain/tracing.hpp"
#include "schemas/logistics/handling_unit_generated.h"
#include "schemas/platform/plant_generated.h"

namespace millrace::gateway {
namespace {

/// Reads the handling units of one page. It must outlive the reads.
struct epcis_export {
  actors::genealogy_result all;
  actors::genealogy_page part;
  traced_whereabouts standing;
  std::map<actors::lot_id, std::vector<batch::ShippedRowT>> shipped;
  std::map<std::size_t, std::vector<batch::PackedRowT>> rows;  // by node: those that have left
  traced_aggregations packed;
  plant_zones zones;
  std::set<std::string> unavailable, packing_plants;

  /// Events carry the UTC offset of their plant; one that is unavailable gets +00:00.
  void read_zone(read_group& reads, const std::string& plant) {
    if (!zones.try_emplace(plant).second) return;
    reads.actor({plant, "plant", plant}, [this](const actor_view& v) {
      zones[v.where.plant] = unpack_table<plant::StateT>(v.state).time_zone;
    });
  }

  void read_rows(read_group& reads) {
    auto of_all_pages = std::exchange(standing.to_read, {});
    for (const auto node : part.nodes) {
      const auto& lot = all.nodes[node];
      standing.to_read.insert(of_all_pages.extract({lot.plant, lot.batch}));
      const bool has_left = shipped.contains({lot.plant, lot.batch, lot.serial});
      if (!has_left && !standing.to_read.contains({lot.plant, lot.batch})) continue;
      packing_plants.insert(lot.plant);
      read_zone(reads, lot.plant);
      auto& found = rows[node];
      if (has_left)
        reads.rows({lot.plant, "batch", lot.batch}, "packed", {}, [&found](const row_view& r) {
          if (auto row = unpack_table<batch::PackedRowT>(r.row); !row.shipment.empty())
            found.push_back(std::move(row));
        });
    }
    standing.read(reads);
  }

  /// Adds the handling unit and those around it.
  traced_aggregation& add(read_group& reads, const std::array<std::string, 3>& key,
                          const batch::ShippedRowT& left) {
    const auto [entry, is_new] =
        packed.try_emplace(key, traced_aggregation{{}, {}, left.at, left.customer});
    if (!is_new || std::ranges::count(left.handling_units, key[1]) > 0) return entry->second;
    reads.actor({key[0], "handling_unit", key[1]}, [this, &reads, key, &left](const actor_view& v) {
      const auto parent = unpack_table<handling_unit::StateT>(v.state).parent;
      if (!parent.empty()) add(reads, {key[0], parent, key[2]}, left).inner.insert(key[1]);
    });
    return entry->second;
  }

  void add_lot(read_group& reads, std::size_t node) {
    static const batch::ShippedRowT in_plant;
    const auto& lot = all.nodes[node];
    const auto& departures = shipped[{lot.plant, lot.batch, lot.serial}];
    std::set<std::string> detailed;  // shipments
    auto found = rows[node];
    for (const auto& one : standing.lots[{lot.plant, lot.batch}].in_plant) {
      found.push_back(one.row);
      if (!one.certain) found.back().quantity = {};
    }
    for (auto& row : found) {
      const auto left = std::ranges::find(departures, row.shipment, &batch::ShippedRowT::shipment);
      if (!row.shipment.empty() && left == departures.end()) continue;
      if (!lot.serial.empty() && std::ranges::count(row.serials, lot.serial) == 0) continue;
      if (!lot.serial.empty()) row.serials = {lot.serial};
      detailed.insert(row.shipment + '\n' + row.handling_unit);
      add(reads, {lot.plant, row.handling_unit, row.shipment},
          row.shipment.empty() ? in_plant : *left)
          .stock.emplace_back(node, row);
    }
    // A departure can name a pallet that was never packed here, or that has been unpacked since.
    for (const auto& left : departures) {
      if (std::ranges::any_of(left.packed_in, [&](const auto& id) {
            return detailed.contains(left.shipment + '\n' + id);
          }))
        continue;
      batch::PackedRowT row;
      if (left.handling_units.size() == 1) row.quantity = left.quantity;
      if (left.handling_units.size() == 1) row.serials = left.serials;
      for (const auto& id : left.handling_units)
        add(reads, {lot.plant, id, left.shipment}, left).stock.emplace_back(node, row);
    }
  }
};

void answer_epcis(core& g, const call_ptr& c, const std::shared_ptr<epcis_export>& found) {
  const auto reads = std::make_shared<read_group>(g, c, &found->unavailable);
  for (const auto& one : found->all.missing) found->zones.try_emplace(one.plant);
  for (const auto& edge : found->all.edges) found->read_zone(*reads, edge.to_plant);
  found->read_rows(*reads);
  reads->after([&group = *reads, found] {
    for (const auto& one : found->rows) found->add_lot(group, one.first);
  });
  reads->run([c, found] {
    for (const auto& plant : found->unavailable)
      if (found->packing_plants.contains(plant)) found->all.complete = false;
    http::response r;
    r.set("Content-Type", "application/ld+json");
    r.body = genealogy_as_epcis(found->all, found->part, found->zones, found->packed, wall_clock());
    c->answer(std::move(r));
  });
}

}  // namespace

void get_genealogy(core& g, const call_ptr& c, const address& batch, const std::string& serial) {
  const auto given = c->target.get("direction");
  const auto direction = actors::parse_direction(given.empty() ? "up" : given);
  if (!direction)
    return c->fail(
        {"request.invalid", "direction is up, down or both", {{"/direction", "unknown value"}}});
  const auto format = c->target.get("format");
  if (!format.empty() && format != "json" && format != "epcis")
    return c->fail({"request.invalid", "format is json or epcis", {{"/format", "unknown value"}}});
  const auto options = trace_options_of(g, c->target);
  if (!options) return c->fail(options.error());
  actors::genealogy_walk walk({batch.plant, batch.id, serial}, *direction, options->depth,
                              options->at, traced_lots_max(g));
  const auto epcis = format == "epcis" ? std::make_shared<epcis_export>() : nullptr;
  const auto note_packing = [epcis, at = options->at](std::size_t, const actor_view& v) {
    if (epcis && !at.given()) epcis->standing.note(v);  // a lot knows only where its stock is now
  };
  std::make_shared<tracing>(g, c, std::move(walk), *direction, epcis != nullptr)
      ->run(
          true,
          [&g, c, options = *options, epcis](actors::genealogy_result& r, auto& shipments) {
            auto part = actors::page_after(r, c->target.get("cursor"), options.limit);
            if (!part) return c->fail(part.error());
            if (!epcis) return c->json(200, actors::to_json(r, *part));
            for (auto& one : shipments)
              if (!one.row.handling_units.empty() && !one.unnamed &&
                  (!options.at.given() || one.row.at <= options.at))
                epcis->shipped[one.lot].push_back(std::move(one.row));
            epcis->all = std::move(r);
            epcis->part = std::move(*part);
            answer_epcis(g, c, epcis);
          },
          note_packing);
}

}  // namespace millrace::gateway
