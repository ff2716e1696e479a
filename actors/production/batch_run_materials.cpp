// What a run consumes and produces. The order posts, through the lot, whether the MES reports to
// the run or to the order: a report that comes to the run goes on to its order under the same id,
// and the order tells the run what became of every report that names it.
#include <algorithm>

#include "actors/policy/rules.hpp"
#include "actors/production/batch_run_parts.hpp"
#include "cluster/feature_level.hpp"
#include "schemas/inventory/batch_kind.hpp"
#include "schemas/production/order_kind.hpp"
#include "schemas/quality/batch_release_kind.hpp"

namespace millrace::actors::run_parts {

namespace {

namespace po = millrace::order;

template <class OrderReport, class CommandT>
made forward(const br::StateT& state, br::Movement movement, const CommandT& c,
             const std::string& material, OrderReport report, context& ctx) {
  const auto print = print_of(c);
  if (auto done = answered(state, br::EnumNameMovement(movement), c.report, print, ctx))
    return std::move(*done);
  br::MaterialReportedT event;
  event.indexed = in_force(ctx, feature::plant_data);
  event.report = c.report;
  event.movement = movement;
  event.material = material;
  event.batch = c.batch;
  event.quantity = c.quantity;
  event.unit = c.unit;
  event.print = print;
  made d;
  d.emit(std::move(event));
  report.report = c.report;
  report.operation = c.operation;
  report.material = material;
  report.batch = c.batch;
  report.quantity = c.quantity;
  report.unit = c.unit;
  report.location = c.location;
  report.occurred_at = c.occurred_at;
  report.person = c.person;
  report.equipment = state.equipment;
  report.batch_run = ctx.id();
  d.ask<po::schema>(state.order, report, material_key(movement, c.report), Lane::confirmation);
  if (!ctx.reposting()) d.wait();
  return d;
}

bool has_room(const std::vector<br::LotT>& lots, const std::string& batch, const std::string& unit,
              const context& ctx) {
  return lots.size() < list_limit(ctx, lots_max) || std::ranges::any_of(lots, [&](const auto& l) {
           return l.batch == batch && l.unit == unit;
         });
}

/// The material is in the run's outputs although the record cannot take the report, so holds must
/// reach them. The order makes the same links when it gets the report.
void link_parked(made& d, const br::StateT& state, const br::ReportConsumptionT& c) {
  millrace::batch::LinkOutputT link;
  link.order = state.order;
  link.operation = c.operation;
  link.report = c.report;
  link.quantity = c.quantity;
  link.unit = c.unit;
  link.at = c.occurred_at;
  link.person = c.person;
  if (!c.output_batch.empty()) link.basis = millrace::batch::Basis::reported;
  for (const auto& output : state.outputs) {
    if (output.batch.empty() || (!c.output_batch.empty() && c.output_batch != output.batch))
      continue;
    link.output = output.batch;
    d.tell<millrace::batch::schema>(c.batch, link, Lane::hold);
  }
}

void recheck_release(made& d, const std::string& lot, context& ctx) {
  millrace::batch_release::RecheckT command;
  command.cause = "batch_run/" + std::string(ctx.id());
  d.tell<millrace::batch_release::schema>(lot, command, Lane::release);
}

void start_release(made& d, const std::string& lot, context& ctx) {
  millrace::batch_release::StartT command;
  command.run = ctx.id();
  d.tell<millrace::batch_release::schema>(lot, command, Lane::release);
}

/// A release that quality has rejected or cancelled stays as it is.
bool doubt_starts_release(const std::string& lot, context& ctx) {
  using millrace::batch_release::Status;
  if (const auto* known = ctx.look_up_state<millrace::batch_release::schema>(lot))
    return known->status != Status::rejected && known->status != Status::cancelled;
  return rule_of(ctx, "batch_release.automatic") == "yes" &&
         rule_of(ctx, "batch_release.open_deviations") == "quarantine";
}

/// Whether the run is evidence for a lot of its order that it does not name.
bool counts_for(const br::StateT& state, const std::string& lot,
                const millrace::batch_release::StateT& release, context& ctx) {
  auto runs = release.further_runs;
  runs.push_back(release.run);
  if (std::ranges::count(runs, ctx.id()) > 0) return true;
  if (!state.outputs.empty()) return false;
  return state.status == br::Status::complete || std::ranges::none_of(runs, [&](const auto& id) {
           const bool is_run = !id.empty() && !id.starts_with("order/");
           const auto* run = is_run ? ctx.look_up_state<br::schema>(id) : nullptr;
           return run != nullptr && run->order == state.order &&
                  std::ranges::count(run->outputs, lot, &br::LotT::batch) > 0;
         });
}

/// The lot's release may await a signature on the evidence of an earlier run alone.
void emit_noted(made& d, const br::StateT& state, br::MaterialNotedT event, context& ctx) {
  const auto is_its_lot = [&](const auto& one) { return one.batch == event.batch; };
  if (event.movement == br::Movement::production && event.status == br::MaterialStatus::posted &&
      !event.batch.empty() && std::ranges::none_of(state.outputs, is_its_lot) &&
      in_force(ctx, feature::stock_facts)) {
    const bool is_in_doubt = state.deviations_open > 0 || state.deviations_rejected > 0;
    if (is_in_doubt && doubt_starts_release(event.batch, ctx))
      start_release(d, event.batch, ctx);
    else
      recheck_release(d, event.batch, ctx);
  }
  d.emit(std::move(event));
}

}  // namespace

made report_consumption(const br::StateT& state, const br::ReportConsumptionT& c, context& ctx) {
  po::ReportConsumptionT report;
  report.output_batch = c.output_batch;
  auto d = forward(state, br::Movement::consumption, c, c.material, std::move(report), ctx);
  if (d.outcome == engine::Outcome::parked && !c.batch.empty() && !ctx.reposting())
    link_parked(d, state, c);
  return d;
}

made report_production(const br::StateT& state, const br::ReportProductionT& c, context& ctx) {
  const auto& material = c.material.empty() ? state.material : c.material;
  if (c.expires && !in_force(ctx, feature::corrections))
    return made::refuse_with(
        "command.unknown", "Finish the cluster upgrade before reporting an output's expiry date.");
  po::ReportProductionT report;
  if (c.expires) report.expires = *c.expires;
  return forward(state, br::Movement::production, c, material, std::move(report), ctx);
}

made note_material(const br::StateT& state, const br::NoteMaterialT& c, context& ctx) {
  const auto row = ctx.row<br::MaterialRowT>("materials", material_key(c.movement, c.report));
  const auto was = row ? row->status : br::MaterialStatus::reported;
  // After a partial return, the order notes the posted consumption again, with what is left of it.
  const bool reduced = row && was == br::MaterialStatus::posted && c.status == was &&
                       c.movement == br::Movement::consumption && !c.reason.empty() &&
                       (c.unit != row->unit || c.quantity < row->quantity);
  if (row && was == c.status && !reduced) return {};
  if (state.closed)
    return made::park(br::Refusal::closed, "The record is closed; quality can open it again.");
  const auto& lots = c.movement == br::Movement::consumption ? state.inputs : state.outputs;
  if (c.status == br::MaterialStatus::posted && !has_room(lots, c.batch, c.unit, ctx))
    return made::park(br::Refusal::too_large, "The run has its most lots.");
  br::MaterialNotedT event;
  event.report = c.report;
  event.movement = c.movement;
  event.status = c.status;
  event.material = c.material;
  event.batch = c.batch;
  event.quantity = c.quantity;
  event.unit = c.unit;
  event.reason = c.reason;
  event.was = was;
  event.direct = row && row->direct;
  if (c.status == br::MaterialStatus::reversed && row) {  // what had been posted goes out again
    event.quantity = row->quantity;
    event.unit = row->unit;
    event.batch = row->batch;
  }
  made d;
  if (reduced) {
    auto before = event;
    before.status = event.was = br::MaterialStatus::reversed;
    before.quantity = row->quantity;
    before.unit = row->unit;
    before.batch = row->batch;
    d.emit(std::move(before));
  }
  emit_noted(d, state, std::move(event), ctx);
  return d;
}

made on_material_answer(const br::StateT& state, br::Movement movement, const std::string& report,
                        const answer& a, context& ctx) {
  const auto row = ctx.row<br::MaterialRowT>("materials", material_key(movement, report));
  if (!row) return made::fault("a response for report " + report + ", which is not known");
  made d;
  const bool first = row->status == br::MaterialStatus::reported;
  const bool open = first || row->status == br::MaterialStatus::parked;
  br::MaterialNotedT event;
  event.report = report;
  event.movement = movement;
  event.material = row->material;
  event.batch = row->batch;
  event.quantity = row->quantity;
  event.unit = row->unit;
  event.was = row->status;
  event.direct = row->direct;
  event.reason =
      a.code.empty() ? std::string() : std::string(a.code) + ": " + std::string(a.detail);
  switch (a.outcome) {
    case engine::Outcome::accepted:
      event.status = br::MaterialStatus::posted;
      if (a.origin.given()) d.settle(a.origin);
      break;
    case engine::Outcome::parked:
      event.status = br::MaterialStatus::parked;
      if (a.origin.given()) d.settle_parked(a.origin, a.code, a.detail, a.exception);
      break;
    case engine::Outcome::refused:
      event.status = br::MaterialStatus::refused;
      if (a.origin.given()) d.settle_refused(a.origin, a.code, a.detail);
      break;
    case engine::Outcome::pending:
      return made::fault("an unexpected response");
  }
  if (open && event.status != row->status) emit_noted(d, state, std::move(event), ctx);
  return d;
}

void tell_releases(made& d, const br::StateT& state, context& ctx) {
  const bool start = rule_of(ctx, "batch_release.automatic") == "yes";
  for (const auto& lot : state.outputs) {
    if (lot.batch.empty()) continue;
    if (start)
      start_release(d, lot.batch, ctx);
    else
      recheck_release(d, lot.batch, ctx);
  }
}

void warn_releases(made& d, const br::StateT& state, context& ctx) {
  for (const auto& lot : state.outputs)
    if (!lot.batch.empty() && doubt_starts_release(lot.batch, ctx))
      start_release(d, lot.batch, ctx);
  request_lots_of_order(d, state, lots_to_warn);
}

void request_lots_of_order(made& d, const br::StateT& state, std::string_view tag) {
  po::ListOutputsT request;
  request.tag = tag;
  d.tell<po::schema>(state.order, request, Lane::release);
}

made on_lots_of_order(const br::StateT& state, const answer& a, context& ctx) {
  made d;
  for (const auto id : a.found) {
    const std::string lot(id);
    if (std::ranges::count(state.outputs, lot, &br::LotT::batch) > 0) continue;
    const auto* release = ctx.look_up_state<millrace::batch_release::schema>(lot);
    if (release == nullptr || !doubt_starts_release(lot, ctx)) continue;
    if (a.tag == lots_to_warn && counts_for(state, lot, *release, ctx))  // without naming the run
      d.tell<millrace::batch_release::schema>(lot, millrace::batch_release::StartT(),
                                              Lane::release);
    else if (release->status != millrace::batch_release::Status::released)
      recheck_release(d, lot, ctx);
  }
  return d;
}

}  // namespace millrace::actors::run_parts
