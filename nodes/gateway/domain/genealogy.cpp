// Genealogy of a lot over HTTP.
#include "actors/inventory/genealogy.hpp"

#include <set>
#include <utility>

#include "nodes/gateway/answers.hpp"
#include "nodes/gateway/domain/read_group.hpp"
#include "nodes/gateway/domain/tracing.hpp"
#include "schemas/platform/plant_generated.h"

namespace millrace::gateway {
namespace {

/// Events carry the UTC offset of their plant; one that is unavailable gets +00:00.
void answer_epcis(core& g, const call_ptr& c, const actors::genealogy_result& all,
                  const actors::genealogy_page& part) {
  const auto zones = std::make_shared<plant_zones>();
  const auto unavailable = std::make_shared<std::set<std::string>>();
  const auto reads = std::make_shared<read_group>(g, c, unavailable.get());
  for (const auto& one : all.missing) zones->try_emplace(one.plant);
  for (const auto& edge : all.edges)
    if (zones->try_emplace(edge.to_plant).second)
      reads->actor({edge.to_plant, "plant", edge.to_plant}, [zones](const actor_view& v) {
        (*zones)[v.where.plant] = unpack_table<plant::StateT>(v.state).time_zone;
      });
  reads->run([c, all, part, zones, unavailable] {
    http::response r;
    r.set("Content-Type", "application/ld+json");
    r.body = genealogy_as_epcis(all, part, *zones, wall_clock());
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
  std::make_shared<tracing>(g, c, std::move(walk), *direction)
      ->run(true, [&g, c, limit = options->limit, epcis = format == "epcis"](
                      const actors::genealogy_result& r, const auto&) {
        const auto part = actors::page_after(r, c->target.get("cursor"), limit);
        if (!part) return c->fail(part.error());
        epcis ? answer_epcis(g, c, r, *part) : c->json(200, actors::to_json(r, *part));
      });
}

}  // namespace millrace::gateway
