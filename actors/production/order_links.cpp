// Links an order's inputs to its outputs in the genealogy, a page per decision. A consumption that
// is parked is linked too: the material is in the product whether or not it can be posted.
#include <algorithm>

#include "actors/policy/wrong_times.hpp"
#include "actors/production/order_lots.hpp"
#include "cluster/feature_level.hpp"
#include "schemas/inventory/batch_kind.hpp"

namespace millrace::actors::order_parts {

namespace {

namespace lot = millrace::batch;

/// Whether a confirmation that came before `at` has not chosen all its lots yet.
bool backflushes_since(timestamp at, context& ctx) {
  return std::ranges::any_of(
      ctx.rows<po::BackflushT>("backflushes", {}, {}, work_limit(ctx)),
      [&](const auto& job) { return !certainly_before(ctx, at, job.second.started_at); });
}

/// A link from the lot to itself has it judge its expiry and quality for a report that has not
/// reached it.
void report_late_use(made& d, const po::MovementT& m, context& ctx) {
  const auto expires = ctx.look_up_state<lot::schema>(m.batch)->expires;
  lot::LinkOutputT used;
  used.judge = in_force(ctx, feature::holds_follow_stock);
  if (!used.judge && (!expires.given() || expires > time_of(m))) return;
  used.output = m.batch;
  used.order = ctx.id();
  used.report = m.report;
  used.quantity = m.quantity;
  used.unit = m.unit;
  used.at = time_of(m);
  if (used.judge) {
    used.location = m.location;
    used.handling_unit = m.handling_unit;
    used.receipt = m.receipt;
    used.stock = taken_from(m.stock);
    used.serials = m.serials;
  }
  d.tell<lot::schema>(m.batch, used, Lane::hold);
}

void remove_parked_input(made& d, const po::InputLotT& input) {
  po::ParkedInputRemovedT event;
  event.report = input.report;
  event.batch = input.batch;
  d.emit(std::move(event));
}

std::vector<lot::InputT> inputs_for_lot(const std::vector<po::InputLotT>& inputs,
                                        const po::MovementT& production) {
  std::vector<lot::InputT> out;
  for (const auto& input : inputs) {
    auto& one = out.emplace_back();
    one.batch = input.batch;
    one.quantity = input.quantity;
    one.unit = input.unit;
    one.operation = input.operation;
    one.report = input.report;
    const bool named = input.output == production.batch;
    one.basis = named ? lot::Basis::reported : lot::Basis::order;
    one.at = production.received_at;
    one.serials = input.serials;
    if (named || input.output.empty()) one.output_serials = input.output_serials;
    one.person = input.person;
  }
  return out;
}

std::optional<po::InputLotT> input_in_force(std::string_view key, context& ctx) {
  if (const auto row = ctx.row<po::ParkedInputRowT>("parked_inputs", key)) return *row->input;
  const auto m = movement_of(ctx, po::ReportKind::consumption, key.substr(0, key.rfind('\x1f')));
  if (!m || m->status >= po::MovementStatus::refused ||
      parked_input_key(m->report, m->batch) != key)
    return std::nullopt;
  return input_of(*m, m->quantity, m->unit);
}

/// Sends a consumption's links, of which the lot ignores repeats, and then responds to the lot.
/// `key` is the parked_input_key of the report and that lot.
made confirm_links(const po::StateT& state, std::string_view key, std::uint32_t after,
                   const continuation& c, context& ctx) {
  made d;
  const auto input = input_in_force(key, ctx);
  if (!input) {  // not linked yet, or withdrawn
    d = link_late_lots(state, 0, ctx);
    if (d.events.empty())
      d.settle(c.origin);
    else
      d.continue_with(c.task, c.cursor, Lane::confirmation);
    return d;
  }
  const auto page = outputs_from(state, ctx, *input, after);
  for (const auto& output : page.entries) link(d, *input, output, ctx);
  if (page.more)
    d.continue_with(c.task, std::to_string(page.end), Lane::confirmation);
  else
    d.settle(c.origin);
  return d;
}

}  // namespace

po::OutputLotT output_in(const po::MovementT& production) {
  po::OutputLotT out;
  out.batch = production.batch;
  out.material = production.material;
  out.use = production.use;
  return out;
}

void link(made& d, const po::InputLotT& input, const po::OutputLotT& output, context& ctx) {
  // The lot would read this as the notice of a report that came before the lot existed.
  if (input.batch == output.batch && input.quantity.is_zero()) return;
  lot::LinkOutputT tell;
  tell.output = output.batch;
  tell.material = output.material;
  tell.order = ctx.id();
  tell.operation = input.operation;
  tell.report = input.report;
  tell.quantity = input.quantity;
  tell.unit = input.unit;
  const bool named = input.output == output.batch;
  tell.basis = named ? lot::Basis::reported : lot::Basis::order;
  tell.at = ctx.now();
  tell.serials = input.serials;
  if (named || input.output.empty()) tell.output_serials = input.output_serials;
  tell.person = input.person;
  tell.judge = input.parked && in_force(ctx, feature::holds_follow_stock);
  d.tell<lot::schema>(input.batch, tell, Lane::hold);
}

std::string parked_input_key(const std::string& report_id, const std::string& lot_id) {
  return report_id + '\x1f' + lot_id;
}

bool can_be_linked(const po::MovementT& m, context& ctx) {
  if (m.batch.empty() || !in_force(ctx, feature::plant_data)) return false;
  return ctx.look_up_state<lot::schema>(m.batch) != nullptr;
}

bool link_to_outputs(made& d, const po::StateT& state, const po::InputLotT& input,
                     std::uint32_t after, context& ctx) {
  const auto page = outputs_from(state, ctx, input, after);
  for (const auto& output : page.entries) link(d, input, output, ctx);
  if (page.more)
    d.continue_with(input.parked ? "link_parked/" + parked_input_key(input.report, input.batch)
                                 : "link_outputs/" + input.report,
                    std::to_string(page.end), Lane::confirmation);
  return page.more;
}

std::vector<lot::InputT> first_inputs(const po::StateT& state, po::MovementT& m, context& ctx) {
  const bool paged = in_force(ctx, feature::plant_data);
  const bool linked = paged && is_output(state, ctx, m.batch);
  const auto page = inputs_into(state, ctx, output_in(m), linked ? input_count(state) : 0);
  m.known = page.end;
  m.inputs_follow |= page.more || (paged && !linked && backflushes_since(m.received_at, ctx));
  return inputs_for_lot(page.entries, m);
}

bool link_to_inputs(made& d, const po::StateT& state, const po::MovementT& m, std::uint32_t after,
                    context& ctx) {
  auto page = inputs_into(state, ctx, output_in(m), after);
  if (m.inputs_follow) {
    page.more = page.more || backflushes_since(m.received_at, ctx);
    lot::AddInputsT add;
    add.order = ctx.id();
    add.inputs = inputs_for_lot(page.entries, m);
    add.last = !page.more;
    if (add.last || !add.inputs.empty()) d.tell<lot::schema>(m.batch, add, Lane::confirmation);
  } else {
    for (const auto& input : page.entries) link(d, input, output_in(m), ctx);
  }
  if (page.more)
    d.continue_with("link_inputs/" + m.report, std::to_string(page.end), Lane::confirmation);
  return page.more;
}

made continue_links(const po::StateT& state, std::string_view task, std::string_view subject,
                    const continuation& c, context& ctx) {
  made d;
  auto after = static_cast<std::uint32_t>(number_in(c.cursor));
  if (task == "link_confirm") return confirm_links(state, subject, after, c, ctx);
  if (task == "link_parked") {
    if (const auto row = ctx.row<po::ParkedInputRowT>("parked_inputs", subject))
      link_to_outputs(d, state, *row->input, after, ctx);
    return d;
  }
  const bool of_output = task == "link_inputs";
  const auto m = movement_of(
      ctx, of_output ? po::ReportKind::production : po::ReportKind::consumption, subject);
  if (!m) return made::fault("links of report " + std::string(subject) + ", which is not known");
  bool more = false;
  if (of_output) {
    if (!is_output(state, ctx, m->batch)) after = input_count(state);  // reversed meanwhile
    more = link_to_inputs(d, state, *m, after, ctx);
  } else if (m->status < po::MovementStatus::refused) {
    more = link_to_outputs(d, state, input_of(*m, m->quantity, m->unit), after, ctx);
  }
  if (!more && !m->backflush && m->posted_quantity.is_positive() && c.origin.given())
    d.settle(c.origin);
  return d;
}

void unlink_report(made& d, const std::string& report_id, const std::string& lot_id, context& ctx) {
  lot::ReverseConsumeT reverse;
  reverse.order = ctx.id();
  reverse.report = report_id;
  reverse.reason = "the report was corrected or discarded";
  reverse.links_only = true;
  d.tell<lot::schema>(lot_id, reverse, Lane::confirmation);
}

void link_parked(made& d, const po::StateT& state, const po::MovementT& m, context& ctx) {
  if (ctx.has_row("parked_inputs", parked_input_key(m.report, m.batch)) || !can_be_linked(m, ctx))
    return;
  po::ParkedInputLinkedT event;
  event.input = std::make_unique<po::InputLotT>(input_of(m, m.quantity, m.unit));
  event.input->parked = true;
  report_late_use(d, m, ctx);
  link_to_outputs(d, state, *event.input, 0, ctx);
  d.emit(std::move(event));
}

bool take_over_parked(made& d, const po::MovementT& m, context& ctx) {
  bool kept = false;
  for (const auto& row : ctx.rows<po::ParkedInputRowT>(
           "parked_inputs", parked_input_key(m.report, {}), {}, UINT16_MAX)) {
    const auto& input = *row.second.input;
    remove_parked_input(d, input);
    if (input.batch == m.batch && input.output == m.output_batch && input.quantity == m.quantity &&
        input.serials == m.serials && input.output_serials == m.output_serials)
      kept = true;
    else
      unlink_report(d, input.report, input.batch, ctx);
  }
  return kept;
}

void unlink_parked(made& d, const po::MovementT& m, context& ctx) {
  const auto row =
      ctx.row<po::ParkedInputRowT>("parked_inputs", parked_input_key(m.report, m.batch));
  if (!row) return;
  remove_parked_input(d, *row->input);
  unlink_report(d, m.report, m.batch, ctx);
}

}  // namespace millrace::actors::order_parts
