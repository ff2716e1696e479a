// Decisions of a supplier's master (status, quality events, plants that it delivers to) and of a
// plant's copy (receipts, the master's data, who waits for it).
#include "actors/masterdata/supplier.hpp"

#include <algorithm>
#include <array>

#include "actors/common/acted_before.hpp"
#include "actors/common/custom_fields.hpp"
#include "actors/common/waiters.hpp"
#include "actors/masterdata/scope_search.hpp"
#include "actors/masterdata/supplier_parts.hpp"
#include "actors/policy/keep_owned.hpp"
#include "cluster/feature_level.hpp"
#include "cluster/lookups.hpp"
#include "schemas/masterdata/master_data_sync_kind.hpp"
#include "schemas/quality/supplier_containment_kind.hpp"
#include "schemas/text.hpp"

namespace millrace::actors {

namespace suppliers {
namespace {

std::optional<made> not_master(const step& s) {
  if (s.ctx.plant() == enterprise_plant) return std::nullopt;
  return made::refuse(sp::Refusal::not_master, "Send it to " + std::string(enterprise_plant) +
                                                   "/supplier/" + std::string(s.ctx.id()) +
                                                   ": plants have copies of its data.");
}

void publish(step& s, const std::string& plant) {
  sp::TakeMasterT copy;
  copy.version = s.next.version;
  copy.status = s.next.status;
  copy.name = s.next.name;
  copy.erp_id = s.next.erp_id;
  copy.reason = s.next.reason;
  copy.since = s.next.since;
  copy.by = s.next.by;
  copy.custom_fields = s.next.custom_fields;
  s.d.tell<sp::schema>(s.ctx.id(), copy, Lane::release, plant);
}

/// The master as the command leaves it, told to every plant. What the supplier is called stays
/// where `told` says nothing.
made change(step& s, sp::StatusSetT event, const sp::DescribeT& told, field_list fields) {
  index_fields(s.d, s.next.custom_fields, fields, s.ctx);
  event.custom_fields = std::move(fields);
  event.name = told.name.empty() ? s.next.name : told.name;
  event.erp_id = told.erp_id.empty() ? s.next.erp_id : told.erp_id;
  event.version = s.next.version + 1;
  s.emit(std::move(event));
  for (const auto& plant : s.next.plants) publish(s, plant);
  return s.done();
}

bool is_news(const sp::StateT& state, const sp::DescribeT& told) {
  return (!told.name.empty() && told.name != state.name) ||
         (!told.erp_id.empty() && told.erp_id != state.erp_id);
}

/// The refusal when one of the names that are said belongs to another system.
std::optional<made> not_its_names(step& s, sp::DescribeT told) {
  using field = definition_field<sp::DescribeT>;
  constexpr std::array fields{
      field{"name", [](auto& to, const auto& from) { to.name = from.name; }},
      field{"erp_id", [](auto& to, const auto& from) { to.erp_id = from.erp_id; }}};
  sp::DescribeT is;
  is.name = s.next.name;
  is.erp_id = s.next.erp_id;
  return keep_owned<sp::schema>(s.ctx, fields, is, told);
}

made set_status(step& s, sp::Status status, const std::string& reason, const std::string& person,
                const sp::DescribeT& told = {}) {
  if (auto no = foreign_write<sp::schema>(s.ctx, "status")) return std::move(*no);
  if (auto no = not_its_names(s, told)) return std::move(*no);
  if (s.next.status == status && !is_news(s.next, told))
    return made::refuse(sp::Refusal::status_same,
                        "The supplier is " + std::string(sp::EnumNameStatus(status)) + " already.");
  sp::StatusSetT event;
  event.status = status;
  event.reason = reason;
  event.by = who_of(s.ctx, person);
  event.since = s.next.status == status ? s.next.since : s.ctx.now();
  return change(s, std::move(event), told, s.next.custom_fields);
}

made approve(step& s, const sp::ApproveT& c) {
  if (auto no = not_master(s)) return std::move(*no);
  sp::DescribeT told;
  told.name = c.name;
  told.erp_id = c.erp_id;
  return set_status(s, sp::Status::approved, c.reason, c.person, told);
}

made describe(step& s, const sp::DescribeT& c) {
  if (auto no = not_master(s)) return std::move(*no);
  if (auto no = not_its_names(s, c)) return std::move(*no);
  auto fields = with_fields(s.next.custom_fields, c.custom_fields, s.ctx);
  if (!fields) return made::refuse_with(fields.error().code, fields.error().detail);
  if (!is_news(s.next, c) && are_same_fields(*fields, s.next.custom_fields)) return s.done();
  sp::StatusSetT event;  // the status as it is
  event.status = s.next.status;
  event.reason = s.next.reason;
  event.by = s.next.by;
  event.since = s.next.since;
  return change(s, std::move(event), c, *std::move(fields));
}

made restrict_supplier(step& s, const sp::RestrictT& c) {
  if (auto no = not_master(s)) return std::move(*no);
  if (s.next.status == sp::Status::unknown)
    return made::refuse(sp::Refusal::not_approved, "Only an approved supplier is restricted.");
  if (s.next.status == sp::Status::blocked)
    return made::refuse(sp::Refusal::blocked, "The supplier is blocked: approve it first.");
  return set_status(s, sp::Status::restricted, c.reason, c.person);
}

made block(step& s, const sp::BlockT& c) {
  if (auto no = not_master(s)) return std::move(*no);
  return set_status(s, sp::Status::blocked, c.reason, c.person);
}

void trim_names(auto& event) {
  for (auto* names : {&event.supplier_lots, &event.materials})
    for (auto& name : *names) name = std::string(trim_blanks(name));
}

bool same(const sp::QualityEventRowT& row, const sp::ReportQualityEventT& c) {
  return row.severity == c.severity && row.supplier_lots == c.supplier_lots &&
         row.materials == c.materials && row.reason == c.reason && row.contain == c.contain;
}

made report_quality_event(step& s, sp::ReportQualityEventT c) {
  if (auto no = not_master(s)) return std::move(*no);
  trim_names(c);
  if (auto row = s.ctx.row<sp::QualityEventRowT>("quality_events", c.event)) {
    trim_names(*row);
    if (same(*row, c)) return s.done();
    return made::refuse(sp::Refusal::event_differs,
                        "Event " + c.event + " was reported with other content.");
  }
  if (c.contain && s.next.containments.size() >= containments_max &&
      !in_force(s.ctx, feature::plant_data))
    return made::park(sp::Refusal::too_many, "At most " + std::to_string(containments_max) +
                                                 " containments are open at once: end one.");
  sp::QualityEventReportedT event;
  event.event = c.event;
  event.severity = c.severity;
  event.supplier_lots = c.supplier_lots;
  event.materials = c.materials;
  event.reason = c.reason;
  event.contain = c.contain;
  event.alert = c.alert;
  event.occurred_at = c.occurred_at.given() ? c.occurred_at : s.ctx.now();
  event.by = who_of(s.ctx, c.person);
  const auto by = event.by;
  s.emit(std::move(event));
  if (!c.contain) return s.done();
  sp::ContainmentOpenedT opened;
  opened.containment = std::make_unique<sp::ContainmentT>();
  opened.containment->containment = c.event;
  opened.containment->supplier_lots = c.supplier_lots;
  opened.containment->materials = c.materials;
  opened.containment->reason = c.reason;
  opened.containment->severity = c.severity;
  opened.containment->placed_by = by;
  s.emit(std::move(opened));
  millrace::supplier_containment::StartT start;
  start.supplier = s.ctx.id();
  start.supplier_lots = c.supplier_lots;
  start.materials = c.materials;
  start.severity = c.severity;
  start.reason = c.reason;
  start.raised_by = by;
  start.sender = sender_of(s.ctx);
  start.alert = c.alert;
  start.plants = s.next.plants;
  if (in_force(s.ctx, feature::plant_data))
    for (const auto& plant : cluster_plants(s.ctx))
      if (plant != enterprise_plant && std::ranges::count(start.plants, plant) == 0)
        start.unchecked.push_back(plant);
  s.d.tell<millrace::supplier_containment::schema>(c.event, start, Lane::hold);
  return s.done();
}

made lot_received(step& s, const sp::LotReceivedT& c) {
  sp::ReceiptNotedT event;
  event.batch = c.batch;
  event.material = c.material;
  event.supplier_lot = c.supplier_lot;
  event.quantity = c.quantity;
  event.unit = c.unit;
  event.receipt = c.receipt;
  event.at = c.at;
  const auto before = s.ctx.row<sp::SupplierLotRowT>("supplier_lots", lot_key(c.supplier_lot));
  event.previous = before ? before->last : 0;
  s.emit(std::move(event));
  register_once(s);
  pass_on_receipt(s, c);
  contain_receipt(s, c);
  return s.done();
}

made join(step& s, const sp::RegisterT& c) {
  extend_holds(s, c.plant);
  if (s.ctx.id() == any_supplier && s.next.version == 0) return s.done();  // it has no master data
  if (std::ranges::find(s.next.plants, c.plant) == s.next.plants.end()) {
    sp::PlantRegisteredT event;
    event.plant = c.plant;
    s.emit(std::move(event));
  }
  publish(s, c.plant);
  millrace::master_data_sync::JoinedT watched;  // what the plant misses is repaired
  watched.plant = c.plant;
  s.d.tell<millrace::master_data_sync::schema>("supplier~" + std::string(s.ctx.id()), watched);
  for (const auto& one : s.next.containments) {
    millrace::supplier_containment::PlantJoinedT joined;
    joined.plant = c.plant;
    s.d.tell<millrace::supplier_containment::schema>(one.containment, joined, Lane::hold);
  }
  return s.done();
}

/// The question first passes through the plant's own hold lane, behind every receipt that a lot has
/// acknowledged. It is a command, not a continuation, because the copy may not exist.
made check_receipts(step& s, const sp::CheckReceiptsT& c) {
  if (s.ctx.from().from_plant != s.ctx.plant()) {
    s.d.tell<sp::schema>(s.ctx.id(), c, Lane::hold);
    return s.done();
  }
  millrace::supplier_containment::PlantJoinedT reply;
  reply.plant = s.ctx.plant();
  reply.no_receipts = s.next.receipts == 0;
  s.d.tell<millrace::supplier_containment::schema>(c.containment, reply, Lane::hold,
                                                   enterprise_plant);
  return s.done();
}

made take_master(step& s, const sp::TakeMasterT& c) {
  if (c.version <= s.next.version) return s.done();  // overtaken by a newer one
  const bool better = c.status != s.next.status && c.status != sp::Status::blocked;
  sp::StatusSetT event;
  event.status = c.status;
  event.name = c.name;
  event.erp_id = c.erp_id;
  event.reason = c.reason;
  event.by = c.by;
  event.version = c.version;
  event.since = c.since;
  event.custom_fields = c.custom_fields;
  index_fields(s.d, s.next.custom_fields, c.custom_fields, s.ctx);
  s.emit(std::move(event));
  if (better) tell_waiters(s.d, s.next, "supplier", sp::WaitersToldT());
  return s.done();
}

made containment_ended(step& s, const sp::ContainmentEndedT& c) {
  if (find_containment(s.next, c.containment) == nullptr) return s.done();
  sp::ContainmentClosedT event;
  event.containment = c.containment;
  s.emit(std::move(event));
  return s.done();
}

made await_change(step& s, const sp::AwaitChangeT& c) {
  if (waits(s.next, c.process)) return s.done();
  if (is_full_of_waiters(s.next))
    return made::refuse(sp::Refusal::waiters_full,
                        "The waiting process has its own timer to come back by.");
  sp::WaiterAddedT event;
  event.process = c.process;
  s.emit(std::move(event));
  return s.done();
}

}  // namespace

void register_once(step& s) {
  if (s.next.registered || s.ctx.plant() == enterprise_plant) return;
  s.emit(sp::RegistrationSentT());
  sp::RegisterT join;
  join.plant = s.ctx.plant();
  s.d.tell<sp::schema>(s.ctx.id(), join, Lane::hold, enterprise_plant);
}

}  // namespace suppliers

decision<supplier::schema> supplier::decide(const schema::state& state,
                                            const schema::command& command, context& ctx) {
  using suppliers::sp::Command;
  suppliers::step s{ctx, state, {}};
  switch (command.type) {
    case Command::NONE:
      break;
    case Command::Approve:
      return suppliers::approve(s, *command.AsApprove());
    case Command::Restrict:
      return suppliers::restrict_supplier(s, *command.AsRestrict());
    case Command::Block:
      return suppliers::block(s, *command.AsBlock());
    case Command::ReportQualityEvent:
      return suppliers::report_quality_event(s, *command.AsReportQualityEvent());
    case Command::LotReceived:
      return suppliers::lot_received(s, *command.AsLotReceived());
    case Command::Register:
      return suppliers::join(s, *command.AsRegister());
    case Command::TakeMaster:
      return suppliers::take_master(s, *command.AsTakeMaster());
    case Command::Contain:
      return suppliers::contain(s, *command.AsContain());
    case Command::Lift:
      return suppliers::lift(s, *command.AsLift());
    case Command::ContinueContainment:
      return suppliers::go_on(s, *command.AsContinueContainment());
    case Command::ContainmentEnded:
      return suppliers::containment_ended(s, *command.AsContainmentEnded());
    case Command::AwaitChange:
      return suppliers::await_change(s, *command.AsAwaitChange());
    case Command::CheckReceipts:
      return suppliers::check_receipts(s, *command.AsCheckReceipts());
    case Command::Describe:
      return suppliers::describe(s, *command.AsDescribe());
    case Command::CheckLot:
      return suppliers::check_lot(s, *command.AsCheckLot());
    case Command::WorkFound:
      return suppliers::work_found(s, *command.AsWorkFound());
    case Command::ListReceipts:
      return ctx.id() == any_supplier ? suppliers::receipts_listed(s, *command.AsListReceipts())
                                      : suppliers::list_receipts(s, *command.AsListReceipts());
  }
  return decision<schema>::fault("a supplier has no such command");
}

decision<supplier::schema> supplier::on_answer(const schema::state& state, const answer& a,
                                               context& ctx) {
  suppliers::step s{ctx, state, {}};
  const auto what = a.tag.substr(0, a.tag.find('\x1f') + 1);
  if (what == suppliers::scope_search_tag) return suppliers::scope_search_answered(s, a);
  return what == "hold\x1f" || what == "lift\x1f" ? suppliers::batch_answered(s, a)
                                                  : suppliers::lots_found(s, a);
}

decision<supplier::schema> supplier::on_continue(const schema::state& state, const continuation& c,
                                                 context& ctx) {
  suppliers::step s{ctx, state, {}};
  return suppliers::lift_continued(s, c);
}

decision<supplier::schema> supplier::on_delivered(const schema::state& state, const delivered& d,
                                                  context& ctx) {
  suppliers::step s{ctx, state, {}};
  return suppliers::system_answered(s, d);
}

}  // namespace millrace::actors
