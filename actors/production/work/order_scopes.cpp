// A hold may be placed while an output is on its way to its lot. So the order looks again when the
// lot has responded: by then either it sees the hold, or the hold's search will find the order.
#include "actors/production/work/order_scopes.hpp"

#include "actors/common/discards.hpp"
#include "actors/common/paging.hpp"
#include "actors/masterdata/standing_scopes.hpp"
#include "actors/policy/plant_time.hpp"
#include "actors/policy/wrong_times.hpp"
#include "actors/production/work/equipment_list.hpp"
#include "actors/production/work/output_work.hpp"
#include "cluster/feature_level.hpp"
#include "schemas/maintenance/work_center_kind.hpp"
#include "schemas/text.hpp"
#include "schemas/time_zone.hpp"

namespace millrace::actors::order_parts {
namespace {

using work_row = millrace::batch::WorkRowT;

std::vector<scope_hold> holds_asking(context& ctx) {
  if (!in_force(ctx, feature::scopes)) return {};
  return holds_with_scopes(ctx, true);
}

/// What a confirmation or a production report says about the work, received `at`.
template <class Report>
po::DiscardedWorkRowT work_in(const Report& c, timestamp at) {
  po::DiscardedWorkRowT out;
  out.work = std::make_unique<po::ConfirmationT>();
  auto& work = *out.work;
  work.operation = c.operation;
  work.occurred_at = c.occurred_at;
  work.posting_date = c.posting_date;
  work.equipment = c.equipment;
  work.received_at = at;
  if constexpr (requires { c.confirmation; }) {
    work.confirmation = c.confirmation;
    work.started = c.started;
    work.finished = c.finished;
    work.output_batch = c.output_batch;
  } else {
    out.is_output = true;
    work.confirmation = c.report;
    work.output_batch = c.batch;
  }
  return out;
}

scopes::order_reports own_reports(const po::StateT& state, context& ctx) {
  auto out =
      scopes::reports_of(std::string(ctx.id()), state, [&](const auto& table, const auto& visit) {
        for (const auto& [key, row] : ctx.scan_rows(table, {}, {}, SIZE_MAX)) visit(row);
      });
  // Lots are told when their work changes, so the time must not change with each decision.
  const auto today = scopes::day_of(format_local(ctx.now(), "UTC", "%Y-%m-%d"), "UTC");
  const auto received_by = today ? today->until : ctx.now();
  for (const auto& one : ctx.parked<po::schema, po::ConfirmOperationT>())
    out.unposted.push_back(work_in(one.command, received_by));
  for (const auto& one : ctx.parked<po::schema, po::ReportProductionT>())
    out.unposted.push_back(work_in(one.command, received_by));
  return out;
}

std::optional<equipment_list::row> listed_at(context& ctx, const std::string& work_center) {
  return ctx.look_up_row<equipment_list::schema, equipment_list::row>(
      equipment_list::id, equipment_list::table, work_center);
}

scopes::output_work work_under(const std::vector<scope_hold>& holds,
                               const scopes::order_reports& reports, context& ctx) {
  scopes::output_work out;
  const auto zone = plant_time_zone(ctx);
  const scopes::machine_reader machines = [&ctx](const std::string& name) {
    if (auto row = listed_at(ctx, name)) return std::optional(std::move(row->equipment));
    return ctx.look_up_state<millrace::work_center::schema>(name) != nullptr
               ? std::optional(scopes::names())
               : std::nullopt;
  };
  for (const auto& standing : holds)
    for (const auto& given : standing.scopes)
      if (scopes::asks_orders(given)) {
        scopes::scope asked(given, std::string(ctx.plant()), zone);
        asked.add_wrong_dates(time_bounds_of(ctx).all);
        add_work(out, asked, reports, machines);
      }
  return out;
}

bool says_something(const work_row& row) { return !row.work.empty() || !row.unreported.empty(); }

bool may_change_work(const po::EventUnion& event) {
  return event.AsOperationConfirmed() || event.AsProductProduced() || event.AsMovementReversed() ||
         event.AsMovementRefused() || event.AsConfirmationCancelled() ||
         event.AsTechnicallyCompleted() || event.AsConsumptionReported() ||
         event.AsComponentConsumed() || event.AsWorkDiscarded();
}

/// Tells the plant's list the work centers and equipment that it lacks.
void list_equipment(made& d, const po::StateT& state, context& ctx) {
  std::set<std::pair<std::string, std::string>> named;  // work center and equipment
  const auto add = [&](const std::string& operation, const std::string& equipment) {
    if (equipment.empty()) return;
    if (auto center = scopes::work_center_of(state, operation); center != equipment)
      named.emplace(std::move(center), equipment);
  };
  for (const auto& event : d.events) {
    if (const auto* e = event.AsOrderReleased())
      for (const auto& one : e->operations.empty() ? state.operations : e->operations)
        named.emplace(one.work_center, std::string());
    if (const auto* e = event.AsOperationConfirmed()) add(e->operation, e->equipment);
    if (const auto* e = event.AsConsumptionReported())
      add(e->movement->operation, e->movement->equipment);
    if (const auto* e = event.AsProductionReported())
      add(scopes::operation_of_output(state, *e->movement), e->movement->equipment);
  }
  for (const auto& [center, equipment] : named) {
    if (!is_actor_id(center) || !in_force(ctx, feature::scopes) ||
        equipment_list::has(listed_at(ctx, center), equipment))
      continue;
    millrace::equipment_list::NoteT note;
    note.work_center = center;
    note.equipment = equipment;
    d.tell<equipment_list::schema>(equipment_list::id, note, Lane::confirmation);
  }
}

}  // namespace

std::unique_ptr<work_row> work_for_output(const po::StateT& state, const po::MovementT& production,
                                          context& ctx) {
  const auto holds = holds_asking(ctx);
  if (holds.empty()) return nullptr;
  auto reports = own_reports(state, ctx);
  std::erase_if(reports.productions,
                [&](const auto& one) { return one.report == production.report; });
  reports.productions.push_back(production);
  return std::make_unique<work_row>(work_under(holds, reports, ctx)[production.batch]);
}

made with_work_told(made d, const po::StateT& state, context& ctx) {
  list_equipment(d, state, ctx);
  const bool is_parked = d.outcome == engine::Outcome::parked && !ctx.reposting();
  const auto is_output = [](const po::EventUnion& event) { return event.AsProductProduced(); };
  if ((!state.outputs.empty() || std::ranges::any_of(d.events, is_output)) &&
      (std::ranges::any_of(d.events, may_change_work) || is_parked) && !holds_asking(ctx).empty())
    d.continue_with(tell_work_task, {}, Lane::hold);
  return d;
}

made discard_work(const po::StateT& state, const po::CommandUnion& command, context& ctx) {
  made d;
  if (!in_force(ctx, feature::discarded_reports)) return d;
  po::WorkDiscardedT event;
  if (const auto* c = command.AsConfirmOperation())
    event.record = std::make_unique<po::DiscardedWorkRowT>(work_in(*c, ctx.now()));
  if (const auto* c = command.AsReportProduction()) {
    event.record = std::make_unique<po::DiscardedWorkRowT>(work_in(*c, ctx.now()));
    // Its lot may never exist, so the plant's log keeps it too.
    auto entry =
        discards::entry_of(discards::source::output, ctx.id(), c->report, *c, ctx.parked_as());
    if (entry.material.empty()) entry.material = state.material;
    entry.reported_at = c->occurred_at;
    discards::record(d, ctx, {std::move(entry)}, discards::logged_tag);
  }
  if (event.record && ctx.sequence() != 0) d.emit(std::move(event));
  return with_work_told(std::move(d), state, ctx);
}

made tell_work(const po::StateT& state, std::string_view after, context& ctx) {
  made d;
  const auto all = work_under(holds_asking(ctx), own_reports(state, ctx), ctx);
  auto left = page_size(ctx);
  for (auto next = all.upper_bound(std::string(after)); next != all.end(); ++next) {
    const auto& [id, row] = *next;
    const auto known = ctx.look_up_row<millrace::batch::schema, work_row>(id, "work", ctx.id());
    if (known ? pack_table(*known) != pack_table(row) : says_something(row)) {
      millrace::batch::HeedScopesT note;
      note.work = std::make_unique<work_row>(row);
      d.tell<millrace::batch::schema>(id, note, Lane::hold);
    }
    if (--left != 0) continue;
    d.continue_with(tell_work_task, id, Lane::hold);
    break;
  }
  return d;
}

made report_work(const po::StateT& state, const po::ReportWorkT& c, context& ctx) {
  made d;
  millrace::supplier::WorkFoundT found;
  found.containment = c.hold;
  const auto send = [&] {
    if (!found.lots.empty()) d.tell<millrace::supplier::schema>(any_supplier, found, Lane::hold);
    found.lots.clear();
  };
  for (auto& [id, row] : work_under(holds_asking(ctx), own_reports(state, ctx), ctx)) {
    if (!says_something(row)) continue;
    auto& one = found.lots.emplace_back();
    one.batch = id;
    one.work = std::make_unique<work_row>(std::move(row));
    if (found.lots.size() == page_size(ctx)) send();
  }
  send();
  return d;
}

}  // namespace millrace::actors::order_parts
