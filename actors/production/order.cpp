// The order's front: which decision belongs to which command, and the small questions that several
// decisions ask. The decisions themselves are in order_*.cpp, by job.
#include "actors/production/order.hpp"

#include <algorithm>
#include <array>
#include <charconv>

#include "actors/common/discards.hpp"
#include "actors/common/paging.hpp"
#include "actors/common/parked_timer.hpp"
#include "actors/production/order_lots.hpp"
#include "actors/production/order_parts.hpp"
#include "actors/production/production_confirmation.hpp"
#include "actors/production/work/order_scopes.hpp"
#include "cluster/feature_level.hpp"
#include "schemas/production/planned_lot_kind.hpp"

namespace millrace::actors {

namespace order_parts {

std::optional<made> unpostable(const po::StateT& state) {
  switch (state.life) {
    case po::Life::created:
      return made::park(po::Refusal::not_released, "The order is not released.");
    case po::Life::closed:
      return made::park(po::Refusal::closed, "The order is closed.");
    case po::Life::cancelled:
      return made::park(po::Refusal::cancelled, "The order is cancelled.");
    case po::Life::partially_released:
    case po::Life::released:
    case po::Life::technically_completed:
      break;
  }
  return std::nullopt;
}

const po::OperationT* find_operation(const po::StateT& state, std::string_view operation) {
  for (const auto& one : state.operations)
    if (one.operation == operation) return &one;
  return nullptr;
}

const po::ComponentT* find_component(const po::StateT& state, std::string_view material) {
  for (const auto& one : state.components)
    if (one.material == material) return &one;
  for (const auto& one : state.components)
    if (std::ranges::find(one.alternatives, material) != one.alternatives.end()) return &one;
  return nullptr;
}

bool stands_for(const po::ComponentT& component, const std::string& material_id) {
  return component.material == material_id ||
         std::ranges::find(component.alternatives, material_id) != component.alternatives.end();
}

std::uint32_t line_for(const po::StateT& state, const po::MovementT& m) {
  if (m.line != 0) return m.line;
  std::uint32_t line = 0;
  std::array<bool, 6> best{};
  for (std::uint32_t i = 0; i < state.components.size(); ++i) {
    const auto& one = state.components[i];
    if (!stands_for(one, m.material)) continue;
    const bool flushed = one.issue == millrace::material::Issue::backflush_platform;
    const auto open = one.planned - one.consumed;
    const std::array fit{!m.operation.empty() && one.operation == m.operation,
                         flushed == m.backflush || one.withdrawn.is_positive(),
                         open.is_positive(),
                         one.material == m.material,
                         one.unit == m.unit && open == m.quantity,
                         one.planned.is_positive()};
    if (line != 0 && fit <= best) continue;
    best = fit;
    line = i + 1;
  }
  return line;
}

const po::ComponentT* component_for(const po::StateT& state, const po::MovementT& m) {
  return m.line != 0 && m.line <= state.components.size() ? &state.components[m.line - 1]
                                                          : find_component(state, m.material);
}

po::InputLotT input_of(const po::MovementT& m, decimal quantity, std::string_view unit) {
  po::InputLotT input;
  input.batch = m.batch;
  input.material = m.material;
  input.quantity = quantity;
  input.unit = unit;
  input.operation = m.operation;
  if (!m.unassigned) input.output = m.output_batch;
  input.report = m.report;
  input.serials = m.serials;
  if (!m.unassigned) input.output_serials = m.output_serials;
  input.person = m.person;
  return input;
}

std::string_view table_of(po::ReportKind kind) {
  switch (kind) {
    case po::ReportKind::confirmation:
    case po::ReportKind::cancel_confirmation:
      return "confirmations";
    case po::ReportKind::consumption:
    case po::ReportKind::reverse_consumption:
      return "consumptions";
    case po::ReportKind::production:
    case po::ReportKind::reverse_production:
      return "productions";
    case po::ReportKind::return_consumption:
      return "returns";
  }
  return {};
}

std::string tag_of(po::ReportKind kind, std::string_view report) {
  return std::string(po::EnumNameReportKind(kind)) + '/' + std::string(report);
}

std::optional<po::MovementT> movement_of(context& ctx, po::ReportKind kind,
                                         std::string_view report) {
  const auto table = table_of(kind);
  if (table == "consumptions") {
    auto row = ctx.row<po::ConsumptionRowT>(table, report);
    if (row && row->movement) return std::move(*row->movement);
  } else {  // returns have the same layout
    auto row = ctx.row<po::ProductionRowT>(table, report);
    if (row && row->movement) return std::move(*row->movement);
  }
  return std::nullopt;
}

po::Progress delivery_progress(const po::StateT& state, decimal delivered) {
  if (!delivered.is_positive()) return po::Progress::none;
  const auto hundred = decimal::from_units(100);
  auto enough = state.quantity;
  if (state.under_delivery_percent)
    enough = decimal::proportion(enough, hundred - *state.under_delivery_percent, hundred)
                 .value_or(enough);
  return delivered >= enough ? po::Progress::final : po::Progress::partial;
}

po::PostingStatus post_to_erp(made& d, const po::StateT& state, context& ctx,
                              millrace::production_confirmation::PostingT posting) {
  if (!ctx.bound(System::erp)) return po::PostingStatus::posted;
  millrace::production_confirmation::PostT post;
  posting.order_material = state.material;
  posting.erp_id = state.erp_id;
  const auto status = may_wait(posting) ? po::PostingStatus::accepted : po::PostingStatus::sent;
  post.posting = std::make_unique<millrace::production_confirmation::PostingT>(std::move(posting));
  d.tell<millrace::production_confirmation::schema>(ctx.id(), post, Lane::confirmation);
  return status;
}

bool lacks_erp(const context& ctx) {
  return !ctx.bound(System::erp) && in_force(ctx, feature::connectors);
}

made needs_upgrade(std::string_view before_what) {
  return made::refuse_with("command.unknown",
                           "Finish the cluster upgrade before " + std::string(before_what) + '.');
}

std::string code_of(po::Refusal why) { return "order." + po::schema::refusal_name(why); }

std::int64_t number_in(std::string_view text) {
  std::int64_t number = 0;
  std::from_chars(text.data(), text.data() + text.size(), number);
  return number;
}

namespace {

/// Closes the lists in the state once they are long.
made with_bounded_lists(made d, const po::StateT& state, context& ctx) {
  if (d.events.empty() || !lists_outgrown(state, ctx)) return d;
  d.emit(po::ListsFilledT());
  std::rotate(d.events.begin(), d.events.end() - 1, d.events.end());  // before they grow again
  if (state.movements_open > 0)
    d.continue_with("resume/consumptions").continue_with("resume/productions");
  return d;
}

void note_planned_lot(made& d, const po::StateT& state, const po::CommandUnion& command,
                      const context& ctx) {
  const auto* created = command.AsCreate();
  const auto* changed = command.AsChange();
  const auto batch = created ? created->batch : changed ? changed->batch : std::string();
  if (batch.empty() || d.outcome == engine::Outcome::refused ||
      !in_force(ctx, feature::quality_portions))
    return;
  millrace::planned_lot::AssignT note;
  note.order = ctx.id();
  note.material = created ? created->material : state.material;
  // The caller may hold the lot next, so its response waits until the number is known.
  if (d.outcome == engine::Outcome::accepted && !ctx.reposting() &&
      in_force(ctx, feature::whole_holds))
    d.ask<millrace::planned_lot::schema>(batch, note, "planned_lot", Lane::hold).wait();
  else
    d.tell<millrace::planned_lot::schema>(batch, note, Lane::hold);
}

made decide_command(const po::StateT& state, const po::CommandUnion& command, context& ctx) {
  using po::Command;
  switch (command.type) {
    case Command::ConfirmOperation:
      return confirm_operation(state, *command.AsConfirmOperation(), ctx);
    case Command::Create:
      return create(state, *command.AsCreate(), ctx);
    case Command::RequestRelease:
      return request_release(state, *command.AsRequestRelease(), ctx);
    case Command::Release:
      return release(state, *command.AsRelease(), ctx);
    case Command::Change:
      return change(state, *command.AsChange(), ctx);
    case Command::Reschedule:
      return reschedule(state, *command.AsReschedule(), ctx);
    case Command::Cancel:
      return cancel(state, *command.AsCancel(), ctx);
    case Command::ReportConsumption:
      return report_consumption(state, *command.AsReportConsumption(), ctx);
    case Command::ReportProduction:
      return report_production(state, *command.AsReportProduction(), ctx);
    case Command::CancelConfirmation:
      return cancel_confirmation(state, *command.AsCancelConfirmation(), ctx);
    case Command::ReverseConsumption:
      return reverse_consumption(state, *command.AsReverseConsumption(), ctx);
    case Command::ReverseProduction:
      return reverse_production(state, *command.AsReverseProduction(), ctx);
    case Command::ReportDispatch:
      return report_dispatch(state, *command.AsReportDispatch());
    case Command::CompleteTechnically:
      return complete_technically(state, *command.AsCompleteTechnically(), ctx);
    case Command::Revoke:
      return revoke(state, *command.AsRevoke(), ctx);
    case Command::Close:
      return close(state, *command.AsClose(), ctx);
    case Command::Reopen:
      return reopen(state, *command.AsReopen());
    case Command::MarkReleased:
      return mark_released(state, *command.AsMarkReleased(), ctx);
    case Command::MarkBlocked:
      return mark_blocked(state, *command.AsMarkBlocked(), ctx);
    case Command::MarkDispatched:
      return mark_dispatched(state, *command.AsMarkDispatched());
    case Command::MarkReleaseEnded:
      return mark_release_ended(state, *command.AsMarkReleaseEnded());
    case Command::ConcludeChange:
      return conclude_change(state, *command.AsConcludeChange(), ctx);
    case Command::ConcludeCancel:
      return conclude_cancel(state, *command.AsConcludeCancel(), ctx);
    case Command::MarkPosted:
      return mark_posted(state, *command.AsMarkPosted(), ctx);
    case Command::MarkParked:
      return mark_parked(state, *command.AsMarkParked(), ctx);
    case Command::PlaceHold:
      return place_hold(state, *command.AsPlaceHold(), ctx);
    case Command::ReleaseHold:
      return release_hold(state, *command.AsReleaseHold(), ctx);
    case Command::ReturnConsumption:
      return return_consumption(state, *command.AsReturnConsumption(), ctx);
    case Command::ListOutputs:
      return list_outputs(state, command.AsListOutputs()->tag + '/' + std::string(ctx.from().from),
                          {}, ctx);
    case Command::ReportWork:
      return report_work(state, *command.AsReportWork(), ctx);
    case Command::NONE:
      break;
  }
  return made::fault("a command without a type");
}

}  // namespace
}  // namespace order_parts

decision<order::schema> order::decide(const schema::state& state, const schema::command& command,
                                      context& ctx) {
  using namespace order_parts;
  auto d = with_bounded_lists(decide_command(state, command, ctx), state, ctx);
  note_planned_lot(d, state, command, ctx);
  return with_work_told(std::move(d), state, ctx);
}

decision<order::schema> order::on_continue(const schema::state& state, const continuation& c,
                                           context& ctx) {
  using namespace order_parts;
  if (c.task == "recognise") return continue_recognition(c, ctx);
  if (c.task == tell_work_task) return tell_work(state, c.cursor, ctx);
  const auto [task, subject] = split_local(c.task);
  if (task.starts_with("link_")) return continue_links(state, task, subject, c, ctx);
  if (task.starts_with("side_")) return continue_side_links(state, task, subject, c, ctx);
  if (task.starts_with("corrected_"))
    return with_bounded_lists(continue_corrected_outputs(state, c, ctx), state, ctx);
  if (task == "outputs") return list_outputs(state, subject, c.cursor, ctx);
  if (task == "resume") return resume_movements(state, subject, c, ctx);
  if (task == "backflush")
    return with_bounded_lists(continue_backflush(state, subject, c, ctx), state, ctx);
  if (task == "presume")
    return with_bounded_lists(continue_presumption(state, subject, c, ctx), state, ctx);
  if (task == "cancel") return continue_cancellation(state, subject, c, ctx);
  return made::fault("unknown continuation " + std::string(c.task));
}

decision<order::schema> order::on_timer(const schema::state& state, std::string_view name,
                                        context& ctx) {
  using namespace order_parts;
  const auto [task, subject] = split_local(name);
  if (task.starts_with("corrected_")) {
    made d;
    d.continue_with(name, {}, Lane::confirmation);
    return d;
  }
  return task == "late_lots" ? link_late_lots(state, number_in(subject), ctx)
                             : search_again(state, subject, ctx);
}

decision<order::schema> order::on_discarded(const schema::state& state,
                                            const schema::command& command, context& ctx) {
  const auto* c = command.AsReportConsumption();
  return c ? order_parts::discard_consumption(*c, ctx)
           : order_parts::discard_work(state, command, ctx);
}

decision<order::schema> order::on_answer(const schema::state& state, const answer& a,
                                         context& ctx) {
  using namespace order_parts;
  if (a.tag == "release") return on_release_answer(state, a);
  if (a.tag == "planned_lot") return std::move(made().settle(a.origin));
  if (a.tag == discards::logged_tag) return std::move(made().timer(retry_parked, ctx.now()));
  const auto slash = a.tag.find('/');
  const auto prefix = a.tag.substr(0, slash);
  const auto subject = a.tag.substr(slash + 1);
  if (prefix == "serials") return on_serials_claimed(state, subject, a, ctx);
  if (prefix == "lots") return on_lots_found(state, subject, a, ctx);
  if (prefix == "reserve") return on_lot_reserved(state, subject, a, ctx);
  for (const auto kind : po::EnumValuesReportKind())
    if (prefix == po::EnumNameReportKind(kind) && slash != std::string_view::npos)
      return with_work_told(on_movement_answer(state, kind, subject, a, ctx), state, ctx);
  return made::fault("an unexpected response");
}

}  // namespace millrace::actors
