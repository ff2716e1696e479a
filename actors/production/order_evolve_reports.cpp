// How reports change an order: confirmed quantities, lots in and out, what was
// delivered, and how far the ERP is. Each report is a child row; the order's
// state keeps only sums and the lots that genealogy needs.
#include <algorithm>
#include <string>
#include <utility>

#include "actors/common/duration.hpp"
#include "actors/production/order_lots.hpp"
#include "actors/production/order_parts.hpp"

namespace millrace::actors::order_parts {

namespace {

result<void> missing(const std::string& what) { return error{"kind.fault", what + " is missing"}; }

bool is_open(po::PostingStatus s) {
  return s == po::PostingStatus::accepted || s == po::PostingStatus::sent ||
         s == po::PostingStatus::corrected;
}
bool is_refused(po::PostingStatus s) {
  return s == po::PostingStatus::refused || s == po::PostingStatus::partly_posted;
}

/// Keeps the order's counts of unposted and refused reports when one of them
/// changes.
void count_posting(po::StateT& state, po::PostingStatus before, po::PostingStatus after) {
  if (is_open(before) && state.postings_open > 0) --state.postings_open;
  if (is_refused(before) && state.postings_refused > 0) --state.postings_refused;
  if (is_open(after)) ++state.postings_open;
  if (is_refused(after)) ++state.postings_refused;
}

template <class Event>
std::unique_ptr<po::ErpT> first_posting(po::StateT& state, const Event& e, timestamp stamp) {
  const auto status = e.erp_status;
  auto erp = std::make_unique<po::ErpT>();
  erp->status = status;
  if (e.not_notified) erp->reason = "No ERP is bound to this plant; none was notified.";
  if (status == po::PostingStatus::posted) erp->posted_at = stamp;
  count_posting(state, po::PostingStatus::none, status);
  return erp;
}

po::OperationT* operation_of(po::StateT& state, std::string_view operation) {
  for (auto& one : state.operations)
    if (one.operation == operation) return &one;
  return nullptr;
}

po::ComponentT* component_of(po::StateT& state, const po::MovementT& m) {
  const auto* found = component_for(state, m);
  return found ? &state.components[static_cast<std::size_t>(found - state.components.data())]
               : nullptr;
}

std::optional<po::MovementT> load(evolution& evo, po::ReportKind kind, std::string_view report) {
  const auto table = table_of(kind);
  if (table == "consumptions") {
    auto row = evo.row<po::ConsumptionRowT>(table, report);
    if (row && row->movement) return std::move(*row->movement);
  } else {  // returns have the same layout
    auto row = evo.row<po::ProductionRowT>(table, report);
    if (row && row->movement) return std::move(*row->movement);
  }
  return std::nullopt;
}

void store(evolution& evo, po::MovementT movement) {
  const auto table = table_of(movement.kind);
  const auto report = movement.report;
  if (table == "consumptions") {
    po::ConsumptionRowT row;
    row.movement = std::make_unique<po::MovementT>(std::move(movement));
    evo.put_row(table, report, row);
  } else {
    po::ProductionRowT row;
    row.movement = std::make_unique<po::MovementT>(std::move(movement));
    evo.put_row(table, report, row);
  }
}

void confirm_on_operation(po::OperationT& operation, const po::OperationConfirmedT& e,
                          timestamp at) {
  operation.yield += e.yield;
  operation.scrap += e.scrap;
  operation.rework += e.rework;
  operation.labour = duration_sum(operation.labour, e.labour);
  operation.machine = duration_sum(operation.machine, e.machine_time);
  ++operation.confirmations;
  const auto started = e.started.given() ? e.started : at;
  if (!operation.started.given() || started < operation.started) operation.started = started;
  if (e.completes) {
    operation.status = po::OperationStatus::confirmed;
    operation.finished = e.finished.given() ? e.finished : at;
  } else if (operation.status < po::OperationStatus::started) {
    operation.status = po::OperationStatus::started;
  }
}

void confirm_implied(po::StateT& state, const po::OperationConfirmedT& e, timestamp at) {
  for (const auto& one : e.implied) {
    auto* operation = operation_of(state, one.operation);
    if (!operation) continue;
    operation->yield += one.yield;
    if (!operation->started.given()) operation->started = at;
    operation->status = e.completes ? po::OperationStatus::confirmed : po::OperationStatus::started;
    if (e.completes) operation->finished = at;
  }
}

void unconfirm_implied(po::StateT& state, const po::ConfirmationT& row) {
  for (const auto& one : row.implied) {
    auto* operation = operation_of(state, one.operation);
    if (!operation) continue;
    operation->yield -= one.yield;
    operation->finished = timestamp();
    operation->status = operation->yield.is_positive() || operation->confirmations > 0
                            ? po::OperationStatus::started
                            : po::OperationStatus::released;
  }
}

/// A confirmation uses up what presumptions have backflushed ahead of it; `undo` gives that back.
void count_presumed(po::StateT& state, const po::ConfirmationT& row, bool undo) {
  const auto with_sign = [&](decimal quantity) { return undo ? -quantity : quantity; };
  for (auto& entry : state.presumed) {
    if (entry.operation == row.operation)
      entry.confirmed += with_sign(row.yield + row.scrap + row.rework);
    for (const auto& one : row.presumed)
      if (one.operation == entry.operation) entry.ahead -= with_sign(one.yield);
  }
}

result<void> presumed(po::StateT& state, const po::BackflushPresumedT& e, evolution& evo) {
  if (!e.presumption) return missing("a presumption");
  const auto& id = e.presumption->presumption;
  const auto number = static_cast<std::uint64_t>(number_in(id.substr(id.rfind('~') + 1)));
  const bool is_derived = e.presumption->position != 0;
  state.presumptions = is_derived ? e.presumption->position : static_cast<std::uint32_t>(number);
  if (is_derived) state.newest_presumption = number;
  for (const auto& one : e.operations) {
    std::erase_if(state.presumed, [&](const auto& old) { return old.operation == one.operation; });
    state.presumed.push_back(one);
  }
  evo.put_row("presumptions", id, *e.presumption);
  return {};
}

result<void> presumption_cancelled(po::StateT& state, const po::PresumptionCancelledT& e,
                                   evolution& evo) {
  auto row = evo.row<po::PresumptionT>("presumptions", e.presumption);
  if (!row) return missing("presumption " + e.presumption);
  for (auto& entry : state.presumed)
    for (const auto& one : row->processed)
      if (one.operation == entry.operation) entry.ahead -= one.quantity;
  row->cancelled = true;
  evo.put_row("presumptions", e.presumption, *row);
  return {};
}

result<void> confirmed(po::StateT& state, const po::OperationConfirmedT& e, evolution& evo) {
  if (auto* operation = operation_of(state, e.operation))
    confirm_on_operation(*operation, e, e.occurred_at.given() ? e.occurred_at : evo.stamp());
  confirm_implied(state, e, e.occurred_at.given() ? e.occurred_at : evo.stamp());
  if (e.last_operation) state.yield += e.yield;
  if (e.confirmed == po::Progress::final) {
    for (auto& output : state.outputs) output.unrecognised = false;
    state.more_unrecognised = false;
  }
  state.scrap += e.scrap;
  state.rework += e.rework;
  state.confirmation = e.confirmed;
  state.dispatch =
      e.confirmed == po::Progress::final ? po::Dispatch::completed : po::Dispatch::running;
  ++state.confirmations;
  auto row = confirmation_of(e);
  count_presumed(state, row, false);
  row.received_at = evo.stamp();
  row.erp = first_posting(state, e, evo.stamp());
  evo.put_row("confirmations", e.confirmation, row);
  return {};
}

result<void> confirmation_cancelled(po::StateT& state, const po::ConfirmationCancelledT& e,
                                    evolution& evo) {
  auto row = evo.row<po::ConfirmationT>("confirmations", e.confirmation);
  if (!row) return missing("confirmation " + e.confirmation);
  if (auto* operation = operation_of(state, row->operation)) {
    operation->yield -= row->yield;
    operation->scrap -= row->scrap;
    operation->rework -= row->rework;
    operation->labour = duration_difference(operation->labour, row->labour);
    operation->machine = duration_difference(operation->machine, row->machine_time);
    if (operation->confirmations > 0) --operation->confirmations;
    if (row->final || operation->confirmations == 0) operation->finished = timestamp();
    if (operation->confirmations == 0)
      operation->status = po::OperationStatus::released;
    else if (row->final)
      operation->status = po::OperationStatus::started;
  }
  unconfirm_implied(state, *row);
  count_presumed(state, *row, true);
  const bool last = state.operations.empty() || state.operations.back().operation == row->operation;
  if (last) state.yield -= row->yield;
  state.scrap -= row->scrap;
  state.rework -= row->rework;
  if (state.confirmations > 0) --state.confirmations;
  state.confirmation = e.confirmed;
  if (state.dispatch == po::Dispatch::completed && e.confirmed != po::Progress::final)
    state.dispatch = po::Dispatch::running;
  row->cancelled = true;
  row->cancel_reason = e.reason;
  row->reversal = first_posting(state, e, evo.stamp());
  if (e.erp_status == po::PostingStatus::posted && row->erp)
    row->erp->status = po::PostingStatus::cancelled;
  evo.put_row("confirmations", e.confirmation, *row);
  return {};
}

/// What was set aside of the lot is used, whether or not the lot can post it.
void use_set_aside(po::StateT& state, const po::MovementT& m) {
  auto left = m.quantity;
  for (auto& one : state.set_aside) {
    if (!is_set_aside_for(one, m)) continue;
    const auto used = std::min(one.quantity, left);
    one.quantity -= used;
    left -= used;
    if (m.line == 0 || left.is_zero()) break;
  }
}

/// Undoes the bookkeeping of a backflush whose confirmation is cancelled.
void return_set_aside(po::StateT& state, const po::MovementT& m, evolution& evo) {
  if (m.part == 0 || !of_cancelled_confirmation(m, evo)) return;
  if (auto* component = component_of(state, m)) component->backflushed -= m.quantity;
  for (auto& one : state.set_aside) {
    if (!is_set_aside_for(one, m)) continue;
    one.quantity += m.quantity;
    one.returned = true;
    break;
  }
}

void withdraw(po::StateT& state, std::uint32_t line, const po::MovementT& m) {
  if (line != 0 && line <= state.components.size())
    state.components[line - 1].withdrawn += m.backflush ? m.quantity : m.planned_quantity;
}

/// Position of the movement's input; 0 if it has none.
std::uint32_t input_position(const po::StateT& state, const po::MovementT& m) {
  if (m.input != 0 || !m.linked) return m.input;
  for (auto i = static_cast<std::uint32_t>(state.inputs.size()); i > 0; --i)
    if (const auto& one = state.inputs[i - 1];
        one.report == m.report && !one.removed && !one.parked)
      return i;
  return 0;
}

void list_input(po::StateT& state, po::MovementT& m, po::InputLotT input, std::uint32_t position,
                evolution& evo) {
  position = put_input(state, std::move(input), position, evo);
  if (position > state.inputs.size()) m.input = position;
}

/// Stores a movement that its lot has not answered yet.
void store_open(po::StateT& state, po::MovementT m, evolution& evo) {
  if (m.linked) list_input(state, m, input_of(m, m.quantity, m.unit), 0, evo);
  store(evo, std::move(m));
}

/// `indexed` is false for events that an earlier feature level may have written.
void update_reporting(po::StateT& state, bool indexed) {
  if (state.movements_open == 0 && state.backflushes_open == 0)
    state.reporting.clear();
  else if (indexed)
    state.reporting = "open";
}

/// Notes a part in the row of its confirmation or presumption. False if `table` has no such row.
template <class Row>
bool count_part(std::string_view table, const po::MovementT& m, evolution& evo) {
  const auto key = confirmation_behind(m);
  auto row = evo.row<Row>(table, key);
  if (row && std::exchange(row->backflushed, m.part) < m.part) evo.put_row(table, key, *row);
  return row.has_value();
}

result<void> reported(po::StateT& state, const std::unique_ptr<po::MovementT>& movement,
                      bool indexed, evolution& evo) {
  if (!movement) return missing("a reported movement");
  ++state.movements_open;
  update_reporting(state, indexed);
  if (movement->backflush) use_set_aside(state, *movement);
  if (auto* component = movement->line != 0 ? component_of(state, *movement) : nullptr) {
    if (movement->backflush)
      component->backflushed += movement->quantity;
    else
      component->withdrawn -= std::min(component->withdrawn, movement->planned_quantity);
  }
  if (movement->part != 0 && !count_part<po::ConfirmationT>("confirmations", *movement, evo) &&
      !count_part<po::PresumptionT>("presumptions", *movement, evo))
    return missing("the confirmation of " + movement->report);
  if (movement->under_way) state.delivering += movement->planned_quantity;
  store_open(state, *movement, evo);
  return {};
}

result<void> assigned(po::StateT& state, const po::MovementAssignedT& e, evolution& evo) {
  const auto before = e.movement ? load(evo, e.movement->kind, e.movement->report) : std::nullopt;
  if (!before) return missing("an assigned movement");
  update_reporting(state, true);
  if (auto* component = before->backflush ? component_of(state, *before) : nullptr)
    component->backflushed += e.movement->quantity - before->quantity;
  if (before->backflush) use_set_aside(state, *e.movement);
  store_open(state, *e.movement, evo);
  return {};
}

result<void> backflush_progressed(po::StateT& state, const po::BackflushProgressedT& e,
                                  evolution& evo) {
  if (!e.backflush) return missing("a backflush");
  if (evo.row<po::BackflushT>("backflushes", e.backflush->confirmation)) --state.backflushes_open;
  if (e.backflush->steps != 0) ++state.backflushes_open;
  update_reporting(state, true);
  if (e.backflush->steps == 0)
    evo.erase_row("backflushes", e.backflush->confirmation);
  else
    evo.put_row("backflushes", e.backflush->confirmation, *e.backflush);
  return {};
}

result<void> parked_input_linked(po::StateT& state, const po::ParkedInputLinkedT& e,
                                 evolution& evo) {
  if (!e.input) return missing("a parked input");
  po::ParkedInputRowT row;
  row.input = std::make_unique<po::InputLotT>(*e.input);
  row.position = put_input(state, *e.input, 0, evo);
  evo.put_row("parked_inputs", parked_input_key(e.input->report, e.input->batch), row);
  return {};
}

result<void> parked_input_removed(po::StateT& state, const po::ParkedInputRemovedT& e,
                                  evolution& evo) {
  const auto key = parked_input_key(e.report, e.batch);
  const auto row = evo.row<po::ParkedInputRowT>("parked_inputs", key);
  if (!row) return missing("parked input " + e.report);
  row->input->removed = true;
  put_input(state, *row->input, row->position, evo);
  evo.erase_row("parked_inputs", key);
  return {};
}

result<void> set_aside_adjusted(po::StateT& state, const po::SetAsideAdjustedT& e) {
  for (const auto& step : e.set_aside) {
    if (step.quantity.is_positive()) {
      state.set_aside.push_back(step);
      continue;
    }
    po::MovementT less;
    less.batch = step.batch;
    less.operation = step.operation;
    less.line = step.line;
    less.quantity = -step.quantity;
    use_set_aside(state, less);
  }
  return {};
}

void close_movement(po::StateT& state) {
  if (state.movements_open > 0) --state.movements_open;
  update_reporting(state, false);
}

void end_delivering(po::StateT& state, po::MovementT& m) {
  if (std::exchange(m.under_way, false)) state.delivering -= m.planned_quantity;
}

result<void> returned(po::StateT& state, const po::ComponentReturnedT& e, evolution& evo) {
  auto m = load(evo, po::ReportKind::return_consumption, e.report);
  auto issue = m ? load(evo, po::ReportKind::consumption, m->consumption) : std::nullopt;
  if (!issue) return missing("return " + e.report);
  close_movement(state);
  if (auto* component = component_of(state, *issue)) component->consumed -= e.planned_quantity;
  issue->returned += e.quantity;
  issue->planned_quantity -= e.planned_quantity;
  issue->returned_serials.insert(issue->returned_serials.end(), m->serials.begin(),
                                 m->serials.end());
  if (const auto position = input_position(state, *issue); position != 0)
    list_input(state, *issue, input_of(*issue, issue->posted_quantity - issue->returned, e.unit),
               position, evo);
  m->status = po::MovementStatus::posted;
  m->posted_quantity = e.quantity;
  m->planned_quantity = e.planned_quantity;
  m->erp = first_posting(state, e, evo.stamp());
  store(evo, std::move(*issue));
  store(evo, std::move(*m));
  return {};
}

result<void> consumed(po::StateT& state, const po::ComponentConsumedT& e, evolution& evo) {
  auto m = load(evo, po::ReportKind::consumption, e.report);
  if (!m) return missing("consumption " + e.report);
  close_movement(state);
  m->line = e.line;
  auto* component = component_of(state, *m);
  if (component == nullptr) {
    component = &state.components.emplace_back();
    component->material = m->material;
    component->unit = m->unit;
    component->operation = m->operation;
    component->unplanned = true;
  }
  component->consumed += e.planned_quantity;
  if (const auto position = input_position(state, *m); position != 0 || !tells_at_once(state, *m))
    list_input(state, *m, input_of(*m, e.quantity, e.unit), position, evo);
  m->status = po::MovementStatus::posted;
  m->posted_quantity = e.quantity;
  m->planned_quantity = e.planned_quantity;
  m->linked = true;
  m->erp = first_posting(state, e, evo.stamp());
  store(evo, std::move(*m));
  return {};
}

result<void> produced(po::StateT& state, const po::ProductProducedT& e, evolution& evo) {
  auto m = load(evo, po::ReportKind::production, e.report);
  if (!m) return missing("production " + e.report);
  close_movement(state);
  end_delivering(state, *m);
  const bool waits =
      m->recognised_at == millrace::batch::Recognition::final_confirmation && !is_final(state);
  po::OutputLotT output;
  output.batch = m->batch;
  output.material = m->material;
  output.quantity = e.quantity;
  output.unit = e.unit;
  output.use = m->use;
  output.unrecognised = waits;
  add_output(state, std::move(output), evo);
  auto again = e.quantity;
  for (auto& one : state.reversed_outputs) {
    const auto part = one.batch == m->batch ? std::min(one.quantity, again) : decimal();
    one.quantity -= part;
    again -= part;
  }
  state.delivered += e.order_quantity;
  state.delivery = e.delivered;
  m->status = po::MovementStatus::posted;
  m->posted_quantity = e.quantity;
  m->planned_quantity = e.order_quantity;
  m->linked = true;
  m->erp = first_posting(state, e, evo.stamp());
  store(evo, std::move(*m));
  return {};
}

result<void> parked(po::StateT& state, const po::MovementParkedT& e, evolution& evo) {
  auto m = load(evo, e.kind, e.report);
  if (!m) return missing("report " + e.report);
  if (e.linked && !m->linked) {
    list_input(state, *m, input_of(*m, m->quantity, m->unit), 0, evo);
    m->known = output_count(state);
  }
  m->linked = e.linked;
  m->status = po::MovementStatus::parked;
  m->code = e.code;
  m->reason = e.reason;
  m->exception = e.exception;
  store(evo, std::move(*m));
  return {};
}

void remove_input(po::StateT& state, po::MovementT& m, evolution& evo) {
  if (m.input == 0) {
    for (auto& input : state.inputs)
      if (input.report == m.report && !input.parked) input.removed = true;
    return;
  }
  auto input = input_of(m, m.quantity, m.unit);
  input.removed = true;
  put_input(state, std::move(input), std::exchange(m.input, 0), evo);
}

/// The input takes a new position, so that outputs which are being posted still find it.
result<void> unassigned(po::StateT& state, const po::InputUnassignedT& e, evolution& evo) {
  auto m = load(evo, po::ReportKind::consumption, e.report);
  if (!m) return missing("consumption " + e.report);
  remove_input(state, *m, evo);
  m->unassigned = m->linked = true;
  list_input(state, *m, input_of(*m, m->quantity, m->unit), 0, evo);
  store(evo, std::move(*m));
  return {};
}

result<void> reversal_judged(po::StateT& state, const po::ReversalJudgedT& e, evolution& evo) {
  const auto open =
      std::ranges::find(state.reversed_outputs, e.report, &po::ReversedOutputT::report);
  const bool is_parked = open == state.reversed_outputs.end();
  const auto m = load(evo, po::ReportKind::production, e.report);
  if (!m) return missing("production " + e.report);
  if (e.replaced) {
    auto row = evo.row<po::ReplacedOutputRowT>("replaced_outputs", m->batch)
                   .value_or(po::ReplacedOutputRowT());
    row.lacks_quantity |= is_parked || open->quantity.is_positive();
    evo.put_row("replaced_outputs", m->batch, row);
  }
  if (!is_parked) state.reversed_outputs.erase(open);
  return {};
}

result<void> refused(po::StateT& state, const po::MovementRefusedT& e, evolution& evo) {
  auto m = load(evo, e.kind, e.report);
  if (!m) return missing("report " + e.report);
  close_movement(state);
  end_delivering(state, *m);
  if (e.kind == po::ReportKind::consumption) remove_input(state, *m, evo);
  withdraw(state, e.withdrawn_from, *m);
  return_set_aside(state, *m, evo);
  m->linked = false;
  m->status = po::MovementStatus::refused;
  m->code = e.code;
  m->reason = e.reason;
  store(evo, std::move(*m));
  return {};
}

result<void> reversal_requested(po::StateT& state, const po::ReversalRequestedT& e,
                                evolution& evo) {
  auto m = load(evo, e.kind, e.report);
  if (!m) return missing("report " + e.report);
  return_set_aside(state, *m, evo);
  m->status = po::MovementStatus::reversing;
  m->reversed_at = e.occurred_at;
  m->reason = e.reason;
  store(evo, std::move(*m));
  return {};
}

result<void> reversal_refused(const po::ReversalRefusedT& e, evolution& evo) {
  auto m = load(evo, e.kind, e.report);
  if (!m) return missing("report " + e.report);
  if (e.exception.empty()) m->status = po::MovementStatus::posted;
  m->reverse_exception = e.exception;
  m->code = e.code;
  m->reason = e.reason;
  store(evo, std::move(*m));
  return {};
}

void take_output_back(po::StateT& state, const po::MovementT& m, const po::MovementReversedT& e,
                      evolution& evo) {
  state.delivered -= e.planned_quantity;
  state.delivery = e.delivered;
  po::OutputLotT less;
  less.batch = m.batch;
  less.quantity = -m.posted_quantity;
  add_output(state, std::move(less), evo);
  if (!e.indexed) return;
  auto& reversal = state.reversed_outputs.emplace_back();
  reversal.report = m.report;
  reversal.batch = m.batch;
  reversal.quantity = m.posted_quantity;
}

result<void> reversed(po::StateT& state, const po::MovementReversedT& e, evolution& evo) {
  auto m = load(evo, e.kind, e.report);
  if (!m) return missing("report " + e.report);
  if (!m->posted_quantity.is_positive()) close_movement(state);  // it had never been posted
  if (e.kind == po::ReportKind::reverse_consumption) {
    remove_input(state, *m, evo);
    withdraw(state, e.withdrawn_from, *m);
    if (auto* component = component_of(state, *m)) component->consumed -= e.planned_quantity;
  } else {
    take_output_back(state, *m, e, evo);
  }
  m->status = po::MovementStatus::reversed;
  m->reverse_exception.clear();
  m->reversal = first_posting(state, e, evo.stamp());
  if (e.erp_status == po::PostingStatus::posted && m->erp)
    m->erp->status = po::PostingStatus::cancelled;
  store(evo, std::move(*m));
  return {};
}

/// Takes the ERP's word into a report's posting, or into that of its reversal.
void take_posting(po::StateT& state, std::unique_ptr<po::ErpT>& erp,
                  std::unique_ptr<po::ErpT>& reversal, bool reverses, const po::ErpT& word) {
  auto& target = reverses ? reversal : erp;
  count_posting(state, target ? target->status : po::PostingStatus::none, word.status);
  target = std::make_unique<po::ErpT>(word);
  if (reverses && word.status == po::PostingStatus::posted && erp) {
    count_posting(state, erp->status, po::PostingStatus::cancelled);
    erp->status = po::PostingStatus::cancelled;
  }
}

result<void> posted(po::StateT& state, const po::ReportPostedT& e, evolution& evo) {
  if (!e.erp) return missing("the ERP's word");
  const bool reverses =
      e.kind >= po::ReportKind::cancel_confirmation && e.kind != po::ReportKind::return_consumption;
  if (table_of(e.kind) == "confirmations") {
    auto row = evo.row<po::ConfirmationT>("confirmations", e.report);
    if (!row) return missing("confirmation " + e.report);
    take_posting(state, row->erp, row->reversal, reverses, *e.erp);
    evo.put_row("confirmations", e.report, *row);
    return {};
  }
  auto m = load(evo, e.kind, e.report);
  if (!m) return missing("report " + e.report);
  take_posting(state, m->erp, m->reversal, reverses, *e.erp);
  store(evo, std::move(*m));
  return {};
}

}  // namespace

result<void> evolve_reports(po::StateT& state, const po::schema::event& event, evolution& evo) {
  using po::Event;
  if (const auto* e = event.AsOperationConfirmed()) return confirmed(state, *e, evo);
  if (const auto* e = event.AsConfirmationCancelled())
    return confirmation_cancelled(state, *e, evo);
  if (const auto* e = event.AsConsumptionReported())
    return reported(state, e->movement, e->indexed, evo);
  if (const auto* e = event.AsProductionReported())
    return reported(state, e->movement, e->indexed, evo);
  if (const auto* e = event.AsComponentConsumed()) return consumed(state, *e, evo);
  if (const auto* e = event.AsProductProduced()) return produced(state, *e, evo);
  if (const auto* e = event.AsMovementParked()) return parked(state, *e, evo);
  if (const auto* e = event.AsMovementRefused()) return refused(state, *e, evo);
  if (const auto* e = event.AsReversalRequested()) return reversal_requested(state, *e, evo);
  if (const auto* e = event.AsReversalRefused()) return reversal_refused(*e, evo);
  if (const auto* e = event.AsMovementReversed()) return reversed(state, *e, evo);
  if (const auto* e = event.AsReportPosted()) return posted(state, *e, evo);
  if (const auto* e = event.AsMovementAssigned()) return assigned(state, *e, evo);
  if (const auto* e = event.AsBackflushProgressed()) return backflush_progressed(state, *e, evo);
  if (const auto* e = event.AsParkedInputLinked()) return parked_input_linked(state, *e, evo);
  if (const auto* e = event.AsParkedInputRemoved()) return parked_input_removed(state, *e, evo);
  if (const auto* e = event.AsSetAsideAdjusted()) return set_aside_adjusted(state, *e);
  if (const auto* e = event.AsReturnReported()) return reported(state, e->movement, true, evo);
  if (const auto* e = event.AsComponentReturned()) return returned(state, *e, evo);
  if (const auto* e = event.AsBackflushPresumed()) return presumed(state, *e, evo);
  if (const auto* e = event.AsPresumptionCancelled()) return presumption_cancelled(state, *e, evo);
  if (const auto* e = event.AsInputUnassigned()) return unassigned(state, *e, evo);
  if (const auto* e = event.AsReversalJudged()) return reversal_judged(state, *e, evo);
  if (event.type == Event::ListsFilled) {
    state.lists_full = true;
    return {};
  }
  return error{"kind.fault", "no event of a report"};
}

}  // namespace millrace::actors::order_parts
