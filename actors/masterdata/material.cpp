// A material's decisions: definitions by revision, inspection plans, conversions, and who waits for
// its stock. Whatever may let a waiting release go on (stock, plan, revision) tells the waiters
// once.
#include "actors/masterdata/material.hpp"

#include <algorithm>
#include <memory>

#include "actors/common/custom_fields.hpp"
#include "actors/common/duration.hpp"
#include "actors/common/paging.hpp"
#include "actors/common/waiters.hpp"
#include "actors/masterdata/material_master.hpp"
#include "actors/masterdata/material_owners.hpp"
#include "actors/masterdata/material_rows.hpp"
#include "actors/policy/rules.hpp"
#include "cluster/feature_level.hpp"

namespace millrace::actors {

namespace {

using namespace millrace::material;  // the kind's own tables; this file has no others
using made = decision<schema>;

constexpr std::size_t revisions_max = 1'000;
constexpr std::size_t revisions_max_level_2 = 32;
constexpr std::size_t state_pages_max =
    20;  // of routing and component lines; then revisions are archived

/// A new material has no lots from below feature level 3.
bool starts_indexed(const StateT& state, const context& ctx) {
  return state.base_unit.empty() && in_force(ctx, feature::plant_data);
}

std::unique_ptr<decimal> copy(const std::unique_ptr<decimal>& value) {
  return value ? std::make_unique<decimal>(*value) : nullptr;
}

/// `batch`: the lot whose stock changed, if it was that.
void tell_waiters(made& d, const StateT& state, std::string_view batch, std::string_view cause) {
  WaitersToldT told;
  told.batch = batch;
  actors::tell_waiters(d, state, cause, std::move(told));
}

std::optional<made> check_routing(const DefineT& c) {
  for (std::size_t i = 0; i < c.routing.size(); ++i) {
    const auto& step = c.routing[i];
    for (std::size_t j = 0; j < i; ++j)
      if (c.routing[j].operation == step.operation)
        return made::refuse(Refusal::operation_twice,
                            "Operation " + step.operation + " appears twice.");
    for (const auto* time : {&step.setup_time, &step.machine_time, &step.labour_time})
      if (!duration_seconds(*time))
        return made::refuse(Refusal::duration_invalid,
                            "\"" + *time + "\" is not an ISO 8601 duration.");
  }
  return std::nullopt;
}

std::optional<made> check_components(const DefineT& c, const context& ctx) {
  const auto own_id = ctx.id();
  for (const auto& component : c.components) {
    if (!component.batch.empty())
      return made::refuse_with("request.invalid", "Only an order's component can name a batch.");
    if (!component.location.empty() && !in_force(ctx, feature::corrections))
      return made::refuse_with("command.unknown",
                               "Finish the cluster upgrade before giving a component a location.");
    if (component.material == own_id)
      return made::refuse(Refusal::component_itself, "The material cannot go into itself.");
    if (component.operation.empty()) continue;
    const bool known = std::ranges::any_of(
        c.routing, [&](const auto& step) { return step.operation == component.operation; });
    if (!known && !c.routing.empty())
      return made::refuse(Refusal::component_operation,
                          "Component " + component.material + " names operation " +
                              component.operation + ", which the routing does not have.");
  }
  return std::nullopt;
}

std::optional<made> check_conversions(const std::vector<ConversionT>& conversions) {
  for (const auto& one : conversions)
    if (one.numerator <= 0 || one.denominator <= 0)
      return made::refuse(Refusal::conversion_invalid,
                          "The factors of " + one.unit + " must be positive.");
  return std::nullopt;
}

RevisionT revision_of(const DefineT& c, timestamp now) {
  RevisionT out;
  out.revision = c.revision;
  out.routing = c.routing;
  out.components = c.components;
  out.base_quantity = c.base_quantity.is_zero() ? decimal::from_units(1) : c.base_quantity;
  out.effective_from = c.effective_from;
  out.effective_to = c.effective_to;
  out.defined_at = now;
  return out;
}

made define(const StateT& state, const DefineT& asked, context& ctx) {
  auto c = asked;
  if (auto kept =
          c.keep_structure ? materials::whole_revision(state, c.revision, ctx) : std::nullopt) {
    c.routing = std::move(kept->routing);
    c.components = std::move(kept->components);
    c.base_quantity = kept->base_quantity;
    c.effective_from = kept->effective_from;
    c.effective_to = kept->effective_to;
  }
  if (!in_force(ctx, feature::subscriptions))  // older nodes would scale these times wrongly
    for (auto& step : c.routing)
      if (std::exchange(step.times_for, nullptr)) step.machine_time = step.labour_time = "";
  if (auto no = materials::keep_owned(state, c, ctx)) return std::move(*no);
  if (ctx.sequence() != 0 && !state.removed && state.base_unit != c.base_unit)
    return made::refuse(Refusal::base_unit_fixed,
                        "The base unit is " + state.base_unit + " and stock is kept in it.");
  const bool known =
      std::ranges::any_of(state.revisions, [&](const auto& r) { return r.revision == c.revision; });
  const bool archives = in_force(ctx, feature::plant_data);
  const auto limit = archives ? revisions_max : revisions_max_level_2;
  if (!known && state.revisions.size() >= limit)
    return made::refuse(Refusal::revisions_full,
                        "At most " + std::to_string(limit) + " revisions are kept.");
  if (auto bad = check_routing(c)) return std::move(*bad);
  if (auto bad = check_components(c, ctx)) return std::move(*bad);
  if (auto bad = check_conversions(c.conversions)) return std::move(*bad);
  made d;
  DefinedT event;
  event.revision = std::make_unique<RevisionT>(revision_of(c, ctx.now()));
  event.base_unit = c.base_unit;
  event.description = c.description;
  event.batch_managed = c.batch_managed;
  event.serial_managed = c.serial_managed;
  event.shelf_life_days = c.shelf_life_days;
  event.over_delivery_percent = copy(c.over_delivery_percent);
  event.under_delivery_percent = copy(c.under_delivery_percent);
  event.conversions = c.conversions;
  event.inspection_required = c.inspection_required;
  event.group = c.group;
  event.erp_id = c.erp_id;
  event.local = c.local || state.local;  // until it is adopted
  event.lots_indexed = starts_indexed(state, ctx);
  event.archive_others =
      archives && !state.revisions.empty() &&
      materials::line_count(state.revisions) + c.routing.size() + c.components.size() >
          state_pages_max * page_size(ctx);
  d.emit(std::move(event));
  tell_waiters(d, state, {}, "revision");
  return d;
}

/// The sender has checked that only imported lots use the material.
made follow_history(const StateT& state, const RecordPastT& c, context& ctx) {
  if (!in_force(ctx, feature::history_undo))
    return made::refuse_with("command.unknown",
                             "This needs feature level 6. Finish the cluster upgrade first.");
  made d;
  if (c.base_unit.empty() && state.from_history) d.emit(RemovedT());
  if (c.base_unit.empty() || !(state.from_history || state.base_unit.empty())) return d;
  DefineT first;
  first.revision = "1";
  DefinedT event;
  event.revision = std::make_unique<RevisionT>(revision_of(first, ctx.now()));
  event.base_unit = c.base_unit;
  event.description = c.description;
  event.batch_managed = c.batch_managed;
  event.shelf_life_days = c.shelf_life_days;
  event.lots_indexed = starts_indexed(state, ctx);
  event.from_history = ctx.plant() != enterprise_plant;  // other plants copy a master
  d.emit(std::move(event));
  materials::tell_sync(d, ctx);
  tell_waiters(d, state, {}, "revision");
  return d;
}

/// Once anyone else has written to a material, no import changes it.
void note_author(StateT& state, const EventUnion& event) {
  if (event.AsWaiterAdded() || event.AsWaitersTold() || event.AsLotsIndexed() ||
      event.AsRevisionRequested() || event.AsRevisionArchived())
    return;
  state.from_history = event.AsDefined() != nullptr && event.AsDefined()->from_history;
  if (event.AsDefined() || event.AsMasterTaken()) state.removed = false;
}

void forget_definition(StateT& state) {
  state.removed = true;
  state.base_unit = state.revision = state.description = "";
  state.revisions.clear();
}

made set_inspection_plan(const StateT& state, const SetInspectionPlanT& c, context& ctx) {
  if (state.obsolete) return made::refuse(Refusal::obsolete, "The material is obsolete.");
  if (c.characteristics.empty())
    return made::refuse(Refusal::plan_empty, "The plan measures nothing.");
  for (const auto& one : c.characteristics) {
    if (one.lower && one.upper && *one.lower > *one.upper)
      return made::refuse(Refusal::limits_invalid,
                          "The lower limit of " + one.name + " is above its upper limit.");
    if (one.target &&
        ((one.lower && *one.target < *one.lower) || (one.upper && *one.target > *one.upper)))
      return made::refuse(Refusal::limits_invalid,
                          "The target of " + one.name + " is outside its limits.");
  }
  if (!c.material_revision.empty() && find_revision(state, c.material_revision) == nullptr)
    return made::refuse(Refusal::revision_unknown,
                        "Revision " + c.material_revision + " is not defined.");
  made d;
  InspectionPlanSetT event;
  event.plan = std::make_unique<InspectionPlanT>();
  event.plan->plan = c.plan;
  event.plan->revision = c.revision;
  event.plan->material_revision = c.material_revision;
  event.plan->characteristics = c.characteristics;
  event.plan->effective_from = c.effective_from.given() ? c.effective_from : ctx.now();
  event.plan->effective_to = c.effective_to;
  event.plan->sample_size = c.sample_size;
  d.emit(std::move(event));
  tell_waiters(d, state, {}, "inspection plan");
  return d;
}

made withdraw_plan(const StateT& state, const WithdrawInspectionPlanT& c) {
  const bool known =
      std::ranges::any_of(state.plans, [&](const auto& p) { return p.plan == c.plan; });
  if (!known) return made::refuse(Refusal::plan_unknown, "There is no plan " + c.plan + ".");
  made d;
  InspectionPlanWithdrawnT event;
  event.plan = c.plan;
  event.reason = c.reason;
  d.emit(std::move(event));
  tell_waiters(d, state, {}, "inspection plan");
  return d;
}

made set_conversions(const StateT& state, const SetConversionsT& c, context& ctx) {
  if (auto no = materials::foreign_write(ctx, "conversions")) return std::move(*no);
  if (auto bad = check_conversions(c.conversions)) return std::move(*bad);
  made d;
  ConversionsSetT event;
  event.conversions = c.conversions;
  d.emit(std::move(event));
  tell_waiters(d, state, {}, "conversions");
  return d;
}

made retire_revision(const StateT& state, const RetireRevisionT& c, context& ctx) {
  if (auto no = materials::foreign_write(ctx, "revision")) return std::move(*no);
  if (find_revision(state, c.revision) == nullptr || c.revision.empty())
    return made::refuse(Refusal::revision_unknown, "Revision " + c.revision + " is not defined.");
  if (c.revision == state.revision)
    return made::refuse(Refusal::revision_current, "Define the revision that replaces it first.");
  made d;
  RevisionRetiredT event;
  event.revision = c.revision;
  d.emit(std::move(event));
  return d;
}

made set_plant_data(const StateT& state, const SetPlantDataT& c, context& ctx) {
  made d;
  if (state.location == c.location) return d;
  if (auto no = materials::foreign_write(ctx, "location")) return std::move(*no);
  PlantDataSetT event;
  event.location = c.location;
  d.emit(std::move(event));
  return d;
}

made mark_obsolete(const StateT& state, const MarkObsoleteT& c) {
  if (state.obsolete) return made::refuse(Refusal::obsolete, "The material is obsolete already.");
  made d;
  MarkedObsoleteT event;
  event.reason = c.reason;
  d.emit(std::move(event));
  tell_waiters(d, state, {}, "obsolete");
  return d;
}

made await_change(const StateT& state, const AwaitChangeT& c) {
  made d;
  if (waits(state, c.process)) return d;
  if (is_full_of_waiters(state))
    return made::refuse(Refusal::waiters_full,
                        "The waiting process has its own timer to come back by.");
  WaiterAddedT event;
  event.process = c.process;
  d.emit(std::move(event));
  return d;
}

made stock_changed(const StateT& state, const StockChangedT& c, context& ctx) {
  if (c.index_lots) return materials::start_indexing(state, ctx);
  made d;
  tell_waiters(d, state, c.batch, "stock");
  return d;
}

void drop_revision(StateT& state, const std::string& name, evolution& evo) {
  const auto found = std::ranges::find(state.revisions, name, &RevisionT::revision);
  if (found == state.revisions.end()) return;
  if (found->archived) evo.erase_row(archived_revisions, name);
  state.revisions.erase(found);
}

result<void> take_archived(const RevisionArchivedT& e, evolution& evo) {
  if (!e.revision) return error{"kind.fault", "RevisionArchived without a revision"};
  auto revision = *e.revision;
  materials::archive(revision, evo);
  return {};
}

void take_definition(StateT& state, const DefinedT& e, evolution& evo) {
  state.base_unit = e.base_unit;
  state.revision = e.revision->revision;
  state.description = e.description;
  state.batch_managed = e.batch_managed;
  state.serial_managed = e.serial_managed;
  state.shelf_life_days = e.shelf_life_days;
  state.over_delivery_percent = copy(e.over_delivery_percent);
  state.under_delivery_percent = copy(e.under_delivery_percent);
  if (!e.conversions.empty()) state.conversions = e.conversions;
  state.inspection_required = e.inspection_required;
  state.group = e.group;
  state.erp_id = e.erp_id;
  state.local = e.local;
  state.obsolete = false;
  state.lots_indexed |= e.lots_indexed;
  drop_revision(state, e.revision->revision, evo);
  if (e.archive_others)
    for (auto& one : state.revisions) materials::archive(one, evo);
  state.revisions.push_back(*e.revision);
}

/// What the master owns: refused at a copy, told to the plants by the master.
std::optional<made> decide_on_master(const StateT& state, const CommandUnion& command,
                                     context& ctx) {
  switch (command.type) {
    case Command::Define:
      return with_fields_set<FieldsSetT>(state.custom_fields, command.AsDefine()->custom_fields,
                                         ctx,
                                         [&] { return define(state, *command.AsDefine(), ctx); });
    case Command::SetFields:
      return with_fields_set<FieldsSetT>(state.custom_fields, command.AsSetFields()->custom_fields,
                                         ctx, [] { return made(); });
    case Command::SetInspectionPlan:
      return set_inspection_plan(state, *command.AsSetInspectionPlan(), ctx);
    case Command::WithdrawInspectionPlan:
      return withdraw_plan(state, *command.AsWithdrawInspectionPlan());
    case Command::SetConversions:
      return set_conversions(state, *command.AsSetConversions(), ctx);
    case Command::RetireRevision:
      return retire_revision(state, *command.AsRetireRevision(), ctx);
    case Command::MarkObsolete:
      return mark_obsolete(state, *command.AsMarkObsolete());
    case Command::SetPlantData:
    case Command::AwaitChange:
    case Command::StockChanged:
    case Command::TakeMaster:
    case Command::Adopt:
    case Command::NoteSerials:
    case Command::ClaimUnits:
    case Command::RecordPast:
    case Command::NONE:
      break;
  }
  return std::nullopt;
}

made take_master(const StateT& state, const TakeMasterT& c, context& ctx) {
  auto taken = materials::take_master(state, c);
  if (taken.events.empty()) return taken;
  made d;
  if (materials::fetch_archived(d, state, c, ctx)) return d;
  taken.events.front().AsMasterTaken()->lots_indexed = starts_indexed(state, ctx);
  d.events.push_back(std::move(taken.events.front()));
  index_fields(d, state.custom_fields, c.master->custom_fields, ctx);
  tell_waiters(d, state, {}, "master");
  return d;
}

}  // namespace

decision<material::schema> material::decide(const schema::state& state,
                                            const schema::command& command, context& ctx) {
  if (state.removed && !ctx.from().is_actor && !command.AsDefine() && !command.AsRecordPast())
    return made::refuse_with("actor.unknown", "There is no material/" + std::string(ctx.id()));
  if (auto decided = decide_on_master(state, command, ctx)) {
    if (auto no = materials::masters_business(state, ctx)) return std::move(*no);
    materials::tell_sync(*decided, ctx);
    return std::move(*decided);
  }
  switch (command.type) {
    case Command::SetPlantData:
      return set_plant_data(state, *command.AsSetPlantData(), ctx);
    case Command::AwaitChange:
      return await_change(state, *command.AsAwaitChange());
    case Command::StockChanged:
      return stock_changed(state, *command.AsStockChanged(), ctx);
    case Command::TakeMaster:
      return take_master(state, *command.AsTakeMaster(), ctx);
    case Command::Adopt:
      return materials::adopt(state);
    case Command::NoteSerials:
      return materials::note_serials(*command.AsNoteSerials(), ctx);
    case Command::ClaimUnits:
      return materials::claim_units(*command.AsClaimUnits(), ctx);
    case Command::RecordPast:
      return follow_history(state, *command.AsRecordPast(), ctx);
    case Command::Define:
    case Command::SetFields:
    case Command::SetInspectionPlan:
    case Command::WithdrawInspectionPlan:
    case Command::SetConversions:
    case Command::RetireRevision:
    case Command::MarkObsolete:
    case Command::NONE:
      break;
  }
  return made::fault("a command without a type");
}

decision<material::schema> material::on_answer(const schema::state&, const answer& a,
                                               context& ctx) {
  return materials::index_lots(a, ctx);
}

result<void> material::evolve(schema::state& state, const schema::event& event, evolution& evo) {
  note_author(state, event);
  switch (event.type) {
    case Event::Removed:
      forget_definition(state);
      return {};
    case Event::MasterTaken:
      if (!event.AsMasterTaken()->master)
        return error{"kind.fault", "MasterTaken without a master"};
      materials::follow_archive(state, *event.AsMasterTaken()->master, evo);
      materials::apply_master(state, *event.AsMasterTaken());
      return {};
    case Event::Adopted:
      state.local = false;
      return {};
    case Event::SerialsNoted:
      materials::serials_noted(*event.AsSerialsNoted(), evo);
      if (state.lots_indexed) state.tracking = "serial";
      return {};
    case Event::Defined:
      if (!event.AsDefined()->revision) return error{"kind.fault", "Defined without a revision"};
      take_definition(state, *event.AsDefined(), evo);
      return {};
    case Event::InspectionPlanSet: {
      const auto* plan = event.AsInspectionPlanSet()->plan.get();
      if (plan == nullptr) return error{"kind.fault", "InspectionPlanSet without a plan"};
      std::erase_if(state.plans, [&](const auto& p) {
        return p.plan == plan->plan && p.material_revision == plan->material_revision;
      });
      state.plans.push_back(*plan);
      return {};
    }
    case Event::InspectionPlanWithdrawn:
      std::erase_if(state.plans, [&](const auto& p) {
        return p.plan == event.AsInspectionPlanWithdrawn()->plan;
      });
      return {};
    case Event::ConversionsSet:
      state.conversions = event.AsConversionsSet()->conversions;
      return {};
    case Event::RevisionRetired:
      drop_revision(state, event.AsRevisionRetired()->revision, evo);
      return {};
    case Event::PlantDataSet:
      state.location = event.AsPlantDataSet()->location;
      return {};
    case Event::FieldsSet:
      state.custom_fields = event.AsFieldsSet()->custom_fields;
      return {};
    case Event::MarkedObsolete:
      state.obsolete = true;
      return {};
    case Event::WaiterAdded:
      state.waiters.push_back(event.AsWaiterAdded()->process);
      return {};
    case Event::WaitersTold:
      state.waiters.clear();
      return {};
    case Event::RevisionRequested:
      return {};
    case Event::RevisionArchived:
      return take_archived(*event.AsRevisionArchived(), evo);
    case Event::LotsIndexed:
      state.lots_indexed = event.AsLotsIndexed()->finished;
      state.indexing = !state.lots_indexed;
      return {};
    case Event::NONE:
      break;
  }
  return error{"kind.fault", "an event without a type"};
}

}  // namespace millrace::actors
