// Components that the platform backflushes: a confirmation posts what they have
// used, from the lots that the release had set aside. Cancelling the
// confirmation takes it back.
#include <algorithm>
#include <string>
#include <utility>

#include "actors/inventory/stock.hpp"
#include "actors/production/lot_selection.hpp"
#include "actors/production/order_lots.hpp"
#include "actors/production/order_parts.hpp"
#include "cluster/feature_level.hpp"

namespace millrace::actors::order_parts {

namespace {

/// What the confirmation says was made at each operation, scrap included: it used components too.
/// Components without an operation follow the last one.
std::vector<po::ProcessedT> processed_by(const po::StateT& state,
                                         const po::OperationConfirmedT& e) {
  std::vector<po::ProcessedT> out;
  const auto add = [&](const std::string& name, const std::string& at, decimal quantity) {
    const auto* operation = find_operation(state, at);
    auto& one = out.emplace_back();
    one.operation = name;
    one.before = operation ? operation->yield + operation->scrap + operation->rework
                           : state.yield + state.scrap + state.rework;
    one.quantity = quantity;
  };
  add(e.operation, e.operation, e.yield + e.scrap + e.rework);
  if (e.last_operation) add({}, e.operation, e.yield + e.scrap + e.rework);
  for (const auto& one : e.implied) add(one.operation, one.operation, one.yield);
  return out;
}

/// The difference of two rounded totals, so that the parts add up to the planned quantity.
decimal quantity_used(const po::StateT& state, const po::ComponentT& component,
                      const po::BackflushT& job, bool last_report) {
  const auto at = std::ranges::find(job.processed, component.operation, &po::ProcessedT::operation);
  if (!is_backflushed(component) || at == job.processed.end() || !state.quantity.is_positive())
    return {};
  const auto total = [&](decimal output) {
    return decimal::proportion(component.planned, output, state.quantity).value_or(decimal());
  };
  const auto after = total(at->before + at->quantity);
  if (!component.fixed) return after - total(at->before);
  const bool whole = after > component.planned || (last_report && after.is_positive());
  return (whole ? component.planned : after) - std::max(component.backflushed, component.consumed);
}

/// A confirmation always has the order's unit, and a presumption has none.
bool is_presumption(const po::ConfirmationT& source) { return source.unit.empty(); }

/// A presumption takes a fixed component whole. It never takes a line beyond what the output
/// needs, which matters after a replaced backflush or a change of the routing.
decimal quantity_presumed(const po::StateT& state, const po::ComponentT& component,
                          const po::BackflushT& job) {
  const auto at = std::ranges::find(job.processed, component.operation, &po::ProcessedT::operation);
  if (!is_backflushed(component) || at == job.processed.end()) return {};
  if (component.fixed) return component.planned - component.backflushed;
  const auto total =
      decimal::proportion(component.planned, at->before + at->quantity, state.quantity);
  return std::min(quantity_used(state, component, job, false),
                  total.value_or(decimal()) - component.backflushed);
}

/// The consumptions that one decision posts for a confirmation.
class backflush_page {
 public:
  backflush_page(made& d, const po::StateT& state, const po::ConfirmationT& row, context& ctx)
      : d_(d),
        state_(state),
        row_(row),
        ctx_(ctx),
        paged_(in_force(ctx, feature::plant_data)),
        presumed_(is_presumption(row)),
        parts_(row.backflushed),
        parts_max_(parts_ + work_limit(ctx)) {}

