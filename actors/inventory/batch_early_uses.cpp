// Consumption that was reported before the lot existed. Its order links the outputs only after the
// lot has retried the report, and no hold on the lot is contained until those links have arrived.
#include <algorithm>

#include "actors/inventory/batch_step.hpp"
#include "schemas/production/order_kind.hpp"

namespace millrace::actors::batches {

namespace {

constexpr std::int64_t early_use_poll_ms = 250;

/// A report that can never be linked keeps its code, and is not waited for.
bool awaits_retry(step& s, const parked_command<lot::ConsumeT>& fact) {
  const auto& c = fact.command;
  return fact.code == "batch.unknown" && (c.material.empty() || c.material == s.next.material) &&
         issue_in_lot_unit(s, s.next.consumed, c.quantity, c.unit)
             .value_or(decimal())
             .is_positive();
}

}  // namespace

void expect_early_uses(step& s) {
  const bool created = s.before.material.empty() && !s.next.material.empty();
  if (!s.any_size || !created || s.ctx.parked_count<lot::schema, lot::ConsumeT>() == 0) return;
  await(s, {std::string(awaited_early_use)});
  s.d.continue_with(task::early_uses, {}, Lane::confirmation);
}

void check_early_uses(step& s) {
  if (std::ranges::any_of(s.ctx.parked<lot::schema, lot::ConsumeT>(),
                          [&](const auto& fact) { return awaits_retry(s, fact); }))
    s.d.timer(task::early_uses, s.ctx.now().plus_ms(early_use_poll_ms));
  else
    end_early_use(s, std::string(awaited_early_use));
}

void note_early_use(step& s, const lot::ConsumeT& c) {
  if (!s.any_size || s.ctx.parked_as() != "batch.unknown") return;
  const auto name = std::string(awaited_early_use) + c.order + '/' + c.report;
  await(s, {name});
  // The order must get this decision's result first.
  s.d.continue_with(task::ask_links, key_of(name, c.order, c.report), Lane::confirmation);
}

void ask_early_links(step& s, const std::string& name, const std::string& order,
                     const std::string& report) {
  millrace::order::MarkParkedT query;
  query.report = report;
  s.d.ask<millrace::order::schema>(order, query, name, Lane::confirmation);
}

void end_early_use(step& s, const std::string& name) {
  await(s, {}, name);
  if (std::ranges::none_of(s.next.awaiting,
                           [](const auto& one) { return one.starts_with(awaited_early_use); }))
    end_waiting(s);
}

}  // namespace millrace::actors::batches
