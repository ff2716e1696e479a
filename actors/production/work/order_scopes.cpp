// A hold may be placed while an output is on its way to its lot. So the order looks again when the
// lot has responded: by then either it sees the hold, or the hold's search will find the order.
#include "actors/production/work/order_scopes.hpp"

#include "actors/common/paging.hpp"
#include "actors/masterdata/standing_scopes.hpp"
#include "actors/policy/plant_time.hpp"
#include "actors/production/work/output_work.hpp"
#include "cluster/feature_level.hpp"

namespace millrace::actors::order_parts {
namespace {

using work_row = millrace::batch::WorkRowT;

std::vector<scope_hold> holds_asking(context& ctx) {
  if (!in_force(ctx, feature::scopes)) return {};
  return holds_with_scopes(ctx, true);
}

scopes::order_reports own_reports(const po::StateT& state, context& ctx) {
  return scopes::reports_of(std::string(ctx.id()), state,
                            [&](const auto& table, const auto& visit) {
                              for (const auto& [key, row] : ctx.scan_rows(table, {}, {}, SIZE_MAX))
                                visit(row);
                            });
}

scopes::output_work work_under(const std::vector<scope_hold>& holds,
                               const scopes::order_reports& reports, context& ctx) {
  scopes::output_work out;
  const auto zone = plant_time_zone(ctx);
  for (const auto& standing : holds)
    for (const auto& given : standing.scopes)
      if (scopes::asks_orders(given))
        add_work(out, {given, std::string(ctx.plant()), zone}, reports);
  return out;
}

bool says_something(const work_row& row) { return !row.work.empty() || !row.unreported.empty(); }

bool may_change_work(const po::EventUnion& event) {
  return event.AsOperationConfirmed() || event.AsProductProduced() || event.AsMovementReversed() ||
         event.AsMovementRefused() || event.AsConfirmationCancelled() ||
         event.AsTechnicallyCompleted() || event.AsConsumptionReported() ||
         event.AsComponentConsumed();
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
  const auto is_output = [](const po::EventUnion& event) { return event.AsProductProduced(); };
  if ((!state.outputs.empty() || std::ranges::any_of(d.events, is_output)) &&
      std::ranges::any_of(d.events, may_change_work) && !holds_asking(ctx).empty())
    d.continue_with(tell_work_task, {}, Lane::hold);
  return d;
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