  /// Starts at component `first`, of which `left` is still to post (zero: all of it).
  void post(const po::BackflushT& job, std::uint32_t first, decimal left) {
    for (auto i = first; i < state_.components.size(); ++i, left = {}) {
      if (!left.is_positive())
        left = presumed_ ? quantity_presumed(state_, state_.components[i], job)
                         : quantity_used(state_, state_.components[i], job, row_.final);
      if (!left.is_positive()) continue;
      const bool full = parts_ >= parts_max_;
      left = full ? decimal() : post_line(i + 1, left);
      if (!full && !left.is_positive()) continue;
      d_.continue_with("backflush/" + row_.confirmation,
                       std::to_string(i) + '/' + std::to_string(left.micros()), Lane::confirmation);
      ++steps_;
      return;
    }
  }
  [[nodiscard]] std::uint32_t parts() const { return parts_; }
  /// Searches and continuations that this page started.
  [[nodiscard]] int steps() const { return steps_; }

 private:
  [[nodiscard]] const std::string& place_of(std::uint32_t line) const {
    return row_.issue_location.empty() ? state_.components[line - 1].location : row_.issue_location;
  }

  po::MovementT movement(std::uint32_t line, decimal quantity) {
    const auto& component = state_.components[line - 1];
    po::MovementT m;
    m.kind = po::ReportKind::consumption;
    m.report = backflush_report(row_.confirmation, ++parts_);
    m.operation = component.operation;
    m.material = component.material;
    m.quantity = quantity;
    m.unit = component.unit;
    m.location = place_of(line);
    m.occurred_at = row_.occurred_at;
    m.posting_date = row_.posting_date;
    m.received_at = ctx_.now();
    m.backflush = true;
    m.line = paged_ ? line : 0;
    m.part = paged_ ? parts_ : 0;
    return m;
  }

  const lot::StateT* lot_of(const po::SetAsideT& entry) {
    return ctx_.look_up_state<lot::schema>(entry.batch);
  }

  /// How much of `wanted` the lot has: at `place`, and with `free_only` beyond all reservations.
  decimal in_lot(const po::SetAsideT& entry, const std::string& place, decimal wanted,
                 bool free_only) {
    const auto* source = paged_ ? lot_of(entry) : nullptr;
    if (source == nullptr) return wanted;
    const auto there = stock_at_place(*source, place);
    return covered_by(ctx_.look_up<material>(source->material),
                      free_only ? std::min(source->allocatable, there) : there, source->unit,
                      wanted, entry.unit);
  }

  void take(std::uint32_t line, const po::SetAsideT& entry, decimal quantity) {
    auto m = movement(line, quantity);
    const auto* source = lot_of(entry);
    m.material = source ? source->material : entry.material;
    m.batch = entry.batch;
    consume(d_, state_, std::move(m), ctx_);
  }

  /// Returns what did not fit on this page.
  decimal post_line(std::uint32_t line, decimal left) {
    const auto& component = state_.components[line - 1];
    if (!component.batch.empty()) {
      auto m = movement(line, left);
      m.batch = component.batch;
      const auto* source = ctx_.look_up_state<lot::schema>(m.batch);
      // A lot of any other material raises an exception.
      if (source != nullptr && stands_for(component, source->material))
        m.material = source->material;
      consume(d_, state_, std::move(m), ctx_);
      return {};
    }
    const auto& place = place_of(line);
    const po::SetAsideT* last = nullptr;
    for (const auto& entry : state_.set_aside) {
      const bool ours = entry.line != 0 ? entry.line == line
                                        : stands_for(component, entry.material) &&
                                              entry.operation == component.operation &&
                                              entry.unit == component.unit;
      if (!ours || !entry.quantity.is_positive()) continue;
      if (parts_ >= parts_max_) return left;
      auto part = std::min(entry.quantity, left);
      if (!entry.returned)
        part = in_lot(entry, place, part, false);  // else a reversal may be on its way
      if (!part.is_positive()) continue;
      take(line, entry, part);
      last = &entry;
      left -= part;
      if (left <= decimal::from_micros(1)) return {};  // rounding of partial releases
    }
    if (last != nullptr && (!paged_ || lot_of(*last) == nullptr)) {
      take(line, *last, left);
    } else if (paged_) {
      auto m = movement(line, left);
      m.known = static_cast<std::uint32_t>(state_.set_aside.size());  // until it has a lot
      if (last != nullptr && in_lot(*last, place, left, true) == left)
        m.batch = last->batch;  // asked first
      search_lot(d_, state_, std::move(m), ctx_);
      ++steps_;
    } else {
      consume(d_, state_, movement(line, left), ctx_);
    }
    return {};
  }

