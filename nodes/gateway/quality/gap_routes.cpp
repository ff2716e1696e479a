// Lists and closes a plant's gaps. The blocks that may belong to lost holds come from the stock
// reconciliation, which also finds lots that the plant has lost altogether.
#include <algorithm>

#include "nodes/gateway/domain/read_group.hpp"
#include "nodes/gateway/operator_request.hpp"
#include "nodes/gateway/quality/quality_routes.hpp"
#include "nodes/gateway/routes/route_table.hpp"
#include "schemas/inventory/stock_reconciliation_generated.h"
#include "schemas/platform/endpoint_input_kind.hpp"

namespace millrace::gateway {
namespace {

namespace stock_runs = millrace::stock_reconciliation;

constexpr std::size_t gap_reason_bytes_max = 1000;

json_value plant_gap_json(const endpoints::plant_gap& one) {
  auto out = json_value::make_object({{"generation", one.lost.generation},
                                      {"by", one.lost.by},
                                      {"statement", one.lost.statement}});
  if (one.lost.from.given()) out.set("from", one.lost.from.to_string());
  if (one.lost.until.given()) out.set("until", one.lost.until.to_string());
  if (!one.is_open()) out.set("closed", one.closed);
  return out;
}

/// It must outlive the reads that it adds.
class gap_listing {
 public:
  void take_gaps(read_group& reads, const std::string& site, const endpoints::plant_gaps& all,
                 bool with_closed) {
    for (const auto& one : all)
      if (with_closed || one.is_open()) items_.push_back(plant_gap_json(one));
    if (std::ranges::none_of(all, &endpoints::plant_gap::is_open)) return;
    const auto& lost = all.back().lost;
    if (!lost.until.given()) return;  // nothing has happened since
    const auto since = lost.from.given() ? std::min(lost.from, lost.until) : lost.until;
    reads.list({site, "stock_reconciliation", {}, {}},
               [this, since](const actor_view& v) { take_run(v, since); });
    reads.after([this, &reads] {
      for (const auto& [system, run] : latest_) read_blocks(reads, system, run);
    });
  }

  [[nodiscard]] json_value json() const {
    return json_value::make_object(
        {{"items", items_}, {"compared", compared_}, {"blocks", blocks_}});
  }

 private:
  struct full_run {
    address where;
    std::uint32_t number = 0;
    timestamp started_at;
  };

  void take_run(const actor_view& v, timestamp since) {
    const auto state = unpack_table<stock_runs::StateT>(v.state);
    const timestamp started_at = state.started_at;
    if (state.status == stock_runs::Status::collecting || started_at <= since ||
        !state.material.empty() || !state.collects_for.empty())
      return;
    for (const auto& one : state.sources)
      if (one.status == stock_runs::SourceStatus::reported &&
          latest_[one.system].started_at < started_at)
        latest_[one.system] = {v.where, state.run, started_at};
  }

  void read_blocks(read_group& reads, System system, const full_run& run) {
    compared_.push_back(json_value::make_object(
        {{"system", EnumNameSystem(system)}, {"at", run.started_at.to_string()}}));
    reads.rows(
        run.where, "differences", {}, [this, system, number = run.number](const row_view& r) {
          const auto found = unpack_table<stock_runs::DifferenceRowT>(r.row);
          if (found.system != system || found.seen_run != number || !found.line ||
              found.status == stock_runs::DifferenceStatus::resolved)
            return;
          const auto& line = *found.line;
          if (line.type != millrace::batch::StockType::blocked || !line.difference.is_positive())
            return;
          blocks_.push_back(json_value::make_object({{"system", EnumNameSystem(system)},
                                                     {"batch", line.batch},
                                                     {"material", line.material},
                                                     {"location", line.location},
                                                     {"quantity", line.difference.to_string()},
                                                     {"unit", line.unit}}));
        });
  }

