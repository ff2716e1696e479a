// A work center's decisions. It is down as long as one downtime is open; when the last one ends,
// the releases that wait for it look again. Maintenance orders bring a planned downtime with them.
#include "actors/maintenance/work_center.hpp"

#include <algorithm>
#include <array>
#include <optional>

#include "actors/common/by_whom.hpp"
#include "actors/common/waiters.hpp"
#include "actors/inventory/stock.hpp"
#include "actors/policy/keep_owned.hpp"
#include "actors/policy/rules.hpp"
#include "actors/policy/wrong_times.hpp"
#include "cluster/feature_level.hpp"
#include "schemas/masterdata/master_data_sync_kind.hpp"

namespace millrace::actors {

namespace {

using namespace millrace::work_center;  // the kind's own tables; this file has no others
using made = decision<schema>;

/// A further downtime is parked until one ends, and the work center is down meanwhile.
std::size_t downs_max(const context& ctx) {
  return in_force(ctx, feature::plant_data) ? 2'000 : 100;
}

std::string downs_full(const context& ctx) {
  return "At most " + std::to_string(downs_max(ctx)) + " downtimes are open at once.";
}

/// The system that a report is of: maintenance where the sender speaks for both.
System reporter(const context& ctx) {
  return ctx.from().speaks_for(System::cmms) ? System::cmms : System::mes;
}

const DownT* find_down(const std::vector<DownT>& downs, std::string_view downtime) {
  const auto at =
      std::ranges::find_if(downs, [&](const auto& d) { return d.downtime == downtime; });
  return at == downs.end() ? nullptr : &*at;
}

const MaintenanceT* find_maintenance(const std::vector<MaintenanceT>& open,
                                     std::string_view order) {
  const auto at = std::ranges::find_if(open, [&](const auto& m) { return m.order == order; });
  return at == open.end() ? nullptr : &*at;
}

/// Told once, when the last open downtime ends.
void tell_waiters(made& d, const StateT& state) {
  if (state.downs.size() <= 1) actors::tell_waiters(d, state, "work center", WaitersToldT());
}

void come_up(made& d, const StateT& state, const DownT& down, timestamp at, context& ctx) {
  CameUpT event;
  event.downtime = down.downtime;
  event.at = at;
  const auto since = std::min(at, latest_time(ctx, down.since));
  event.seconds = static_cast<std::uint64_t>((at.micros() - since.micros()) / 1'000'000);
  event.planned = down.planned;
  event.by = by_whom(ctx);
  d.emit(std::move(event));
  tell_waiters(d, state);
}

void go_down(made& d, DownT down, context& ctx) {
  WentDownT event;
  event.down = std::make_unique<DownT>(std::move(down));
  event.by = by_whom(ctx);
  d.emit(std::move(event));
}

using field = definition_field<DefineT>;
constexpr std::array fields{
    field{"name", [](auto& to, const auto& from) { to.name = from.name; }},
    field{"area", [](auto& to, const auto& from) { to.area = from.area; }},
    field{"erp_id", [](auto& to, const auto& from) { to.erp_id = from.erp_id; }},
    field{"mes_id", [](auto& to, const auto& from) { to.mes_id = from.mes_id; }},
    field{"cmms_id", [](auto& to, const auto& from) { to.cmms_id = from.cmms_id; }}};

/// At the enterprise: the plants that need the work center get what has just been decided.
void tell_sync(made& d, const context& ctx) {
  if (ctx.plant() != enterprise_plant) return;
  master_data_sync::ChangedT changed;
  changed.version = ctx.sequence() + d.events.size();
  d.tell<master_data_sync::schema>("work_center~" + std::string(ctx.id()), changed);
}

made define(const StateT& state, DefineT c, context& ctx) {
  DefineT is;
  is.name = state.name;
  is.area = state.area;
  is.erp_id = state.erp_id;
  is.mes_id = state.mes_id;
  is.cmms_id = state.cmms_id;
  if (auto no = keep_owned<schema>(ctx, fields, is, c)) return std::move(*no);
  const bool local = c.local || state.local;  // until it is adopted
  const bool masters = state.name == c.name && state.area == c.area && state.erp_id == c.erp_id;
  if (state.master_version != 0 && !masters)
    return made::refuse(Refusal::from_master, "Send it to " + std::string(enterprise_plant) +
                                                  ": this plant has a copy of the work center.");
  made d;
  const bool same = ctx.sequence() != 0 && masters && state.mes_id == c.mes_id &&
                    state.cmms_id == c.cmms_id && state.local == local;
  if (same) return d;
  DefinedT event;
  event.name = c.name;
  event.area = c.area;
  event.erp_id = c.erp_id;
  event.mes_id = c.mes_id;
  event.cmms_id = c.cmms_id;
  event.local = local;
  d.emit(std::move(event));
  tell_sync(d, ctx);
  return d;
}

made take_master(const StateT& state, const TakeMasterT& c) {
  if (state.local)
    return made::refuse(Refusal::local, "The plant has defined it itself: adopt it first.");
  made d;
  if (c.version <= state.master_version) return d;
  MasterTakenT event;
  event.version = c.version;
  event.before = state.master_version;
  event.name = c.name;
  event.area = c.area;
  event.erp_id = c.erp_id;
  d.emit(std::move(event));
  return d;
}

made adopt(const StateT& state) {
  made d;
  if (state.local) d.emit(AdoptedT());
  return d;
}

made report_down(const StateT& state, const ReportDownT& c, context& ctx) {
  const auto began = c.occurred_at.given() ? c.occurred_at : ctx.now();
  if (const auto row = ctx.row<DowntimeRowT>("downtimes", c.downtime)) {
    const bool same = row->reason == c.reason && row->planned == c.planned &&
                      row->expected_until == c.expected_until &&
                      (!c.occurred_at.given() || row->began == c.occurred_at);
    if (same) return {};
    return made::refuse(Refusal::downtime_differs,
                        "Downtime " + c.downtime + " was reported before with another content.");
  }
  if (state.downs.size() >= downs_max(ctx)) return made::park(Refusal::downs_full, downs_full(ctx));
  made d;
  DownT down;
  down.downtime = c.downtime;
  down.reason = c.reason;
  down.planned = c.planned;
  down.system = reporter(ctx);
  down.since = began;
  down.expected_until = c.expected_until;
  go_down(d, std::move(down), ctx);
  return d;
}

/// Why this sender may not end or take back what that system reported.
std::optional<made> not_theirs(System system, const std::string& downtime, context& ctx) {
  if (ctx.from().speaks_for(system)) return std::nullopt;
  return made::refuse_with("command.not_owner", "Downtime " + downtime + " belongs to the " +
                                                    std::string(system_name(system)) +
                                                    ", which reported it.");
}

made report_up(const StateT& state, const ReportUpT& c, context& ctx) {
  const auto* down = find_down(state.downs, c.downtime);
  if (down == nullptr) {
    if (ctx.has_row("downtimes", c.downtime)) return {};  // over already
    return made::park(Refusal::downtime_unknown, "Downtime " + c.downtime + " is not known yet.");
  }
  if (auto why = not_theirs(down->system, c.downtime, ctx)) return std::move(*why);
  if (!down->maintenance.empty())
    return made::refuse(Refusal::belongs_to_maintenance,
                        "Complete maintenance order " + down->maintenance + " instead.");
  const auto at = c.occurred_at.given() ? c.occurred_at : ctx.now();
  if (certainly_before(ctx, at, down->since))
    return made::refuse(Refusal::times_invalid,
                        "The downtime began " + down->since.to_string() + ", after that.");
  made d;
  come_up(d, state, *down, at, ctx);
  return d;
}

made reverse(const StateT& state, const ReverseDowntimeT& c, context& ctx) {
  const auto row = ctx.row<DowntimeRowT>("downtimes", c.downtime);
  if (!row)
    return made::park(Refusal::downtime_unknown, "Downtime " + c.downtime + " is not known yet.");
  if (row->reversed) return {};
  if (auto why = not_theirs(row->system, c.downtime, ctx)) return std::move(*why);
  if (!row->maintenance.empty())
    return made::refuse(Refusal::belongs_to_maintenance,
                        "It is part of maintenance order " + row->maintenance + '.');
  made d;
  DowntimeReversedT event;
  event.downtime = c.downtime;
  event.reason = c.reason;
  event.seconds = row->seconds;
  event.planned = row->planned;
  event.was_open = find_down(state.downs, c.downtime) != nullptr;
  event.by = by_whom(ctx);
  const bool open = event.was_open;
  d.emit(std::move(event));
  if (open) tell_waiters(d, state);
  return d;
}

made plan(const StateT& state, const PlanMaintenanceT& c, context& ctx) {
  if (find_maintenance(state.maintenance, c.order) != nullptr ||
      ctx.has_row("maintenance", c.order) || ctx.has_row("downtimes", c.order))
    return made::refuse(Refusal::maintenance_exists, "Maintenance order " + c.order + " exists.");
  if (c.start.given() && c.end.given() && c.end < c.start)
    return made::refuse(Refusal::times_invalid, "The maintenance would end before it begins.");
  if (state.maintenance.size() >= work_center::maintenance_in_state_max &&
      !in_force(ctx, feature::plant_data))
    return made::refuse(Refusal::maintenance_full, "At most 200 maintenance orders are open.");
  made d;
  MaintenancePlannedT event;
  event.maintenance = std::make_unique<MaintenanceT>();
  event.maintenance->order = c.order;
  event.maintenance->description = c.description;
  event.maintenance->start = c.start;
  event.maintenance->end = c.end;
  d.emit(std::move(event));
  return d;
}

/// The open order of that id when it is in that status; else the refusal.
std::optional<MaintenanceT> expect(const StateT& state, const std::string& order,
                                   MaintenanceStatus status, made& refusal, context& ctx) {
  const auto* found = find_maintenance(state.maintenance, order);
  const auto row = ctx.row<MaintenanceRowT>("maintenance", order);
  if (row && row->maintenance && row->maintenance->status <= MaintenanceStatus::in_progress)
    found = row->maintenance.get();
  if (found == nullptr)
    refusal =
        made::refuse(Refusal::maintenance_unknown, "No maintenance order " + order + " is open.");
  else if (found->status != status)
    refusal = made::refuse(
        Refusal::maintenance_status,
        "Maintenance order " + order + " is " + EnumNameMaintenanceStatus(found->status) + '.');
  return found != nullptr && found->status == status ? std::optional(*found) : std::nullopt;
}

made start(const StateT& state, const StartMaintenanceT& c, context& ctx) {
  made d;
  const auto order = expect(state, c.order, MaintenanceStatus::planned, d, ctx);
  if (!order) return d;
  if (state.downs.size() >= downs_max(ctx))
    return made::refuse(Refusal::downs_full, downs_full(ctx));
  if (ctx.has_row("downtimes", c.order))
    return made::refuse(Refusal::downtime_differs, "A downtime has the id " + c.order + '.');
  MaintenanceStartedT event;
  event.order = c.order;
  d.emit(std::move(event));
  DownT down;
  down.downtime = c.order;
  down.reason = order->description;
  down.planned = true;
  down.system = System::cmms;
  down.since = c.occurred_at.given() ? c.occurred_at : ctx.now();
  down.expected_until = order->end;
  down.maintenance = c.order;
  go_down(d, std::move(down), ctx);
  return d;
}

made complete(const StateT& state, const CompleteMaintenanceT& c, context& ctx) {
  made d;
  if (!expect(state, c.order, MaintenanceStatus::in_progress, d, ctx)) return d;
  const auto* down = find_down(state.downs, c.order);
  const auto at = c.occurred_at.given() ? c.occurred_at : ctx.now();
  if (down != nullptr && certainly_before(ctx, at, down->since))
    return made::refuse(Refusal::times_invalid,
                        "The maintenance began " + down->since.to_string() + ", after that.");
  MaintenanceCompletedT event;
  event.order = c.order;
  event.result = c.result;
  d.emit(std::move(event));
  if (down != nullptr) come_up(d, state, *down, at, ctx);
  return d;
}

made cancel(const StateT& state, const CancelMaintenanceT& c, context& ctx) {
  made d;
  if (!expect(state, c.order, MaintenanceStatus::planned, d, ctx)) return d;
  MaintenanceCancelledT event;
  event.order = c.order;
  event.reason = c.reason;
  d.emit(std::move(event));
  return d;
}

made await_change(const StateT& state, const AwaitChangeT& c) {
  made d;
  if (state.life == Life::available) {  // it came back while the release was parking
    order_release::RecheckT recheck;
    recheck.cause = "work center";
    d.tell<order_release::schema>(c.process, recheck, Lane::release);
    return d;
  }
  if (waits(state, c.process) || is_full_of_waiters(state)) return d;
  WaiterAddedT event;
  event.process = c.process;
  d.emit(std::move(event));
  return d;
}

}  // namespace

decision<work_center::schema> work_center::decide(const schema::state& state,
                                                  const schema::command& command, context& ctx) {
  switch (command.type) {
    case Command::Define:
      return define(state, *command.AsDefine(), ctx);
    case Command::ReportDown:
      return report_down(state, *command.AsReportDown(), ctx);
    case Command::ReportUp:
      return report_up(state, *command.AsReportUp(), ctx);
    case Command::ReverseDowntime:
      return reverse(state, *command.AsReverseDowntime(), ctx);
    case Command::PlanMaintenance:
      return plan(state, *command.AsPlanMaintenance(), ctx);
    case Command::StartMaintenance:
      return start(state, *command.AsStartMaintenance(), ctx);
    case Command::CompleteMaintenance:
      return complete(state, *command.AsCompleteMaintenance(), ctx);
    case Command::CancelMaintenance:
      return cancel(state, *command.AsCancelMaintenance(), ctx);
    case Command::AwaitChange:
      return await_change(state, *command.AsAwaitChange());
    case Command::TakeMaster:
      return take_master(state, *command.AsTakeMaster());
    case Command::Adopt:
      return adopt(state);
    case Command::NONE:
      break;
  }
  return made::fault("a command without a type");
}

}  // namespace millrace::actors