  made& d_;
  const po::StateT& state_;
  const po::ConfirmationT& row_;
  context& ctx_;
  bool paged_;
  bool presumed_;
  std::uint32_t parts_;
  std::size_t parts_max_;
  int steps_ = 0;
};

/// Keeps the lot of a cancelled presumption for the one that may replace it, so that the
/// product stays linked to the same lot.
void keep_lot(po::SetAsideAdjustedT& kept, const po::StateT& state, const po::MovementT& m) {
  const auto has_lot = [&](const auto& entry) { return is_set_aside_for(entry, m); };
  if (m.line == 0 || std::ranges::any_of(state.set_aside, has_lot)) return;
  auto& entry = kept.set_aside.emplace_back();
  entry.material = m.material;
  entry.operation = m.operation;
  entry.batch = m.batch;
  entry.quantity = m.quantity;
  entry.unit = m.unit;
  entry.line = m.line;
  entry.returned = entry.unreserved = true;
}

}  // namespace

bool is_backflushed(const po::ComponentT& component) {
  return component.issue == millrace::material::Issue::backflush_platform && !component.unplanned;
}

void record_job(made& d, po::BackflushT job, int steps) {
  job.steps = static_cast<std::uint32_t>(std::max(steps, 0));
  if (job.steps == 0 && job.command.given()) d.settle(job.command);
  po::BackflushProgressedT event;
  event.backflush = std::make_unique<po::BackflushT>(std::move(job));
  d.emit(std::move(event));
}

std::string backflush_report(const std::string& confirmation, std::uint32_t part) {
  return confirmation + '~' + std::to_string(part);
}

std::string confirmation_behind(const po::MovementT& m) {
  return m.report.substr(0, m.report.rfind('~'));
}

bool is_set_aside_for(const po::SetAsideT& entry, const po::MovementT& m) {
  return (entry.line != 0 ? entry.line == m.line : entry.operation == m.operation) &&
         entry.batch == m.batch;
}

std::uint32_t start_backflush(made& d, const po::StateT& state, const po::ConfirmationT& source,
                              po::BackflushT job, context& ctx) {
  backflush_page page(d, state, source, ctx);
  page.post(job, 0, {});
  if (page.steps() == 0) return page.parts();
  if (job.command.given()) d.wait();
  record_job(d, std::move(job), page.steps());
  return page.parts();
}

void backflush(made& d, const po::StateT& state, po::OperationConfirmedT& e, context& ctx) {
  if (std::ranges::none_of(state.components, is_backflushed)) return;
  po::BackflushT job;
  job.confirmation = e.confirmation;
  job.processed = processed_by(state, e);
  job.started_at = ctx.now();
  if (!ctx.reposting()) job.command = ctx.command_id();
  e.presumed = deduct_presumed(state, job.processed);
  e.backflushed = start_backflush(d, state, confirmation_of(e), std::move(job), ctx);
  if (needs_presumption(state, ctx, {}, e))
    request_presumption(
        d, {e.occurred_at, e.posting_date, e.occurred_at, "confirmation/" + e.confirmation}, ctx);
}

made continue_backflush(const po::StateT& state, std::string_view confirmation,
                        const continuation& c, context& ctx) {
  made d;
  const auto job = ctx.row<po::BackflushT>("backflushes", confirmation);
  const auto row = backflush_source(ctx, confirmation);
  if (!job || !row) return d;  // cancelled meanwhile
  backflush_page page(d, state, *row, ctx);
  page.post(*job, static_cast<std::uint32_t>(number_in(c.cursor)),
            decimal::from_micros(number_in(split_local(c.cursor).second)));
  count_steps(d, confirmation, page.steps() - 1, ctx);
  return d;
}

void count_steps(made& d, std::string_view confirmation, int change, context& ctx) {
  if (change == 0) return;
  if (const auto job = ctx.row<po::BackflushT>("backflushes", confirmation))
    record_job(d, *job, static_cast<int>(job->steps) + change);
}

void take_backflush_back(made& d, const po::StateT& state, const po::ConfirmationT& row,
                         timestamp occurred_at, context& ctx, std::string_view cursor) {
  if (row.backflushed == 0) return;
  if (const auto job = ctx.row<po::BackflushT>("backflushes", row.confirmation))
    record_job(d, *job, 0);
  const auto range = in_force(ctx, feature::plant_data)
                         ? next_range(d, ctx, "cancel/" + row.confirmation, row.backflushed, cursor,
                                      Lane::confirmation)
                         : page_range{0, row.backflushed, false};
  po::SetAsideAdjustedT kept;
  for (auto n = static_cast<std::uint32_t>(range.begin) + 1; n <= range.end; ++n) {
    const auto m =
        movement_of(ctx, po::ReportKind::consumption, backflush_report(row.confirmation, n));
    if (!m || m->status >= po::MovementStatus::refused) continue;
    if (awaits_lot(*m)) {
      drop_backflush(d, *m, 0);
      continue;
    }
    if (!is_presumption(row) && keeps_links(state, ctx))
      keep_links(d, state, *m, range.end - range.begin, ctx);
    take_consumption_back(d, *m, "confirmation cancelled", occurred_at, ctx);
    if (is_presumption(row)) keep_lot(kept, state, *m);
  }
  if (!presumes(state, ctx)) return;
  if (!kept.set_aside.empty()) d.emit(std::move(kept));
  if (!range.more || !cursor.empty()) return;
  po::BackflushT job;
  job.confirmation = std::string(reversal_job_prefix) + row.confirmation;
  job.started_at = ctx.now();
  job.reversed_at = occurred_at;
  record_job(d, std::move(job), 1);
}

made continue_cancellation(const po::StateT& state, std::string_view confirmation,
                           const continuation& c, context& ctx) {
  const auto row = backflush_source(ctx, confirmation);
  if (!row) return made::fault("unknown continuation " + std::string(c.task));
  const auto key = std::string(reversal_job_prefix) + row->confirmation;
  const auto job = ctx.row<po::BackflushT>("backflushes", key);
  made d;
  take_backflush_back(d, state, *row, job ? job->reversed_at : timestamp(), ctx, c.cursor);
  if (range_at(ctx, row->backflushed, c.cursor).more) return d;
  if (job) record_job(d, *job, 0);
  if (c.origin.given() && ctx.has_row("confirmations", confirmation)) d.settle(c.origin);
  return d;
}

void reserve_again(made& d, const po::StateT& state, const po::MovementT& m, context& ctx) {
  if (m.part == 0 || state.life > po::Life::released ||
      (!m.exception.empty() && m.posted_quantity.is_zero()))
    return;
  lot::ReserveT again;
  again.order = ctx.id();
  again.unit = m.unit;
  for (const auto& entry : state.set_aside)
    if (is_set_aside_for(entry, m) && !entry.unreserved) again.quantity += entry.quantity;
  again.quantity = std::min({again.quantity, m.quantity, component_for(state, m)->planned});
  if (again.quantity.is_positive()) d.tell<lot::schema>(m.batch, again, Lane::confirmation);
}

std::uint32_t withdrawn_line(const po::StateT& state, const po::MovementT& m, context& ctx) {
  if ((!m.backflush && m.line == 0) || !in_force(ctx, feature::plant_data) ||
      of_cancelled_confirmation(m, ctx))
    return 0;
  const auto line = line_for(state, m);
  return line != 0 && is_backflushed(state.components[line - 1]) ? line : 0;
}

}  // namespace millrace::actors::order_parts
