// Backflushes components whose operation has no confirmation for output that has passed it. Later
// confirmations and reported output prove that output. A late confirmation then posts only the
// rest.
//
// The work runs in continuations. Each request has a row in `backflushes` until it is finished, so
// that new output and recalls wait for it.
#include <algorithm>
#include <map>
#include <utility>

#include "actors/common/fact_key.hpp"
#include "actors/production/order_lots.hpp"
#include "actors/production/order_parts.hpp"
#include "cluster/feature_level.hpp"
#include "schemas/inventory/batch_kind.hpp"

namespace millrace::actors::order_parts {

namespace {

constexpr std::string_view presumption_prefix = "presumed~";
/// Starts the report id of the links that stand in for a cancelled backflush.
constexpr std::string_view kept_link_prefix = "cancelled~";
/// A continuation's cursor is this, empty, or the number of the next presumption to look at.
constexpr std::string_view if_excess_cursor = "if-excess";

/// Quantities of output at one operation, in the order's unit.
struct passage {
  decimal confirmed;  // yield, scrap and rework
  decimal ahead;      // backflushed beyond that
  decimal due;        // known to have used the operation's components

  [[nodiscard]] decimal missing() const { return due - confirmed - ahead; }
};
using passages = std::map<std::string, passage, std::less<>>;

std::string presumption_id(std::uint64_t number) {
  return std::string(presumption_prefix) + std::to_string(number);
}

std::uint64_t newest_presumption_of(const po::StateT& state) {
  return state.newest_presumption != 0 ? state.newest_presumption : state.presumptions;
}

/// A restored order repeats its counters, and the ERP's references contain this number. So it is
/// derived from the cause. Its 15 digits exceed any counter, and are exact in a JSON number.
std::uint64_t number_of_cause(const po::BackflushT& request, const context& ctx) {
  constexpr std::uint64_t lowest = 100'000'000'000'000;
  // A request from below feature level 6 has no cause.
  const auto cause = request.cause.empty() ? request.started_at.to_string() : request.cause;
  return lowest + fact_key(ctx, "presumption").add(cause).hash().hi % (8 * lowest);
}

const po::PresumedT* entry_of(const po::StateT& state, const std::string& operation) {
  const auto at = std::ranges::find(state.presumed, operation, &po::PresumedT::operation);
  return at == state.presumed.end() ? nullptr : &*at;
}

decimal implied_at(const std::vector<po::ImpliedT>& list, const std::string& operation) {
  const auto at = std::ranges::find(list, operation, &po::ImpliedT::operation);
  return at == list.end() ? decimal() : at->yield;
}

/// The routing from its end: an operation has yielded at least what the next one has used. The
/// empty name stands for the last operation. `e` is a confirmation that the state lacks so far.
passages routing_passages(const po::StateT& state, decimal output,
                          const po::OperationConfirmedT& e) {
  passages out;
  for (auto one = state.operations.rbegin(); one != state.operations.rend(); ++one) {
    const bool now = one->operation == e.operation;
    const auto yield = one->yield + (now ? e.yield : implied_at(e.implied, one->operation));
    const auto scrap = one->scrap + (now ? e.scrap : decimal());
    const auto losses = scrap + one->rework + (now ? e.rework : decimal());
    // A final confirmation states the operation's quantity itself.
    const bool stated = (one->status == po::OperationStatus::confirmed || (now && e.completes)) &&
                        (yield + losses).is_positive();
    output = std::max(output, yield);
    out[one->operation] = {yield + losses, {}, (stated ? yield : output) + losses};
    output += scrap;
  }
  if (!state.operations.empty()) {
    out[{}] = out[state.operations.back().operation];
    return out;
  }
  const auto yield = state.yield + e.yield;
  const auto losses = state.scrap + state.rework + e.scrap + e.rework;
  const bool stated =
      (state.confirmation == po::Progress::final || e.completes) && (yield + losses).is_positive();
  out[{}] = {yield + losses, {}, (stated ? yield : std::max(output, yield)) + losses};
  return out;
}

/// An operation that the order does not have follows the last one. An order without operations
/// accepts confirmations under any name and sums them all, so there only output is proof.
passage stray_passage(const po::StateT& state, const po::ComponentT& line, const passage& last,
                      decimal output, const po::OperationConfirmedT& e) {
  if (!state.operations.empty()) return {{}, {}, std::max(last.due, output)};
  decimal confirmed;
  if (const auto* entry = entry_of(state, line.operation))
    confirmed = entry->confirmed;
  else if (line.backflushed.is_positive() || line.consumed.is_positive())
    confirmed = state.yield + state.scrap + state.rework;
  if (line.operation == e.operation) confirmed += e.yield + e.scrap + e.rework;
  return {confirmed, {}, std::max(confirmed, output)};
}

/// The operations whose backflush differs from what is due, with `more` output and `e`.
passages gaps_of(const po::StateT& state, decimal more = {},
                 const po::OperationConfirmedT& e = {}) {
  const auto output = state.delivered + state.delivering + more;
  const auto routing = routing_passages(state, output, e);
  passages out;
  for (const auto& line : state.components) {
    if (!is_backflushed(line) || !line.planned.is_positive() || out.contains(line.operation))
      continue;
    const auto known = routing.find(line.operation);
    auto one = known != routing.end() ? known->second
                                      : stray_passage(state, line, routing.at({}), output, e);
    if (const auto* entry = entry_of(state, line.operation))
      one.ahead = entry->ahead - implied_at(e.presumed, line.operation);
    out[line.operation] = one;
  }
  std::erase_if(out, [](const auto& one) { return one.second.missing().is_zero(); });
  return out;
}

/// Presumptions run one at a time, and not while a backflush is only partly reversed.
bool has_to_wait(context& ctx) {
  return !ctx.scan_rows("backflushes", presumption_prefix, {}, 1).empty() ||
         !ctx.scan_rows("backflushes", reversal_job_prefix, {}, 1).empty();
}

/// Cancels the newest presumption, from number `from` back, that covers an operation with too much
/// backflushed. Returns the number to go on from, which is 0 once none is left.
std::uint64_t cancel_excess(made& d, const po::StateT& state, const passages& gaps,
                            po::BackflushT request, std::uint64_t from, context& ctx) {
  const auto has_excess = [&](const po::ProcessedT& one) {
    const auto gap = gaps.find(one.operation);
    return gap != gaps.end() && gap->second.missing() < decimal();
  };
  for (auto left = work_limit(ctx); from > 0 && left > 0; --left) {
    const auto row = ctx.row<po::PresumptionT>("presumptions", presumption_id(from));
    from = row && row->position != 0 ? row->previous : from - 1;
    if (!row || row->cancelled || std::ranges::none_of(row->processed, has_excess)) continue;
    po::PresumptionCancelledT event;
    event.presumption = row->presumption;
    d.emit(std::move(event));
    take_backflush_back(d, state, source_of(*row), request.reversed_at, ctx);
    request.occurred_at = row->occurred_at;  // for the part of it that is still due
    request.posting_date = row->posting_date;
    record_job(d, std::move(request), 1);
    break;
  }
  return from;
}

void presume(made& d, const po::StateT& state, const passages& gaps, const po::BackflushT& request,
             context& ctx) {
  const bool is_derived = in_force(ctx, feature::fact_keys);
  auto number = is_derived ? number_of_cause(request, ctx) : state.presumptions + 1;
  while (backflush_source(ctx, presumption_id(number))) ++number;
  po::BackflushPresumedT event;
  event.presumption = std::make_unique<po::PresumptionT>();
  auto& row = *event.presumption;
  row.presumption = presumption_id(number);
  if (is_derived) {
    row.position = state.presumptions + 1;
    row.previous = newest_presumption_of(state);
  }
  row.occurred_at = request.occurred_at;
  row.posting_date = request.posting_date;
  for (const auto& [operation, gap] : gaps) {
    auto& processed = row.processed.emplace_back();
    processed.operation = operation;
    processed.before = gap.confirmed + gap.ahead;
    processed.quantity = gap.missing();
    auto& entry = event.operations.emplace_back();
    entry.operation = operation;
    entry.ahead = gap.due - gap.confirmed;
    entry.confirmed = gap.confirmed;
  }
  po::BackflushT job;
  job.confirmation = row.presumption;
  job.processed = row.processed;
  job.started_at = request.started_at;
  const auto source = source_of(row);
  d.emit(std::move(event));
  start_backflush(d, state, source, std::move(job), ctx);
}

void forget_unreserved_lots(made& d, const po::StateT& state) {
  po::SetAsideAdjustedT event;
  for (const auto& entry : state.set_aside)
    if (entry.unreserved && entry.quantity.is_positive())
      event.set_aside.emplace_back(entry).quantity = -entry.quantity;
  if (!event.set_aside.empty()) d.emit(std::move(event));
}

/// A page of the inputs that keep_links has added. A parked report differs by having a quantity.
keyed_rows<po::ParkedInputRowT> kept_links(context& ctx) {
  auto rows = ctx.rows<po::ParkedInputRowT>("parked_inputs", kept_link_prefix, {}, work_limit(ctx));
  std::erase_if(rows, [](const auto& row) { return !row.second.input->quantity.is_zero(); });
  return rows;
}

/// False if none was left. A full reversal keeps a lot that is produced again from reviving them.
bool drop_kept_links(made& d, context& ctx) {
  const auto rows = kept_links(ctx);
  for (const auto& row : rows) {
    po::ParkedInputRemovedT event;
    event.report = row.second.input->report;
    event.batch = row.second.input->batch;
    millrace::batch::ReverseConsumeT reverse;
    reverse.order = ctx.id();
    reverse.report = event.report;
    reverse.reason = "confirmation cancelled";
    d.tell<millrace::batch::schema>(event.batch, reverse, Lane::confirmation);
    d.emit(std::move(event));
  }
  return !rows.empty();
}

}  // namespace

bool presumes(const po::StateT& state, const context& ctx) {
  return std::ranges::any_of(state.components, is_backflushed) &&
         in_force(ctx, feature::stock_facts);
}

bool keeps_links(const po::StateT& state, const context& ctx) {
  return presumes(state, ctx) && (state.delivered + state.delivering).is_positive();
}

void keep_links(made& d, const po::StateT& state, const po::MovementT& m, std::size_t parts,
                context& ctx) {
  if (!can_be_linked(m, ctx)) return;
  po::ParkedInputLinkedT event;
  event.input = std::make_unique<po::InputLotT>(input_of(m, {}, m.unit));
  event.input->report.insert(0, kept_link_prefix);
  event.input->parked = true;
  if (parts * output_count(state) <= work_limit(ctx))
    link_to_outputs(d, state, *event.input, 0, ctx);
  else
    d.continue_with("link_parked/" + parked_input_key(event.input->report, m.batch), "0",
                    Lane::hold);
  d.emit(std::move(event));
}

bool needs_presumption(const po::StateT& state, context& ctx, decimal more_output,
                       const po::OperationConfirmedT& confirmation) {
  return presumes(state, ctx) &&
         (!gaps_of(state, more_output, confirmation).empty() || !kept_links(ctx).empty());
}

void request_presumption(made& d, const report_dates& dates, context& ctx, bool if_excess) {
  po::BackflushT request;
  request.confirmation = "presume\x1f" + std::to_string(ctx.sequence());
  request.started_at = ctx.now();
  request.occurred_at = dates.occurred_at;
  request.posting_date = dates.posting_date;
  request.reversed_at = dates.reversed_at;
  if (in_force(ctx, feature::fact_keys)) request.cause = dates.cause;
  d.continue_with("presume/" + request.confirmation, if_excess ? if_excess_cursor : "",
                  Lane::confirmation);
  record_job(d, std::move(request), 1);
}

made continue_presumption(const po::StateT& state, std::string_view key, const continuation& c,
                          context& ctx) {
  made d;
  const auto request = ctx.row<po::BackflushT>("backflushes", key);
  if (!request) return d;
  if (has_to_wait(ctx)) return std::move(d.continue_with(c.task, c.cursor, Lane::confirmation));
  auto gaps = gaps_of(state);
  const auto is_excess = [](const auto& gap) { return gap.second.missing() < decimal(); };
  const bool deferred =
      c.cursor == if_excess_cursor && !gaps.empty() && std::ranges::none_of(gaps, is_excess);
  if (deferred) gaps.clear();
  const auto from = c.cursor.empty() || c.cursor == if_excess_cursor
                        ? newest_presumption_of(state)
                        : static_cast<std::uint64_t>(number_in(c.cursor));
  if (from > 0 && std::ranges::any_of(gaps, is_excess)) {
    const auto next = cancel_excess(d, state, gaps, *request, from, ctx);
    return std::move(d.continue_with(c.task, std::to_string(next), Lane::confirmation));
  }
  std::erase_if(gaps, is_excess);
  if (!gaps.empty()) {
    presume(d, state, gaps, *request, ctx);
    return std::move(d.continue_with(c.task, {}, Lane::confirmation));
  }
  if (!deferred && drop_kept_links(d, ctx))
    return std::move(d.continue_with(c.task, c.cursor, Lane::confirmation));
  forget_unreserved_lots(d, state);
  record_job(d, *request, 0);
  return d;
}

std::vector<po::ImpliedT> deduct_presumed(const po::StateT& state,
                                          std::vector<po::ProcessedT>& processed) {
  std::vector<po::ImpliedT> out;
  for (auto& one : processed) {
    const auto* entry = entry_of(state, one.operation);
    const auto covered = entry ? std::min(entry->ahead, one.quantity) : decimal();
    if (!covered.is_positive()) continue;
    one.before += covered;
    one.quantity -= covered;
    out.emplace_back().operation = one.operation;
    out.back().yield = covered;
  }
  return out;
}

po::ConfirmationT source_of(const po::PresumptionT& presumption) {
  po::ConfirmationT out;
  out.confirmation = presumption.presumption;
  out.occurred_at = presumption.occurred_at;
  out.posting_date = presumption.posting_date;
  out.backflushed = presumption.backflushed;
  out.cancelled = presumption.cancelled;
  return out;
}

}  // namespace millrace::actors::order_parts