  std::map<System, full_run> latest_;
  json_value::array items_, compared_, blocks_;
};

void get_plant_gaps(core& g, const call_ptr& c) {
  const auto listing = std::make_shared<gap_listing>();
  const auto reads = std::make_shared<read_group>(g, c);
  reads->gaps(c->param("plant"), [c, listing, &group = *reads](const endpoints::plant_gaps& all) {
    listing->take_gaps(group, c->param("plant"), all, c->target.get("all") == "true");
  });
  reads->run([c, listing] { c->json(200, listing->json().dump()); });
}

/// The first closing stays. The response is read back, so it shows that one.
void close_plant_gap(core& g, const call_ptr& c, const std::string& reason, bool was_sent) {
  const auto take = [&g, c, reason, was_sent](const result<endpoints::plant_gaps>& all) {
    if (!all) return c->fail(all.error());
    const std::string site = c->param("plant");
    const auto found = std::ranges::find_if(*all, [&](const auto& one) {
      return std::to_string(one.lost.generation) == c->param("id");
    });
    if (found == all->end())
      return c->fail(
          {"gap.unknown", "The plant has no gap with this number. `millrace plant gaps " + site +
                              "` lists its gaps."});
    if (!found->is_open()) return c->json(200, plant_gap_json(*found).dump());
    if (was_sent) return c->fail({"outcome.unknown", "The gap is still open. Repeat the request."});
    const auto& who = c->who.who;
    millrace::endpoint_input::MoveCursorT closing;
    closing.cursor =
        json_value::make_object(
            {{"by", who.on_behalf_of.empty() ? who.name : who.on_behalf_of}, {"reason", reason}})
            .dump();
    const auto read_back = [&g, c, reason](const reply& r) {
      if (!r.code.empty() && r.code != "endpoint_input.cursor_moved")
        return c->fail({r.code, r.detail});
      close_plant_gap(g, c, reason, true);
    };
    const auto ledger = endpoints::gap_ledger(site, found->lost.generation);
    g.commands.push(*c->exchange,
                    operator_request<millrace::endpoint_input::schema>(g, c, ledger, closing),
                    read_back, c->exchange);
  };
  endpoints::read_gaps(g.engine, c->param("plant"), on_thread_of<endpoints::plant_gaps>(c, take));
}

void post_gap_closing(core& g, const call_ptr& c) {
  const auto body = object_in(c);
  if (!body) return;
  const auto reason = body->text("reason");
  if (reason.find_first_not_of(" \t\r\n") == std::string::npos ||
      reason.size() > gap_reason_bytes_max)
    return c->fail({"request.invalid",
                    "Say which records were checked and repeated.",
                    {{"/reason", "1-1000 bytes"}}});
  if (g.in_force && !g.in_force(feature::connectors))
    return c->fail(
        {"endpoint_set.upgrade_needed",
         "Closing a gap needs feature level 3. Run `millrace cluster upgrade --finish` first."});
  close_plant_gap(g, c, reason, false);
}

}  // namespace

void add_gap_routes(route_table& routes) {
  routes.type("Gap", R"({generation: integer "That started after the gap, and its id",
      from?: Time "Of the last entry that was kept", until?: Time, by, statement,
      closed?: {at: Time, by, reason}})");
  routes.add({.route = "GET /v1/plants/{plant}/gaps",
              .summary = "List the periods that a restore or a failover may have lost",
              .needs = api::access::read,
              .plants = api::scope::path,
              .query = "all?: boolean",
              .response = R"({items: Gap[],
                compared: {system, at: Time}[] "The last full stock reconciliations since the gaps",
                blocks: {system, batch, material, location, quantity, unit}[]
                "Stock that those systems block and Millrace does not"})",
              .tag = "quality"},
             get_plant_gaps);
  routes.add({.route = "POST /v1/plants/{plant}/gaps/{id}/close",
              .summary = "State that the movements and holds of a gap have been repeated",
              .needs = api::access::operator_write,
              .plants = api::scope::path,
              .request = "{reason}",
              .response = "Gap",
              .tag = "quality"},
             post_gap_closing);
}

}  // namespace millrace::gateway
